import type { MessageFilter, MessageKind } from '../cluster/wire.js'
import type { Words } from './words.js'

export const messageKinds = [
  'preVote',
  'preVoteReply',
  'vote',
  'voteReply',
  'append',
  'appendReply',
  'heartbeat',
  'heartbeatReply',
  'timeoutNow',
  'snapshotOffer',
] as const satisfies readonly MessageKind[]

/** Parses `1->2` or `*->2 append`: a link and an optional kind of message. */
export function filterOf(words: Words): MessageFilter {
  const link = words.link()
  const kind = messageKinds.find((known) => known === words.peek()) ?? null
  if (kind !== null) words.expect(kind)
  return { link, kind }
}
