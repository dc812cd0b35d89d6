import type {
  Configuration,
  Entry,
  LogIndex,
  Message,
  SnapshotMeta,
  Term,
} from '../core/raft/index.js'
import { configurationIdsMax, wordLengthMax } from './limits.js'
import { type countersign, malformed, ownBytes, safeInteger } from './protobuf.js'

type WireMessage = countersign.peer.v1.RaftMessage.$Properties
type WireShape = countersign.peer.v1.RaftMessage.$Shape
type WireEntry = countersign.peer.v1.RaftEntry.$Properties
type WireAppendReply = countersign.peer.v1.AppendReply.$Shape
type AppendReplyResult = Extract<Message, { kind: 'appendReply' }>['result']

export function messageToWire(message: Message): WireMessage {
  // The fields are listed one by one, because V8 makes a slow object of a spread followed by more fields.
  const { from, to, term } = message
  switch (message.kind) {
    case 'preVote':
      return {
        from,
        to,
        term,
        preVote: { lastIndex: message.lastIndex, lastTerm: message.lastTerm },
      }
    case 'preVoteReply':
      return { from, to, term, preVoteReply: { granted: message.granted } }
    case 'vote': {
      const { lastIndex, lastTerm, transfer } = message
      return { from, to, term, vote: { lastIndex, lastTerm, transfer } }
    }
    case 'voteReply':
      return { from, to, term, voteReply: { granted: message.granted } }
    case 'append': {
      const { session, prevIndex, prevTerm, commit } = message
      const entries = message.entries.map(entryToWire)
      return { from, to, term, append: { session, prevIndex, prevTerm, entries, commit } }
    }
    case 'appendReply':
      return {
        from,
        to,
        term,
        appendReply: { session: message.session, ...resultToWire(message.result) },
      }
    case 'heartbeat': {
      const { session, commit, readToken } = message
      return { from, to, term, heartbeat: { session, commit, readToken } }
    }
    case 'heartbeatReply': {
      const { session, readToken, restTicks = null } = message
      return { from, to, term, heartbeatReply: { session, readToken, restTicks } }
    }
    case 'timeoutNow':
      return { from, to, term, timeoutNow: {} }
    case 'snapshotOffer': {
      const { session, snapshot } = message
      return { from, to, term, snapshotOffer: { session, snapshot: metaToWire(snapshot) } }
    }
  }
}

export function messageFromWire(decoded: WireMessage): Message {
  // The type of a nested message lacks what decoding has ensured: that it has one case of its `oneof`.
  const wire = decoded as WireShape
  const from = nodeIdFromWire(wire.from, 'from')
  const to = nodeIdFromWire(wire.to, 'to')
  const term = termFromWire(wire.term, 'term')
  switch (wire.message) {
    case 'preVote':
      return { kind: 'preVote', from, to, term, ...lastOf(wire.preVote) }
    case 'preVoteReply':
      return { kind: 'preVoteReply', from, to, term, granted: wire.preVoteReply.granted ?? false }
    case 'vote': {
      const transfer = wire.vote.transfer ?? false
      return { kind: 'vote', from, to, term, ...lastOf(wire.vote), transfer }
    }
    case 'voteReply':
      return { kind: 'voteReply', from, to, term, granted: wire.voteReply.granted ?? false }
    case 'append': {
      const prevIndex = indexFromWire(wire.append.prevIndex, 'prevIndex')
      return {
        kind: 'append',
        from,
        to,
        term,
        session: safeInteger(wire.append.session, 'session'),
        prevIndex,
        prevTerm: termFromWire(wire.append.prevTerm, 'prevTerm'),
        entries: entriesFromWire(wire.append.entries ?? [], prevIndex),
        commit: indexFromWire(wire.append.commit, 'commit'),
      }
    }
    case 'appendReply':
      return {
        kind: 'appendReply',
        from,
        to,
        term,
        session: safeInteger(wire.appendReply.session, 'session'),
        result: resultFromWire(wire.appendReply),
      }
    case 'heartbeat':
      return {
        kind: 'heartbeat',
        from,
        to,
        term,
        session: safeInteger(wire.heartbeat.session, 'session'),
        commit: indexFromWire(wire.heartbeat.commit, 'commit'),
        readToken: safeInteger(wire.heartbeat.readToken, 'readToken'),
      }
    case 'heartbeatReply': {
      const restTicks = safeInteger(wire.heartbeatReply.restTicks, 'restTicks')
      return {
        kind: 'heartbeatReply',
        from,
        to,
        term,
        session: safeInteger(wire.heartbeatReply.session, 'session'),
        readToken: safeInteger(wire.heartbeatReply.readToken, 'readToken'),
        ...(restTicks > 0 && { restTicks }),
      }
    }
    case 'timeoutNow':
      return { kind: 'timeoutNow', from, to, term }
    case 'snapshotOffer':
      return {
        kind: 'snapshotOffer',
        from,
        to,
        term,
        session: safeInteger(wire.snapshotOffer.session, 'session'),
        snapshot: metaFromWire(wire.snapshotOffer.snapshot),
      }
    case undefined:
      throw malformed('The raft message is of no known kind')
  }
}

