/**
 * The part of a receipt that another cluster needs (src/state-machine/federation/): proof that the change was approved
 * and certified, and its current state. That cluster already knows the nodes and people, so genesis, the rules and
 * people's records are omitted. An excerpt is about a third of a receipt's size.
 */
import { MapExtract, recordHashHex } from '../index.js'
import {
  encodeCanonical,
  envelopeToJson,
  fromHex,
  malformed,
  parsed,
  type Envelope,
  type Json,
  type Parsed,
  type SignatureForms,
} from '../../signing/index.js'
import {
  envelopeIn,
  listIn,
  MalformedField,
  objectIn,
  signedLeafIn,
  stateIn,
} from './decode-receipt.js'
import {
  signedLeafJson,
  stateJson,
  type ProvenActivation,
  type Receipt,
  type StateExtract,
} from './receipt.js'
import { excerptApprovalsMax } from './limits.js'

export interface ReceiptExcerpt extends Omit<ProvenActivation, 'parts'> {
  readonly approvals: readonly Envelope[]
  /** Contains only the change's record. */
  readonly state: StateExtract
}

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
  const isOnPath = (node: Uint8Array): boolean =>
    !new MapExtract(
      root,
      state.nodes.filter((other) => other !== node),
    ).holds(key, hash)
  return {
    leaf,
    proof,
    revision,
    approvals: approvals.filter(keep),
    state: { ...state, records: { [key]: record }, nodes: state.nodes.filter(isOnPath) },
  }
}

export function renderExcerpt(excerpt: ReceiptExcerpt): Json {
  const { approvals, state } = excerpt
  return {
    ...signedLeafJson(excerpt),
    approvals: approvals.map(envelopeToJson),
    state: stateJson(state),
  }
}

export function decodeExcerpt(json: Json, forms?: SignatureForms): Parsed<ReceiptExcerpt> {
  try {
    const of = objectIn(json, 'the proof', ['leaf', 'proof', 'revision', 'approvals', 'state'])
    const approvals = listIn(of('approvals'), 'approvals', excerptApprovalsMax)
    return parsed({
      ...signedLeafIn(of, '', forms),
      approvals: approvals.map((each) => envelopeIn(each, 'approvals', forms)),
      state: stateIn(of('state')),
    })
  } catch (thrown) {
    if (!(thrown instanceof MalformedField)) throw thrown
    return malformed(thrown.message)
  }
}
