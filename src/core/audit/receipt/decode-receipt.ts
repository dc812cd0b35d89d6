/** Decodes receipt files strictly: exactly the expected fields, each in its canonical encoding. */
import { caches } from '../../../base/caches.js'
import { decodeUtf8 } from '../../signing/base64.js'
import { parseCanonical } from '../../signing/canonical-json.js'
import type { Envelope } from '../../signing/envelope.js'
import type { Json, JsonObject } from '../../signing/json.js'
import { malformed, parsed, type Parsed } from '../../signing/parsed.js'
import { receiptBytesMax, receiptDepthMax, receiptSetMax } from './limits.js'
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
  expectSignedLeaf,
  expectState,
  expectLeafPosition,
  expectFields,
  expectObject,
  expectList,
  expectBase64List,
  expectEnvelope,
} from '../frozen/fields.js'

export type ReceiptFile =
  | { readonly kind: 'receipt'; readonly receipt: Receipt }
  | { readonly kind: 'promise'; readonly promise: NodePromise }
  | { readonly kind: 'stood'; readonly stood: RestoredStateProof }

const activationFields = ['leaf', 'proof', 'revision', 'parts'] as const
const receiptFields = [
  'format',
  ...activationFields,
  'approvals',
  'rules',
  'state',
  'genesis',
  'members',
] as const
const restoredStateFields = ['format', 'genesis', 'records', 'nodes'] as const
const promiseFields = ['format', 'leaf', 'promise', 'genesis'] as const

/** Among the files that `audit verify` accepts, only a receipt is a JSON object. */
export function looksLikeReceipt(bytes: Uint8Array): boolean {
  return bytes[0] === '{'.charCodeAt(0)
}

export function decodeReceiptFile(bytes: Uint8Array): Parsed<ReceiptFile> {
  if (bytes.length > receiptBytesMax) return malformed('it is larger than 32 MiB')
  return decodeFile(bytes, receiptDepthMax, expectFile)
}

/**
 * Returns the receipts of a set by change id (docs/reference/audit-formats.md#receipt-set). Their common members are the same
 * objects, so a check of those can be remembered. Decode one at a time: each may multiply a large common member.
 */
export function unpackReceipts(bytes: Uint8Array): Parsed<ReadonlyMap<string, JsonObject>> {
  if (bytes.length > receiptSetMax.bytes) return malformed('it is larger than 2 MiB')
  return decodeFile(bytes, receiptDepthMax + 1, (json) => {
    const of = expectFields(json, 'the set', ['receipts', 'values'])
    const values = expectList(of('values'), 'values')
    const valueAt = (at: Json): Json => (typeof at === 'number' ? values[at] : null) ?? null
    const receipts = expectList(of('receipts'), 'receipts', receiptSetMax.count).map((each) => {
      const receipt = expectFields(each, 'a receipt of the set', ['changeId', 'members'])
      const places = Object.entries(expectObject(receipt('members'), 'members'))
      const members = Object.fromEntries(places.map(([name, at]) => [name, valueAt(at)]))
      return [expectText(receipt('changeId'), 'changeId'), members] as const
    })
    return new Map(receipts)
  })
}

export function decodeUnpacked(receipt: JsonObject): Parsed<ReceiptFile> {
  return decodeJson(receipt, expectFile)
}

function expectFile(json: Json): ReceiptFile {
  const { format } = expectObject(json, 'the receipt')
  if (format === promiseFormat) return { kind: 'promise', promise: expectPromise(json) }
  if (format === receiptFormat) return { kind: 'receipt', receipt: expectReceipt(json) }
  if (format === restoredStateFormat) return { kind: 'stood', stood: expectRestoredState(json) }
  throw new MalformedField(`its format is not ${receiptFormat}`)
}

const sharedState = caches.memoize((json: JsonObject) => expectState(json))
const sharedLineage = caches.memoize((json: JsonObject) => expectLineage(json))

function expectRestoredState(json: Json): RestoredStateProof {
  const given = expectObject(json, 'the file')
  const of = expectFields(json, 'the file', [...restoredStateFields, ...epochField(given)])
  return {
    genesis: expectObject(of('genesis'), 'genesis'),
    epoch: optionalEpoch(given),
    records: expectObject(of('records'), 'records'),
    nodes: expectBase64List(of('nodes'), 'nodes'),
  }
}

function expectPromise(json: Json): NodePromise {
  const given = expectObject(json, 'the promise')
  const of = expectFields(json, 'the promise', [...promiseFields, ...epochField(given)])
  return {
    leaf: expectObject(of('leaf'), 'leaf'),
    promise: expectEnvelope(of('promise'), 'promise'),
    genesis: expectObject(of('genesis'), 'genesis'),
    epoch: optionalEpoch(given),
  }
}

