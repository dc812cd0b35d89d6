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
import { checkCluster, type Trust } from './check-cluster.js'
import { trustedNow } from './check-receipt.js'
import { signedLeafJson, type Receipt } from './receipt.js'
import { handoverJson, stateJson } from './render.js'
import type { ExcerptHandover, ReceiptExcerpt } from '../frozen/fields.js'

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

/** Returns the changes of the nodes that a valid receipt proves after the log index `since`. */
export function handoversIn(
  receipt: Receipt,
  { clusterId, since }: { readonly clusterId: string; readonly since: number },
): readonly ExcerptHandover[] {
  // The other cluster verifies them from the nodes that it knows, so a restore needs no name here.
  const trust: Trust = { kind: 'genesis', clusterId, accepts: () => true }
  const { cluster } = checkCluster(receipt, trust)
  const handovers = cluster === null ? [] : trustedNow(receipt, trust, cluster).handovers
  return handovers
    .filter(
      ({ leaf }, at) => leaf['ri'] !== handovers[at + 1]?.leaf['ri'] && Number(leaf['ri']) > since,
    )
    .map(({ leaf, proof, after }) => ({ leaf, proof, nodes: after }))
}

export function renderExcerpt(excerpt: ReceiptExcerpt): Json {
  const { approvals, state, handovers } = excerpt
  return {
    ...signedLeafJson(excerpt),
    approvals: approvals.map(envelopeToJson),
    state: stateJson(state),
    ...(handovers && { handovers: handovers.map(handoverJson) }),
  }
}
