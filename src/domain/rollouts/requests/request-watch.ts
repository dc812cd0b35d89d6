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
  /** By change, and then by {@link serviceOf}. */
  #followed = new Map<Hex16, Map<string, Followed>>()
  #concerns: ReadonlyMap<Hex16, ReadonlyMap<string, ServiceRequests>> = new Map()
  #dueAt: Ms = -Infinity

  /** Returns what the services show, the worst first. After a rollback, that is what they showed last. */
  about(changeId: Hex16): readonly ServiceRequests[] {
    const rank = ({ finding }: ServiceRequests): number => worstFirst.indexOf(finding)
    return Array.from(this.#followed.get(changeId)?.values() ?? [], (one) => one.requests.found)
      .sort((a, b) => rank(a) - rank(b))
      .slice(0, servicesShownMax)
  }

  /** The findings that point to harm: by active change, and then by {@link serviceOf}. */
  get concerns(): ReadonlyMap<Hex16, ReadonlyMap<string, ServiceRequests>> {
    return this.#concerns
  }

  /** Returns undefined if the replica does not count its requests, or has only just begun. */
  requestsPerSecond(unit: KnownUnit): number | undefined {
    return unit.requests && this.#replicas.get(keyOf(unit))?.traffic.perSecond
  }

  /** `changes` are in the order of their activation. Call it at least once a second. */
  *observe(
    changes: readonly FollowedChange[],
    { units, nowMs, reads }: { units: readonly KnownUnit[]; nowMs: Ms; reads: Documents },
  ): Steps<void> {
    const isDue = nowMs >= this.#dueAt || nowMs < this.#dueAt - intervalMs
    if (!isDue) return
    this.#dueAt = nowMs + intervalMs
    const counting = yield* this.#count(units, nowMs)
    const followed = new Map<Hex16, Map<string, Followed>>()
    for (const [service, replicas] of yield* groupInSteps(counting, (one) => serviceOf(one.unit))) {
      const own = changesOf(replicas, changes)
      const hasNewRollback = own.some(
        (one) =>
          isUndone(one) && this.#followed.get(one.changeId)?.get(service)?.isUndone === false,
      )
      for (const change of own) {
        const known = this.#followed.get(change.changeId)?.get(service)
        if (hasNewRollback && !isUndone(change)) known?.requests.beginAgain()
        const next = yield* follow(change, known, replicas, { nowMs, reads })
        const services = followed.get(change.changeId) ?? new Map<string, Followed>()
        if (next !== undefined) followed.set(change.changeId, services.set(service, next))
      }
      yield 0
    }
    this.#followed = followed
    this.#concerns = concernsOf(followed)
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

function* follow(
  change: FollowedChange,
  known: Followed | undefined,
  all: readonly Replica[],
  { nowMs, reads }: { readonly nowMs: Ms; readonly reads: Documents },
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

function concernsOf(
  followed: ReadonlyMap<Hex16, ReadonlyMap<string, Followed>>,
): RequestWatch['concerns'] {
  const concerns = new Map<Hex16, Map<string, ServiceRequests>>()
  for (const [changeId, services] of followed) {
    for (const [service, { requests, isUndone }] of services) {
      if (isUndone || !requests.pointsToHarm) continue
      const own = concerns.get(changeId) ?? new Map<string, ServiceRequests>()
      concerns.set(changeId, own.set(service, requests.found))
    }
  }
  return concerns
}
