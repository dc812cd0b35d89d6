/** Writes receipt files. Verifiers only read them, so this file is outside the core. */
import type { Steps } from '../../../base/steps.js'
import { toBase64 } from '../../signing/base64.js'
import { envelopeToJson } from '../../signing/envelope.js'
import { asJson, compareCodeUnits, type Json, type JsonObject } from '../../signing/json.js'
import { renderProofFile } from '../checkpoint/check-proof.js'
import type { ExcerptHandover } from '../frozen/fields.js'
import { lineageJson } from './lineage.js'
import { promiseFormat, type NodePromise } from './promise.js'
import {
  activationJson,
  receiptFormat,
  type IncludedLeaf,
  type Receipt,
  type StateExtract,
} from './receipt.js'
import { restoredStateFormat, type RestoredStateProof } from './restored-state.js'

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
  const {
    approvals,
    rules,
    risk,
    state,
    takenBack: rollbackLeaf,
    genesis,
    epoch,
    members,
    lineage,
  } = receipt
  return {
    format: receiptFormat,
    ...activationJson(receipt),
    approvals: approvals.map(envelopeToJson),
    rules,
    genesis,
    ...(epoch && { epoch }),
    ...(risk !== null && { risk: envelopeToJson(risk) }),
    ...(rollbackLeaf !== null && { takenBack: placeJson(rollbackLeaf) }),
    state: stateJson(state),
    members: membersJson(members),
    ...(lineage && { lineage: lineageJson(lineage) }),
  }
}

function membersJson(members: Receipt['members']): Json {
  return members.map(activationJson)
}

export function handoverJson({ leaf, proof, nodes }: ExcerptHandover): Json {
  return { leaf, proof: renderProofFile(proof), nodes: asJson(nodes) }
}

export function stateJson(state: StateExtract): JsonObject {
  return { ...placeJson(state), records: state.records, nodes: state.nodes.map(toBase64) }
}

function placeJson({ leaf, index, path }: IncludedLeaf): JsonObject {
  return { leaf, index, path: path.map(toBase64) }
}

export function renderPromise({ leaf, promise, genesis, epoch }: NodePromise): string {
  const signed = { promise: envelopeToJson(promise), ...(epoch && { epoch }) }
  return spaced({ format: promiseFormat, leaf, genesis, ...signed })
}

export function renderRestoredState({
  genesis,
  epoch,
  records,
  nodes,
}: RestoredStateProof): string {
  return spaced({
    format: restoredStateFormat,
    genesis,
    records,
    nodes: nodes.map(toBase64),
    ...(epoch && { epoch }),
  })
}

const indent = '  '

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
