/**
 * A receipt is one file that proves to an outsider that a change took effect, who approved it, and under which rules.
 * It contains everything except the root of trust (docs/receipts.md).
 */
import type { Steps } from '../../base/steps.js'
import { toBase64 } from '../../signing/base64.js'
import { envelopeToJson, type Envelope } from '../../signing/envelope.js'
import { compareCodeUnits, type Json, type JsonObject } from '../../signing/json.js'
import { renderProofFile, type ProofFile } from '../checkpoint/check-proof.js'
import type { ClusterDocuments } from './check-cluster.js'
import { lineageJson, type Lineage } from './lineage.js'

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
  /** Changes of the nodes since the log began, in order, each certified by the nodes before it. */
  readonly members: readonly ProvenActivation[]
  /** Absent if genesis alone proves the keys. Older clusters include it only on request. */
  readonly lineage?: Lineage
}

/** Renders canonical JSON, with white space added for readability. */
export function renderReceipt(receipt: Receipt): string {
  return spaced(receiptJson(receipt))
}

/** Returns the bytes of {@link renderReceipt}. The receipt of a large change has megabytes. */
export function* encodeReceipt(receipt: Receipt): Steps<Uint8Array> {
  const json = receiptJson(receipt)
  const pieces: Uint8Array[] = []
  let text = ''
  for (const piece of indentInPieces(json, '\n')) {
    text += piece
    if (text.length < stepLength) continue
    pieces.push(Buffer.from(text))
    yield text.length
    text = ''
  }
  return new Uint8Array(Buffer.concat([...pieces, Buffer.from(`${text}\n`)]))
}

const stepLength = 32 * 1024

function receiptJson(receipt: Receipt): Json {
  const { approvals, rules, risk, state, takenBack, genesis, epoch, members, lineage } = receipt
  return {
    format: receiptFormat,
    ...activationJson(receipt),
    approvals: approvals.map(envelopeToJson),
    rules,
    genesis,
    ...(epoch && { epoch }),
    ...(risk !== null && { risk: envelopeToJson(risk) }),
    ...(takenBack !== null && { takenBack: placeJson(takenBack) }),
    state: stateJson(state),
    members: members.map(activationJson),
    ...(lineage && { lineage: lineageJson(lineage) }),
  }
}

export function stateJson(state: StateExtract): JsonObject {
  return { ...placeJson(state), records: state.records, nodes: state.nodes.map(toBase64) }
}

function placeJson({ leaf, index, path }: IncludedLeaf): JsonObject {
  return { leaf, index, path: path.map(toBase64) }
}

export function activationJson(activation: ProvenActivation): JsonObject {
  return { ...signedLeafJson(activation), parts: activation.parts.map(toBase64) }
}

export function signedLeafJson(activation: Omit<ProvenActivation, 'parts'>): JsonObject {
  const { leaf, proof, revision } = activation
  return { leaf, proof: renderProofFile(proof), revision: envelopeToJson(revision) }
}

const indent = '  '

/** Matches a JSON string (terminated or not), or white space. */
const stringOrSpace = /("[^"\\]*(?:\\[^][^"\\]*)*"?)|[ \t\r\n]+/g

/** Removes the white space between JSON tokens, to get the canonical form back. Keys are not reordered. */
export function dense(text: string): string {
  return text.replace(stringOrSpace, '$1')
}

/** Canonical JSON with a line for each member and element. Ends in a newline. */
export function spaced(value: Json): string {
  return `${[...indentInPieces(value, '\n')].join('')}\n`
}

/** `newLine` includes the indentation of `value`. */
function* indentInPieces(value: Json, newLine: string): Generator<string, void, undefined> {
  if (typeof value !== 'object' || value === null) {
    yield JSON.stringify(value)
    return
  }
  const inner = newLine + indent
  const isList = Array.isArray(value)
  const names = isList ? Object.keys(value) : Object.keys(value).sort(compareCodeUnits)
  let text = isList ? '[' : '{'
  for (const name of names) {
    const member = (value as JsonObject)[name] as Json
    text += `${name === names[0] ? '' : ','}${inner}${isList ? '' : `${JSON.stringify(name)}: `}`
    if (typeof member === 'object') {
      yield text
      yield* indentInPieces(member, inner)
      text = ''
    } else text += JSON.stringify(member)
  }
  yield `${text}${names.length === 0 ? '' : newLine}${isList ? ']' : '}'}`
}
