/** Warns signers of what a change or its rollback does beyond its own diff. It names only ids and documents, which are public. */
import { isOpen } from '../../approval/change-state.js'
import { shortId } from '../../base/short-id.js'
import { describeWidenings } from '../../describe/index.js'
import type { ReadContext } from '../../state-machine/apply-context.js'
import { findDependents } from '../../state-machine/dependencies.js'
import { widenedBy } from '../../state-machine/readers/widenings.js'
import type { ChangeRow } from '../../state-machine/state/records.js'
import type { State } from '../../state-machine/state/state.js'
import { hasFeature } from '../../approval/index.js'
import { compareCodeUnits } from '../../signing/index.js'

export function warnOfSideEffects(
  { state, reader }: ReadContext,
  change: ChangeRow,
): { readonly warnings?: readonly string[] } {
  if (!isOpen(change)) return {}
  const { ops, target, stages } = reader.body(change)
  // Nothing is sealed yet for a service that the change adds, and its own sentences name its folders.
  const widenings = widenedBy(state, ops).filter(
    ({ kind, who }) => kind === 'read' || state.governance.services.has(who),
  )
  const dependents = target === undefined ? [] : findDependents(state, target)
  const warnings = [
    ...describeWidenings(widenings),
    ...(dependents.length === 0
      ? []
      : [
          `This rolls back what these active changes depend on: ${dependents.map(shortId).join(', ')}. Check with \`countersign show\` that each is safe without it.`,
        ]),
    ...(change.kind === 'emergency' || (stages?.length ?? 0) > 1
      ? warnOfLapses(state, change)
      : []),
  ]
  return warnings.length === 0 ? {} : { warnings }
}

function warnOfLapses(state: State, { paths }: ChangeRow): readonly string[] {
  if (!hasFeature(state.governance, 'lapseByPath')) return []
  const own = new Set(paths)
  return [...state.changeIndex.underReview].sort(compareCodeUnits).flatMap((changeId) => {
    const emergency = state.changes.get(changeId)
    const shared = emergency?.paths.filter((path) => own.has(path)).length
    if (shared === 0 || shared === emergency?.paths.length || emergency?.review?.overdue) return []
    const id = shortId(changeId)
    return `It writes over a part of the emergency ${id}. If that lapses before this one is ratified or fully rolled out, both are rolled back. See its deadline: countersign show ${id}`
  })
}
