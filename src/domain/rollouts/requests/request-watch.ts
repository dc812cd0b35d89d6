/** Once in each interval, sorts the replicas that count requests into those with each recent change and those without. */
import {
  appliedByDefault,
  type Hex16,
  type Id,
  type Ms,
  type ReportTerms,
} from '../../../core/approval/index.js'
import { eachInSteps, groupInSteps } from '../../../base/lists-in-steps.js'
import type { Steps } from '../../../base/steps.js'
import { serviceNameOf, serviceOf } from '../known-replica.js'
import { countingServicesPerSignerMax, replicaForgottenAfterMs } from '../limits.js'
import type { Reach } from '../reach.js'
import { countingReporters, distinctReporters, type ReporterDocuments } from '../reporters.js'
import type { KnownReplica } from '../types.js'
import { ChangeRequests } from './change-requests.js'
import { intervalMs, ReplicaTraffic } from './replica-traffic.js'
import { trafficOf } from './traffic.js'
import type { RequestFinding, ServiceRequests } from './types.js'

/** Each change that is followed takes a look at every replica of the service. */
const changesPerServiceMax = 8
/** A change is followed for its bake, and at least this long after its last stage has begun. */
const followedMsMin = 15 * 60 * 1000
/** Harm that lasts is named for this much longer. After that, it is how the service is. */
const harmNamedMs = 24 * 60 * 60 * 1000
const servicesShownMax = 5
const worstFirst: readonly RequestFinding[] = [
  'harmed',
  'raised',
  'doubtful',
  'too-few',
  'warming-up',
  'no-harm',
]

export interface FollowedChange {
  readonly changeId: Hex16
  readonly reach: Reach
  /** The log time of its activation. */
  readonly at: Ms
  /** When its pre-approved rollback expires, if that is known yet. */
  readonly until?: Ms | undefined
  readonly reports?: ReportTerms | undefined
}

interface Moment {
  readonly nowMs: Ms
  readonly units: readonly KnownReplica[]
  readonly reads: ReporterDocuments
}

interface WatchedReplica {
  unit: KnownReplica
  readonly traffic: ReplicaTraffic
  /** When it was last seen in an attempt of a comparison, or with a change that is undone. */
  strayedAt: Ms
}

/** Those of one service. `all` also has those that have gone, whose past may stand in for that of a new one. */
interface WatchedReplicas {
  readonly all: readonly WatchedReplica[]
  readonly counting: readonly WatchedReplica[]
}

interface Followed {
  readonly requests: ChangeRequests
  readonly isUndone: boolean
  /** All that the replicas of the service read. */
  readonly reads: readonly string[]
}

const keyOf = (replica: KnownReplica): string =>
  `${replica.signer} ${serviceOf(replica)}\n${replica.unit}`

export class RequestWatch {
  readonly #replicas = new Map<string, WatchedReplica>()
  /** By {@link serviceOf}, and then by change. */
  #followed = new Map<string, ReadonlyMap<Hex16, Followed>>()
  #alarms: ReadonlyMap<string, ReadonlyMap<Hex16, ServiceRequests>> = new Map()
  #dueAt: Ms = -Infinity

  /** Returns what the services show, the worst first. After a rollback, only sure harm is still news. */
  about(changeId: Hex16, maySee: (read: string) => boolean = () => true): ServiceRequests[] {
    return this.#following(changeId)
      .filter(({ reads }) => reads.every(maySee))
      .filter(({ requests, isUndone }) => !isUndone || requests.finding === 'harmed')
      .map(({ requests }) => ({ requests, rank: worstFirst.indexOf(requests.finding) }))
      .sort((a, b) => a.rank - b.rank)
      .slice(0, servicesShownMax)
      .map(({ requests }) => requests.found)
  }

  /** True while the requests of some service point to harm, surely or not. */
  isSuspect(changeId: Hex16): boolean {
    return this.#following(changeId).some(({ requests }) => requests.pointsToHarm)
  }

  /** The findings that call for a verdict: by {@link serviceOf}, and then by change. */
  get alarms(): ReadonlyMap<string, ReadonlyMap<Hex16, ServiceRequests>> {
    return this.#alarms
  }

  /** Returns undefined if the replica does not count its requests, or has only just begun. */
  requestsPerSecond(replica: KnownReplica): number | undefined {
    return replica.requests && this.#replicas.get(keyOf(replica))?.traffic.perSecond
  }

