/**
 * Tests a change with which all replicas fail (docs/reference/rollout-rules.md#comparisons). One failing replica tries
 * the earlier values. Once it has recovered, a second one restarts with the approved values. In the other order, a
 * dependency that returns between the two starts would look like proof.
 *
 * Every node derives the same comparison from the reports, so a replica may ask any of them what to do.
 */
import type { Hex16, Ms } from '../../../core/approval/index.js'
import { maxOf } from '../../../base/lists.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import { endedRunsOf, isDown, isFailing, loopOf, reportedWithinMs } from '../accidents.js'
import { provenMs } from '../services.js'
import type { KnownUnit } from '../types.js'

/** Each attempt is watched for longer than the failure took to show, or a restart would hide a leak. */
const watched = { msMin: 30_000, times: 1.5 }
/** A replica that is stopped sooner has not had the time to recover. */
const triedMsMin = 15_000
/** A replica that has no outcome by then holds up no other verdict. */
const startMsMax = 6 * 60 * 1000
/** The first replica must outlast the second by this much. */
const lead = { ms: 5000, times: 1.25 }

/**
 * - `confirmed`: the earlier values helped, and a restart did not.
 * - `cleared`: the earlier values did not help, or not for long.
 * - `restarted`: both helped.
 * - `declined`: the replica could not verify the earlier values, or was stopped before it could try them.
 */
export type Outcome = 'confirmed' | 'cleared' | 'restarted' | 'declined'

export interface Comparison {
  readonly changeId: Hex16
  readonly beganAt: Ms
  readonly watchMs: number
  /** The replica that tries the earlier values, as it was at the beginning. */
  readonly first: KnownUnit
  /** The other replicas that were failing then. */
  readonly others: ReadonlySet<string>
  /** How long the first has been starting with the earlier values. */
  readonly triedMs: number
  /** The time for which the first has been healthy with the earlier values. */
  readonly well?: { readonly from: Ms; readonly to: Ms }
  /** When the second was last seen starting. */
  readonly restartedAt?: Ms | undefined
  readonly isSecondHealthy?: boolean
  /** When a replica failed after its restart, and for how long it had run. */
  readonly relapse?: { readonly at: Ms; readonly afterMs: number } | undefined
}

const isHeard = ({ presence, problem }: KnownUnit): boolean =>
  presence === 'reporting' && problem?.kind !== 'silent'

/** Returns the failing replica that makes the next attempt. One whose program has ended waits only for a moment. */
export function chooseReplica(replicas: readonly KnownUnit[]): KnownUnit | undefined {
  return replicas
    .filter((unit) => isHeard(unit) && unit.comparison?.kind === 'offer')
    .reduce<KnownUnit | undefined>(
      (first, unit) => (first && compareCodeUnits(first.unit, unit.unit) < 0 ? first : unit),
      undefined,
    )
}

/** Returns the replica that reports this attempt. */
export function findAttempt(
  replicas: readonly KnownUnit[],
  kind: 'earlier' | 'approved',
  changeId: Hex16,
): KnownUnit | undefined {
  return replicas.find((unit) => {
    const attempt = unit.comparison
    return attempt?.kind === kind && attempt.changeId === changeId && isHeard(unit)
  })
}

/** `until` is when the change can no longer be rolled back. */
export function beginComparison(
  first: KnownUnit,
  replicas: readonly KnownUnit[],
  { changeId, until, nowMs }: { readonly changeId: Hex16; readonly until: Ms; readonly nowMs: Ms },
): Comparison {
  const failing = replicas.filter(isDown)
  const ranMs = maxOf(failing.map((one) => (one.problem?.since ?? 0) - one.revisionSince))
  // A single replica needs time for both attempts.
  const leftMs = (until - nowMs) / (replicas.length > 1 ? 1 : 2)
  const watchMs = Math.max(watched.msMin, Math.min(watched.times * ranMs + provenMs, leftMs))
  const others = new Set(failing.flatMap(({ unit }) => (unit === first.unit ? [] : unit)))
  return { changeId, beganAt: nowMs, watchMs, first, others, triedMs: 0 }
}

