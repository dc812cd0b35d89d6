/**
 * Exactly once: the first copy of a message has an effect and a result, every later one gets that
 * result. The replay set forgets a message when log time passes its `notAfter` (after that it is
 * refused anyway); the first result of a change's own messages stays with the change.
 *
 * Where people set log time back, that moment comes again, and a message that was refused could be sent once more
 * by whoever has kept it. So the latest of these are kept longer. What had an effect is safe: it stays with its
 * change. So is an `ack`, by the state of its key.
 */
import { clockPath, hasFeature, limits, type Hex16, type Id } from '../approval/index.js'
import { notAfterAheadMs } from './apply-context.js'
import type { CommandResult } from './events.js'
import type { Admitted, Message } from './admit.js'
import { revisionRowId, seenRowId, type FirstResult } from './state/records.js'
import type { State } from './state/state.js'

export function firstResultOf(state: State, admitted: Admitted): FirstResult | undefined {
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
 * Decisions and actions carry a number. Those about changes that were there when log time went back begin above
 * all that can have been used.
 */
const seqAfterClock = 2 ** 52

/** Highest sequence number that the person cannot use any more on this change; undefined: any is free. */
export function lastSeqOf(state: State, changeId: Hex16, person: Id): number | undefined {
  const last = state.decisionIndex.lastSeq(changeId, person)
  const setBackIndex = state.modRevision(clockPath)
  const openedIndex = state.changes.get(changeId)?.openedIndex ?? Number.POSITIVE_INFINITY
  if (openedIndex > setBackIndex) return last
  return Math.max(last ?? 0, seqAfterClock + setBackIndex)
}

/** A `notAfter` that is out of range was refused for it, and would be again: nothing to keep. */
export function remember(
  state: State,
  { message, messageDigest }: Pick<Admitted, 'message' | 'messageDigest'>,
  result: FirstResult,
): void {
  const { notAfter } = message.body
  if (notAfter < state.logTime || notAfter > state.logTime + notAfterAheadMs) return
  const isKept = mayComeAgain(state, message, result)
  state.seen.put(seenRowId(notAfter, messageDigest), {
    notAfter,
    result,
    ...(isKept && { isKept }),
  })
  if (isKept) forgetOldest(state)
}

/** It carries no number, and nothing else in the state shows that it was here. */
function mayComeAgain(state: State, { body }: Message, result: FirstResult): boolean {
  if (!hasFeature(state.governance, 'clockReset') || 'seq' in body) return false
  // Of the words about nodes only the latest stay in the state.
  return result.kind === 'refused' || 'node' in body
}

/**
 * By their number and not by their age, so that a pipeline that is refused every second does not fill the state.
 * Each has a leaf: so whoever checks the audit log again, from wherever it begins, forgets the same ones.
 */
function forgetOldest({ seen, seenIndex, logTime }: State): void {
  const id = seenIndex.oldestKept(limits.keptMessagesMax)
  const row = id === undefined ? undefined : seen.get(id)
  if (id === undefined || row === undefined) return
  const { notAfter, result } = row
  if (notAfter < logTime) seen.delete(id)
  else seen.put(id, { notAfter, result })
}
