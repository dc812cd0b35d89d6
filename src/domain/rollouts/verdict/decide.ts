/**
 * Turns one row of the table into a verdict, and the verdicts into the next steps. The detectors act on them, and
 * `status`, the page and notifications print them (docs/reference/rollout-rules.md#the-verdict).
 *
 *                       without it: healthy   without it: failing   nobody is without it
 *   with it: healthy    healthy               forward               healthy
 *   with it: failing    harmful               alike                 untested, until a comparison has been made
 *   with it: requests   harmful               alike                 untested, until a comparison has been made
 *   fail or are slow
 */
import type { Ms } from '../../../core/approval/index.js'
import { recoveredWithinMs, reportedWithinMs } from '../accidents.js'
import type { ServiceRequests } from '../requests/types.js'
import type { NextStep, VerdictKind } from '../types.js'
import type { ComparisonOutcome } from './comparison.js'
import { unwellShareMax, type VerdictTableRow, type RowAfterRollback } from './table.js'

/** What is known besides the row. */
export interface VerdictContext {
  readonly nowMs: Ms
  /** `proven` once a secret, a switch or an emergency has run well. People may know that the old values are worse. */
  readonly protection: 'none' | 'unproven' | 'proven'
  readonly isNewcomer: boolean
  /** True if more replicas have failed since the change than the rule allows. */
  readonly isOverLimit: boolean
  /** When the whole service last seemed to fail for one reason. */
  readonly outageAt: Ms
  /** `offered` if a failing replica could make one, and none has been made. */
  readonly comparison: Exclude<ComparisonOutcome, 'declined'> | 'running' | 'offered' | 'none'
  /** Where each replica has a key of its own, those of the other keys that are healthy with the change. */
  readonly healthyPeers: number
  /** The replicas of all services that are healthy with the change. */
  readonly healthyAnywhere: number
  /** True if another change went out just before the failure. */
  readonly hasOtherSuspect: boolean
}

export function decideVerdict(row: VerdictTableRow, context: VerdictContext): VerdictKind {
  const kind = readRow(row, context)
  return context.comparison === 'running' && kind !== 'harmful' && kind !== 'unproven'
    ? 'comparing'
    : kind
}

function readRow(row: VerdictTableRow, context: VerdictContext): VerdictKind {
  const { comparison } = context
  const isHealthy = row.with.healthy > 0 && row.with.failing <= row.with.healthy * unwellShareMax
  const isOutage = row.without.failing > row.without.healthy
  if (isHealthy && isOutage && row.harm !== 'refused') return 'forward'
  if (row.failed.length === 0)
    return row.without.failing + row.without.silent > 0 ? 'unrelated' : 'healthy'

  const isMinority = row.with.failing <= row.with.healthy + context.healthyPeers
  if (context.protection === 'proven') return isMinority ? 'few' : 'protected'
  if (context.isNewcomer) return 'new'
  // After an outage, some replicas take longer to recover than others. Those show no harm.
  const isLeftOver = row.harmedAt <= context.outageAt
  if (row.harm === 'refused' || (row.harm !== 'none' && !row.hasCommonCause && !isLeftOver))
    return decideOnHarm(row, context)
  if (comparison === 'confirmed' && !isMinority) return comparison
  if (isOutage || (row.hasCommonCause && row.without.failing > 0)) return 'alike'
  if (comparison === 'restarted') return comparison
  if (isMinority) return 'few'
  if (comparison === 'cleared') return comparison
  return comparison === 'offered' ? 'untested' : decideWithoutComparison(row, context)
}

function decideOnHarm(
  row: VerdictTableRow,
  { isOverLimit, protection, nowMs }: VerdictContext,
): VerdictKind {
  if (!isOverLimit) return 'few'
  if (row.harm === 'remaining') return 'unproven'
  const isAlone = row.with.healthy + row.without.healthy === 0
  const isPlain = row.harm === 'refused' || (row.harm === 'at once' && protection === 'none')
  // A common cause may show on these replicas first, so the others get the time to report it too.
  return isAlone || isPlain || nowMs >= row.harmedAt + reportedWithinMs ? 'harmful' : 'early'
}

