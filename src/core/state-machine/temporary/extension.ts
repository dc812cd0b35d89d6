/** An *extension* writes the values of a running temporary change again, with another end, and takes its place. */
import { isRestrictedBy, restrictionsAgainst } from '../../approval/read-rights.js'
import type { State } from '../state/state.js'
import type { Op, ProposeBody } from '../../approval/types.js'
import { contentText, signedText } from '../readers/rewrites.js'
import { findTemporaryBefore, stillRestsOn } from '../rollback/rests-on.js'
import { isTemporary, isUnfinished } from '../state/change-index.js'
import { inOwnSlice, loadHistory } from '../state/large-change.js'
import type { Temporary } from '../state/records.js'

/** Returns the change that this one extends. All readers have its values, so stages and promotion would protect nobody. */
export function findExtended(state: State, body: ProposeBody): Temporary | undefined {
  const { lasts, ops, kind, standing, person, changeId } = body
  if (lasts === undefined) return undefined
  const earlier = findTemporaryBefore(state, ops[0]?.path ?? '', Infinity)
  const activation = state.activationOf(earlier)
  if (!isTemporary(earlier) || activation === undefined) return undefined
  // A shorter time ends the earlier change sooner, which a weaker authority must not do.
  const isAsStrong =
    kind === earlier.kind &&
    earlier.review?.ratified === undefined &&
    (standing === undefined || standing === earlier.standing)
  // Otherwise the answer would tell the author whether they have guessed a value that they may not read.
  const hidden = restrictionsAgainst(state.governance, person)
  if (!isAsStrong || ops.some(({ path }) => isRestrictedBy(hidden, path))) return undefined
  loadHistory(state, earlier)
  const repeatsAll = inOwnSlice(state, `extension ${changeId}`, ops, () => {
    const resting = earlier.paths.filter((path) => stillRestsOn(state, activation, path))
    return (
      resting.length === ops.length &&
      ops.every((op, at) => op.path === resting[at] && repeats(state, op))
    )
  })
  return repeatsAll && !isUnfinished(earlier) ? earlier : undefined
}

function repeats({ entries }: State, op: Op): boolean {
  const content = entries.get(op.path)?.content
  return op.action === 'delete' ? content === undefined : signedText(op) === contentText(content)
}
