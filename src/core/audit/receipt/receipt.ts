/**
 * A receipt is one file that proves to an outsider that a change took effect, who approved it, and under which rules.
 * It contains everything except the root of trust (docs/reference/receipts.md).
 */
import { toBase64 } from '../../signing/base64.js'
import { envelopeToJson, type Envelope } from '../../signing/envelope.js'
import type { Json, JsonObject } from '../../signing/json.js'
import { renderProofFile, type ProofFile } from '../checkpoint/check-proof.js'
import type { ClusterDocuments } from './check-cluster.js'
import type { Lineage } from './lineage.js'

export const receiptFormat = 'countersign.receipt.v1'

/** The signed revision, with its detached parts: the values that it names only by digest. */
interface SignedContent {
  readonly revision: Envelope
  readonly parts: readonly Uint8Array[]
}

/** An activation's leaf, its inclusion proof in a certified tree, and the content that it refers to. */
export interface ProvenActivation extends SignedContent {
  /** Canonical JSON, exactly as in the log. */
  readonly leaf: JsonObject
  readonly proof: ProofFile
}

/** A leaf with its inclusion path in the tree of the receipt's checkpoint. */
export interface IncludedLeaf {
  readonly leaf: JsonObject
  readonly index: number
  readonly path: readonly Uint8Array[]
}

/** Records of the replicated state, proven against the `post` root of the leaf. */
export interface StateExtract extends IncludedLeaf {
  /** The stored records, by key. */
  readonly records: JsonObject
  /** The nodes of the state map (a Merkle trie) on the paths to the records. */
  readonly nodes: readonly Uint8Array[]
}

/** `genesis` has the immutable settings, such as name and minimum approvals. Its digest is the cluster id. */
export interface Receipt extends ProvenActivation, ClusterDocuments {
  /** The approvals that were counted. */
  readonly approvals: readonly Envelope[]
  /** The effective rules, whose digest the leaf and each approval name. */
  readonly rules: Json
  /** The risk report that counted, if any. */
  readonly risk: Envelope | null
  /** The people, keys and groups at the time of the activation. */
  readonly state: StateExtract
  /** The rollback's leaf, if the change was rolled back. */
  readonly takenBack: IncludedLeaf | null
  /** Changes of the nodes since the log began, also by the autopilot, in order, each certified by the nodes before it. */
  readonly members: readonly ProvenActivation[]
  /** Absent if genesis alone proves the keys. Older clusters include it only on request. */
  readonly lineage?: Lineage
}

export function activationJson(activation: ProvenActivation): JsonObject {
  return { ...signedLeafJson(activation), parts: activation.parts.map(toBase64) }
}

export function signedLeafJson(activation: Omit<ProvenActivation, 'parts'>): JsonObject {
  const { leaf, proof, revision } = activation
  return { leaf, proof: renderProofFile(proof), revision: envelopeToJson(revision) }
}

/** Matches a JSON string (terminated or not), or white space. */
const stringOrSpace = /("[^"\\]*(?:\\[^][^"\\]*)*"?)|[ \t\r\n]+/g

/** Removes the white space between JSON tokens, to get the canonical form back. Keys are not reordered. */
export function dense(text: string): string {
  return text.replace(stringOrSpace, '$1')
}