/** For replicas that cannot compare: the latest change is undone if most of them fail with it for a minute. */
function decideWithoutComparison(row: VerdictTableRow, context: VerdictContext): VerdictKind {
  const { outageAt, healthyAnywhere, hasOtherSuspect } = context
  if (!row.hasRunWithout) return 'new'
  if (row.without.healthy > 0 && row.harmedAt <= outageAt && !row.hasCommonCause) {
    const hasLasted = row.failed.some(({ unit }) => unit.heardAt > outageAt + recoveredWithinMs)
    return hasLasted ? 'lasting' : 'untested'
  }
  if (!row.isLatest || row.hasCommonCause || hasOtherSuspect) return 'unknown'
  if (row.with.failing <= healthyAnywhere) return 'unknown'
  return 2 * row.lasting > row.with.failing + healthyAnywhere ? 'lasting' : 'untested'
}

/** The verdicts that leave room for what the requests show: few replicas fail, or none. */
const quietKinds: readonly VerdictKind[] = ['healthy', 'unrelated', 'few', 'comparing']

/** `byReplicas` is the verdict of {@link decideVerdict}. Returns undefined if that one stands. */
export function readRequests(
  { finding, replicasWithout }: ServiceRequests,
  byReplicas: VerdictKind,
  { protection, comparison }: Pick<VerdictContext, 'protection' | 'comparison'>,
): VerdictKind | undefined {
  const isHarmed = finding === 'harmed'
  if (isDecisive(byReplicas) || !(isHarmed || quietKinds.includes(byReplicas))) return undefined
  // Requests count only after the warm-up, so such a change has run well.
  if (protection !== 'none') return 'protected'
  if (isHarmed) return 'harmful'
  if (comparison === 'running') return 'comparing'
  if (comparison !== 'offered' && comparison !== 'none') return comparison
  return replicasWithout > 0 ? 'alike' : 'untested'
}

export function decideAfterRollback(row: RowAfterRollback): VerdictKind {
  if (row.without.failing <= row.without.healthy) return 'healthy'
  return row.failsOnlyWithout && row.with.healthy > row.with.failing ? 'needed' : 'unhelped'
}

/** A step that could cost a healthy replica comes first only on evidence. */
const nextSteps: Readonly<Record<VerdictKind, readonly NextStep[]>> = {
  harmful: ['rollback'],
  confirmed: ['rollback'],
  forward: ['forward'],
  needed: ['undo-rollback'],
  outweighed: ['inspect', 'rollback'],
  unproven: ['inspect', 'rollback'],
  lasting: ['inspect', 'rollback'],
  comparing: ['inspect', 'rollback'],
  untested: ['inspect', 'rollback'],
  alike: ['inspect', 'rollback'],
  protected: ['inspect', 'rollback'],
  unknown: ['inspect', 'rollback'],
  new: ['inspect', 'rollback'],
  few: ['inspect', 'rollback'],
  early: ['inspect', 'rollback'],
  unhelped: ['inspect', 'undo-rollback'],
  cleared: ['inspect', 'rollback'],
  restarted: ['inspect'],
  unrelated: ['inspect'],
  healthy: [],
}

/** The verdicts, with those first that people most need to hear. */
export const verdictKinds = Object.keys(nextSteps) as readonly VerdictKind[]

/** True if the verdict names the cause of a service's trouble. */
export const isDecisive = (kind: VerdictKind): boolean =>
  kind !== 'healthy' && !nextSteps[kind].includes('inspect')

/** True if the detectors ask for the rollback. */
export const isBlaming = (kind: VerdictKind): boolean =>
  kind === 'harmful' || kind === 'confirmed' || kind === 'lasting' || kind === 'unproven'

/** Returns what to do about a change with these verdicts, one for each service. If they conflict, people must look. */
export function decideNextSteps(kinds: readonly VerdictKind[]): readonly NextStep[] {
  const steps = new Set(kinds.flatMap((kind) => nextSteps[kind]))
  const isAgreed = [...steps].filter((step) => step !== 'inspect').length === 1
  if (steps.size === 0) return []
  if (isAgreed && kinds.some(isDecisive)) return [...steps].filter((step) => step !== 'inspect')
  return [...new Set(['inspect', ...steps] as const)]
}
