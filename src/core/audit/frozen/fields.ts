/**
 * Strict decoders for the fields of receipts and excerpts: exactly the expected fields, each in its canonical encoding.
 *
 * Frozen: federation runs this inside `apply`, so neither a result nor a message may ever change.
 */
import type { Json, JsonObject } from '../../signing/json.js'
import { envelopeFromJson, type SignatureForms, type Envelope } from '../../signing/envelope.js'
import type { ProvenActivation, StateExtract, IncludedLeaf } from '../receipt/receipt.js'
import { parseProofFile } from '../checkpoint/check-proof.js'
import { inclusionPathMax } from '../limits.js'
import { isObject } from '../../../base/unknown-json.js'
import { fromBase64 } from '../../signing/base64.js'
import { parsed, malformed, type Parsed } from '../../signing/parsed.js'
import { excerptApprovalsMax, excerptHandoversMax } from '../receipt/limits.js'
import { levelOneNode } from '../../approval/documents/node.js'
import type { GenesisNode } from '../../approval/documents/types.js'
import { by, uniqueListOf } from '../../approval/forms/shape.js'
import { limits } from '../../approval/limits.js'

/** Thrown for the first malformed field. Its message becomes the result of decoding. */
export class MalformedField extends Error {}

export function expectSignedLeaf(
  of: (name: string) => Json,
  at: string,
  forms?: SignatureForms,
): Omit<ProvenActivation, 'parts'> {
  return {
    ...expectProvenLeaf(of, at),
    revision: expectEnvelope(of('revision'), `${at}revision`, forms),
  }
}

function expectProvenLeaf(
  of: (name: string) => Json,
  at: string,
): Pick<ProvenActivation, 'leaf' | 'proof'> {
  const proof = of('proof')
  const file = typeof proof === 'string' ? parseProofFile(new TextEncoder().encode(proof)) : null
  if (file?.kind !== 'ok') throw new MalformedField(`${at}proof: ${file?.why ?? 'it is no text'}`)
  return { leaf: expectObject(of('leaf'), `${at}leaf`), proof: file.value }
}

export function expectState(json: Json): StateExtract {
  const of = expectFields(json, 'state', ['leaf', 'index', 'path', 'records', 'nodes'])
  return {
    ...expectLeafPosition(of, 'state'),
    records: expectObject(of('records'), 'state.records'),
    nodes: expectBase64List(of('nodes'), 'state.nodes'),
  }
}

export function expectLeafPosition(of: (name: string) => Json, at: string): IncludedLeaf {
  const index = of('index')
  if (typeof index !== 'number' || !Number.isSafeInteger(index) || index < 0) {
    throw new MalformedField(`${at}.index is no index of a leaf`)
  }
  const path = expectBase64List(of('path'), `${at}.path`, inclusionPathMax)
  if (path.some((hash) => hash.length !== 32))
    throw new MalformedField(`${at}.path holds no hashes`)
  return { leaf: expectObject(of('leaf'), `${at}.leaf`), index, path }
}

/** Checks that an object has exactly these members, and returns a getter for them. */
export function expectFields(
  json: Json,
  at: string,
  names: readonly string[],
): (name: string) => Json {
  const object = expectObject(json, at)
  const found = Object.keys(object)
  const other = found.find((name) => !names.includes(name))
  if (other !== undefined) throw new MalformedField(`${at} has a field ${other}`)
  const missing = names.find((name) => !found.includes(name))
  if (missing !== undefined) throw new MalformedField(`${at} lacks the field ${missing}`)
  return (name) => object[name] ?? null
}

export function expectObject(json: Json, at: string): JsonObject {
  if (isObject(json)) return json
  throw new MalformedField(`${at} is no object`)
}

export function expectList(json: Json, at: string, most = Infinity): readonly Json[] {
  if (Array.isArray(json) && json.length <= most) return json as readonly Json[]
  throw new MalformedField(`${at} is no list, or too long`)
}

export function expectBase64List(json: Json, at: string, most = Infinity): readonly Uint8Array[] {
  return expectList(json, at, most).map((each) => {
    const bytes = typeof each === 'string' ? fromBase64(each) : null
    if (bytes === null) throw new MalformedField(`${at} holds something that is not base64`)
    return bytes
  })
}

export function expectEnvelope(json: Json, at: string, forms?: SignatureForms): Envelope {
  const decoded = envelopeFromJson(json, forms)
  if (decoded.kind === 'ok') return decoded.envelope
  throw new MalformedField(`${at}: ${decoded.refusal.message}`)
}

export interface ReceiptExcerpt extends Omit<ProvenActivation, 'parts'> {
  readonly approvals: readonly Envelope[]
  /** Contains only the change's record. */
  readonly state: StateExtract
  /** The changes of its nodes since its document here was written, in order (feature level 19). */
  readonly handovers?: readonly ExcerptHandover[]
}

/** The leaf of a change of the nodes, and all nodes after it. */
export interface ExcerptHandover extends Pick<ProvenActivation, 'leaf' | 'proof'> {
  readonly nodes: readonly GenesisNode[]
}

export function decodeExcerpt(
  json: Json,
  forms?: SignatureForms,
  mayHaveHandovers = false,
): Parsed<ReceiptExcerpt> {
  try {
    const hasHandovers = mayHaveHandovers && isObject(json) && Object.hasOwn(json, 'handovers')
    const names = ['leaf', 'proof', 'revision', 'approvals', 'state']
    const of = expectFields(json, 'the proof', hasHandovers ? [...names, 'handovers'] : names)
    const approvals = expectList(of('approvals'), 'approvals', excerptApprovalsMax)
    return parsed({
      ...expectSignedLeaf(of, '', forms),
      approvals: approvals.map((each) => expectEnvelope(each, 'approvals', forms)),
      state: expectState(of('state')),
      ...(hasHandovers && {
        handovers: expectList(of('handovers'), 'handovers', excerptHandoversMax).map(
          expectHandover,
        ),
      }),
    })
  } catch (thrown) {
    if (!(thrown instanceof MalformedField)) throw thrown
    return malformed(thrown.message)
  }
}

const nodeList = uniqueListOf(levelOneNode, by('id'), { min: 1, max: limits.nodesMax })

export function expectHandover(json: Json): ExcerptHandover {
  const of = expectFields(json, 'a handover', ['leaf', 'proof', 'nodes'])
  const nodes = of('nodes')
  if (nodeList(nodes, 'nodes') !== null) throw new MalformedField('a handover has no list of nodes')
  return {
    ...expectProvenLeaf(of, 'handovers.'),
    nodes: nodes as unknown as readonly GenesisNode[],
  }
}
