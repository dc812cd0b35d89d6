/** A node's list of the incidents that are not over. It is made in the background, so that asking for it costs nothing. */
import { replicaReportsTrigger, type Hex16, type Ms } from '../../../../core/approval/index.js'
import { maxOf } from '../../../../base/lists.js'
import { paced } from '../../../../base/pacing.js'
import type { Steps } from '../../../../base/steps.js'
import { HarmRecord } from '../../../../domain/incidents/index.js'
import {
  Reach,
  type History,
  type KnownReplica,
  type RequestHarm,
} from '../../../../domain/rollouts/index.js'
import type { ConfigReads } from '../../../node/ports/index.js'
import {
  type ReadFilter,
  nameEnding,
  timesFrom,
  type IncidentSummary,
  type OngoingIncident,
} from '../../../../domain/queries/index.js'
import type { Fleet } from '../adoptions.js'
import type { IncidentNews } from './incident-news.js'
import { ongoingIncidentsMax, recentChangeMsMax, relapseMs, unwellMsMax } from '../limits.js'
import { RequestAlarms } from './request-alarms.js'
import {
  countByChange,
  findUnwell,
  type ReachingChange,
  type Unwell,
} from './unhealthy-replicas.js'

/** Replicas that come and go do not take an incident off the list each time. */
const calmMs = 10_000
/** Trouble that returns within this time is the same trouble. */
const rememberedMs = 5 * 60 * 1000
/** A longer gap between two rounds was not watched. */
const roundMsMax = 5000
const episodesMax = 200

export type SurveyReads = Pick<
  ConfigReads,
  'get' | 'filterFor' | 'delivered' | 'incident' | 'incidents'
>

/** The time for which replicas of one change have been unwell. */
interface Episode {
  readonly change: ReachingChange
  /** As they were last seen. */
  readonly units: Unwell
  /** As in the tally of a recovery, silence is the first harm only while no replica has reported a problem. */
  readonly since: Ms
  readonly hasFailed: boolean
  readonly seenAt: Ms
  /** For how long this node has seen it. A replica's own word about that cannot hurry an alarm. */
  readonly seenMs: number
}

type Recovery = Pick<IncidentSummary, 'endedBy' | 'endedByChange'> & { readonly recoveredAt: Ms }

export class IncidentSurvey implements IncidentNews {
  ongoing: readonly OngoingIncident[] = []
  #titled: readonly OngoingIncident[] = []
  readonly #fleet: Pick<
    Fleet,
    'units' | 'isComplete' | 'deliveries' | 'signalProblems' | 'findings'
  >
  readonly #reads: SurveyReads
  readonly #episodes = new Map<Hex16, Episode>()
  /** The log records no recovery of a change that stays active. */
  readonly #unlogged = new Map<Hex16, { readonly harm: HarmRecord; recovery?: Recovery }>()
  readonly #requests = new RequestAlarms()
  #nowMs: Ms = 0

  constructor(fleet: Fleet, reads: SurveyReads) {
    this.#fleet = fleet
    this.#reads = reads
  }

