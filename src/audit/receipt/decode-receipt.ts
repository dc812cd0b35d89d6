/**
 * Decodes receipt files strictly: exactly the expected fields, each in its canonical encoding.
 *
 * Federation decodes excerpts with the same helpers and records their messages in the audit log, so they must not be
 * reworded. plain-reason.ts rewords them for display.
 */
import type { Path, ProposeBody } from '../../approval/index.js'
import { isObject } from '../../base/unknown-json.js'
import {
  decodeCanonical,
  envelopeFromJson,
  fromBase64,
  malformed,
  parsed,
  utf8Of,
  type Envelope,
  type Json,
  type JsonObject,
  type Parsed,
  type SignatureForms,
} from '../../signing/index.js'
import { inclusionPathMax, parseProofFile } from '../index.js'
import { receiptBytesMax, receiptDepthMax } from './limits.js'
import type { Lineage, LineageStep } from './lineage.js'
import { promiseFormat, type NodePromise } from './promise.js'
import {
  dense,
  receiptFormat,
  type IncludedLeaf,
  type ProvenActivation,
  type Receipt,
  type StateExtract,
} from './receipt.js'
import { restoredStateFormat, type RestoredStateProof } from './restored-state.js'

export type ReceiptFile =
  | { readonly kind: 'receipt'; readonly receipt: Receipt }
  | { readonly kind: 'promise'; readonly promise: NodePromise }
  | { readonly kind: 'stood'; readonly stood: RestoredStateProof }

const activationFields = ['leaf', 'proof', 'revision', 'parts'] as const
const receiptFields = [
  ...['format', ...activationFields, 'approvals', 'rules', 'state', 'genesis', 'members'],
] as const
const restoredStateFields = ['format', 'genesis', 'records', 'nodes'] as const
const promiseFields = ['format', 'leaf', 'promise', 'genesis'] as const

/** Among the files that `audit verify` accepts, only a receipt is a JSON object. */
export function looksLikeReceipt(bytes: Uint8Array): boolean {
  return bytes[0] === '{'.charCodeAt(0)
}

export function decodeReceiptFile(bytes: Uint8Array): Parsed<ReceiptFile> {
  return decodeFile(bytes, (json) => {
    const { format } = plainIn(json, 'the receipt')
    if (format === promiseFormat) return { kind: 'promise', promise: promiseIn(json) }
    if (format === receiptFormat) return { kind: 'receipt', receipt: receiptIn(json) }
    if (format === restoredStateFormat) return { kind: 'stood', stood: restoredStateIn(json) }
    throw new MalformedField(`its format is not ${receiptFormat}`)
  })
}

/**
 * Returns the paths written by the earlier changes in a receipt's lineage. The bytes must be trusted. Only a rollback's
 * lineage has changes outside /sys/, so other receipts are not decoded.
 */
export function pathsInLineage(bytes: Uint8Array): readonly Path[] {
  if (!Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).includes('"takenBack"')) return []
  const decoded = decodeReceiptFile(bytes)
  if (decoded.kind === 'refused' || decoded.value.kind !== 'receipt') return []
  return (decoded.value.receipt.lineage?.before ?? []).flatMap((step) => {
    if ('rollback' in step) return []
    const body = JSON.parse(new TextDecoder().decode(step.revision.body)) as ProposeBody
    return body.ops.map(({ path }) => path)
  })
}

function restoredStateIn(json: Json): RestoredStateProof {
  const given = plainIn(json, 'the file')
  const of = objectIn(json, 'the file', [...restoredStateFields, ...epochField(given)])
  return {
    genesis: plainIn(of('genesis'), 'genesis'),
    epoch: epochIn(given),
    records: plainIn(of('records'), 'records'),
    nodes: bytesIn(of('nodes'), 'nodes'),
  }
}

function promiseIn(json: Json): NodePromise {
  const given = plainIn(json, 'the promise')
  const of = objectIn(json, 'the promise', [...promiseFields, ...epochField(given)])
  return {
    leaf: plainIn(of('leaf'), 'leaf'),
    promise: envelopeIn(of('promise'), 'promise'),
    genesis: plainIn(of('genesis'), 'genesis'),
    epoch: epochIn(given),
  }
}

function receiptIn(json: Json): Receipt {
  const given = plainIn(json, 'the receipt')
  const [hasRisk, isRolledBack] = [Object.hasOwn(given, 'risk'), Object.hasOwn(given, 'takenBack')]
  const more = ['risk', 'takenBack', 'lineage'].filter((name) => Object.hasOwn(given, name))
  const of = objectIn(json, 'the receipt', [...receiptFields, ...more, ...epochField(given)])
  return {
    ...activationIn(of, ''),
    approvals: envelopesIn(of('approvals'), 'approvals'),
    rules: of('rules'),
    risk: hasRisk ? envelopeIn(of('risk'), 'risk') : null,
    state: stateIn(of('state')),
    takenBack: isRolledBack ? placedIn(of('takenBack')) : null,
    genesis: plainIn(of('genesis'), 'genesis'),
    epoch: epochIn(given),
    members: listIn(of('members'), 'members').map((each) =>
      activationIn(objectIn(each, 'members', activationFields), 'members.'),
    ),
    ...(more.includes('lineage') && { lineage: lineageIn(of('lineage')) }),
  }
}

function lineageIn(json: Json): Lineage {
  const of = objectIn(json, 'lineage', ['before', 'after', 'ratifications', 'salts'])
  const salts = Object.entries(plainIn(of('salts'), 'lineage.salts'))
  return {
    before: listIn(of('before'), 'lineage.before').map(stepIn),
    after: listIn(of('after'), 'lineage.after').map(stepIn),
    ratifications: envelopesIn(of('ratifications'), 'lineage.ratifications'),
    salts: Object.fromEntries(salts.map(([name, salt]) => [name, textIn(salt, 'lineage.salts')])),
  }
}