/** Entries must follow `prevIndex` without a gap, or the whole append is refused. */
function entriesFromWire(wire: readonly WireEntry[], prevIndex: LogIndex): readonly Entry[] {
  return wire.map((entry, offset) => {
    const decoded = entryFromWire(entry)
    if (decoded.index !== prevIndex + 1 + offset) {
      throw malformed('The entries of an append are not in an unbroken order')
    }
    return decoded
  })
}

function resultToWire(result: AppendReplyResult): countersign.peer.v1.AppendReply.$Properties {
  switch (result.kind) {
    case 'matched':
      return { matched: { matchIndex: result.matchIndex } }
    case 'rejected': {
      const { rejectedIndex, hintIndex, hintTerm } = result
      return { rejected: { rejectedIndex, hintIndex, hintTerm } }
    }
  }
}

function resultFromWire(wire: WireAppendReply): AppendReplyResult {
  switch (wire.result) {
    case 'matched':
      return { kind: 'matched', matchIndex: indexFromWire(wire.matched.matchIndex, 'matchIndex') }
    case 'rejected':
      return {
        kind: 'rejected',
        rejectedIndex: indexFromWire(wire.rejected.rejectedIndex, 'rejectedIndex'),
        hintIndex: indexFromWire(wire.rejected.hintIndex, 'hintIndex'),
        hintTerm: termFromWire(wire.rejected.hintTerm, 'hintTerm'),
      }
    case undefined:
      throw malformed('The reply to an append has no result')
  }
}

function lastOf(wire: countersign.peer.v1.PreVote.$Properties): {
  readonly lastIndex: LogIndex
  readonly lastTerm: Term
} {
  return {
    lastIndex: indexFromWire(wire.lastIndex, 'lastIndex'),
    lastTerm: termFromWire(wire.lastTerm, 'lastTerm'),
  }
}

/** In the order of their numbers on the wire, which begin at 1. */
const entryKinds = ['noop', 'command', 'configuration'] as const

export function entryToWire(entry: Entry): WireEntry {
  return {
    index: entry.index,
    term: entry.term,
    kind: entryKinds.indexOf(entry.kind) + 1,
    payload: entry.payload,
  }
}

export function entryFromWire(wire: WireEntry): Entry {
  return {
    index: indexFromWire(wire.index, 'entry.index'),
    term: termFromWire(wire.term, 'entry.term'),
    kind: entryKind(wire.kind),
    payload: ownBytes(wire.payload),
  }
}

