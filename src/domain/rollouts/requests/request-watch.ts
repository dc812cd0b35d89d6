/** Once in each interval, sorts the replicas that count requests into those with each recent change and those without. */
import {
  appliedByDefault,
  type Hex16,
  type Ms,
  type ReportTerms,
} from '../../../core/approval/index.js'
import { eachInSteps, groupInSteps } from '../../../base/lists-in-steps.js'
import type { Steps } from '../../../base/steps.js'
import { serviceNameOf, serviceOf } from '../known-unit.js'
import { unitForgottenAfterMs } from '../limits.js'
import type { Reach } from '../reach.js'
import { countingReporters, distinctReporters, type Documents } from '../reporters.js'
import type { KnownUnit } from '../types.js'
import { ChangeRequests } from './change-requests.js'
import { intervalMs, ReplicaTraffic } from './replica-traffic.js'
import { trafficOf } from './traffic.js'
import type { RequestFinding, ServiceRequests } from './types.js'

/** Each change that is followed takes a look at every replica of the service. */
const changesPerServiceMax = 8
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
  readonly reports?: ReportTerms | undefined
}

interface Moment {
  readonly nowMs: Ms
  readonly units: readonly KnownUnit[]
  readonly reads: Documents
}

interface Replica {
  unit: KnownUnit
  readonly traffic: ReplicaTraffic
  /** When it was last seen in an attempt of a comparison, which restarts its program. */
  attemptedAt: Ms
}

interface Followed {
  readonly requests: ChangeRequests
  readonly isUndone: boolean
}

const keyOf = (unit: KnownUnit): string => `${unit.signer} ${serviceOf(unit)}\n${unit.unit}`

export class RequestWatch {
  readonly #replicas = new Map<string, Replica>()
  /** By {@link serviceOf}, and then by change. */
  #followed = new Map<string, ReadonlyMap<Hex16, Followed>>()
  #alarms: ReadonlyMap<string, ReadonlyMap<Hex16, ServiceRequests>> = new Map()
  #dueAt: Ms = -Infinity

  /** Returns what the services show, the worst first. After a rollback, that is what they showed last. */
  about(changeId: Hex16): readonly ServiceRequests[] {
    const rank = ({ finding }: ServiceRequests): number => worstFirst.indexOf(finding)
    return this.#following(changeId)
      .map(({ found }) => found)
      .sort((a, b) => rank(a) - rank(b))
      .slice(0, servicesShownMax)
  }

  /** True while the requests of some service point to harm, surely or not. */
  isSuspect(changeId: Hex16): boolean {
    return this.#following(changeId).some(({ pointsToHarm }) => pointsToHarm)
  }

  /** The findings that call for a verdict: by {@link serviceOf}, and then by change. */
  get alarms(): ReadonlyMap<string, ReadonlyMap<Hex16, ServiceRequests>> {
    return this.#alarms
  }

  /** Returns undefined if the replica does not count its requests, or has only just begun. */
  requestsPerSecond(unit: KnownUnit): number | undefined {
    return unit.requests && this.#replicas.get(keyOf(unit))?.traffic.perSecond
  }

  /** `changes` are in the order of their activation. Call it at least once a second. */
  *observe(changes: readonly FollowedChange[], moment: Moment): Steps<void> {
    const { units, nowMs } = moment
    const isDue = nowMs >= this.#dueAt || nowMs < this.#dueAt - intervalMs
    if (!isDue) return
    this.#dueAt = nowMs + intervalMs
    const counting = yield* this.#count(units, nowMs)
    const followed = new Map<string, ReadonlyMap<Hex16, Followed>>()
    const alarms = new Map<string, ReadonlyMap<Hex16, ServiceRequests>>()
    for (const [service, replicas] of yield* groupInSteps(counting, (one) => serviceOf(one.unit))) {
      const known = this.#followed.get(service) ?? new Map<Hex16, Followed>()
      const own = yield* followAll(changesOf(replicas, changes), known, replicas, moment)
      followed.set(service, own)
      const alarming = alarmsAmong(own)
      if (alarming.size > 0) alarms.set(service, alarming)
      yield 0
    }
    this.#followed = followed
    this.#alarms = alarms
  }

  #following(changeId: Hex16): ChangeRequests[] {
    return [...this.#followed.values()].flatMap((own) => own.get(changeId)?.requests ?? [])
  }