function expectReceipt(json: Json): Receipt {
  const given = expectObject(json, 'the receipt')
  const hasRisk = Object.hasOwn(given, 'risk')
  const isRolledBack = Object.hasOwn(given, 'takenBack')
  const more = ['risk', 'takenBack', 'lineage'].filter((name) => Object.hasOwn(given, name))
  const of = expectFields(json, 'the receipt', [...receiptFields, ...more, ...epochField(given)])
  return {
    ...expectActivation(of, ''),
    approvals: expectEnvelopes(of('approvals'), 'approvals'),
    rules: of('rules'),
    risk: hasRisk ? expectEnvelope(of('risk'), 'risk') : null,
    state: sharedState(expectObject(of('state'), 'state')),
    takenBack: isRolledBack ? expectRollbackLeaf(of('takenBack')) : null,
    genesis: expectObject(of('genesis'), 'genesis'),
    epoch: optionalEpoch(given),
    members: expectMembers(of('members')),
    ...(more.includes('lineage') && {
      lineage: sharedLineage(expectObject(of('lineage'), 'lineage')),
    }),
  }
}

function expectMembers(json: Json): Receipt['members'] {
  return expectList(json, 'members').map((each) =>
    expectActivation(expectFields(each, 'members', activationFields), 'members.'),
  )
}

function expectLineage(json: Json): Lineage {
  const reached = optionalReached(expectObject(json, 'lineage'))
  const names = ['before', 'after', 'ratifications', 'salts', ...Object.keys(reached)]
  const of = expectFields(json, 'lineage', names)
  const salts = Object.entries(expectObject(of('salts'), 'lineage.salts'))
  return {
    before: expectList(of('before'), 'lineage.before').map(expectStep),
    after: expectList(of('after'), 'lineage.after').map(expectStep),
    ratifications: expectEnvelopes(of('ratifications'), 'lineage.ratifications'),
    ...reached,
    salts: Object.fromEntries(
      salts.map(([name, salt]) => [name, expectText(salt, 'lineage.salts')]),
    ),
  }
}

function expectStep(json: Json): LineageStep {
  const at = 'a step of the lineage'
  const given = expectObject(json, at)
  if (Object.hasOwn(given, 'rollback')) {
    const of = expectFields(json, at, ['rollback', 'paths'])
    const paths = expectList(of('paths'), at).map((path) => expectText(path, at))
    return { rollback: expectText(of('rollback'), at), paths }
  }
  const hasRisk = Object.hasOwn(given, 'risk')
  const reached = optionalReached(given)
  const parts = given['parts'] === undefined ? {} : { parts: expectBase64List(given['parts'], at) }
  const more = [...(hasRisk ? ['risk'] : []), ...Object.keys({ ...reached, ...parts })]
  const of = expectFields(json, at, ['revision', 'approvals', ...more])
  return {
    revision: expectEnvelope(of('revision'), at),
    approvals: expectEnvelopes(of('approvals'), at),
    risk: hasRisk ? expectEnvelope(of('risk'), at) : null,
    ...reached,
    ...parts,
  }
}

function optionalReached({ reached }: JsonObject): Pick<Lineage, 'reached'> {
  if (reached === undefined) return {}
  return { reached: expectList(reached, 'reached').map((name) => expectText(name, 'reached')) }
}

function expectEnvelopes(json: Json, at: string): readonly Envelope[] {
  return expectList(json, at).map((each) => expectEnvelope(each, at))
}

function expectText(json: Json, at: string): string {
  if (typeof json === 'string') return json
  throw new MalformedField(`${at} holds something that is not text`)
}

/** Only the files of a restored cluster have this field. */
export const epochField = (given: JsonObject): readonly string[] =>
  Object.hasOwn(given, 'epoch') ? ['epoch'] : []

export const optionalEpoch = ({ epoch }: JsonObject): JsonObject | null =>
  epoch === undefined ? null : expectObject(epoch, 'epoch')

function expectActivation(of: (name: string) => Json, at: string): ProvenActivation {
  return { ...expectSignedLeaf(of, at), parts: expectBase64List(of('parts'), `${at}parts`) }
}

function expectRollbackLeaf(json: Json): IncludedLeaf {
  return expectLeafPosition(expectFields(json, 'takenBack', ['leaf', 'index', 'path']), 'takenBack')
}

/** Decodes JSON that is canonical except for white space. `read` may throw {@link MalformedField}. */
export function decodeFile<Read>(
  bytes: Uint8Array,
  depthMax: number,
  read: (json: Json) => Read,
): Parsed<Read> {
  const text = decodeUtf8(bytes)
  if (text === null) return malformed('it is not UTF-8')
  const decoded = parseCanonical(dense(text), { depthMax })
  if (decoded.kind === 'refused') return malformed(decoded.refusal.message)
  return decodeJson(decoded.value, read)
}

function decodeJson<Read>(json: Json, read: (json: Json) => Read): Parsed<Read> {
  try {
    return parsed(read(json))
  } catch (thrown) {
    if (!(thrown instanceof MalformedField)) throw thrown
    return malformed(thrown.message)
  }
}
