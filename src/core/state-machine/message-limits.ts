/**
 * Checks the limits that keep one person's messages from harming all readers of a change. The leader checks them before
 * the log at every level. From feature level 11 on, every node checks them at apply.
 */
import { validateCheckReport } from '../approval/bodies/check.js'
import { limits } from '../approval/limits.js'
import { restoreId } from '../approval/recovery.js'
import { refusal, type Refusal } from '../../base/errors.js'
import type { Admitted, AdmittedMessage } from './admit.js'
import { checkSameEpoch } from './epoch/earlier-changes.js'
import type { State } from './state/state.js'

export function checkMessageLimits(state: State, { message, parts }: Admitted): Refusal | null {
  const { body } = message
  if (message.word === 'propose' && message.body.changeId === restoreId) {
    const text = 'A change id of only zeros is reserved for restores. Use a random id.'
    return refusal('BODY_INVALID', text, { field: 'changeId' })
  }
  if (message.word === 'check') {
    const { reportDigest } = message.body
    return reportDigest === undefined ? null : validateCheckReport(parts.get(reportDigest) ?? null)
  }
  const ended = checkGrantUse(state, message)
  if (ended !== null) return ended
  if (!('seq' in body)) return null
  const comment = body.commentDigest === undefined ? '' : parts.get(body.commentDigest)
  if (typeof comment !== 'string') {
    return refusal('BODY_INVALID', 'The comment must be a text.', { field: 'commentDigest' })
  }
  const bytes = Buffer.byteLength(comment)
  if (bytes > limits.commentBytesMax) {
    const most = limits.commentBytesMax
    const text = `The comment has ${bytes} bytes, and the limit is ${most}. Shorten it, or link to the details.`
    return refusal('TOO_LARGE', text, { bytes, most })
  }
  if (message.word === 'comment') return null
  // Each message type is counted separately, so a person who has used up their rejections can still revoke an approval.
  const word = message.word === 'stage' ? message.body.action : message.word
  const revision = state.changes.get(body.changeId)?.revision
  const sent = state.decisionIndex
    .of(body.changeId)
    .filter((row) => row.person === body.person && row.word === word && row.revision === revision)
  const most = limits.decisionsPerRevisionMax
  if (sent.length < most) return null
  const text = `${body.person} has sent "${word}" ${most} times for this revision, which is the limit.`
  return refusal('QUOTA_EXCEEDED', text, { quota: 'decisions', most })
}

/** Refuses a message that could cause a write on behalf of a change from before a restore. A pause cannot cause one. */
function checkGrantUse(state: State, message: AdmittedMessage): Refusal | null {
  const isResume = message.word === 'stage' && message.body.action === 'resume'
  if (message.word !== 'rollback' && message.word !== 'detect' && !isResume) return null
  const change = state.changes.get(message.body.changeId)
  return change === undefined ? null : checkSameEpoch(state, change)
}
