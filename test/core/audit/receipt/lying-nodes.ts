/**
 * Receipts from colluding nodes. The tree and the node signatures match any leaf and state that they invent, but they
 * lack the keys of people.
 */
import {
  cosign,
  leafHash,
  nodeHash,
  parseProofFile,
  recordHashHex,
  renderCheckpoint,
  renderProofFile,
} from '../../../../src/core/audit/index.js'
import { StateMap } from '../../../../src/core/audit/state-map.js'
import type { Receipt } from '../../../../src/core/audit/receipt/index.js'
import {
  encodeCanonical,
  fromHex,
  signNote,
  toHex,
  type JsonObject,
} from '../../../../src/core/signing/index.js'
import { signerOf } from '../../../support/state-machine/harness.js'

export interface Lie {
  /** Fields to replace in the leaf's body. */
  readonly body?: JsonObject
  readonly leaf?: JsonObject
  /** State records to replace, by key. Null removes a record. */
  readonly records?: Readonly<Record<string, JsonObject | null>>
}

/** Returns the receipt with the lie applied, certified again by a majority of the nodes. */
export function certifiedLie(receipt: Receipt, lie: Lie): Receipt {
  const records = Object.fromEntries(
    Object.entries({ ...receipt.state.records, ...lie.records }).filter(
      ([, value]) => value !== null,
    ),
  )
  const map = new StateMap()
  for (const [key, value] of Object.entries(records)) {
    map.set(key, fromHex(recordHashHex(key, encodeCanonical(value))) ?? new Uint8Array())
  }
  const { body } = receipt.leaf as { readonly body: JsonObject }
  const post = toHex(map.root())
  const leaf = { ...receipt.leaf, ...lie.leaf, post, body: { ...body, ...lie.body } }
  const hash = leafHash(encodeCanonical(leaf))
  const origin = receipt.proof.checkpoint.origin
  // The leaf of a rollback is the second of the tree.
  const rolledBack = receipt.takenBack && { ...receipt.takenBack, index: 1, path: [hash] }
  const path = rolledBack === null ? [] : [leafHash(encodeCanonical(rolledBack.leaf))]
  const root = path.reduce((left, right) => nodeHash(left, right), hash)
  const text = renderCheckpoint({ origin, size: BigInt(1 + path.length), root })
  const signatures = [
    signNote(text, origin, signerOf('node-1 log')),
    ...['node-1', 'node-2'].map((node) =>
      cosign(text, 1_767_600_000n, {
        name: `${origin}/node/${node}`,
        signer: signerOf(`${node} cosigner`),
      }),
    ),
  ]
  const file = renderProofFile({ index: 0n, path, note: { text, signatures } })
  const proof = parseProofFile(new TextEncoder().encode(file))
  if (proof.kind === 'refused') throw new Error(proof.why)
  const state = { leaf, index: 0, path, records, nodes: map.extract(Object.keys(records)) }
  return { ...receipt, leaf, proof: proof.value, state, takenBack: rolledBack }
}
