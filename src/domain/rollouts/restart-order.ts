/**
 * Says whose turn it is to take new values (docs/reference/rollout-rules.md#rolling-restarts). Every node derives the same order from the
 * reports, so the replicas need no lock, and the nodes no leader.
 */
import { unwrittenEnd, type Revision } from '../../core/approval/index.js'
import { eachInSteps, filterInSteps, sortInSteps } from '../../base/lists-in-steps.js'
import type { Steps } from '../../base/steps.js'
import { compareCodeUnits } from '../../core/signing/index.js'
import { isDown, troubleOf } from './accidents.js'
import { isTakingTurn } from './known-replica.js'
import { progressOf, type ChangeProgress } from './progress.js'
import type { Reach } from './reach.js'
import { progressOfReplicas, type ReplicaProgress } from './replica-progress.js'
import type { KnownReplica, Turn } from './types.js'

/** A replica that takes turns has said so by then. Others then hold nobody up. */
export const announcedMs = 5000
/** Healthy replicas wait this long to see whether a rollback helps the failing ones. */
const unconfirmedMsMax = 60_000
/** A replica waits this much longer for each replica before it, so that a long queue asks not much more than a short one. */
const askAgainMsPerReplica = 4

export interface QueuedChange {
  readonly reach: Reach
  /** The percentage of the replicas with it that must be healthy. */
  readonly applied: number
}

interface Lacked extends ChangeProgress, QueuedChange {
  /** The later changes with which the harmed replicas have recovered. Without those, it would harm the next one too. */
  readonly fixes: readonly Reach[]
}

type Stop = ChangeProgress & QueuedChange

interface Place {
  readonly unit: KnownReplica
  readonly lacks: Lacked[]
  isStopped: boolean
  /** True while the replicas that stopped with something that it lacks use up the budget. */
  isBlocked: boolean
  /** The replicas before it, and those of them that have said that they wait. */
  ahead: number
  aheadWaiting: number
  /** The same with those that cannot go. */
  position: number
}

/** One queue serves all changes, because a replica takes all that it lacks at once. */
export interface Queue {
  readonly places: ReadonlyMap<string, Readonly<Place>>
  /** The replicas that have had their turn, and no verdict yet. */
  readonly busy: ReadonlySet<string>
  /** The queues of the changes that stopped replicas offer to take alone. */
  readonly passing?: ReadonlyMap<Lacked, Queue>
  /** The stopped replica that may next give up a temporary value whose end wrote nothing. */
  readonly ending?: string | undefined
}

export const queueKeyOf = ({ person, unit }: Pick<KnownReplica, 'person' | 'unit'>): string =>
  `${person} ${unit}`

/** `units` are those of one service. */
export function* queueOf(
  replicas: readonly KnownReplica[],
  changes: readonly QueuedChange[],
): Steps<Queue> {
  const { stops, ...queue } = yield* lineUp(
    replicas,
    changes,
    (replica) => replica.turn !== undefined,
  )
  const offered = new Set<Lacked>()
  yield* eachInSteps([...queue.places.values()], ({ unit, lacks, isStopped }) => {
    for (const one of isStopped ? lacks : []) {
      // What has needed a fix would harm the next replica that takes it alone.
      if (offers(unit, one) && one.fixes.length === 0) offered.add(one)
    }
  })
  const passing = new Map<Lacked, Queue>()
  for (const one of offered) {
    const explained = harmedByOthers(one, stops)
    const others: KnownReplica[] = []
    yield* eachInSteps(replicas, (replica) => {
      const isExplained = explained.has(queueKeyOf(replica))
      if (offers(replica, one) && (isExplained || !isDown(replica))) {
        // Any problem of it is with another change, so it needs a place here.
        const { problem: _problem, trouble: _trouble, ...waiting } = replica
        others.push(waiting)
      } else if (!isExplained) others.push(replica)
    })
    passing.set(one, yield* lineUp(others, [one], (replica) => offers(replica, one)))
  }
  return { ...queue, passing, ending: yield* nextToEnd(replicas, queue) }
}

