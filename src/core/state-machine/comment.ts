/**
 * Applies a comment. Comments have their own table, sequence numbers and limits, and leave
 * `updatedIndex` alone, so nothing that counts approvals or objections can see them.
 */
import { limits } from '../approval/limits.js'
import { mayRead } from '../approval/read-rights.js'
import type { CommentBody } from '../approval/types.js'
import { definedFields } from '../../base/defined-fields.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import type { Admitted } from './admit.js'
import { decodeStoredRevision, type ApplyContext, type ReadContext } from './apply-context.js'
import { findChange } from './decide.js'
import { pathsOfAll } from './paths-of-all.js'
import { refuse, type Refused } from './refused.js'
import { entryOfChangeRowId, type Accepted, type ChangeRow } from './state/records.js'

export function comment(
  context: ApplyContext,
  admitted: Admitted,
  body: CommentBody,
): Accepted | Refused {
  const found = findChange(context, body.changeId)
  if (found.kind === 'refused') return found
  const { change } = found
  const refused =
    checkWriter(context, change, admitted) ??
    checkSubject(context, change, body) ??
    checkText(admitted, body) ??
    checkShare(context, admitted, body)
  if (refused !== null) return refuse(refused)

  const { state, index, events } = context
  const { changeId, revision, person, seq } = body
  const { messageDigest, envelope, detached } = admitted
  const about = { changeId, revision, person, ...definedFields({ path: body.path }) }
  const result: Accepted = { kind: 'accepted', changeId, revision, state: change.state, index }
  state.comments.put(entryOfChangeRowId(changeId, index), {
    ...about,
    seq,
    index,
    at: state.logTime,
    messageDigest,
    envelope,
    detached,
    result,
  })
  state.changes.put(changeId, { ...change, commentedIndex: index })
  events.push({ kind: 'commented', ...about })
  return result
}

/** Runs first, because the later refusals tell which revisions and paths the change has. */
function checkWriter(
  context: ReadContext,
  change: ChangeRow,
  { person }: Admitted,
): Refusal | null {
  const { id, kind } = person
  if (kind === 'service') {
    return refusal('KEY_USE', `${id} is a service. Only humans and agents can comment.`, {
      person: id,
      kind,
    })
  }
  const { state } = context
  if (state.governance.readers.size === 0) return null
  if (pathsOfAll(context, change).every((path) => mayRead(state.governance, id, path))) return null
  return refusal('NOT_A_READER', `${id} may not read this change, and so cannot comment on it.`)
}

/** An earlier revision is accepted, so that a question is not lost because the author revised meanwhile. */
function checkSubject(
  { reader }: ReadContext,
  change: ChangeRow,
  body: CommentBody,
): Refusal | null {
  const { changeId, revision } = change
  if (body.revision > revision) {
    const message = `The change is at revision ${revision}, not ${body.revision}.`
    return refusal('WRONG_REVISION', message, { revision, contentDigest: change.contentDigest })
  }
  const earlier = body.revision < revision ? reader.revision(changeId, body.revision) : undefined
  const { contentDigest } = earlier ?? change
  if (body.contentDigest !== contentDigest) {
    return refusal('CONTENT_MISMATCH', machineText.wrongContent, { contentDigest })
  }
  if (body.path === undefined) return null
  const paths =
    earlier === undefined ? change.paths : decodeStoredRevision(earlier).ops.map(({ path }) => path)
  if (paths.includes(body.path)) return null
  const message = `Revision ${body.revision} does not write ${body.path}. Name one of its paths, or none.`
  return refusal('BODY_INVALID', message, { field: 'path' })
}

/** Its type and length are checked with those of every other comment, in message-limits.ts. */
function checkText({ parts }: Admitted, { commentDigest }: CommentBody): Refusal | null {
  if (parts.get(commentDigest) !== '') return null
  return refusal('BODY_INVALID', 'The comment is empty.', { field: 'commentDigest' })
}

/** Only the person's own comments count, so nobody can use up another's numbers or share. */
function checkShare(
  { state }: ReadContext,
  { detached }: Admitted,
  { changeId, person, seq }: CommentBody,
): Refusal | null {
  const own = state.commentIndex.of(changeId).filter((row) => row.person === person)
  const last = own.at(-1)?.seq
  if (last !== undefined && seq <= last) {
    const message = machineText.sequenceTooLow({ person, last, seq })
    return refusal('REPLAYED', message, { seq, last, next: last + 1 })
  }
  if (own.length >= limits.commentsPerPersonMax) {
    const most = limits.commentsPerPersonMax
    const message = `${person} has written ${most} comments on this change, which is the limit.`
    return refusal('QUOTA_EXCEEDED', message, { quota: 'comments', most })
  }
  const parts = [...own.flatMap((row) => row.detached), ...detached]
  const most = limits.commentBytesPerPersonMax
  if (parts.reduce((sum, part) => sum + part.length, 0) <= most) return null
  const message = `The comments of ${person} on this change would have more than ${most} bytes, which is the limit.`
  return refusal('QUOTA_EXCEEDED', message, { quota: 'commentBytes', most })
}
