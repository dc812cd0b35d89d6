/**
 * A receipt: one file that proves to a stranger that a change took effect, who wanted it, and by which
 * rules. It carries everything that is checked; trust comes from outside (docs/audit.md).
 */
import {
  canonicalText,
  envelopeToJson,
  toBase64,
  type Envelope,
  type Json,
  type JsonObject,
} from '../../signing/index.js'
import { renderProofFile, type ProofFile } from '../index.js'
import type { Founding } from './check-cluster.js'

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
}

/** Canonical JSON, with white space for people. */
export function renderReceipt(receipt: Receipt): string {
  const { approvals, rules, risk, state, takenBack, genesis, epoch, members } = receipt
  return spaced(
    canonicalText({
      format: receiptFormat,
      ...activationJson(receipt),
      approvals: approvals.map(envelopeToJson),
      ...{ rules, genesis, ...(epoch && { epoch }) },
      ...(risk !== null && { risk: envelopeToJson(risk) }),
      ...(takenBack !== null && { takenBack: placeJson(takenBack) }),
      state: stateJson(state),
      members: members.map(activationJson),
    }),
  )
}

export function stateJson(state: StateExtract): JsonObject {
  return { ...placeJson(state), records: state.records, nodes: state.nodes.map(toBase64) }
}

function placeJson({ leaf, index, path }: PlacedLeaf): JsonObject {
  return { leaf, index, path: path.map(toBase64) }
}

function activationJson(activation: ProvenActivation): JsonObject {
  return { ...signedLeafJson(activation), parts: activation.parts.map(toBase64) }
}

export function signedLeafJson(activation: Omit<ProvenActivation, 'parts'>): JsonObject {
  const { leaf, proof, revision } = activation
  return { leaf, proof: renderProofFile(proof), revision: envelopeToJson(revision) }
}

const indent = '  '

/**
 * A JSON text without white space between its tokens, as canonical JSON has it. People want some: so a receipt is
 * written with it, and checked without it. The order of names is never touched.
 */
export function dense(text: string): string {
  let out = ''
  for (const token of tokens(text)) out += token
  return out
}

/** A line for each member and element, from dense text. Ends in a newline. */
export function spaced(text: string): string {
  let out = ''
  let depth = 0
  let last = ''
  const newLine = (): string => `\n${indent.repeat(depth)}`
  for (const token of tokens(text)) {
    const isOpened = last === '{' || last === '['
    if (token === '}' || token === ']') {
      depth -= 1
      out += isOpened ? token : newLine() + token
    } else {
      out += (isOpened || last === ',' ? newLine() : '') + (last === ':' ? ' ' : '') + token
      if (token === '{' || token === '[') depth += 1
    }
    last = token
  }
  return `${out}\n`
}

/** Strings whole, brackets, colons and commas one by one, what lies between them as it stands. */
function* tokens(text: string): Generator<string> {
  let at = 0
  while (at < text.length) {
    const char = text.charAt(at)
    const end = char === '"' ? endOfString(text, at) : endOfWord(text, at)
    if (!' \t\r\n'.includes(char)) yield text.slice(at, end)
    at = end
  }
}

function endOfString(text: string, start: number): number {
  let at = start + 1
  while (at < text.length && text.charAt(at) !== '"') at += text.charAt(at) === '\\' ? 2 : 1
  return at + 1
}

function endOfWord(text: string, start: number): number {
  if (!isWord(text.charAt(start))) return start + 1
  let at = start + 1
  while (at < text.length && isWord(text.charAt(at))) at += 1
  return at
}

function isWord(char: string): boolean {
  return !' \t\r\n"{}[]:,'.includes(char)
}