  unwellForMs(changeId: Hex16): number {
    const episode = this.#episodes.get(changeId)
    const { seenAt = this.#nowMs } = this.#requests.byChange.get(changeId) ?? {}
    return Math.max(episode?.seenAt === this.#nowMs ? episode.seenMs : 0, this.#nowMs - seenAt)
  }

  requestHarmOf(replica: KnownReplica): RequestHarm | undefined {
    return this.#requests.harmOf(replica)
  }

  current<Incident extends IncidentSummary>(logged: Incident): Incident {
    const { changeId, state, firstBadAt = Infinity } = logged
    const episode = this.#episodes.get(changeId)
    const recovery = state === 'rolled-back' ? undefined : this.#unlogged.get(changeId)?.recovery
    if (recovery !== undefined) {
      const timeToRecoverMs = Math.max(0, recovery.recoveredAt - firstBadAt)
      return { ...logged, ...recovery, timeToRecoverMs }
    }
    if (episode === undefined || !this.#lasts(episode, logged)) return logged
    const { failing, failingSince, afterRollback } = episode.units
    const {
      recoveredAt: _at,
      timeToRecoverMs: _ms,
      endedBy: _by,
      endedByChange: _id,
      ...rest
    } = logged
    const since = Math.min(firstBadAt, episode.since)
    const hadFailed = afterRollback < failing || since < failingSince
    const failedWith = afterRollback === 0 ? 'change' : hadFailed ? 'both' : 'rollback'
    const lasting = {
      ...rest,
      awaitsRecovery: true,
      ...(failing > 0 && { failedWith }),
    } as Incident
    return { ...lasting, ...timesFrom(since, lasting) }
  }

  *update(nowMs: Ms): Steps<void> {
    const replicas = this.#fleet.isComplete() ? yield* this.#fleet.units() : []
    const unwell = yield* findUnwell(replicas)
    const incidents = yield* paced(() => this.#reads.incidents({ limit: ongoingIncidentsMax }))
    const changes = unwell.length + this.#episodes.size === 0 ? [] : yield* this.#changes()
    this.#note(changes, yield* countByChange(unwell, changes, this.#reads), nowMs)
    const alarms = this.#fleet.findings?.()?.requestAlarms() ?? new Map()
    yield* this.#requests.update(alarms, this.#reads, nowMs)
    this.#forgetRecovered(incidents)
    yield* this.#followActive(incidents, changes, replicas)
    this.#titled = yield* paced(() => this.#list(incidents))
    this.ongoing = yield* paced(() => this.ongoingFor(this.#reads.filterFor(null)))
  }

  ongoingFor({ titled }: Pick<ReadFilter, 'titled'>): readonly OngoingIncident[] {
    return this.#titled.map(titled)
  }

  /** A change with unwell replicas is kept when it is no longer among the latest. */
  *#changes(): Steps<readonly ReachingChange[]> {
    const changes = [...(yield* paced(this.#fleet.deliveries))]
    for (const id of this.#episodes.keys()) {
      if (changes.some(({ changeId }) => changeId === id)) continue
      const older = yield* paced(() => this.#reads.delivered(id))
      if (older !== undefined) changes.unshift(older)
    }
    const reaching: ReachingChange[] = []
    for (const change of changes) {
      const { changeId, delivery, paths, overwritten, rollback } = change
      const now = {
        delivery,
        paths,
        overwritten,
        rolledBackAt: rollback?.index,
        restored: rollback?.paths,
        isEnd: rollback?.isEnd,
      }
      const known = this.#episodes.get(changeId)?.change.reach
      reaching.push({ ...change, reach: known?.isCurrent(now) === true ? known : new Reach(now) })
      yield 0
    }
    return reaching
  }

  #note(changes: readonly ReachingChange[], found: ReadonlyMap<Hex16, Unwell>, nowMs: Ms): void {
    const passedMs = Math.max(0, Math.min(roundMsMax, nowMs - this.#nowMs))
    for (const [id, { seenAt }] of this.#episodes) {
      if (Math.abs(nowMs - seenAt) > rememberedMs) this.#episodes.delete(id)
    }
    for (const change of changes) {
      const { changeId } = change
      const known = this.#episodes.get(changeId)
      const units = found.get(changeId)
      if (units === undefined) {
        if (known !== undefined) this.#episodes.set(changeId, { ...known, change })
      } else if (known !== undefined || this.#episodes.size < episodesMax) {
        const seenMs = known === undefined ? 0 : known.seenMs + passedMs
        const hasFailed = known?.hasFailed === true || units.failing > 0
        const first = hasFailed ? units.failingSince : units.since
        const since = known?.hasFailed === hasFailed ? known.since : first
        this.#episodes.set(changeId, { change, units, since, hasFailed, seenAt: nowMs, seenMs })
      }
    }
    this.#nowMs = nowMs
  }

  /** Trouble that comes after a recovery has a beginning of its own. */
  #forgetRecovered(incidents: readonly IncidentSummary[]): void {
    for (const { changeId, recoveredAt = -Infinity } of incidents) {
      const seenAt = this.#episodes.get(changeId)?.seenAt ?? Infinity
      if (seenAt < Math.min(this.#nowMs, recoveredAt + calmMs)) this.#episodes.delete(changeId)
    }
  }

  /** Follows the replicas of the changes that were blamed, and not rolled back. */
  *#followActive(
    incidents: readonly IncidentSummary[],
    changes: readonly ReachingChange[],
    replicas: readonly KnownReplica[],
  ): Steps<void> {
    const active = incidents.flatMap(({ state, changeId }) =>
      state === 'rolled-back' ? [] : changeId,
    )
    for (const id of this.#unlogged.keys()) if (!active.includes(id)) this.#unlogged.delete(id)
    const round = { reads: this.#reads, history: historyOf(changes), nowMs: this.#nowMs }
    for (const changeId of active) {
      const episode = this.#episodes.get(changeId)
      if (episode === undefined) continue
      const followed = this.#unlogged.get(changeId) ?? { harm: new HarmRecord() }
      this.#unlogged.set(changeId, followed)
      const isUnwell = episode.seenAt === this.#nowMs
      if (isUnwell) delete followed.recovery
      if (followed.recovery !== undefined) continue
      const { reach, reports } = episode.change
      yield* followed.harm.observe(replicas, { ...round, reach, reports })
      const outcome = followed.harm.outcome()
      if (isUnwell || outcome === undefined || !followed.harm.isOver()) continue
      const recoveredAt = Math.floor(this.#nowMs)
      followed.recovery = { recoveredAt, ...nameEnding(changeId, outcome.ending) }
    }
  }

  #lasts({ seenAt, seenMs, units }: Episode, incident: IncidentSummary | undefined): boolean {
    const { recoveredAt, awaitsRecovery = false } = incident ?? {}
    // A death is still reported for a moment after the restart.
    if (recoveredAt !== undefined && (!units.isRelapse || seenAt <= recoveredAt + calmMs))
      return false
    return awaitsRecovery || (seenMs >= unwellMsMax && this.#nowMs < seenAt + calmMs)
  }

  #list(incidents: readonly IncidentSummary[]): readonly OngoingIncident[] {
    const listed = new Map<Hex16, OngoingIncident>()
    for (const incident of incidents.filter((one) => this.#isUnresolved(one))) {
      const { changeId, title, state, detectedAt, firstBadAt: since = detectedAt } = incident
      listed.set(changeId, { changeId, title, state, since, failing: 0, silent: 0 })
    }
    for (const [changeId, episode] of this.#episodes) {
      const incident = incidents.find((one) => one.changeId === changeId)
      if (!this.#lasts(episode, incident) && !listed.has(changeId)) continue
      const { title, rollback } = episode.change
      const hasEnded = rollback?.isEnd === true
      const state =
        rollback === undefined || hasEnded ? (incident?.state ?? 'unblamed') : 'rolled-back'
      const isFresh = this.#nowMs < episode.seenAt + calmMs
      const { failing = 0, silent = 0, dead = 0 } = isFresh ? episode.units : {}
      const since = Math.min(episode.since, listed.get(changeId)?.since ?? Infinity)
      const verdict = this.#fleet.findings?.()?.verdictOn(changeId)?.rows[0]?.kind
      listed.set(changeId, {
        changeId,
        title,
        state,
        since,
        failing: failing + dead,
        silent: silent - dead,
        ...(hasEnded && { hasEnded }),
        ...(verdict && { verdict }),
      })
    }
    for (const [changeId, { change, harm, since }] of this.#requests.byChange) {
      const state = incidents.find((one) => one.changeId === changeId)?.state ?? 'unblamed'
      const verdict = this.#fleet.findings?.()?.verdictOn(changeId)?.rows[0]?.kind
      const own = { changeId, title: change.title, state, since, failing: 0, silent: 0 }
      const known = listed.get(changeId) ?? own
      listed.set(changeId, { ...known, ...(verdict && { verdict }), requestHarm: harm })
    }
    if (listed.size === 0) return []
    // A lost host that ran many services must not crowd out a service that fails.
    const isOnlySilent = ({ state, failing, requestHarm }: OngoingIncident): number =>
      Number(state === 'unblamed' && failing === 0 && requestHarm === undefined)
    return [...listed.values()]
      .sort((a, b) => isOnlySilent(a) - isOnlySilent(b) || b.since - a.since)
      .slice(0, ongoingIncidentsMax)
  }

  /** True if detectors have blamed the change, and nothing shows yet that the harm is over. */
  #isUnresolved(incident: IncidentSummary): boolean {
    const { changeId, state, trigger, detectedAt, awaitsRecovery = false } = incident
    if (trigger === undefined) return false
    if (trigger === replicaReportsTrigger) {
      if (state === 'open') return this.#unlogged.get(changeId)?.recovery === undefined
      return awaitsRecovery && this.#nowMs < detectedAt + recentChangeMsMax
    }
    // A signal that goes bad again later has another cause.
    const hasLasted =
      this.#nowMs < detectedAt + relapseMs || this.ongoing.some((one) => one.changeId === changeId)
    return state === 'open' || (hasLasted && this.#fleet.signalProblems([trigger]).length > 0)
  }
}

function historyOf(changes: readonly ReachingChange[]): History {
  const loggedAt = (time: Ms, { reach, rollback }: ReachingChange): number =>
    rollback !== undefined && rollback.at <= time ? rollback.index : reach.loggedAt(time)
  return {
    changes: changes.map(({ reach }) => reach),
    revisionAt: (time) => maxOf([0, ...changes.map((change) => loggedAt(time, change))]),
  }
}
