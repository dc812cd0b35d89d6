/** Answers "is it live?" for one change. */
import { eachInSteps, filterInSteps, groupInSteps } from '../../base/lists-in-steps.js'
import { mapInSteps, type Steps } from '../../base/steps.js'
import { compareCodeUnits } from '../../core/signing/index.js'
import type { History } from './blame.js'
import { explainQueues } from './queue-wait.js'
import { Reach, type ReachedDelivery } from './reach.js'
import { isSettling, survivorsOf } from './recovery.js'
import { explainWait, type StageTerms } from './stage-wait.js'
import { progressOfReplicas, stragglerOf, type ReplicaProgress } from './replica-progress.js'
import type { Adoption, KnownReplica, Straggler } from './types.js'
import { allOf, countsOf, reportersOf } from './stage-evidence.js'

export interface AdoptionOptions {
  /** False while the node does not know all replicas yet, as after its start. */
  readonly isViewComplete: boolean
  /** Set if the change's stages wait for reports. */
  readonly reports?: StageTerms
}

const unheard: readonly ReplicaProgress['state'][] = ['silent', 'unknown', 'unreporting']

/** Pass a `Reach` that you keep, if you ask about the same change often. */
export function* adoptionOf(
  change: ReachedDelivery | Reach,
  replicas: readonly KnownReplica[],
  options: AdoptionOptions,
): Steps<Adoption> {
  const reach = change instanceof Reach ? change : new Reach(change)
  const { delivery, rolledBackAt } = reach.change
  const standings = yield* progressOfReplicas(reach, replicas)
  const readers = yield* filterInSteps(standings, ({ state }) => state !== 'elsewhere')
  const history: History = { changes: [], revisionAt: (time) => reach.loggedAt(time) }
  const reporters = yield* reportersOf(readers, () => true, { delivery, applied: 100, history })
  const survivors = yield* survivorsOf(allOf(reporters), rolledBackAt)
  const present = yield* withoutRepeats(survivors)
  const counts = countsOf(present)
  const written = yield* filterInSteps(
    present,
    ({ state, unit }) => state === 'applied' && unit.isOnlyWritten === true,
  )
  const early = yield* filterInSteps(
    rolledBackAt === undefined ? present : [],
    ({ state, unit }) =>
      state === 'unreached' && unit.early?.includes(delivery.moves[0]?.index ?? 0) === true,
  )
  // A replica that is gone is not waited for. It is still named, unless another has replaced it.
  const counted = new Set<KnownReplica>()
  yield* eachInSteps(survivors, ({ unit }) => counted.add(unit))
  const uncounted = yield* filterInSteps(
    readers,
    ({ state, unit }) => unheard.includes(state) && !unit.isReplaced && !counted.has(unit),
  )
  const shown = present.concat(yield* withoutRepeats(uncounted))
  const stragglers = yield* mapInSteps(shown, stragglerOf)
  const byState = yield* groupInSteps(
    stragglers.filter((one) => one !== undefined),
    ({ state }) => state,
  )
  const isRollingOut =
    rolledBackAt === undefined && delivery.moves.length < (delivery.stages?.length ?? 1)
  const isEverywhere =
    present.length > 0 &&
    counts.applied === counts.reached &&
    (rolledBackAt === undefined || !present.some(isSettling))
  const stage =
    isRollingOut && options.reports
      ? yield* explainWait({ delivery, history }, readers, options.reports)
      : {}
  const queues = yield* explainQueues(reach, readers, options.reports?.applied)
  const nextSteps = [...queues, ...(stage.nextSteps ?? [])]
  return {
    changeId: delivery.changeId,
    of: rolledBackAt === undefined ? 'change' : 'rollback',
    units: present.length,
    ...counts,
    ...(written.length > 0 && { written: written.length }),
    ...(early.length > 0 && { early: early.length }),
    states: Object.fromEntries([...byState].map(([state, { length }]) => [state, length])),
    stragglers: statesInOrder.flatMap((state) => firstOf(byState.get(state) ?? [])),
    isComplete: options.isViewComplete && !isRollingOut && isEverywhere,
    ...stage,
    ...(nextSteps.length > 0 && { nextSteps }),
  }
}

/** The registry lists a replica with a problem once for each signer that reports it. */
function withoutRepeats(readers: readonly ReplicaProgress[]): Steps<readonly ReplicaProgress[]> {
  const seen = new Set<string>()
  return filterInSteps(readers, ({ unit, state }) => {
    if (unit.problem === undefined) return true
    const key = JSON.stringify([state, unit.person, unit.unit, unit.reads])
    if (seen.has(key)) return false
    seen.add(key)
    return true
  })
}

const statesInOrder: readonly Straggler['state'][] = [
  'refused',
  'failing',
  'died',
  'reverted',
  'silent',
  'unknown',
  'pending',
  'unreporting',
]

/** The stragglers of one state that an answer or a detector's evidence names. */
export const stragglersNamedMax = 10

/** Returns those that have been in their state the longest. */
export function firstOf(stragglers: readonly Straggler[]): readonly Straggler[] {
  const first: Straggler[] = []
  // A whole fleet may be pending, and sorting it would take long.
  for (const straggler of stragglers) {
    const last = first[stragglersNamedMax - 1]
    if (last !== undefined && longestFirst(straggler, last) >= 0) continue
    first.splice(first.findLastIndex((one) => longestFirst(one, straggler) <= 0) + 1, 0, straggler)
    first.splice(stragglersNamedMax)
  }
  return first
}

function longestFirst(a: Straggler, b: Straggler): number {
  return a.since - b.since || compareCodeUnits(a.unit, b.unit)
}