/** No report shows who has taken such an end, so it goes one by one, and stops at the first replica that it harms. */
function* nextToEnd(
  replicas: readonly KnownReplica[],
  { places, busy }: Queue,
): Steps<string | undefined> {
  const [next] = yield* sortInSteps(
    yield* filterInSteps(
      places.values(),
      ({ unit, isStopped }) => isStopped && unit.turn?.alone?.includes(unwrittenEnd) === true,
    ),
    longestBehindFirst,
  )
  if (next === undefined || busy.size > 0) return undefined
  const harmed = yield* filterInSteps(replicas, (replica) => {
    const { state, alone } = troubleOf(replica)?.turn ?? {}
    return state === 'taking' && alone?.includes(unwrittenEnd) === true
  })
  return harmed.length === 0 ? queueKeyOf(next.unit) : undefined
}

const dueOf = (replica: KnownReplica, { reach }: QueuedChange): Revision =>
  reach.change.rolledBackAt ?? reach.deliveredAt(replica) ?? 0

const offers = (replica: KnownReplica, change: QueuedChange): boolean =>
  replica.turn?.alone?.includes(dueOf(replica, change)) === true

/**
 * Returns the replicas whose failure says nothing against an emergency or a choice, because they also have another stopped
 * change. A rollback gets no such benefit of the doubt, since it would cost one more replica that nobody has chosen to risk.
 */
function harmedByOthers(change: Lacked, stops: readonly Stop[]): ReadonlySet<string> {
  const { reach } = change
  if (reach.change.rolledBackAt !== undefined) return new Set()
  const keys = stops
    .filter((stop) => writtenAt(stop.reach) !== writtenAt(reach))
    .flatMap((stop) =>
      stop.harmed.flatMap(({ unit }) => {
        const { state, alone } = troubleOf(unit)?.turn ?? {}
        const hasTriedIt = unit.problem?.revision === dueOf(unit, stop)
        const lacksIt = !hasTriedIt && unit.revision > 0 && unit.revision < dueOf(unit, stop)
        return lacksIt || (state === 'taking' && alone?.includes(dueOf(unit, change)) === true)
          ? []
          : queueKeyOf(unit)
      }),
    )
  return new Set(keys)
}

function* lineUp(
  replicas: readonly KnownReplica[],
  changes: readonly QueuedChange[],
  isQueued: (replica: KnownReplica) => boolean,
): Steps<Queue & { readonly stops: readonly Stop[] }> {
  const running = yield* filterInSteps(
    replicas,
    (replica) =>
      replica.presence !== 'left' &&
      replica.revision > 0 &&
      (!isDown(replica) || replica.problem?.kind === 'died' || replica.turn?.state === 'waiting'),
  )
  const oldest = running.reduce((least, { revision }) => Math.min(least, revision), Infinity)
  const busy = new Set<string>()
  yield* eachInSteps(running, (replica) => isTakingTurn(replica) && busy.add(queueKeyOf(replica)))
  const places = new Map<string, Place>()
  const stops: Stop[] = []
  for (const { reach, applied } of changes) {
    if (!reach.mayDeliverAfter(oldest)) continue
    const progress = yield* progressOf(reach, yield* progressOfReplicas(reach, replicas), applied)
    if (progress.isStopped) stops.push({ ...progress, reach, applied })
    if (progress.lacking.length === 0) continue
    const lacked = { ...progress, reach, applied, fixes: fixesOf(reach, progress, changes) }
    yield* eachInSteps(progress.lacking, ({ unit }) => {
      const key = queueKeyOf(unit)
      const place = places.get(key) ?? {
        unit,
        lacks: [],
        isStopped: false,
        isBlocked: false,
        ahead: 0,
        position: 0,
        aheadWaiting: 0,
      }
      places.set(key, place)
      place.lacks.push(lacked)
    })
  }
  let ahead = 0
  let aheadWaiting = 0
  let position = 0
  yield* eachInSteps(yield* sortInSteps([...places.values()], longestBehindFirst), (place) => {
    const isStopped = place.lacks.some(
      (one) =>
        (one.isStopped && !isSuperseded(one, place.lacks)) ||
        one.fixes.some((fix) => fix.deliveredAt(place.unit) === undefined),
    )
    const isBlocked = place.lacks.some(
      (one) => one.undecided.length >= one.budget && !isSuperseded(one, place.lacks),
    )
    Object.assign(place, { isStopped, isBlocked, ahead, aheadWaiting, position: position++ })
    if (isStopped || isBlocked || busy.has(queueKeyOf(place.unit))) return
    ahead += 1
    if (isQueued(place.unit)) aheadWaiting += 1
  })
  return { places, busy, stops }
}

