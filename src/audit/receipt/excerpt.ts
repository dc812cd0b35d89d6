/**
 * What of a receipt another cluster asks for (src/state-machine/federation/): that the change was approved and certified, and
 * its current state there. The cluster already knows the nodes and people, so genesis, rules and the records of
 * people stay behind. It is a third of a receipt.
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
import { envelopeIn, listIn, Misfit, objectIn, signedLeafIn, stateIn } from './decode-receipt.js'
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
  /** The record of the change, and no other. */
  readonly state: StateExtract
}

/** `keep`: whose approvals. */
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
  const isOnTheWay = (node: Uint8Array): boolean =>
    !new MapExtract(
      root,
      state.nodes.filter((other) => other !== node),
    ).holds(key, hash)
  return {
    leaf,
    proof,
    revision,
    approvals: approvals.filter(keep),
    state: { ...state, records: { [key]: record }, nodes: state.nodes.filter(isOnTheWay) },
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
    if (!(thrown instanceof Misfit)) throw thrown
    return malformed(thrown.message)
  }
}