  /** Ends the interval of each replica that counts, and returns those. */
  *#count(units: readonly KnownUnit[], nowMs: Ms): Steps<readonly Replica[]> {
    const counting = new Set<Replica>()
    yield* eachInSteps(units, (unit) => {
      if (unit.requests === undefined || unit.presence !== 'reporting' || unit.isReplaced) return
      const key = keyOf(unit)
      const replica = this.#replicas.get(key) ?? {
        unit,
        traffic: new ReplicaTraffic(),
        attemptedAt: -Infinity,
      }
      if (counting.has(replica)) return
      counting.add(replica)
      this.#replicas.set(key, replica)
      replica.unit = unit
      if (unit.comparison?.changeId !== undefined) replica.attemptedAt = nowMs
      const coldAt = Math.max(unit.startedAt, unit.revisionSince, replica.attemptedAt)
      replica.traffic.next(trafficOf(unit.requests), unit.heardAt, coldAt)
    })
    // A replica that restarts keeps its past. New names come without end, so few are kept that have gone.
    const isCrowded = this.#replicas.size > 2 * units.length
    yield* eachInSteps(this.#replicas, ([key, replica]) => {
      const isOld = isCrowded || nowMs > replica.unit.heardAt + unitForgottenAfterMs
      if (isOld && !counting.has(replica)) this.#replicas.delete(key)
    })
    return [...counting]
  }
}

const isUndone = ({ reach }: FollowedChange): boolean => reach.change.rolledBackAt !== undefined

/** Returns the newest changes that these replicas read, and those whose stages go on. */
function changesOf(
  replicas: readonly Replica[],
  changes: readonly FollowedChange[],
): readonly FollowedChange[] {
  const reads = [...new Set(replicas.flatMap(({ unit }) => unit.reads))]
  const read = changes.filter(({ reach }) => reach.isReadBy({ reads }))
  return read.filter(
    (one, at) =>
      at >= read.length - changesPerServiceMax || (one.reach.isRollingOut && !isUndone(one)),
  )
}

function* followAll(
  changes: readonly FollowedChange[],
  known: ReadonlyMap<Hex16, Followed>,
  replicas: readonly Replica[],
  moment: Moment,
): Steps<ReadonlyMap<Hex16, Followed>> {
  const hasNewRollback = changes.some(
    (one) => isUndone(one) && known.get(one.changeId)?.isUndone === false,
  )
  const followed = new Map<Hex16, Followed>()
  for (const change of changes) {
    const before = known.get(change.changeId)
    if (hasNewRollback && !isUndone(change)) before?.requests.beginAgain()
    const next = yield* follow(change, before, replicas, moment)
    if (next !== undefined) followed.set(change.changeId, next)
  }
  return followed
}

function* follow(
  change: FollowedChange,
  known: Followed | undefined,
  all: readonly Replica[],
  { nowMs, reads }: Moment,
): Steps<Followed | undefined> {
  if (isUndone(change)) {
    if (known?.isUndone === false) known.requests.restorePasts(all.map(({ traffic }) => traffic))
    return known && { ...known, isUndone: true }
  }
  const { reach, reports = { from: [], applied: appliedByDefault } } = change
  const reporters = yield* distinctReporters(all.map(({ unit }) => unit))
  const signers = new Set(
    reporters.filter(countingReporters(reads, reports)).map((one) => one.signer),
  )
  const replicas = all.filter(({ unit }) => signers.has(unit.signer) && reach.isReadBy(unit))
  const [first] = replicas
  if (first === undefined) return known
  const sides = yield* reach.map(replicas, ({ unit }) => sideOf(unit, reach))
  const on = (side: Side): readonly ReplicaTraffic[] =>
    replicas.flatMap(({ traffic }, at) => (sides[at] === side ? traffic : []))
  const requests =
    known?.requests ??
    new ChangeRequests(
      serviceNameOf(first.unit),
      replicas.map(({ traffic }) => traffic),
    )
  requests.next({ with: on('with'), without: on('without') }, reports.applied, nowMs)
  return { requests, isUndone: false }
}

type Side = 'with' | 'without' | 'unknown'

function sideOf(unit: KnownUnit, reach: Reach): Side {
  const { revision, early = [], ahead = [], heldBack = [], skipped = [] } = unit
  const at = reach.deliveredAt(unit)
  if (at === undefined)
    return early.includes(reach.change.delivery.moves[0]?.index ?? 0) ? 'with' : 'without'
  if (heldBack.includes(at) || skipped.includes(at)) return 'without'
  if (unit.turn?.state === 'taking' || unit.isRestartDue === true) return 'unknown'
  return revision >= reach.dueAt(unit, at) || ahead.includes(at) ? 'with' : 'without'
}

/**
 * `own` has the changes of one service, the oldest first. Returns those whose replicas surely do worse than before. If
 * that goes with a later change, which some replicas lack, it says nothing about the earlier ones.
 */
function alarmsAmong(own: ReadonlyMap<Hex16, Followed>): ReadonlyMap<Hex16, ServiceRequests> {
  const alarms = new Map<Hex16, ServiceRequests>()
  for (const [changeId, { requests, isUndone }] of own) {
    if (isUndone || !requests.pointsToHarm) continue
    const { found } = requests
    if (found.finding !== 'raised' && found.replicasWithout > 0) alarms.clear()
    if (found.finding !== 'doubtful') alarms.set(changeId, found)
  }
  return alarms
}
