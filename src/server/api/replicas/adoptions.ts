/** Compares what a node knows of replicas with its changes: for one reader's question, and for the metrics. */
import type { Hex16, Path, Revision } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { filterInSteps } from '../../../base/lists-in-steps.js'
import { paced } from '../../../base/pacing.js'
import { mapInSteps, type Steps } from '../../../base/steps.js'
import {
  adoptionOf,
  countingReporters,
  lastStepOf,
  Reach,
  type Adoption,
  type StageHold,
  type Turn,
  type TurnQuestion,
  type RolloutVerdict,
  type KnownReplica,
  type RolloutProblem,
  type ServiceRequests,
  type MetricProblem,
  type TurnTimes,
} from '../../../domain/rollouts/index.js'
import type { ConfigReads, ServiceReviewPort, ReplicasPort } from '../../node/ports/index.js'
import type { DeliveredChange, ReaderFinding } from '../../../domain/queries/index.js'
import type { Simulations, TrialDispatcher } from '../trials/index.js'
import { withVerdict } from './advice.js'
import type { SkippedStagesCheck } from './skipped-stages.js'
import { noIncidentNews, type IncidentNews } from './incidents/incident-news.js'
import type { AlarmsByService } from './incidents/request-alarms.js'
import { adoptionsMax } from './limits.js'

export interface AdoptionQuery {
  readonly changeIds: readonly Hex16[]
  readonly paths: readonly Path[]
  /** Reports whether the asker may read all that a replica reads under this prefix. */
  readonly seesAllOf: (prefix: string) => boolean
  /** The same for the counts of requests, which quote no value. The default is `seesAllOf`. */
  readonly seesCountsOf?: (prefix: string) => boolean
}

/** What this node has concluded from the reports. */
interface Findings {
  verdictOn(changeId: Hex16): RolloutVerdict | undefined
  requestsOn(changeId: Hex16, maySee?: (read: string) => boolean): readonly ServiceRequests[]
  requestAlarms(): AlarmsByService
  /** Returns undefined if the replica does not count its requests, or has only just begun. */
  requestsPerSecond(replica: KnownReplica): number | undefined
  holdOn(changeId: Hex16): StageHold | undefined
  /** Returns when its detector will pass the current stage, if only time has to pass. */
  passesAt(changeId: Hex16): number | undefined
  orderFor(question: TurnQuestion): Turn
}

/** A node's replicas, and what else decides about their stages and rollbacks. */
export interface Fleet extends ReplicasPort {
  readonly review?: ServiceReviewPort | undefined
  readonly trials?: TrialDispatcher | undefined
  readonly simulations?: Simulations | undefined
  readonly turnTimes?: TurnTimes
  readonly skippedStages?: SkippedStagesCheck
  readonly incidents: IncidentNews
  /** Returns the running rollouts and the latest changes, restricted ones too. */
  readonly deliveries: () => readonly DeliveredChange[]
  /** Returns those of these metrics that are not good. */
  readonly signalProblems: (names: readonly string[]) => readonly MetricProblem[]
  /** Returns undefined while the node starts. */
  readonly findings?: (() => Findings | undefined) | undefined
  /** Returns the recent readers that a private cluster would not serve. */
  readonly guests?: () => readonly ReaderFinding[]
  /** Returns the readers that cannot follow, whichever node they use. */
  readers(): readonly ReaderFinding[]
}

/** For a node that takes no reports. */
export const noReplicas: Fleet = {
  units: () => mapInSteps([], (replica) => replica),
  isComplete: () => false,
  listensSince: () => 0,
  deliveries: () => [],
  signalProblems: () => [],
  readers: () => [],
  incidents: noIncidentNews,
}

/** Remembered for the latest questions, since a `Reach` hashes the name of every replica. */
const reaches = new WeakMap<ReplicasPort, Map<Hex16, Reach>>()
const reachesMax = 16

export function reachOf(
  port: ReplicasPort,
  { changeId, delivery, paths, overwritten, rollback }: DeliveredChange,
): Reach {
  const kept = reaches.get(port) ?? new Map<Hex16, Reach>()
  const change =
    rollback === undefined
      ? { delivery, paths, overwritten }
      : {
          delivery,
          // A rollback that leaves all its paths to a choice must still show as finished.
          paths: rollback.paths.length === 0 && !rollback.isEnd ? paths : rollback.paths,
          restored: rollback.paths,
          rolledBackAt: rollback.index,
          isEnd: rollback.isEnd,
          isByReports: rollback.isByReports,
        }
  const known = kept.get(changeId)
  if (known?.isCurrent(change) === true) return known
  const reach = new Reach(change)
  // A change without stages takes no hash.
  if (delivery.stages === undefined) return reach
  if (kept.size >= reachesMax) kept.clear()
  reaches.set(port, kept.set(changeId, reach))
  return reach
}

