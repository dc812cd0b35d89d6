import { isSystemPath } from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import { harmText } from '../wording/index.js'
import { lookBack } from './look-back.js'
import { isSame, type RiskEdit, type Finding, type PastChange, type Subject } from './subject.js'
import { utcText } from './utc-text.js'

/** More paths than an approver will compare one by one. */
const manyPaths = 20
/** More paths than one person can keep track of. */
const veryManyPaths = 100

/** These findings say that content goes unreviewed, which is no harm. They raise the tier, but not the rating. */
export const isAboutUnseen = ({ ruleId }: Finding): boolean =>
  ['values.sealed', 'values.unread', 'values.unrated-choices', 'extent.many-paths'].includes(ruleId)

/** Reports large changes and deletions. Size is the simplest predictor of risk, and hard to beat. */
export function checkExtent({
  edits,
  isTierCounted,
}: Pick<Subject, 'edits' | 'isTierCounted'>): readonly Finding[] {
  const findings: Finding[] = []
  const count = edits.length
  // A first import is as long as its file. That matters only to a rule that demands more of long changes.
  const isImport = edits.every(({ path, before }) => before === undefined && !isSystemPath(path))
  if (count > manyPaths && (!isImport || isTierCounted)) {
    findings.push({
      ruleId: 'extent.many-paths',
      severity: count > veryManyPaths ? 'high' : 'medium',
      message: `It changes ${count} paths at once.`,
      advice: 'Split it into smaller changes. They are easier to review and to roll back.',
    })
  }
  for (const { path, before, after } of edits) {
    // No service reads the document of a node.
    if (before === undefined || after !== undefined || path.startsWith('/sys/nodes/')) continue
    findings.push({
      ruleId: 'extent.removes',
      severity: 'low',
      path,
      message: 'It deletes an existing value.',
      advice: 'Check that every service that still reads it has a default.',
    })
  }
  return findings
}

/**
 * A sealed value cannot be checked. It gets the highest severity, so that sealing cannot lower a change's risk tier.
 */
export function findSealed({
  sealed = [],
  sealsFirstValues,
}: Pick<Subject, 'sealed' | 'sealsFirstValues'>): readonly Finding[] {
  if (sealsFirstValues) return []
  return sealed.map((path) => ({
    ruleId: 'values.sealed',
    severity: 'high',
    path,
    message: 'the value is sealed, so nothing can check it',
    advice: 'Ask the author what it holds. Put readable values into a separate change.',
  }))
}

/** The author sees how many approvals the change needs. A tier that followed from the old values would tell of them. */
export function findUnread({ isBlind }: Pick<Subject, 'isBlind'>): readonly Finding[] {
  if (isBlind === undefined) return []
  return [
    {
      ruleId: 'values.unread',
      severity: 'high',
      message: 'Its author may not read the paths that it writes, so the highest tier applies.',
      advice: 'Compare it with the current values. For the usual tier, let a reader propose it.',
    },
  ]
}

/** Reports, for each path, the latest earlier change that was rolled back or blamed. */
export function recallEarlierChanges({
  edits,
  history,
}: Pick<Subject, 'edits' | 'history'>): readonly Finding[] {
  const latest = new Map<string, readonly [PastChange, RiskEdit]>()
  for (const past of history) {
    if (past.outcome !== 'rolled-back' && past.outcome !== 'blamed') continue
    for (const edit of past.edits) latest.set(edit.path, [past, edit])
  }
  const pathsOf = new Map<PastChange, string[]>()
  for (const { path, after } of edits) {
    const [past, then] = latest.get(path) ?? []
    // Writing the same value again is reported separately, as values.failed-before.
    if (past === undefined || (after !== undefined && isSame(then?.after, after))) continue
    const paths = pathsOf.get(past)
    if (paths === undefined) pathsOf.set(past, [path])
    else paths.push(path)
  }
  return [...pathsOf].map(([{ changeId, activatedAt, outcome }, [path = '', ...more]]) => ({
    ruleId: 'history.ended-badly',
    severity: 'low',
    path,
    message: `${shortId(changeId)} changed this path${more.length === 0 ? '' : ` (and ${more.length} more)`} on ${utcText(activatedAt)} and ${harmText(outcome === 'blamed')}`,
    advice: lookBack({ changeId, outcome }, path),
  }))
}
