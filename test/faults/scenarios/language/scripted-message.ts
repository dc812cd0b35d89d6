/** `say 2->1 vote term 3 last 4/2`: builds a message that the scenario sends on a node's behalf. */
import {
  configurationOf,
  logIndex,
  term,
  type Message,
  type NodeId,
} from '../../../../src/core/raft/index.js'
import type { Wire } from '../cluster/wire.js'
import { entryOf } from '../cluster/scenario-cluster.js'
import { messageKinds } from './message-kinds.js'
import type { Position, Words } from './words.js'

/** All message fields that a line can set. Each kind of message uses only some. */
interface MessageFields {
  term: number
  last: Position
  prev: Position
  hint: Position
  entries: readonly Position[]
  commit: number
  token: number
  session: number | null
  granted: boolean
  transfer: boolean
  matched: number | null
  rejected: number
  at: Position
  voters: readonly NodeId[]
}

const nowhere: Position = { index: logIndex(0), term: term(0) }

export function scriptedMessage(words: Words): (wire: Wire) => Message {
  const { from, to } = words.direction()
  const kind = words.oneOf('a kind of message', messageKinds)
  const fields = partsOf(words)
  return (wire) => {
    // Both requests and replies carry the leader's session.
    const answers = kind === 'appendReply' || kind === 'heartbeatReply'
    const session =
      fields.session ?? (answers ? wire.sessionOf(to, from) : wire.sessionOf(from, to))
    return messageOf({ kind, from, to, term: term(fields.term) }, fields, session)
  }
}

function partsOf(words: Words): MessageFields {
  const fields: MessageFields = {
    term: 0,
    last: nowhere,
    prev: nowhere,
    hint: nowhere,
    entries: [],
    commit: 0,
    token: 0,
    session: null,
    granted: false,
    transfer: false,
    matched: null,
    rejected: 0,
    at: nowhere,
    voters: [],
  }
  const parts: Readonly<Record<string, () => void>> = {
    term: () => (fields.term = words.term()),
    last: () => (fields.last = words.position()),
    prev: () => (fields.prev = words.position()),
    hint: () => (fields.hint = words.position()),
    entries: () => (fields.entries = words.positions()),
    commit: () => (fields.commit = words.index()),
    token: () => (fields.token = words.number('a token')),
    session: () => (fields.session = words.number('a session')),
    granted: () => (fields.granted = true),
    refused: () => (fields.granted = false),
    transfer: () => (fields.transfer = true),
    matched: () => (fields.matched = words.index()),
    rejected: () => (fields.rejected = words.index()),
    at: () => (fields.at = words.position()),
    voters: () => (fields.voters = words.nodes()),
  }
  while (!words.isAtEnd) {
    const name = words.oneOf('a part of the message', Object.keys(parts))
    parts[name]?.()
  }
  return fields
}

function messageOf(
  head: {
    readonly kind: Message['kind']
    readonly from: NodeId
    readonly to: NodeId
    readonly term: Message['term']
  },
  fields: MessageFields,
  session: number,
): Message {
  const { kind, ...addressed } = head
  const lastOf = { lastIndex: fields.last.index, lastTerm: fields.last.term }
  switch (kind) {
    case 'preVote':
      return { ...addressed, kind, ...lastOf }
    case 'vote':
      return { ...addressed, kind, ...lastOf, transfer: fields.transfer }
    case 'preVoteReply':
    case 'voteReply':
      return { ...addressed, kind, granted: fields.granted }
    case 'append':
      return {
        ...addressed,
        kind,
        session,
        prevIndex: fields.prev.index,
        prevTerm: fields.prev.term,
        entries: fields.entries.map(entryOf),
        commit: logIndex(fields.commit),
      }
    case 'appendReply':
      return { ...addressed, kind, session, result: resultOf(fields) }
    case 'heartbeat':
      return {
        ...addressed,
        kind,
        session,
        commit: logIndex(fields.commit),
        readToken: fields.token,
      }
    case 'heartbeatReply':
      return { ...addressed, kind, session, readToken: fields.token }
    case 'timeoutNow':
      return { ...addressed, kind }
    case 'snapshotOffer':
      return {
        ...addressed,
        kind,
        session,
        snapshot: {
          ...fields.at,
          configuration: configurationOf(fields.voters),
          configurationIndex: logIndex(0),
        },
      }
  }
}

function resultOf(fields: MessageFields): Extract<Message, { kind: 'appendReply' }>['result'] {
  if (fields.matched !== null) return { kind: 'matched', matchIndex: logIndex(fields.matched) }
  return {
    kind: 'rejected',
    rejectedIndex: logIndex(fields.rejected),
    hintIndex: fields.hint.index,
    hintTerm: fields.hint.term,
  }
}
