/**
 * Tests a change with which all replicas are unwell (docs/reference/rollout-rules.md#comparisons). One of them tries
 * the earlier values. Once it has recovered, a second one restarts with the approved values. In the other order, a
 * dependency that returns between the two starts would look like proof.
 *
 *   trying ─► recovered ─► restarted ─► relapsed
 *
 * Every node derives the same comparison from the reports, so a replica may ask any of them what to do.
 */
import type { Hex16, Ms } from '../../../core/approval/index.js'
import { maxOf } from '../../../base/lists.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import { endedRunsOf, isDown, isFailing, loopOf, reportedWithinMs } from '../accidents.js'
import { isTakingTurn } from '../known-replica.js'
import { intervalMs } from '../requests/replica-traffic.js'
import { provenMs } from '../services.js'
import type { KnownReplica } from '../types.js'

/** Each attempt is watched for longer than the failure took to show, or a restart would hide a leak. */
const watched = {
  times: 1.5,
  failure: { msMin: 30_000, shownMs: provenMs },
  // Counts need a warm-up and several intervals to show anything.
  requests: { msMin: 180_000, shownMs: 120_000 },
}
/** A replica that is stopped sooner has not had the time to recover. */
const triedMsMin = 15_000
/** A replica that has no outcome by then holds up no other verdict. */
const startMsMax = 6 * 60 * 1000
/** The first replica must outlast the second by this much. */
const lead = {
  ms: 5000,
  times: 1.25,
  afterRelapseMs: { failure: reportedWithinMs, requests: intervalMs + reportedWithinMs },
}

/**
 * - `confirmed`: the earlier values helped, and a restart did not.
 * - `cleared`: the earlier values did not help, or not for long.
 * - `restarted`: both helped.
 * - `declined`: the replica could not verify the earlier values, or was stopped before it could try them.
 */
export type ComparisonOutcome = 'confirmed' | 'cleared' | 'restarted' | 'declined'

/** What is wrong with the replicas: they fail, or they run and their own counts show more errors or slower answers. */
export type ComparisonSymptom = 'failure' | 'requests'

/** The time for which the first has been healthy with the earlier values. */
interface Well {
  readonly from: Ms
  readonly to: Ms
}

type Phase =
  /** The first has been starting with the earlier values for this long. */
  | { readonly kind: 'trying'; readonly triedMs: number }
  | { readonly kind: 'recovered'; readonly well: Well }
  /** The second has restarted with the approved values. */
  | {
      readonly kind: 'restarted'
      readonly well: Well
      readonly restartedAt: Ms
      readonly isHealthy: boolean
    }
  /** A replica has failed at `at`, when it had run for `afterMs`. Without `restartedAt`, a supervisor restarted it. */
  | {
      readonly kind: 'relapsed'
      readonly well: Well
      readonly restartedAt: Ms | undefined
      readonly at: Ms
      readonly afterMs: number
    }

type AfterRecovery = Exclude<Phase, { kind: 'trying' }>

export interface RolloutComparison {
  readonly changeId: Hex16
  readonly symptom: ComparisonSymptom
  readonly beganAt: Ms
  readonly watchMs: number
  /** The replica that tries the earlier values, as it was at the beginning. */
  readonly first: KnownReplica
  /** The other replicas that had the symptom then. */
  readonly others: ReadonlySet<string>
  readonly phase: Phase
}

/** `void` means that it has ended and shown nothing. */
type Progress = RolloutComparison | ComparisonOutcome | 'void'

const isHeard = ({ presence, problem }: KnownReplica): boolean =>
  presence === 'reporting' && problem?.kind !== 'silent'

/** Returns why a replica offers or makes an attempt. One that failed counts as down throughout. */
export const symptomOf = (replica: KnownReplica): ComparisonSymptom =>
  isDown(replica) ? 'failure' : 'requests'

/** Returns the replicas that would follow an order about this symptom. */
export function offersAmong(
  replicas: readonly KnownReplica[],
  symptom: ComparisonSymptom,
): readonly KnownReplica[] {
  return replicas.filter((replica) => {
    const { kind } = replica.comparison ?? {}
    return (
      (kind === 'offer' || kind === 'ready') && isHeard(replica) && symptomOf(replica) === symptom
    )
  })
}

/**
 * Returns the replica that makes the next attempt. A replica that is ready begins only if its order is repeated. So it
 * keeps the order, and if two have got one, both stand back.
 */
