/** A change may specify what its rollback writes. Its approvals cover those values too, so they are rated with it. */
import { withSide } from '../layouts/index.js'
import { afterChanges, isSame, type Finding, type Subject } from './subject.js'

/**
 * Returns the plan as two changes to analyse: applied after the change, and applied instead of it. Each view can hide a
 * problem that the other shows. Returns none if the plan only restores the current values, like an ordinary rollback.
 */
export function planSubjects({ plan, ...change }: Subject): readonly Subject[] {
  if (plan === undefined) return []
  const restores =
    plan.sealed === undefined &&
    plan.edits.length === change.edits.length &&
    plan.edits.every(({ before, after }) => isSame(before, after))
  if (restores) return []
  const {
    approvals: _approvals,
    sealed: _sealed,
    isBlind: _isBlind,
    undeliverable: _undeliverable,
    ...rest
  } = change
  const today = { ...rest, ...plan }
  const written = new Map(change.edits.map(({ path, after }) => [path, after]))
  const { around } = change
  const fired = {
    ...today,
    edits: plan.edits.map((edit) => ({ ...edit, before: written.get(edit.path) })),
    configuration: afterChanges(change.configuration, [change]),
    ...(around && {
      around: { ...around, values: withSide(around.values, change.edits, 'after') },
    }),
  }
  return [fired, today]
}

/** These rules look only at paths. A plan writes only paths of its change, which already has these findings. */
const aboutPaths = ['conflict.', 'way-back.', 'history.', 'impact.', 'extent.many-paths']

/** Merges the findings for the two results of `planSubjects`. A finding that both have is listed once. */
export function planFindings(found: readonly (readonly Finding[])[]): readonly Finding[] {
  const [fired = [], today = []] = found
  const keyOf = ({ ruleId, severity, path }: Finding): string =>
    `${ruleId} ${severity} ${path ?? ''}`
  const listed = new Set(fired.map(keyOf))
  return [...fired, ...today.filter((finding) => !listed.has(keyOf(finding)))]
    .filter(({ ruleId }) => !aboutPaths.some((start) => ruleId.startsWith(start)))
    .map((finding) => ({ ...finding, message: `in the rollback plan: ${finding.message}` }))
}
