/**
 * The part of a receipt that another cluster needs (src/core/state-machine/federation/): proof that the change was approved
 * and certified, and its current state. That cluster already knows the nodes and people, so genesis, the rules and
 * people's records are omitted. An excerpt is about a third of a receipt's size.
 */
import { MapExtract, recordHashHex } from '../state-map-proof.js'
import { fromHex } from '../../signing/base64.js'
import { encodeCanonical } from '../../signing/canonical-json.js'
import { envelopeToJson, type Envelope } from '../../signing/envelope.js'
import type { Json } from '../../signing/json.js'
import { signedLeafJson, type Receipt } from './receipt.js'
import { stateJson } from './render.js'
import type { ReceiptExcerpt } from '../frozen/fields.js'

/** `keep` selects the approvals to include. */
export function excerptOf(
  { leaf, proof, revision, approvals, state }: Receipt,
  keep: (approval: Envelope) => boolean,
): ReceiptExcerpt {
  const { changeId } = leaf['body'] as { readonly changeId: string }
  const key = `change/${changeId}`
  const record = state.records[key] ?? null
  const { post } = state.leaf
  const root = (typeof post === 'string' ? fromHex(post) : null) ?? new Uint8Array()
  const hash = recordHashHex(key, encodeCanonical(record))
  const nodes = new MapExtract(root, state.nodes).pathTo(key, hash) ?? state.nodes
  return {
    leaf,
    proof,
    revision,
    approvals: approvals.filter(keep),
    state: { ...state, records: { [key]: record }, nodes },
  }
}

export function renderExcerpt(excerpt: ReceiptExcerpt): Json {
  const { approvals, state } = excerpt
  return {
    ...signedLeafJson(excerpt),
    approvals: approvals.map(envelopeToJson),
    state: stateJson(state),
  }
}