function longestBehindFirst({ unit: a }: Place, { unit: b }: Place): number {
  return (
    a.revision - b.revision ||
    compareCodeUnits(a.unit, b.unit) ||
    compareCodeUnits(a.person, b.person)
  )
}

const writtenAt = ({ change }: Reach): Revision =>
  change.rolledBackAt ?? change.delivery.moves[0]?.index ?? 0

const overwrites = (later: Reach, earlier: Reach): boolean =>
  writtenAt(later) > writtenAt(earlier) && later.isReadBy({ reads: earlier.change.paths })

function fixesOf(
  reach: Reach,
  { recovered: [one] }: ChangeProgress,
  changes: readonly QueuedChange[],
): readonly Reach[] {
  if (one?.unit.cure === undefined) return []
  const { failedWith, revision } = one.unit.cure
  const isSoleCause = failedWith === (reach.change.rolledBackAt ?? one.at)
  return changes.flatMap(({ reach: later }) => {
    const at = later.deliveredAt(one.unit) ?? 0
    const isActive = later.change.rolledBackAt === undefined
    return isActive &&
      at > failedWith &&
      at <= revision &&
      (isSoleCause || overwrites(later, reach))
      ? later
      : []
  })
}

/**
 * True if a later change of the same paths has reached this replica, and no harmed one is still to try it. It may be the
 * fix, or the harmed replica may be broken, so one more replica tries.
 */
function isSuperseded({ reach, harmed, undecided }: Lacked, lacks: readonly Lacked[]): boolean {
  // Any change may seem to overwrite a restore, and each lost one that is proposed again would cost a replica.
  if (reach.change.isRestore === true) return false
  return lacks.some(({ reach: later }) => {
    const isTrying = ({ state, unit }: ReplicaProgress): boolean =>
      state !== 'silent' && state !== 'left' && unit.revision < (later.deliveredAt(unit) ?? 0)
    return overwrites(later, reach) && !harmed.some(isTrying) && !undecided.some(isTrying)
  })
}

export function turnAt(
  { places, busy, passing, ending }: Queue,
  key: string,
  waitedMs: number,
): Turn {
  const place = places.get(key)
  if (place === undefined) return { state: 'free', askAgainMs: 0 }
  const paceMs = askAgainMsPerReplica * (place.isStopped ? places.size : place.ahead)
  if (place.isStopped) {
    const mayPass = (one: Lacked): boolean => {
      const queue = passing?.get(one)
      return queue !== undefined && turnAt(queue, key, waitedMs).state === 'go'
    }
    const passes = place.unit.turn?.alone?.find((revision) => {
      if (revision === unwrittenEnd) return key === ending && waitedMs >= announcedMs
      const its = place.lacks.filter((one) => dueOf(place.unit, one) === revision)
      return its.length > 0 && its.every(mayPass)
    })
    const askAgainMs = Math.max(1000, paceMs)
    return { state: 'stopped', askAgainMs, ...(passes !== undefined && { passes }) }
  }
  const others = busy.size - (busy.has(key) ? 1 : 0)
  const ahead = others + (waitedMs < announcedMs ? place.ahead : place.aheadWaiting)
  const { problem, isSettling = false, follows } = place.unit
  // A replica that has crashed with a change does not know that at its next start.
  const mayHaveCrashed =
    isSettling && place.lacks.some(({ reach }) => reach.change.rolledBackAt !== undefined)
  const mayGo =
    !place.isBlocked &&
    place.lacks.every(
      ({ budget, isUnconfirmed }) =>
        ahead < budget && (!isUnconfirmed || mayHaveCrashed || waitedMs >= unconfirmedMsMax),
    )
  // Only the failure of its own last run shows that. A deployment also starts replicas soon after another has failed.
  const isUrgent = problem?.kind === 'failing' || (mayHaveCrashed && follows !== undefined)
  return mayGo || isUrgent
    ? { state: 'go', askAgainMs: 0 }
    : { state: 'wait', askAgainMs: Math.max(200, paceMs) }
}
