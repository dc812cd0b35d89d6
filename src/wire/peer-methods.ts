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

/** One request and a stream of answers (fetch-codec.ts). */
export const fetchPath = '/countersign.peer.v1.Peer/Fetch'

/** An operator's request for leadership transfer. Unary. */
export const transferPath = '/countersign.peer.v1.Peer/TransferLeadership'

/** The restore notice, from a restored cluster to a node that it has replaced. Unary. */
export const showRestorePath = '/countersign.peer.v1.Peer/ShowRestore'

/**
 * The transport decodes incoming frames itself. A bad frame then closes its stream with a clear error and is counted,
 * instead of failing inside grpc-js.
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

export interface TransferInput {
  readonly hello: Hello
  /** Null means the most up-to-date voter. */
  readonly to: NodeId | null
}

export interface TransferOutcome {
  readonly hello: Hello
  /** True if the answering node was the leader and handled the request. If false, ask `leader`. */
  readonly asked: boolean
  /** Null if the answering node knows no leader. */
  readonly leader: NodeId | null
  readonly term: Term
  /** The leader's peer address (host:port); null if unknown. */
  readonly address: string | null
}

export function encodeTransferRequest({ hello, to }: TransferInput): Uint8Array {
  return encodeView(TransferRequest, { hello, to: to ?? '' })
}

/** Like all decoders here, throws only MALFORMED_REQUEST. */
export function decodeTransferRequest(bytes: Uint8Array): TransferInput {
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

/** The notice that a restored cluster sends to a node from before the restore. */
export interface RestoreNotice {
  /** The signed restore document. */
  readonly restore: Json
  /** If true, the node only reports what it would do. */
  readonly asks: boolean
}

/** `ends`: the node stops. `lives`: its cluster is still running, so it stays. `unproven`: the notice is not valid. */
export type RestoreOutcome = 'ends' | 'lives' | 'unproven'

const outcomes: readonly RestoreOutcome[] = ['ends', 'lives', 'unproven']

export function encodeRestoreNotice({ restore, asks }: RestoreNotice): Uint8Array {
  return encodeView(RestoreShown, { restore: encodeCanonical(restore), asks })
}

export function decodeRestoreNotice(bytes: Uint8Array): RestoreNotice {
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
