/**
 * Applies each message exactly once: the first copy has the effect, and every later copy gets the first result. The
 * replay set forgets a message when log time passes its `notAfter`, after which it is refused anyway. The first result
 * of an accepted message about a change stays with that change.
 *
 * If log time is set back, a refused message could become valid again and be resent by anyone who kept it. So the
 * latest refused messages are kept longer. Accepted messages are safe through their change, and an `ack` through the
 * state of its key.
 */
import { clockPath, predates } from '../approval/bodies/features.js'
import { limits } from '../approval/limits.js'
import type { Hex16, Id } from '../approval/types.js'
import { notAfterAheadMs } from './apply-context.js'
import { saltOfMessage } from './audit/salts.js'
import type { CommandResult } from './events.js'
import type { Admitted, AdmittedMessage } from './admit.js'
import { checkRowId, revisionRowId, seenRowId, type FirstResult } from './state/records.js'
import type { State } from './state/state.js'

export function findFirstResult(state: State, admitted: Admitted): FirstResult | undefined {
  const { message, messageDigest } = admitted
  const seen = state.seen.get(seenRowId(message.body.notAfter, messageDigest))
  if (seen !== undefined) return seen.result
  if (message.word === 'ack') return undefined
  const { changeId } = message.body
  if (message.word === 'propose') {
    const { revision } = message.body
    const row = state.revisions.get(revisionRowId(changeId, revision))
    return row?.contentDigest === messageDigest ? row.result : undefined
  }
  if (message.word === 'risk') {
    return state.riskIndex.of(changeId).find((row) => row.messageDigest === messageDigest)?.result
  }
  if (message.word === 'comment') {
    const rows = state.commentIndex.of(changeId)
    return rows.find((row) => row.messageDigest === messageDigest)?.result
  }
  if (message.word === 'check') {
    const row = state.checks.get(checkRowId(message.body))
    return row?.messageDigest === messageDigest ? row.result : undefined
  }
  if (message.word === 'tally') {
    return state.tallyIndex.of(changeId).find((row) => row.messageDigest === messageDigest)?.result
  }
  if (message.word === 'detect') {
    const rows = state.detectionIndex.of(changeId)
    return rows.find((row) => row.messageDigest === messageDigest)?.result
  }
  return state.decisionIndex.of(changeId).find((row) => row.messageDigest === messageDigest)?.result
}

export function repeatedResult(first: FirstResult): CommandResult {
  return { ...first, repeated: true }
}

/**
 * Decisions and actions carry a sequence number. On a change that existed when log time was set back, numbers restart
 * above any that can have been used.
 */
const seqAfterClock = 2 ** 52

/**
 * Returns the highest sequence number that the person can no longer use on this change, or undefined if all are free.
 */
export function lastUsedSeq(state: State, changeId: Hex16, person: Id): number | undefined {
  const last = state.decisionIndex.lastSeq(changeId, person)
  const setBackIndex = state.modRevision(clockPath)
  const openedIndex = state.changes.get(changeId)?.openedIndex ?? Number.POSITIVE_INFINITY
  if (openedIndex > setBackIndex) return last
  return Math.max(last ?? 0, seqAfterClock + setBackIndex)
}

/**
 * Stores a message's first result. One with a `notAfter` out of range is not stored, because it would be refused again.
 */
export function remember(
  state: State,
  { message, messageDigest, envelope }: Pick<Admitted, 'message' | 'messageDigest' | 'envelope'>,
  result: FirstResult,
): void {
  const { notAfter } = message.body
  if (notAfter < state.logTime || notAfter > state.logTime + notAfterAheadMs) return
  const isKept = canBeReplayed(state, message, result)
  state.seen.put(seenRowId(notAfter, messageDigest), {
    notAfter,
    result,
    ...saltOfMessage(state, envelope),
    ...(isKept && { isKept }),
  })
  if (isKept) forgetOldest(state)
}

/** A message can be replayed after time is set back if no sequence number restarts and it leaves no other trace. */
function canBeReplayed(
  state: State,
  { word, body }: AdmittedMessage,
  result: FirstResult,
): boolean {
  if (predates(state.governance, 'clockReset')) return false
  if ('seq' in body && word !== 'comment') return false
  // Only the latest tallies, and the latest reports about nodes, stay in the state.
  return result.kind === 'refused' || 'node' in body || 'verdict' in body
}

/**
 * Bounds the kept messages by number instead of age, so that a pipeline that is refused every second cannot fill the
 * state. Each is in the audit log, so a replay of that log forgets the same ones wherever it starts.
 */
function forgetOldest({ seen, seenIndex, logTime }: State): void {
  const id = seenIndex.oldestKept(limits.keptMessagesMax)
  const row = id === undefined ? undefined : seen.get(id)
  if (id === undefined || row === undefined) return
  const { isKept: _isKept, ...expiring } = row
  if (row.notAfter < logTime) seen.delete(id)
  else seen.put(id, expiring)
}