function stepIn(json: Json): LineageStep {
  const at = 'a step of the lineage'
  const given = plainIn(json, at)
  if (Object.hasOwn(given, 'rollback')) {
    const of = objectIn(json, at, ['rollback', 'paths'])
    const paths = listIn(of('paths'), at).map((path) => textIn(path, at))
    return { rollback: textIn(of('rollback'), at), paths }
  }
  const hasRisk = Object.hasOwn(given, 'risk')
  const of = objectIn(json, at, ['revision', 'approvals', ...(hasRisk ? ['risk'] : [])])
  return {
    revision: envelopeIn(of('revision'), at),
    approvals: envelopesIn(of('approvals'), at),
    risk: hasRisk ? envelopeIn(of('risk'), at) : null,
  }
}

function envelopesIn(json: Json, at: string): readonly Envelope[] {
  return listIn(json, at).map((each) => envelopeIn(each, at))
}

function textIn(json: Json, at: string): string {
  if (typeof json === 'string') return json
  throw new MalformedField(`${at} holds something that is not text`)
}

/** Only the files of a restored cluster have this field. */
const epochField = (given: JsonObject): readonly string[] =>
  Object.hasOwn(given, 'epoch') ? ['epoch'] : []

const epochIn = ({ epoch }: JsonObject): JsonObject | null =>
  epoch === undefined ? null : plainIn(epoch, 'epoch')

function activationIn(of: (name: string) => Json, at: string): ProvenActivation {
  return { ...signedLeafIn(of, at), parts: bytesIn(of('parts'), `${at}parts`) }
}

export function signedLeafIn(
  of: (name: string) => Json,
  at: string,
  forms?: SignatureForms,
): Omit<ProvenActivation, 'parts'> {
  const proof = of('proof')
  const file = typeof proof === 'string' ? parseProofFile(new TextEncoder().encode(proof)) : null
  if (file?.kind !== 'ok') throw new MalformedField(`${at}proof: ${file?.why ?? 'it is no text'}`)
  return {
    leaf: plainIn(of('leaf'), `${at}leaf`),
    proof: file.value,
    revision: envelopeIn(of('revision'), `${at}revision`, forms),
  }
}

export function stateIn(json: Json): StateExtract {
  const of = objectIn(json, 'state', ['leaf', 'index', 'path', 'records', 'nodes'])
  return {
    ...placeIn(of, 'state'),
    records: plainIn(of('records'), 'state.records'),
    nodes: bytesIn(of('nodes'), 'state.nodes'),
  }
}

function placedIn(json: Json): IncludedLeaf {
  return placeIn(objectIn(json, 'takenBack', ['leaf', 'index', 'path']), 'takenBack')
}

function placeIn(of: (name: string) => Json, at: string): IncludedLeaf {
  const index = of('index')
  if (typeof index !== 'number' || !Number.isSafeInteger(index) || index < 0) {
    throw new MalformedField(`${at}.index is no index of a leaf`)
  }
  const path = bytesIn(of('path'), `${at}.path`, inclusionPathMax)
  if (path.some((hash) => hash.length !== 32))
    throw new MalformedField(`${at}.path holds no hashes`)
  return { leaf: plainIn(of('leaf'), `${at}.leaf`), index, path }
}

/** Thrown for the first malformed field. Its message becomes the result of decoding. */
export class MalformedField extends Error {}

const encoder = new TextEncoder()

/** Decodes JSON that is canonical except for white space. `read` may throw {@link MalformedField}. */
function decodeFile<Read>(bytes: Uint8Array, read: (json: Json) => Read): Parsed<Read> {
  if (bytes.length > receiptBytesMax) return malformed('it is larger than 4 MiB')
  const text = utf8Of(bytes)
  if (text === null) return malformed('it is not UTF-8')
  const decoded = decodeCanonical(encoder.encode(dense(text)), { depthMax: receiptDepthMax })
  if (decoded.kind === 'refused') return malformed(decoded.refusal.message)
  try {
    return parsed(read(decoded.value))
  } catch (thrown) {
    if (!(thrown instanceof MalformedField)) throw thrown
    return malformed(thrown.message)
  }
}

/** Checks that an object has exactly these members, and returns a getter for them. */
export function objectIn(json: Json, at: string, names: readonly string[]): (name: string) => Json {
  const object = plainIn(json, at)
  const found = Object.keys(object)
  const other = found.find((name) => !names.includes(name))
  if (other !== undefined) throw new MalformedField(`${at} has a field ${other}`)
  const missing = names.find((name) => !found.includes(name))
  if (missing !== undefined) throw new MalformedField(`${at} lacks the field ${missing}`)
  return (name) => object[name] ?? null
}

function plainIn(json: Json, at: string): JsonObject {
  if (isObject(json)) return json
  throw new MalformedField(`${at} is no object`)
}

export function listIn(json: Json, at: string, most = Infinity): readonly Json[] {
  if (Array.isArray(json) && json.length <= most) return json as readonly Json[]
  throw new MalformedField(`${at} is no list, or too long`)
}

function bytesIn(json: Json, at: string, most = Infinity): readonly Uint8Array[] {
  return listIn(json, at, most).map((each) => {
    const bytes = typeof each === 'string' ? fromBase64(each) : null
    if (bytes === null) throw new MalformedField(`${at} holds something that is not base64`)
    return bytes
  })
}

export function envelopeIn(json: Json, at: string, forms?: SignatureForms): Envelope {
  const decoded = envelopeFromJson(json, forms)
  if (decoded.kind === 'ok') return decoded.envelope
  throw new MalformedField(`${at}: ${decoded.refusal.message}`)
}
