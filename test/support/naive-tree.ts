/**
 * A Merkle tree as RFC 9162 defines it, by recursion over ranges of leaves, with hashes of its own:
 * slow, obvious, and independent of src/core/audit/.
 */
import { createHash } from 'node:crypto'
import type { HashReader } from '../../src/core/audit/index.js'

export const sha256 = (...parts: readonly Uint8Array[]): Uint8Array =>
  new Uint8Array(createHash('sha256').update(Buffer.concat(parts)).digest())
const nodeOf = (left: Uint8Array, right: Uint8Array): Uint8Array =>
  sha256(Uint8Array.of(1), left, right)

export class NaiveTree {
  readonly #leaves: readonly Uint8Array[]
  readonly #known = new Map<number, Uint8Array>()

  /** Takes the entries, not their hashes. */
  constructor(entries: readonly Uint8Array[]) {
    this.#leaves = entries.map((entry) => sha256(Uint8Array.of(0), entry))
  }

  static ofSize(size: number): NaiveTree {
    return new NaiveTree(Array.from({ length: size }, (_, i) => Buffer.from(`entry ${i}`)))
  }

  leaf(index: number): Uint8Array {
    return this.#leaves[index]!
  }

  /** MTH(D[start:end]), section 2.1.1. */
  root(end: number, start = 0): Uint8Array {
    if (start === end) return sha256()
    if (end - start === 1) return this.leaf(start)
    const key = start * 100_000 + end
    const known = this.#known.get(key)
    if (known !== undefined) return known
    const k = start + splitOf(end - start)
    const root = nodeOf(this.root(k, start), this.root(end, k))
    this.#known.set(key, root)
    return root
  }

  /** PATH(m, D[start:end]), section 2.1.3.1; m counts from 0. */
  path(m: number, end: number, start = 0): Uint8Array[] {
    if (end - start === 1) return []
    const k = start + splitOf(end - start)
    return m < k
      ? [...this.path(m, k, start), this.root(end, k)]
      : [...this.path(m, end, k), this.root(k, start)]
  }

  /** PROOF(m, D_n), section 2.1.4.1. */
  proof(m: number, n: number): Uint8Array[] {
    return this.#subproof(m, n, 0, true)
  }

  /** Returns the hash of a perfect subtree, for the product's proof builders. */
  readonly read: HashReader = (level, index) => {
    const start = Number(index) * 2 ** level
    return this.root(start + 2 ** level, start)
  }

  #subproof(m: number, end: number, start: number, isWhole: boolean): Uint8Array[] {
    if (m === end) return isWhole ? [] : [this.root(end, start)]
    const k = start + splitOf(end - start)
    return m <= k
      ? [...this.#subproof(m, k, start, isWhole), this.root(end, k)]
      : [...this.#subproof(m, end, k, false), this.root(k, start)]
  }
}

/** The largest power of two below n. */
function splitOf(n: number): number {
  let k = 1
  while (k * 2 < n) k *= 2
  return k
}