/** `now` gives the state as the asker may see it. Changes that were never active are left out. */
export function* adoptionsOf(
  now: () => ConfigReads,
  port: Fleet,
  { changeIds, paths, seesAllOf, seesCountsOf = seesAllOf }: AdoptionQuery,
): Steps<readonly Adoption[]> {
  if (changeIds.length + paths.length > adoptionsMax) {
    const message = `Ask for at most ${adoptionsMax} changes and paths at once.`
    throw new CountersignError('INPUT_INVALID', message, { details: { field: 'change_ids' } })
  }
  const prefixes = paths.filter((path) => path.endsWith('/'))
  const isViewComplete = port.isComplete()
  const known = yield* port.units()
  const ids = new Set([...(yield* changesLackedUnder(prefixes, now, port, known)), ...changeIds])
  for (const path of paths.filter((one) => !prefixes.includes(one))) {
    ids.add(now().get(path, 'tree')?.changeId ?? '')
    yield 0
  }
  ids.delete('')
  const replicas = yield* withoutClosedReasons(known, seesAllOf)
  const adoptions: Adoption[] = []
  for (const changeId of ids) {
    const change = now().delivered(changeId)
    if (change === undefined) continue
    const options = { isViewComplete, ...termsOf(now(), port, change) }
    const reach = reachOf(port, change)
    const counted = yield* adoptionOf(reach, replicas, options)
    const verdict = port.findings?.()?.verdictOn(changeId)
    const adoption = verdict ? yield* paced(() => withVerdict(counted, verdict, now())) : counted
    const isOverwritten =
      changeIds.includes(changeId) && (yield* isRollbackOverwritten(now, change))
    const requests = port.findings?.()?.requestsOn(changeId, seesCountsOf) ?? []
    adoptions.push({
      ...adoption,
      ...(requests.length > 0 && { requests }),
      ...(isOverwritten && { isOverwritten }),
    })
    yield 0
  }
  return adoptions
}

function* isRollbackOverwritten(
  now: () => ConfigReads,
  { rollback }: DeliveredChange,
): Steps<boolean> {
  if (rollback === undefined) return false
  for (const path of rollback.paths) {
    const entry = yield* paced(() => now().get(path, 'tree'))
    if ((entry?.modRevision ?? 0) > rollback.index) return true
    yield 0
  }
  return false
}

function termsOf(
  reads: ConfigReads,
  port: Fleet,
  { changeId, reports, watch, wants, isWaivable = false }: DeliveredChange,
) {
  if (reports === undefined) return {}
  const stage = { signals: port.signalProblems(watch), isHeld: !wants.includes('pass'), isWaivable }
  const findings = port.findings?.()
  const heard = { counts: countingReporters(reads, reports), listensSince: port.listensSince() }
  return {
    reports: {
      applied: reports.applied,
      verdict: findings?.verdictOn(changeId),
      hold: findings?.holdOn(changeId),
      requests: findings?.requestsOn(changeId),
      passesAt: findings?.passesAt(changeId),
      ...heard,
      ...stage,
    },
  }
}

/** A reason may quote any value that its replica reads, also outside the change. */
function withoutClosedReasons(
  replicas: readonly KnownReplica[],
  seesAllOf: AdoptionQuery['seesAllOf'],
): Steps<readonly KnownReplica[]> {
  return mapInSteps(replicas, (replica) => {
    const { problem, diedOf } = replica
    const hasReason = (problem?.why ?? diedOf?.why ?? replica.unready) !== undefined
    if (!hasReason || replica.reads.every(seesAllOf)) return replica
    const { unready: _unready, ...shown } = replica
    return {
      ...shown,
      ...(problem && { problem: withoutReason(problem) }),
      ...(diedOf && { diedOf: withoutReason(diedOf) }),
    }
  })
}

const withoutReason = ({ kind, revision, since }: RolloutProblem): RolloutProblem => ({
  kind,
  revision,
  since,
})

/** Every waiting replica asks again and again, so one question must stay cheap. */
const lackedChangesMax = 8

/** Returns the changes that the readers of these prefixes lack, in the order in which they were delivered. */
function* changesLackedUnder(
  prefixes: readonly string[],
  now: () => ConfigReads,
  port: Fleet,
  replicas: readonly KnownReplica[],
): Steps<readonly Hex16[]> {
  if (prefixes.length === 0) return []
  const readers = yield* filterInSteps(
    replicas,
    ({ reads, problem }) => !problem && reads.some((one) => prefixes.includes(one)),
  )
  const { lackedFrom } = yield* findStragglers(port, readers, yield* paced(port.deliveries))
  const ids = [...lackedFrom].sort(([, a], [, b]) => a - b).map(([id]) => id)
  return ids.slice(-lackedChangesMax).filter((id) => now().pathsOf(id).length > 0)
}

/** Finds the reporting replicas that lack one of these changes, or its rollback, although it has reached them. */
export function* findStragglers(
  port: ReplicasPort,
  replicas: readonly KnownReplica[],
  changes: readonly DeliveredChange[],
): Steps<{
  readonly stragglers: ReadonlySet<KnownReplica>
  readonly lackedFrom: ReadonlyMap<Hex16, Revision>
}> {
  const reporting = yield* filterInSteps(
    replicas,
    ({ presence, isReplaced }) => presence !== 'unreporting' && presence !== 'left' && !isReplaced,
  )
  const oldest = reporting.reduce((least, { revision }) => Math.min(least, revision), Infinity)
  const stragglers = new Set<KnownReplica>()
  const lackedFrom = new Map<Hex16, Revision>()
  for (const change of changes) {
    const { changeId, delivery, rollback } = change
    if (lastStepOf({ delivery, rolledBackAt: rollback?.index }) <= oldest) continue
    const reach = reachOf(port, change)
    const behind = yield* filterInSteps(
      reporting,
      (replica) => reach.mayDeliverAfter(replica.revision) && reach.isReadBy(replica),
    )
    yield* reach.map(behind, (replica) => {
      const at = reach.deliveredAt(replica)
      if (at === undefined || replica.revision >= reach.dueAt(replica, at)) return
      stragglers.add(replica)
      lackedFrom.set(changeId, Math.min(at, lackedFrom.get(changeId) ?? at))
    })
    yield 0
  }
  return { stragglers, lackedFrom }
}
