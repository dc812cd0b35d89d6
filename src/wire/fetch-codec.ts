/** Codecs for fetch requests and answers between nodes. Decoders throw only MALFORMED_REQUEST, whatever the input. */
import { peerMethods } from './generated/codecs.js'
import type { FetchAnswer as DerivedAnswer } from './generated/messages.js'
import { countersign, encodeView } from './protobuf.js'

const { request, response } = peerMethods.fetch

export const { encode: encodeFetchRequest, decode: decodeFetchRequest } = request

/** `tree` is null if the peer's audit log has not reached that size yet. */
export type FetchAnswer = DerivedAnswer | { readonly kind: 'tree'; readonly tree: null }

export function encodeFetchAnswer(answer: FetchAnswer): Uint8Array {
  return answer.kind === 'tree' && answer.tree === null
    ? encodeView(countersign.peer.v1.FetchAnswer, { tree: {} })
    : response.encode(answer)
}

export function decodeFetchAnswer(bytes: Uint8Array): FetchAnswer {
  const answer = response.decode(bytes)
  const isUnreached = answer.kind === 'tree' && answer.tree.root.length === 0
  return isUnreached ? { kind: 'tree', tree: null } : answer
}