export function chooseReplica(
  replicas: readonly KnownReplica[],
  symptom: ComparisonSymptom,
): KnownReplica | undefined {
  const ready = replicas.filter(
    (replica) => replica.comparison?.kind === 'ready' && isHeard(replica),
  )
  if (ready.length > 1) return undefined
  return offersAmong(ready.length > 0 ? ready : replicas, symptom).reduce<KnownReplica | undefined>(
    (first, replica) => (first && compareCodeUnits(first.unit, replica.unit) < 0 ? first : replica),
    undefined,
  )
}

/** True if the replica may be restarting for a comparison, or is about to. */
export function isRestarting(replica: KnownReplica): boolean {
  const { kind, health } = replica.comparison ?? {}
  const isStarting = kind === 'approved' && health === 'starting'
  return (isStarting || kind === 'ready' || kind === 'returning') && isHeard(replica)
}

/** Returns the replica that reports this attempt. */
export function findAttempt(
  replicas: readonly KnownReplica[],
  kind: 'earlier' | 'approved',
  changeId: Hex16,
): KnownReplica | undefined {
  return replicas.find((replica) => {
    const attempt = replica.comparison
    return attempt?.kind === kind && attempt.changeId === changeId && isHeard(replica)
  })
}

interface Beginning {
  readonly changeId: Hex16
  /** When the change can no longer be rolled back. */
  readonly until: Ms
  /** Since when the nodes have seen its requests do worse, if they have. */
  readonly raisedSince: Ms | undefined
  readonly nowMs: Ms
}

export function beginComparison(
  first: KnownReplica,
  replicas: readonly KnownReplica[],
  { changeId, until, raisedSince = 0, nowMs }: Beginning,
): RolloutComparison {
  const symptom = symptomOf(first)
  const isFailure = symptom === 'failure'
  const unwell = isFailure ? replicas.filter(isDown) : offersAmong(replicas, symptom)
  const harmedAt = (one: KnownReplica): Ms => (isFailure ? (one.problem?.since ?? 0) : raisedSince)
  const ranMs = maxOf([0, ...unwell.map((one) => harmedAt(one) - one.revisionSince)])
  // A single replica needs time for both attempts.
  const leftMs = (until - nowMs) / (replicas.length > 1 ? 1 : 2)
  const { msMin, shownMs } = watched[symptom]
  const watchMs = Math.max(msMin, Math.min(watched.times * ranMs + shownMs, leftMs))
  const others = new Set(unwell.flatMap(({ unit }) => (unit === first.unit ? [] : unit)))
  const phase = { kind: 'trying', triedMs: 0 } as const
  return { changeId, symptom, beganAt: nowMs, watchMs, first, others, phase }
}

/** Takes in the latest reports of the replicas with the change. */
export function advanceComparison(
  before: RolloutComparison,
  replicas: readonly KnownReplica[],
  nowMs: Ms,
): Progress {
  const { phase } = before
  const first = replicas.find((one) => one.unit === before.first.unit && isHeard(one))
  const attempt = first?.comparison
  const goOn = (from: AfterRecovery, firstAttempt: 'running' | 'ended'): Progress =>
    weigh(before, noteRestarts(before, from, replicas, nowMs), nowMs, firstAttempt)
  if (haveOthersRecovered(before, replicas)) return 'void'
  if (first === undefined || attempt?.changeId !== before.changeId) {
    if (before.symptom === 'requests') return 'void'
    if (phase.kind === 'trying') return explainEnd(before.first, first, phase.triedMs)
    // A single replica may be stopped by a probe after its restart. Otherwise newer values have come, or it is gone.
    const hasRestarted = phase.kind !== 'recovered' && phase.restartedAt !== undefined
    return hasRestarted && before.others.size === 0 ? goOn(phase, 'ended') : 'void'
  }
  if (attempt.kind === 'approved') return phase.kind === 'trying' ? 'void' : goOn(phase, 'ended')
  if (attempt.health === 'failing') return 'cleared'
  if (attempt.health === 'declined') return 'declined'
  if (attempt.health === 'starting') {
    // Requests may stop looking usual. The time for which they had is then lost.
    const triedMs = first.heardAt - before.beganAt
    return triedMs < startMsMax ? { ...before, phase: { kind: 'trying', triedMs } } : 'void'
  }
  if (phase.kind === 'trying')
    return goOn({ kind: 'recovered', well: { from: nowMs, to: first.heardAt } }, 'running')
  return goOn({ ...phase, well: { ...phase.well, to: first.heardAt } }, 'running')
}

