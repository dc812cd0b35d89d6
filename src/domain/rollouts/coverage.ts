/** Gives every service that reads a change a replica in its first stage, however small the service is. */
import { appliedByDefault, limits, type Id } from '../../core/approval/index.js'
import { filterInSteps, groupInSteps } from '../../base/lists-in-steps.js'
import type { Steps } from '../../base/steps.js'
import { compareCodeUnits } from '../../core/signing/index.js'
import { firstOf, isLive, replicaName, sharedNamesOf } from './candidates.js'
import { isCured, isOutage, needsCure } from './cure.js'
import { isAwaitingTurn, roleOf, serviceOf } from './known-replica.js'
import type { Reach } from './reach.js'
import type { ReplicaProgress } from './replica-progress.js'
import { allOf, type Reporters } from './stage-evidence.js'

interface Chosen {
  /** The names that the selection has already. */
  readonly named: readonly string[]
  /** True if no name may be added that several reporters use. */
  readonly isGuarded: boolean
}

/**
 * Returns a name for each service that the change has not reached. A service in an outage also gets it on a failing
 * replica, which has nothing to lose, and shows whether the change is the cure.
 */
export function* namesForServices(
  reach: Reach,
  reporters: Reporters,
  { named, isGuarded }: Chosen,
): Steps<readonly string[]> {
  const names = new Set(named)
  const isNamed = (one: ReplicaProgress): boolean =>
    one.at !== undefined || names.has(replicaName(one))
  const { units: before = [] } = reach.change.delivery.selections?.at(-1) ?? {}
  const room = Math.min(limits.unitsAddedMax, limits.selectedUnitsMax - before.length)
  const untried = (yield* servicesOf(reporters)).filter((all) =>
    all.every(({ at, unit }) => at === undefined || isAwaitingTurn(unit, at)),
  )
  if (untried.length === 0) return []
  const shared = yield* sharedNamesOf(yield* filterInSteps(allOf(reporters), isLive))
  const borrowers = new Set<Id>()
  for (const service of untried) {
    const live = yield* filterInSteps(service, isLive)
    const healthy = live.filter(
      (one) => one.unit.problem === undefined && !one.hasOlderProblem && !needsCure(one),
    )
    // Replicas that wait behind a failing one could not try the change until that one has it.
    const isQueued = healthy.some(({ unit }) => unit.turn?.state === 'waiting')
    const unhealthy = service.filter((one) => needsCure(one) && !one.unit.isReplaced)
    // One that is down between two restarts comes back under its name.
    const isWanted = (one: ReplicaProgress): boolean => isQueued || isLive(one)
    const failing =
      isQueued || isOutage(service, appliedByDefault) ? unhealthy.filter(isWanted) : []
    for (const candidates of [healthy, failing]) {
      const signer = candidates[0]?.unit.signer
      if (signer === undefined || names.size >= room || candidates.some(isNamed)) continue
      const own = candidates.filter((one) => !shared.has(replicaName(one)))
      // A liar could otherwise invent a service under the name of each honest replica.
      if (own.length === 0 && (isGuarded || borrowers.has(signer))) continue
      if (own.length === 0) borrowers.add(signer)
      for (const name of yield* firstOf(reach, own.length > 0 ? own : candidates)) names.add(name)
    }
  }
  return [...names].slice(named.length)
}

/**
 * Returns a failing replica of each of these services, in which only the replicas with the change are healthy. It has
 * nothing to lose. If the change cures it, the stage passes early.
 */
export function* namesInNeed(
  reach: Reach,
  reporters: Reporters,
  services: ReadonlySet<string>,
): Steps<readonly string[]> {
  if (services.size === 0) return []
  const begunAt = reach.change.delivery.moves.at(-1)?.index ?? 0
  const shared = yield* sharedNamesOf(yield* filterInSteps(allOf(reporters), isLive))
  const readers = yield* filterInSteps(allOf(reporters), ({ state }) => state !== 'elsewhere')
  const names: string[] = []
  for (const [key, service] of yield* groupInSteps(readers, ({ unit }) => serviceOf(unit))) {
    const isTrying = (one: ReplicaProgress): boolean =>
      (one.at ?? 0) >= begunAt &&
      isLive(one) &&
      (one.state !== 'applied' || one.unit.isSettling === true || isCured(one))
    if (!services.has(key) || service.some(isTrying)) continue
    const failing = service.filter(
      (one) => needsCure(one) && isLive(one) && !shared.has(replicaName(one)),
    )
    for (const name of yield* firstOf(reach, failing)) names.push(name)
  }
  return names.sort(compareCodeUnits).slice(0, limits.unitsAddedMax)
}

/** Each replica may have a key of its own, so single replicas that look alike are one service. Every node gets the same order. */
function* servicesOf(reporters: Reporters): Steps<Reporters> {
  const readers = yield* filterInSteps(allOf(reporters), ({ state }) => state !== 'elsewhere')
  const byKey = yield* groupInSteps(readers, ({ unit }) => serviceOf(unit))
  const services = yield* groupInSteps(readers, ({ unit }) =>
    byKey.get(serviceOf(unit))?.length === 1 ? roleOf(unit) : serviceOf(unit),
  )
  const sorted = [...services]
    .sort(([a], [b]) => compareCodeUnits(a, b))
    .map(([, replicas]) => replicas)
  // Keys take turns, so that one which invents services cannot use up the names.
  const byPerson = yield* groupInSteps(sorted, (replicas) =>
    replicas.every(({ unit }) => unit.person === replicas[0]?.unit.person)
      ? replicas[0]?.unit.person
      : replicas,
  )
  return [...byPerson.values()]
    .flatMap((own) => own.map((units, turn) => ({ units, turn })))
    .sort((a, b) => a.turn - b.turn)
    .map(({ units }) => units)
}
