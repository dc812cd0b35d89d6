import { reshaped } from './api/codec.js'
import { peerMethods } from './generated/codecs.js'

const { exchange, fetch, showRestore, transferLeadership } = peerMethods

/** One request and a stream of answers (fetch-codec.ts). */
export const fetchPath = fetch.path

/** An operator's request for leadership transfer. Unary. */
export const transferPath = transferLeadership.path

/** The restore notice, from a restored cluster to a node that it has replaced. Unary. */
export const showRestorePath = showRestore.path

/**
 * The stream of frames (frame-codec.ts). The transport decodes incoming frames itself. A bad frame then closes its
 * stream with a clear error and is counted, instead of failing inside grpc-js.
 */
export const exchangePath = exchange.path

export const { encode: encodeTransferRequest, decode: decodeTransferRequest } =
  transferLeadership.request
export const { encode: encodeTransferAnswer, decode: decodeTransferAnswer } =
  transferLeadership.response
export const { encode: encodeRestoreNotice, decode: decodeRestoreNotice } = showRestore.request

/** `ends`: the node stops. `lives`: its cluster is still running, so it stays. `unproven`: the notice is not valid. */
export type RestoreOutcome = 'ends' | 'lives' | 'unproven'

const outcomes: readonly RestoreOutcome[] = ['ends', 'lives', 'unproven']

export const { encode: encodeRestoreAnswer, decode: decodeRestoreAnswer } = reshaped(
  showRestore.response,
  ({ outcome }): RestoreOutcome => outcomes[outcome - 1] ?? 'unproven',
  (outcome) => ({ outcome: outcomes.indexOf(outcome) + 1 }),
)