function entryKind(value: number | null | undefined): Entry['kind'] {
  const kind = entryKinds[(value ?? 0) - 1]
  if (kind === undefined) throw malformed('The entry is of no known kind')
  return kind
}

type WireMeta = countersign.peer.v1.SnapshotMeta.$Properties
type WireConfiguration = countersign.peer.v1.Configuration.$Properties
type WireInfo = countersign.peer.v1.SnapshotInfo.$Properties

/** A snapshot as its owner describes it to a peer. */
export interface SnapshotDescription extends SnapshotMeta {
  readonly clusterId: string
  /** The hash chain of the Raft log at `index`, in hex. */
  readonly chain: string
  readonly stateDigest: string
  /** Size of the whole file in bytes, and the hex SHA-256 over the digests of its blocks. */
  readonly size: number
  readonly digest: string
}

function metaToWire(meta: SnapshotMeta): WireMeta {
  const { index, term, configuration, configurationIndex } = meta
  return { index, term, configuration: configurationToWire(configuration), configurationIndex }
}

function metaFromWire(wire: WireMeta | null | undefined): SnapshotMeta {
  if (!wire?.configuration) throw malformed('The snapshot has no configuration')
  return {
    index: indexFromWire(wire.index, 'snapshot.index'),
    term: termFromWire(wire.term, 'snapshot.term'),
    configuration: configurationFromWire(wire.configuration),
    configurationIndex: indexFromWire(wire.configurationIndex, 'snapshot.configurationIndex'),
  }
}

export function descriptionToWire(info: SnapshotDescription): WireInfo {
  const { clusterId, chain, stateDigest, size, digest } = info
  return { meta: metaToWire(info), clusterId, chain, stateDigest, size, digest }
}

export function descriptionFromWire(wire: WireInfo): SnapshotDescription {
  return {
    ...metaFromWire(wire.meta),
    clusterId: word(wire.clusterId, 'clusterId'),
    chain: word(wire.chain, 'chain'),
    stateDigest: word(wire.stateDigest, 'stateDigest'),
    size: safeInteger(wire.size, 'snapshot.size'),
    digest: word(wire.digest, 'digest'),
  }
}

function configurationToWire(configuration: Configuration): WireConfiguration {
  const { voters, outgoing, learners, target } = configuration
  return {
    voters: [...voters],
    outgoing: [...outgoing],
    learners: [...learners],
    ...(target !== null && { target: { ids: [...target] } }),
  }
}

function configurationFromWire(wire: WireConfiguration): Configuration {
  return {
    voters: nodeIds(wire.voters, 'voters'),
    outgoing: nodeIds(wire.outgoing, 'outgoing'),
    learners: nodeIds(wire.learners, 'learners'),
    target: wire.target ? nodeIds(wire.target.ids, 'target') : null,
  }
}

function nodeIds(wire: readonly string[] | null | undefined, field: string): readonly string[] {
  const ids = (wire ?? []).map((id) => nodeIdFromWire(id, field))
  if (ids.length > configurationIdsMax) throw malformed(`configuration.${field} is too long`)
  const isSorted = ids.every((id, at) => at === 0 || (ids[at - 1] ?? '') < id)
  if (!isSorted) throw malformed(`configuration.${field} is not in order`)
  return ids
}

function word(value: string | null | undefined, field: string): string {
  const text = value ?? ''
  if (text.length > wordLengthMax) throw malformed(`snapshot.${field} is too long`)
  return text
}

/** This folder may import only types from raft/, so the brands are applied here by a cast, after the check. */
function termFromWire(value: number | null | undefined, field: string): Term {
  return safeInteger(value, field) as Term
}

function indexFromWire(value: number | null | undefined, field: string): LogIndex {
  return safeInteger(value, field) as LogIndex
}

function nodeIdFromWire(value: string | null | undefined, field: string): string {
  const id = value ?? ''
  if (id === '' || id.length > wordLengthMax) throw malformed(`${field} names no node`)
  return id
}