  /** `changes` are in the order of their activation. Call it at least once a second. */
  *observe(changes: readonly FollowedChange[], moment: Moment): Steps<void> {
    const { units, nowMs } = moment
    const isDue = nowMs >= this.#dueAt || nowMs < this.#dueAt - intervalMs
    if (!isDue) return
    this.#dueAt = nowMs + intervalMs
    const counting = yield* this.#count(units, changes.filter(isUndone), nowMs)
    const followed = new Map<string, ReadonlyMap<Hex16, Followed>>()
    const alarms = new Map<string, ReadonlyMap<Hex16, ServiceRequests>>()
    const services = yield* groupInSteps(this.#replicas.values(), (one) => serviceOf(one.unit))
    for (const [service, all] of services) {
      const replicas = { all, counting: all.filter((one) => counting.has(one)) }
      if (replicas.counting.length === 0) continue
      const known = this.#followed.get(service) ?? new Map<Hex16, Followed>()
      const own = yield* followAll(changes, known, replicas, moment)
      followed.set(service, own)
      const alarming = alarmsAmong(own)
      if (alarming.size > 0) alarms.set(service, alarming)
      yield 0
    }
    this.#followed = followed
    this.#alarms = alarms
  }

  #following(changeId: Hex16): Followed[] {
    return [...this.#followed.values()].flatMap((own) => own.get(changeId) ?? [])
  }

  /** Ends the interval of each replica that counts, and returns those. */
  *#count(
    replicas: readonly KnownReplica[],
    undone: readonly FollowedChange[],
    nowMs: Ms,
  ): Steps<ReadonlySet<WatchedReplica>> {
    const counting = new Set<WatchedReplica>()
    const hasRoomFor = roomForServices()
    yield* eachInSteps(replicas, (unit) => {
      if (unit.requests === undefined || unit.presence !== 'reporting' || unit.isReplaced) return
      if (!hasRoomFor(unit)) return
      const key = keyOf(unit)
      const replica = this.#replicas.get(key) ?? {
        unit,
        traffic: new ReplicaTraffic(),
        strayedAt: -Infinity,
      }
      if (counting.has(replica)) return
      counting.add(replica)
      this.#replicas.set(key, replica)
      replica.unit = unit
      const awaitsRollback = undone.some(({ reach }) => lacksRollback(unit, reach))
      if (awaitsRollback || unit.comparison?.changeId !== undefined) replica.strayedAt = nowMs
      const coldAt = Math.max(unit.startedAt, unit.revisionSince, replica.strayedAt)
      replica.traffic.next(trafficOf(unit.requests), unit.heardAt, coldAt, unit.countedAt)
    })
    // A replica that restarts keeps its past. New names come without end, so few are kept that have gone.
    const isCrowded = this.#replicas.size > 2 * replicas.length
    yield* eachInSteps(this.#replicas, ([key, replica]) => {
      const isOld = isCrowded || nowMs > replica.unit.heardAt + replicaForgottenAfterMs
      if (isOld && !counting.has(replica)) this.#replicas.delete(key)
    })
    return counting
  }
}

const trafficIn = (some: readonly WatchedReplica[]): ReplicaTraffic[] =>
  some.map((one) => one.traffic)

const isUndone = ({ reach }: FollowedChange): boolean => reach.change.rolledBackAt !== undefined

const lacksRollback = (replica: KnownReplica, reach: Reach): boolean =>
  replica.revision < (reach.change.rolledBackAt ?? 0) &&
  reach.isReadBy(replica) &&
  reach.deliveredAt(replica) !== undefined &&
  sideOf(replica, reach) !== 'with'

function roomForServices(): (replica: KnownReplica) => boolean {
  const bySigner = new Map<Id, Set<string>>()
  return (replica) => {
    const services = bySigner.get(replica.signer) ?? new Set()
    bySigner.set(replica.signer, services)
    if (services.size < countingServicesPerSignerMax) services.add(serviceOf(replica))
    return services.has(serviceOf(replica))
  }
}

/** Returns the newest changes that concern these reads, and those whose stages go on. */
function changesOf(
  reads: readonly string[],
  changes: readonly FollowedChange[],
): readonly FollowedChange[] {
  const read = changes.filter(({ reach }) => reach.isReadBy({ reads }))
  return read.filter(
    (one, at) =>
      at >= read.length - changesPerServiceMax || (one.reach.isRollingOut && !isUndone(one)),
  )
}

