/** The peer service as grpc-js wants it: path, codec, direction. */
import type { NodeId, Term } from '../raft/index.js'
import { decodeCanonical, encodeCanonical, type Json } from '../signing/index.js'
import {
  decodeFrame,
  encodeFrame,
  helloFromWire,
  word,
  type Frame,
  type Hello,
} from './frame-codec.js'
import { countersign, decodeBytes, encodeView, malformed } from './protobuf.js'
import { termFromWire } from './raft-codec.js'

/** What a node lacks it fetches: one request, a stream of answers (fetch-codec.ts). */
export const fetchPath = '/countersign.peer.v1.Peer/Fetch'

/** A person's wish for another leader: one request, one answer (below). */
export const transferPath = '/countersign.peer.v1.Peer/TransferLeadership'

/** A restored cluster shows itself to a node that it has replaced (below). */
export const showRestorePath = '/countersign.peer.v1.Peer/ShowRestore'

/**
 * Incoming frames are handed over as bytes: a frame that cannot be decoded then closes its stream
 * with our own words, and is counted, instead of failing inside the library.
 */
export const exchange = {
  path: '/countersign.peer.v1.Peer/Exchange',
  encode: encodeFrame,
  decode: decodeFrame,
} as const satisfies {
  readonly path: string
  readonly encode: (frame: Frame) => Uint8Array
  readonly decode: (bytes: Uint8Array) => Frame
}

const { TransferRequest, TransferAnswer } = countersign.peer.v1

/** The wish to hand leadership over. */
export interface TransferWish {
  readonly hello: Hello
  /** Null: the voter that is furthest. */
  readonly to: NodeId | null
}

export interface TransferOutcome {
  readonly hello: Hello
  /** The answering node led and was asked; false: ask the leader, if one is named. */
  readonly asked: boolean
  /** Null when the answering node knows of no leader. */
  readonly leader: NodeId | null
  readonly term: Term
  /** host:port of the leader's peer port; null when it is not known. */
  readonly address: string | null
}

export function encodeTransferRequest({ hello, to }: TransferWish): Uint8Array {
  return encodeView(TransferRequest, { hello, to: to ?? '' })
}

/** Hostile bytes throw MALFORMED_REQUEST only, as in all that follows. */
export function decodeTransferRequest(bytes: Uint8Array): TransferWish {
  const { hello, to } = decodeBytes(TransferRequest, bytes, 'The request')
  if (!hello) throw malformed('The request does not name its sender')
  return { hello: helloFromWire(hello), to: word(to, 'to') || null }
}

export function encodeTransferAnswer(outcome: TransferOutcome): Uint8Array {
  const { hello, asked, leader, term, address } = outcome
  return encodeView(TransferAnswer, {
    hello,
    asked,
    leader: leader ?? '',
    term,
    leaderAddress: address ?? '',
  })
}

export function decodeTransferAnswer(bytes: Uint8Array): TransferOutcome {
  const wire = decodeBytes(TransferAnswer, bytes, 'The answer')
  if (!wire.hello) throw malformed('The answer does not name its sender')
  return {
    hello: helloFromWire(wire.hello),
    asked: wire.asked,
    leader: word(wire.leader, 'leader') || null,
    term: termFromWire(wire.term, 'term'),
    address: word(wire.leaderAddress, 'leaderAddress') || null,
  }
}

const { RestoreShown, RestoreAnswer } = countersign.peer.v1

/** What a restored cluster shows to a node of the time before. */
export interface RestoreShown {
  /** The document that people have signed. */
  readonly restore: Json
  /** Only asks what would become of the node. */
  readonly asks: boolean
}

/** `lives`: the cluster of the node never was gone, so nothing happens. */
export type RestoreOutcome = 'ends' | 'lives' | 'unproven'

const outcomes: readonly RestoreOutcome[] = ['ends', 'lives', 'unproven']

export function encodeRestoreShown({ restore, asks }: RestoreShown): Uint8Array {
  return encodeView(RestoreShown, { restore: encodeCanonical(restore), asks })
}

export function decodeRestoreShown(bytes: Uint8Array): RestoreShown {
  const { restore, asks } = decodeBytes(RestoreShown, bytes, 'The request')
  const decoded = decodeCanonical(restore)
  if (decoded.kind === 'refused') throw malformed('The restore is not canonical JSON')
  return { restore: decoded.value, asks }
}

export function encodeRestoreAnswer(outcome: RestoreOutcome): Uint8Array {
  return encodeView(RestoreAnswer, { outcome: outcomes.indexOf(outcome) + 1 })
}

export function decodeRestoreAnswer(bytes: Uint8Array): RestoreOutcome {
  const { outcome } = decodeBytes(RestoreAnswer, bytes, 'The answer')
  return outcomes[outcome - 1] ?? 'unproven'
}
