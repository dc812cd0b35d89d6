/** Warns signers of what a change or its rollback does beyond its own diff. It names only ids and documents, which are public. */
import { isOpen } from '../../approval/change-state.js'
import { shortId } from '../../base/short-id.js'
import { describeWidenings } from '../../describe/index.js'
import type { ReadContext } from '../../state-machine/apply-context.js'
import { findDependents } from '../../state-machine/dependencies.js'
import { widenedBy } from '../../state-machine/readers/widenings.js'
import type { ChangeRow } from '../../state-machine/state/records.js'

export function warnOfSideEffects(
  { state, reader }: ReadContext,
  change: ChangeRow,
): { readonly warnings?: readonly string[] } {
  if (!isOpen(change)) return {}
  const { ops, target } = reader.body(change)
  // Nothing is sealed yet for a service that the change adds, and its own sentences name its folders.
  const widenings = widenedBy(state, ops).filter(
    ({ kind, who }) => kind === 'read' || state.governance.services.has(who),
  )
  const dependents = target === undefined ? [] : [...findDependents(state, target)]
  const warnings = [
    ...describeWidenings(widenings),
    ...dependents.map(
      ({ changeId }) =>
        `Change ${shortId(changeId)} depends on the change that this rolls back, and stays active without it. Check that it is safe alone: countersign show ${shortId(changeId)}`,
    ),
  ]
  return warnings.length === 0 ? {} : { warnings }
}
