/**
 * A receipt: one file that proves to a stranger that a change took effect, who wanted it, and by which
 * rules. It carries everything that is checked; trust comes from outside (docs/audit.md).
 */
import {
  compareCodeUnits,
  envelopeToJson,
  toBase64,
  type Envelope,
  type Json,
  type JsonObject,
} from '../../signing/index.js'
import { renderProofFile, type ProofFile } from '../index.js'
import type { Founding } from './check-cluster.js'
import { lineageJson, type Lineage } from './lineage.js'

export const receiptFormat = 'countersign.receipt.v1'

/** The signed revision, with the detached values that it names by digest. */
interface SignedContent {
  readonly revision: Envelope
  readonly parts: readonly Uint8Array[]
}

/** A leaf of an activation, in a certified tree, with the content that it names. */
export interface ProvenActivation extends SignedContent {
  /** Canonical JSON, exactly as in the log. */
  readonly leaf: JsonObject
  readonly proof: ProofFile
}

/** In the tree of the receipt's own checkpoint. */
export interface PlacedLeaf {
  readonly leaf: JsonObject
  readonly index: number
  readonly path: readonly Uint8Array[]
}

/** Records of the replicated state, under the root that its leaf names as `post`. */
export interface StateExtract extends PlacedLeaf {
  /** By key, as they are stored. */
  readonly records: JsonObject
  /** Of the state map, on the ways to the records. */
  readonly nodes: readonly Uint8Array[]
}

/** `genesis` has what was never changed since: name, floor, cool-off. Its digest is the cluster id. */
export interface Receipt extends ProvenActivation, Founding {
  /** The approvals that were counted. */
  readonly approvals: readonly Envelope[]
  /** The effective rules, whose digest the leaf and each approval name. */
  readonly rules: Json
  /** The risk report that counted for the rules; null where none counted. */
  readonly risk: Envelope | null
  /** People, keys and groups as they were. */
  readonly state: StateExtract
  /** Of the rollback, where there was one. */
  readonly takenBack: PlacedLeaf | null
  /** Changes of the nodes since the log began, in order, each certified by the nodes before it. */
  readonly members: readonly ProvenActivation[]
  /** Absent where genesis is enough, or the reader of an older cluster did not ask for it. */
  readonly lineage?: Lineage
}

/** Canonical JSON, with white space for people. */
export function renderReceipt(receipt: Receipt): string {
  const { approvals, rules, risk, state, takenBack, genesis, epoch, members, lineage } = receipt
  return spaced({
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
  })
}

export function stateJson(state: StateExtract): JsonObject {
  return { ...placeJson(state), records: state.records, nodes: state.nodes.map(toBase64) }
}

function placeJson({ leaf, index, path }: PlacedLeaf): JsonObject {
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

/** A string, to its end or that of the text; or white space. */
const stringOrSpace = /("[^"\\]*(?:\\[^][^"\\]*)*"?)|[ \t\r\n]+/g

/**
 * A JSON text without white space between its tokens, as canonical JSON has it. People want some: so a receipt is
 * written with it, and checked without it. The order of names is never touched.
 */
export function dense(text: string): string {
  return text.replace(stringOrSpace, '$1')
}

/** Canonical JSON with a line for each member and element. Ends in a newline. */
export function spaced(value: Json): string {
  return `${linesOf(value, '\n')}\n`
}

/** `newLine`: with the indentation of the value itself. */
function linesOf(value: Json, newLine: string): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  const inner = newLine + indent
  let text = ''
  if (Array.isArray(value)) {
    for (const each of value as readonly Json[])
      text += `${text && ','}${inner}${linesOf(each, inner)}`
    return text === '' ? '[]' : `[${text}${newLine}]`
  }
  for (const name of Object.keys(value).sort(compareCodeUnits)) {
    const member = linesOf((value as JsonObject)[name] as Json, inner)
    text += `${text && ','}${inner}${JSON.stringify(name)}: ${member}`
  }
  return text === '' ? '{}' : `{${text}${newLine}}`
}
