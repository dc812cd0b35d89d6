/**
 * A change may name the values that its rollback writes. They become active with the approvals of the change, so they
 * are rated with it.
 */
import { afterChanges, isSame, type Finding, type Subject } from './subject.js'

/**
 * The plan as a change of its own, twice: fired after the change, and proposed today in its place. Either can hide
 * what the other shows. None where the plan only restores all of today's values, as a rollback without a plan does.
 */
export function planSubjects({ plan, ...change }: Subject): readonly Subject[] {
  if (plan === undefined) return []
  const restores =
    plan.sealed === undefined &&
    plan.edits.length === change.edits.length &&
    plan.edits.every(({ before, after }) => isSame(before, after))
  if (restores) return []
  const { approvals: _approvals, sealed: _sealed, ...rest } = change
  const today = { ...rest, ...plan }
  const written = new Map(change.edits.map(({ path, after }) => [path, after]))
  const fired = {
    ...today,
    edits: plan.edits.map((edit) => ({ ...edit, before: written.get(edit.path) })),
    configuration: afterChanges(change.configuration, [change]),
  }
  return [fired, today]
}

/** These rules look at paths alone. A plan writes only paths of its change, which has these findings already. */
const aboutPaths = ['conflict.', 'way-back.', 'history.', 'impact.', 'extent.many-paths']

/** What to list of the findings in `planSubjects`. A fault that both show is listed once. */
export function planFindings(found: readonly (readonly Finding[])[]): readonly Finding[] {
  const [fired = [], today = []] = found
  const keyOf = ({ ruleId, severity, path }: Finding): string =>
    `${ruleId} ${severity} ${path ?? ''}`
  const listed = new Set(fired.map(keyOf))
  return [...fired, ...today.filter((finding) => !listed.has(keyOf(finding)))]
    .filter(({ ruleId }) => !aboutPaths.some((start) => ruleId.startsWith(start)))
    .map((finding) => ({ ...finding, message: `in the rollback plan: ${finding.message}` }))
}
