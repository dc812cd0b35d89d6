/** The tree of a log that is being read. */
import { leafHash } from './hash.js'
import { appendLeaf, computeRoot, emptyFrontier, type Frontier } from './tree.js'

/**
 * Builds a tree leaf by leaf, so that signed roots can be compared with it in order of size. Each leaf is hashed into
 * the tree once, however many roots are requested.
 */
export class GrowingTree {
  /** The tree up to the last requested root. */
  #frontier: Frontier
  /** Hashes of the leaves after the frontier. */
  #ahead: Uint8Array[]

  constructor(frontier = emptyFrontier, ahead: readonly Uint8Array[] = []) {
    this.#frontier = frontier
    this.#ahead = [...ahead]
  }

  get size(): bigint {
    return this.#frontier.size + BigInt(this.#ahead.length)
  }

  append(leaf: Uint8Array): void {
    this.#ahead.push(leafHash(leaf))
  }

  /** Returns null for a size beyond the tree, or below a size requested earlier. */
  rootAt(size: bigint): Uint8Array | null {
    if (size < this.#frontier.size || size > this.size) return null
    const count = Number(size - this.#frontier.size)
    this.#frontier = this.#ahead.slice(0, count).reduce(appendLeaf, this.#frontier)
    this.#ahead = this.#ahead.slice(count)
    return computeRoot(this.#frontier)
  }
}