/** Takes in the latest reports of the replicas with the change. `void` means that it has ended and shown nothing. */
export function advanceComparison(
  before: Comparison,
  replicas: readonly KnownUnit[],
  nowMs: Ms,
): Comparison | Outcome | 'void' {
  const first = replicas.find((one) => one.unit === before.first.unit && isHeard(one))
  const attempt = first?.comparison
  if (haveOthersRecovered(before, replicas)) return 'void'
  if (first === undefined || attempt?.changeId !== before.changeId) {
    // A single replica may be stopped by a probe after its restart. Otherwise newer values have come, or it is gone.
    if (before.restartedAt !== undefined && before.others.size === 0)
      return weigh(noteRestarts(before, replicas, nowMs), nowMs, 'ended')
    const isOvertaken = (first?.revision ?? 0) > before.first.revision
    const isCutShort = first?.startedAt !== before.first.startedAt && before.triedMs < triedMsMin
    if (isOvertaken || before.well !== undefined) return 'void'
    return isCutShort ? 'declined' : 'cleared'
  }
  if (attempt.kind === 'approved')
    return weigh(noteRestarts(before, replicas, nowMs), nowMs, 'ended')
  if (attempt.health === 'failing') return 'cleared'
  if (attempt.health === 'declined') return 'declined'
  if (attempt.health === 'starting') {
    const triedMs = first.heardAt - before.beganAt
    return triedMs < startMsMax ? { ...before, triedMs } : 'void'
  }
  const well = { from: before.well?.from ?? nowMs, to: first.heardAt }
  return weigh(noteRestarts({ ...before, well }, replicas, nowMs), nowMs, 'running')
}

/** If replicas get well with the change and without a restart, the cause lay elsewhere. */
function haveOthersRecovered(
  { others, beganAt }: Comparison,
  replicas: readonly KnownUnit[],
): boolean {
  const untouched = replicas.filter(
    (one) => others.has(one.unit) && one.startedAt < beganAt && !one.comparison?.changeId,
  )
  const recovered = untouched.filter((one) => isHeard(one) && !isFailing(one) && !one.follows)
  return 2 * recovered.length > Math.max(untouched.length, others.size - 1)
}

function noteRestarts(before: Comparison, replicas: readonly KnownUnit[], nowMs: Ms): Comparison {
  const second = findAttempt(replicas, 'approved', before.changeId)
  if (second !== undefined) {
    const health = second.comparison?.health
    const restartedAt = health === 'starting' ? nowMs : (before.restartedAt ?? nowMs)
    const relapse = before.relapse ?? { at: nowMs, afterMs: nowMs - restartedAt }
    return {
      ...before,
      restartedAt,
      isSecondHealthy: health === 'healthy',
      relapse: health === 'failing' ? relapse : undefined,
    }
  }
  // A supervisor's restart after a crash or a failed probe is a second attempt too.
  const failed = replicas
    .flatMap((one) => (loopOf(one) ? endedRunsOf(one) : one.problem?.kind === 'failing' ? one : []))
    .find(({ startedAt }) => startedAt > (before.well?.from ?? Infinity))
  if (failed === undefined || before.relapse !== undefined) return before
  const afterMs = failed.revision === 0 ? 0 : failed.heardAt - failed.revisionSince
  return { ...before, relapse: { at: nowMs, afterMs } }
}

function weigh(
  comparison: Comparison,
  nowMs: Ms,
  firstAttempt: 'running' | 'ended',
): Comparison | Outcome | 'void' {
  const { well, relapse, restartedAt = Infinity, watchMs } = comparison
  if (well === undefined) return 'void'
  if (relapse === undefined) {
    if (nowMs <= restartedAt + watchMs) return comparison
    return comparison.isSecondHealthy === true ? 'restarted' : 'void'
  }
  const hasLead = well.to - well.from >= Math.max(provenMs, lead.times * relapse.afterMs + lead.ms)
  if (firstAttempt === 'ended') return hasLead ? 'confirmed' : 'void'
  return hasLead && well.to >= relapse.at + reportedWithinMs ? 'confirmed' : comparison
}

/** Returns the replica that should restart with the approved values now. If no other does, the first one does. */
export function chooseSecond(
  { first, well, restartedAt, relapse, watchMs }: Comparison,
  replicas: readonly KnownUnit[],
): KnownUnit | undefined {
  if (well === undefined || (restartedAt ?? relapse) !== undefined) return undefined
  const wellMs = well.to - well.from
  // If a dependency has just returned, the others need no restart.
  if (wellMs < reportedWithinMs) return undefined
  return chooseReplica(replicas) ?? (wellMs >= watchMs ? first : undefined)
}
