/** What readers, notices and metrics learn about the checks of a change. */
import { effectiveRules, isOpen, requiredChecks } from '../../../core/approval/index.js'
import { maxOf } from '../../../base/lists.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import {
  isPending,
  latestResults,
  resultView,
  standing,
  type CheckView,
} from '../../../core/state-machine/checks/standing.js'
import type { BlockedByChecks, Milestones } from '../views.js'
import { isUnderReview } from '../../../core/state-machine/state/change-index.js'
import { activationRowId, type ChangeRow } from '../../../core/state-machine/state/records.js'
import { trialSummaries, trialViews } from './trials-view.js'

/**
 * Returns the checks that an open change needs, or that an activated one passed. The results of trials are only in
 * their own view, because released clients cannot decode them.
 */
export function checkViews(context: ReadContext, change: ChangeRow): readonly CheckView[] {
  return neededOrPassed(context, change).map((check) => ({
    ...check,
    results: check.results.filter(({ program }) => program === undefined),
  }))
}

function neededOrPassed(context: ReadContext, change: ChangeRow): readonly CheckView[] {
  if (isOpen(change)) return standing(context, change)
  const passed = context.state.activationOf(change)?.checks ?? []
  return passed.map(({ name, by, counted }) => ({
    name,
    by,
    state: 'passed',
    results: latestResults(context, change, { name, by }).map((row) =>
      resultView(row, counted.includes(row.messageDigest)),
    ),
  }))
}

/** Tells those who approve or ratify an emergency which checks it does not wait for. */
export function skippedChecks(
  { state, reader }: ReadContext,
  change: ChangeRow,
): readonly CheckView[] {
  if (change.kind !== 'emergency' || !(isOpen(change) || isUnderReview(change))) return []
  const { effect } = reader.binding(change)
  const rules = effectiveRules(state.governance, { kind: 'config', paths: change.paths, effect })
  const checks = requiredChecks(state.governance, rules, {
    kind: 'config',
    ops: reader.body(change).ops,
  })
  return checks.map((check) => ({ ...check, state: 'skipped', results: [] }))
}

export function checkMilestones(
  context: ReadContext,
  change: ChangeRow,
): Pick<Milestones, 'checkFailedAt' | 'waitsForCheckSince'> {
  const checks = isOpen(change) ? standing(context, change) : []
  const fails = checks
    .flatMap(({ results }) => results)
    .filter(({ counts, outcome }) => counts && outcome === 'fail')
  if (fails.length > 0) return { checkFailedAt: maxOf(fails.map(({ at }) => at)) }
  const { approvedAt } = change
  const pending = checks.filter(isPending)
  if (approvedAt === undefined || pending.length === 0) return {}
  const outdated = pending
    .flatMap(({ results }) => results)
    // A trial that cannot tell is repeated, and its repeats do not end the wait.
    .filter(({ outcome }) => outcome !== 'inconclusive')
    .map(({ at, outdatedIndex }) => {
      if (outdatedIndex === undefined) return at
      return Math.max(at, context.state.activations.get(activationRowId(outdatedIndex, 0))?.at ?? 0)
    })
  return { waitsForCheckSince: maxOf([approvedAt, ...outdated]) }
}

export function trialMilestones(
  context: ReadContext,
  change: ChangeRow,
): Pick<Milestones, 'trialFailedAt'> {
  const matters = isOpen(change) || change.state === 'ACTIVE'
  if (!matters || trialSummaries(context, change).every(({ state }) => state !== 'failed'))
    return {}
  const fails = trialViews(context, change)
    .flatMap(({ required, results }) => (required ? [] : results))
    .filter(({ counts, outcome }) => counts && outcome === 'fail')
  return fails.length === 0 ? {} : { trialFailedAt: maxOf(fails.map(({ at }) => at)) }
}

/** Counts the approved changes that a check blocks. A change with a failed check counts only as `failed`. */
export function blockedByChecks(context: ReadContext): BlockedByChecks {
  const { changeIndex, changes } = context.state
  const counts = { failed: 0, pending: 0 }
  for (const changeId of changeIndex.approved) {
    const change = changes.get(changeId)
    const checks = change === undefined ? [] : standing(context, change)
    if (checks.some(({ state }) => state === 'failed')) counts.failed++
    else if (checks.some(isPending)) counts.pending++
  }
  return counts
}
