import { decodeCanonical, encodeCanonical, type Json } from '../core/signing/index.js'
import { answer, as, custom, flag, named, orNull, request } from './api/message.js'
import { sender, shortText, term } from './peer-fields.js'
import { countersign, decodeBytes, encodeView, malformed } from './protobuf.js'

/** One request and a stream of answers (fetch-codec.ts). */
export const fetchPath = '/countersign.peer.v1.Peer/Fetch'

/** An operator's request for leadership transfer. Unary. */
export const transferPath = '/countersign.peer.v1.Peer/TransferLeadership'

/** The restore notice, from a restored cluster to a node that it has replaced. Unary. */
export const showRestorePath = '/countersign.peer.v1.Peer/ShowRestore'

/**
 * The stream of frames (frame-codec.ts). The transport decodes incoming frames itself. A bad frame then closes its
 * stream with a clear error and is counted, instead of failing inside grpc-js.
 */
export const exchangePath = '/countersign.peer.v1.Peer/Exchange'

const peer = countersign.peer.v1

export const { encode: encodeTransferRequest, decode: decodeTransferRequest } = request(
  () => peer.TransferRequest,
  {
    hello: sender('The request'),
    /** Null means the most up-to-date voter. */
    to: orNull(shortText),
  },
)

export const { encode: encodeTransferAnswer, decode: decodeTransferAnswer } = answer(
  () => peer.TransferAnswer,
  {
    hello: sender('The answer'),
    /** True if the answering node was the leader and handled the request. If false, ask `leader`. */
    asked: flag,
    /** Null if the answering node knows no leader. */
    leader: orNull(shortText),
    term,
    /** The leader's peer address (host:port); null if unknown. */
    leaderAddress: as('address', named('leaderAddress', orNull(shortText))),
  },
)

export type TransferOutcome = ReturnType<typeof decodeTransferAnswer>

const signedRestore = custom<Json, Uint8Array>(encodeCanonical, (wire) => {
  const decoded = decodeCanonical(wire ?? new Uint8Array())
  if (decoded.kind === 'refused') throw malformed('The restore is not canonical JSON')
  return decoded.value
})

export const { encode: encodeRestoreNotice, decode: decodeRestoreNotice } = request(
  () => peer.RestoreShown,
  {
    restore: signedRestore,
    /** If true, the node only reports what it would do. */
    asks: flag,
  },
)

/** The notice that a restored cluster sends to a node from before the restore. */
export type RestoreNotice = ReturnType<typeof decodeRestoreNotice>

/** `ends`: the node stops. `lives`: its cluster is still running, so it stays. `unproven`: the notice is not valid. */
export type RestoreOutcome = 'ends' | 'lives' | 'unproven'

const outcomes: readonly RestoreOutcome[] = ['ends', 'lives', 'unproven']

export function encodeRestoreAnswer(outcome: RestoreOutcome): Uint8Array {
  return encodeView(peer.RestoreAnswer, { outcome: outcomes.indexOf(outcome) + 1 })
}

export function decodeRestoreAnswer(bytes: Uint8Array): RestoreOutcome {
  const { outcome } = decodeBytes(peer.RestoreAnswer, bytes, 'The answer')
  return outcomes[outcome - 1] ?? 'unproven'
}
