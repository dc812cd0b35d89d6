/**
 * A replacement takes the place of a rollout. It writes all paths of that rollout, and its signed base is the values from
 * before it. So the rollout's rollback leads to exactly the state that the replacement's approvers saw.
 */
import { predates } from '../../approval/bodies/features.js'
import { atPath } from '../../approval/forms/path-list.js'
import { replacedBy } from '../../approval/replaced-change.js'
import type { Hex16, Path, ProposeBody, Revision } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import type { ReadContext } from '../apply-context.js'
import { evaluateApprovals } from '../counted-approvals.js'
import type { CountedApproval } from '../events.js'
import { findRollback } from '../rollback/covered.js'
import { filledBy } from '../rollback/grant.js'
import { isRollingOut } from '../state/change-index.js'
import { type ChangeRow, writeRowId } from '../state/records.js'
import type { State } from '../state/state.js'

function replacedId({ governance }: State, body: ProposeBody): Hex16 | undefined {
  return predates(governance, 'replacements') ? undefined : replacedBy(body)
}

export function findReplaced(state: State, body: ProposeBody): ChangeRow | undefined {
  const changeId = replacedId(state, body)
  return changeId === undefined ? undefined : state.changes.get(changeId)
}

/** The refusals name no path of the rollout, which the author may not be allowed to read. */
export function checkReplacement(state: State, body: ProposeBody): Refusal | null {
  if (replacedId(state, body) === undefined) return null
  const invalid = (why: string): Refusal => refusal('BODY_INVALID', why, { field: 'asserts' })
  if (body.kind !== 'config') return invalid('Only an ordinary change can replace a rollout.')
  const replaced = findReplaced(state, body)
  const { grant, stages, index, written = [] } = state.activationOf(replaced) ?? {}
  if (stages === undefined || grant?.plan !== 'inverse') {
    return invalid('Only a rollout whose rollback restores the previous values can be replaced.')
  }
  if (!written.every(({ path }) => atPath(body.ops, path))) {
    return invalid('A replacement must write all paths of the rollout that it replaces.')
  }
  // No base stands for such a path: 0 would hide the deletion, and any other revision names a value.
  const isDeletedSince = ({ path }: { readonly path: Path }): boolean =>
    !state.entries.has(path) &&
    state.writeIndex.lastRevision(path) !== (replaced?.closed?.index ?? index)
  if (!written.some(isDeletedSince)) return null
  return refusal(
    'STALE_BASE',
    'A path of the rollout has been deleted since. Roll the rollout back, and propose an ordinary change.',
    { paths: [] },
  )
}

/** Returns the revisions that the base must name now. For a replacement, the rollout and its rollback do not count. */
export function baseRevisions(state: State, body: ProposeBody): (path: Path) => Revision {
  const replaced = findReplaced(state, body)
  const { written = [], index } = state.activationOf(replaced) ?? {}
  return (path) => {
    const write = atPath(written, path)
    if (write === undefined) return state.modRevision(path)
    const last = state.writeIndex.lastRevision(path) ?? 0
    // A rollback that has skipped an ended change did not lead to the signed base.
    if (state.writes.get(writeRowId(path, last))?.skips !== undefined) return last
    return last === (replaced?.closed?.index ?? index) ? write.previousModRevision : last
  }
}

export function replacedObstacle(
  { state, reader }: ReadContext,
  change: ChangeRow,
): Refusal | null {
  const replaced = findReplaced(state, reader.body(change))
  if (replaced === undefined || replaced.state === 'ROLLED_BACK') return null
  const { changeId } = replaced
  return refusal('OVERLAPS_BAKE', `It replaces change ${changeId}, which is not rolled back yet.`, {
    replaces: changeId,
  })
}

/**
 * Returns the approvals of a replacement as requests to roll the rollout back, or null if those people could not do
 * that themselves now. Once all readers have the rollout, its rollback does more than the approvers expected.
 */
export function approvalsAsRequests(
  context: ReadContext,
  replacement: ChangeRow,
  replaced: ChangeRow,
): readonly CountedApproval[] | null {
  if (!isRollingOut(replaced)) return null
  const found = findRollback(context, replaced)
  if (found.kind === 'refused') return null
  const { counted } = evaluateApprovals(context, replacement)
  return filledBy(context, found.grant, new Map(counted.map((one) => [one.person, one])))
}
