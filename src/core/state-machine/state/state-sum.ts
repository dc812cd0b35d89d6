/** Sums up the records of a snapshot. */
import type { Hex32 } from '../../approval/types.js'
import type { StatedTree } from '../../audit/checkpoint/check-tree.js'
import { computeRoot, makeFrontier } from '../../audit/merkle/tree.js'
import { MapBuilder } from '../../audit/state-map-builder.js'
import { recordHashHex } from '../../audit/state-map-proof.js'
import type { Steps } from '../../../base/steps.js'
import { fromHex } from '../../signing/base64.js'
import { decodeCanonical } from '../../signing/canonical-json.js'
import type { Json } from '../../signing/json.js'
import { MultisetDigest, toBigInt } from './digest.js'
import { hashToBytes } from './guarded-map.js'
import { epochRowId, treeRowId, type EpochRow } from './records.js'
import { tableOf } from './restore.js'
import { isProven } from './state.js'

/**
 * Computes the digest and the audit tree of a state from a stream of its records, without keeping them. It verifies
 * another node's state before that replaces the local one.
 */
export class StateSum {
  readonly #digest = new MultisetDigest()
  readonly #map = new MapBuilder()
  #treeRow: Uint8Array | null = null
  #epochRow: Uint8Array | null = null

  add(key: string, value: Uint8Array): void {
    const hash = recordHashHex(key, value)
    this.#digest.add(toBigInt(hash))
    if (isProven(tableOf(key))) this.#map.add(key, hashToBytes(hash))
    if (key === `tree/${treeRowId}`) this.#treeRow = value
    if (key === `epoch/${epochRowId}`) this.#epochRow = value
  }

  get digest(): Hex32 {
    return this.#digest.hex()
  }

  /** The signed restore with which its epoch began. Null if the cluster was never restored. */
  get epoch(): Json {
    return this.#epochRow && readEpoch(this.#epochRow)
  }

  /** Call this only once. Returns null if the state has no tree, because it has no audit log yet or is forged. */
  *tree(): Steps<StatedTree | null> {
    const named = this.#treeRow && readTree(this.#treeRow)
    return named && { ...named, post: yield* this.#map.root() }
  }
}

/** The bytes are untrusted. */
function readEpoch(bytes: Uint8Array): Json {
  const decoded = decodeCanonical(bytes)
  const row = decoded.kind === 'ok' ? decoded.value : null
  return (row as Partial<EpochRow> | null)?.signed ?? null
}

function readTree(bytes: Uint8Array): Pick<StatedTree, 'size' | 'root'> | null {
  try {
    const { size, frontier } = JSON.parse(new TextDecoder().decode(bytes)) as {
      readonly size: number
      readonly frontier: readonly string[]
    }
    const hashes = frontier.map((hash) => fromHex(hash) ?? new Uint8Array())
    const tree = Number.isSafeInteger(size) && size > 0 ? makeFrontier(BigInt(size), hashes) : null
    return tree && { size, root: computeRoot(tree) }
  } catch {
    return null
  }
}