function isOver(
  { reach, at, until = 0 }: FollowedChange,
  known: Followed | undefined,
  nowMs: Ms,
): boolean {
  const bakedAt = Math.max(until, (reach.change.delivery.moves.at(-1)?.at ?? at) + followedMsMin)
  return !reach.isRollingOut && nowMs > bakedAt + (known?.requests.pointsToHarm ? harmNamedMs : 0)
}

function* followAll(
  all: readonly FollowedChange[],
  known: ReadonlyMap<Hex16, Followed>,
  replicas: WatchedReplicas,
  moment: Moment,
): Steps<ReadonlyMap<Hex16, Followed>> {
  const reads = [...new Set(replicas.counting.flatMap(({ unit }) => unit.reads))]
  const changes = changesOf(reads, all)
  const hasNewRollback = changes.some(
    (one) => isUndone(one) && known.get(one.changeId)?.isUndone === false,
  )
  const followed = new Map<Hex16, Followed>()
  for (const change of changes) {
    const before = known.get(change.changeId)
    if (isUndone(change)) {
      if (before?.isUndone === false) before.requests.restorePasts(trafficIn(replicas.all))
      if (before !== undefined) followed.set(change.changeId, { ...before, isUndone: true })
    } else if (!isOver(change, before, moment.nowMs)) {
      if (hasNewRollback) before?.requests.beginAgain()
      const requests = yield* follow(change, before?.requests, replicas, moment)
      if (requests !== undefined)
        followed.set(change.changeId, { requests, reads, isUndone: false })
    }
  }
  return followed
}

function* follow(
  { reach, reports = { from: [], applied: appliedByDefault } }: FollowedChange,
  known: ChangeRequests | undefined,
  { all, counting }: WatchedReplicas,
  { nowMs, reads }: Moment,
): Steps<ChangeRequests | undefined> {
  const reporters = yield* distinctReporters(all.map(({ unit }) => unit))
  const signers = new Set(
    reporters.filter(countingReporters(reads, reports)).map((one) => one.signer),
  )
  const counts = ({ unit }: WatchedReplica): boolean =>
    signers.has(unit.signer) && reach.isReadBy(unit)
  const replicas = counting.filter(counts)
  const [first] = replicas
  if (first === undefined) return known
  const sides = yield* reach.map(replicas, ({ unit }) => sideOf(unit, reach))
  const on = (side: Side): readonly WatchedReplica[] =>
    replicas.filter((_one, at) => sides[at] === side)
  const bySigner = yield* groupInSteps(on('with'), ({ unit }) => unit.signer)
  const changed = new Map(Array.from(bySigner, ([signer, own]) => [signer, trafficIn(own)]))
  const requests =
    known ?? new ChangeRequests(serviceNameOf(first.unit), trafficIn(all.filter(counts)))
  requests.next({ with: changed, without: trafficIn(on('without')) }, reports.applied, nowMs)
  return requests
}

type Side = 'with' | 'without' | 'unknown'

function sideOf(replica: KnownReplica, reach: Reach): Side {
  const { revision, early = [], ahead = [], heldBack = [], skipped = [] } = replica
  const at = reach.deliveredAt(replica)
  if (at === undefined)
    return early.includes(reach.change.delivery.moves[0]?.index ?? 0) ? 'with' : 'without'
  if (heldBack.includes(at) || skipped.includes(at)) return 'without'
  if (replica.turn?.state === 'taking' || replica.isRestartDue === true) return 'unknown'
  return revision >= reach.dueAt(replica, at) || ahead.includes(at) ? 'with' : 'without'
}

/**
 * `own` has the changes of one service, the oldest first. Returns those whose replicas surely do worse than before. If
 * that goes with a later change, which some replicas lack, it says nothing about the earlier ones. But it does not go
 * with a later change if an earlier stage had brought it already.
 */
function alarmsAmong(own: ReadonlyMap<Hex16, Followed>): ReadonlyMap<Hex16, ServiceRequests> {
  const alarms = new Map<Hex16, ServiceRequests>()
  const suspectStages: ChangeRequests[] = []
  for (const [changeId, { requests, isUndone }] of own) {
    if (isUndone || !requests.pointsToHarm) continue
    if (suspectStages.some((earlier) => requests.hasHarmOf(earlier))) continue
    const { found } = requests
    if (found.finding !== 'raised' && found.replicasWithout > 0) {
      alarms.clear()
      suspectStages.push(requests)
    }
    if (found.finding !== 'doubtful') alarms.set(changeId, found)
  }
  return alarms
}
