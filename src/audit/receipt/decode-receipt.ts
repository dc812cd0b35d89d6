/** Decodes receipt files strictly: exactly the expected fields, each in its canonical encoding. */
import type { Path, ProposeBody } from '../../approval/types.js'
import { utf8Of } from '../../signing/base64.js'
import { decodeCanonical } from '../../signing/canonical-json.js'
import type { Envelope } from '../../signing/envelope.js'
import type { Json, JsonObject } from '../../signing/json.js'
import { malformed, parsed, type Parsed } from '../../signing/parsed.js'
import { receiptBytesMax, receiptDepthMax } from './limits.js'
import type { Lineage, LineageStep } from './lineage.js'
import { promiseFormat, type NodePromise } from './promise.js'
import {
  dense,
  receiptFormat,
  type IncludedLeaf,
  type ProvenActivation,
  type Receipt,
} from './receipt.js'
import { restoredStateFormat, type RestoredStateProof } from './restored-state.js'
import {
  MalformedField,
  signedLeafIn,
  stateIn,
  placeIn,
  objectIn,
  plainIn,
  listIn,
  bytesIn,
  envelopeIn,
} from '../frozen/fields.js'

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

function placedIn(json: Json): IncludedLeaf {
  return placeIn(objectIn(json, 'takenBack', ['leaf', 'index', 'path']), 'takenBack')
}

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