/** The first has dropped its attempt before it was healthy. */
function explainEnd(
  was: KnownReplica,
  now: KnownReplica | undefined,
  triedMs: number,
): ComparisonOutcome | 'void' {
  if ((now?.revision ?? 0) > was.revision) return 'void'
  return now?.startedAt !== was.startedAt && triedMs < triedMsMin ? 'declined' : 'cleared'
}

/** If replicas get well with the change and without a restart, the cause lay elsewhere. */
function haveOthersRecovered(
  { others, beganAt, symptom }: RolloutComparison,
  replicas: readonly KnownReplica[],
): boolean {
  const untouched = replicas.filter(
    (one) => others.has(one.unit) && one.startedAt < beganAt && !one.comparison?.changeId,
  )
  // If they fail instead, a comparison of their requests must make room for one of the failure.
  const hasLostSymptom = (one: KnownReplica): boolean =>
    symptom === 'failure' ? !isFailing(one) && !one.follows : isDown(one) || !one.comparison
  const recovered = untouched.filter((one) => isHeard(one) && hasLostSymptom(one))
  return 2 * recovered.length > Math.max(untouched.length, others.size - 1)
}

function noteRestarts(
  { changeId, symptom }: RolloutComparison,
  phase: AfterRecovery,
  replicas: readonly KnownReplica[],
  nowMs: Ms,
): AfterRecovery {
  const { well } = phase
  const known = phase.kind === 'recovered' ? undefined : phase.restartedAt
  const { health } = findAttempt(replicas, 'approved', changeId)?.comparison ?? {}
  if (health !== undefined) {
    // A program's time runs from the end of its start. With requests, `starting` only means that they show nothing yet.
    const restartedAt = health === 'starting' && symptom === 'failure' ? nowMs : (known ?? nowMs)
    if (health !== 'failing')
      return { kind: 'restarted', well, restartedAt, isHealthy: health === 'healthy' }
    if (phase.kind === 'relapsed') return { ...phase, restartedAt }
    return { kind: 'relapsed', well, restartedAt, at: nowMs, afterMs: nowMs - restartedAt }
  }
  if (phase.kind === 'relapsed' || symptom === 'requests') return phase
  // A supervisor's restart after a crash or a failed probe is a second attempt too.
  const failed = replicas
    .flatMap((one) => (loopOf(one) ? endedRunsOf(one) : one.problem?.kind === 'failing' ? one : []))
    .find(({ startedAt }) => startedAt > well.from)
  if (failed === undefined) return phase
  const afterMs = failed.revision === 0 ? 0 : failed.heardAt - failed.revisionSince
  return { kind: 'relapsed', well, restartedAt: known, at: nowMs, afterMs }
}

function weigh(
  before: RolloutComparison,
  phase: AfterRecovery,
  nowMs: Ms,
  firstAttempt: 'running' | 'ended',
): Progress {
  const { symptom, watchMs } = before
  const { well } = phase
  const goesOn = { ...before, phase }
  switch (phase.kind) {
    case 'recovered':
      return symptom === 'requests' && nowMs > well.from + watchMs ? 'void' : goesOn
    case 'restarted':
      if (nowMs <= phase.restartedAt + watchMs) return goesOn
      return phase.isHealthy ? 'restarted' : 'void'
    case 'relapsed': {
      const hasLead =
        well.to - well.from >= Math.max(provenMs, lead.times * phase.afterMs + lead.ms)
      if (firstAttempt === 'ended') return hasLead ? 'confirmed' : 'void'
      return hasLead && well.to >= phase.at + lead.afterRelapseMs[symptom] ? 'confirmed' : goesOn
    }
  }
}

/** Returns the replica that should restart with the approved values now. If no other fails, the first one does. */
export function chooseSecond(
  { first, phase, symptom, watchMs }: RolloutComparison,
  replicas: readonly KnownReplica[],
): KnownReplica | undefined {
  if (phase.kind !== 'recovered') return undefined
  const wellMs = phase.well.to - phase.well.from
  // If a dependency has just returned, the others need no restart.
  if (wellMs < reportedWithinMs) return undefined
  if (symptom === 'requests' && replicas.some(isTakingTurn)) return undefined
  const mayBeFirst = symptom === 'failure' && wellMs >= watchMs
  return chooseReplica(replicas, symptom) ?? (mayBeFirst ? first : undefined)
}
