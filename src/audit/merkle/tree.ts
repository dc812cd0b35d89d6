/**
 * The frontier (compact range) of a tree: all that is needed to append to it and to know its root.
 * At most 64 hashes, whatever the size.
 */
import {
  bitLength,
  emptyRoot,
  isHash,
  isUint64,
  leafHash,
  nodeHash,
  onesOf,
  subtreesOf,
  uint64Max,
  type HashReader,
} from './hash.js'

export interface Frontier {
  /** Leaves in the tree, uint64. */
  readonly size: bigint
  /**
   * Roots of the perfect subtrees, the largest first.
   * Invariant: as many as `size` has ones in binary, 32 bytes each.
   */
  readonly hashes: readonly Uint8Array[]
}

export const emptyFrontier: Frontier = { size: 0n, hashes: [] }

/** Null when the hashes cannot be those of a tree of that size. */
export function frontierOf(size: bigint, hashes: readonly Uint8Array[]): Frontier | null {
  const fits = isUint64(size) && hashes.length === onesOf(size) && hashes.every(isHash)
  return fits ? { size, hashes } : null
}

/** Out of the tree itself. */
export function readFrontier(size: bigint, read: HashReader): Frontier {
  return { size, hashes: subtreesOf(0n, size).map(({ level, index }) => read(level, index)) }
}

/** The tree with one more leaf, given by its leaf hash; two hashes a leaf in the long run. */
export function appendLeaf({ size, hashes }: Frontier, leaf: Uint8Array): Frontier {
  if (!isHash(leaf)) throw new RangeError('a leaf hash has 32 bytes')
  if (size === uint64Max) throw new RangeError('a tree has at most 2^64-1 leaves')
  let hash = leaf
  let kept = hashes.length
  for (let rest = size; (rest & 1n) === 1n; rest >>= 1n) {
    kept -= 1
    hash = nodeHash(hashes[kept] as Uint8Array, hash)
  }
  return { size: size + 1n, hashes: [...hashes.slice(0, kept), hash] }
}

/** MTH of the whole tree. */
export function rootOf({ hashes }: Frontier): Uint8Array {
  return foldRight(hashes)
}

/** The root above perfect subtrees that stand side by side, the largest first. */
function foldRight(hashes: readonly Uint8Array[]): Uint8Array {
  let root = hashes.at(-1) ?? emptyRoot()
  for (let at = hashes.length - 2; at >= 0; at--) root = nodeHash(hashes[at] as Uint8Array, root)
  return root
}

/**
 * The tree of leaves that come one by one, for comparing signed roots with it in the order of
 * their sizes. A leaf is hashed into the tree once, however many roots are asked for.
 */
export class GrowingTree {
  /** Up to the last root that was asked for. */
  #frontier: Frontier
  /** Hashes of the leaves behind it. */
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

  /** Null for a size that is not there yet, or below one that was asked for before. */
  rootAt(size: bigint): Uint8Array | null {
    if (size < this.#frontier.size || size > this.size) return null
    const count = Number(size - this.#frontier.size)
    this.#frontier = this.#ahead.slice(0, count).reduce(appendLeaf, this.#frontier)
    this.#ahead = this.#ahead.slice(count)
    return rootOf(this.#frontier)
  }
}

/**
 * RFC 9162, section 2.1.3.1 (PATH): the hash next to the leaf comes first, the child of the root last. Throws
 * RangeError unless `index` is a leaf of a tree of `size` leaves.
 */
export function proveInclusion(
  index: bigint,
  size: bigint,
  read: HashReader,
): readonly Uint8Array[] {
  if (index < 0n || index >= size || !isUint64(size)) throw new RangeError('no leaf of this tree')
  const path: Uint8Array[] = []
  let [start, end] = [0n, size]
  while (end - start > 1n) {
    const middle = start + splitOf(end - start)
    if (index < middle) {
      path.push(rangeRoot(middle, end, read))
      end = middle
    } else {
      path.push(rangeRoot(start, middle, read))
      start = middle
    }
  }
  return path.reverse()
}

/**
 * RFC 9162, section 2.1.4.1 (SUBPROOF), in the same order. Throws RangeError unless 0 < first <= second. Empty
 * when both are the same.
 */
export function proveConsistency(
  first: bigint,
  second: bigint,
  read: HashReader,
): readonly Uint8Array[] {
  return consistencyRanges(first, second).map(({ start, end }) => rangeRoot(start, end, read))
}

/** Leaves [start, end). */
export interface LeafRange {
  readonly start: bigint
  readonly end: bigint
}

/** What the hashes of a consistency proof are the roots of, in their order. Throws as the proof does. */
export function consistencyRanges(first: bigint, second: bigint): readonly LeafRange[] {
  if (first <= 0n || first > second || !isUint64(second)) {
    throw new RangeError('a consistency proof leads from a tree with leaves to one not smaller')
  }
  const ranges: LeafRange[] = []
  let [start, end] = [0n, second]
  // Whether the subtree under the loop is the whole first tree, whose root the verifier has.
  let isWhole = true
  while (first < end) {
    const middle = start + splitOf(end - start)
    if (first <= middle) {
      ranges.push({ start: middle, end })
      end = middle
    } else {
      ranges.push({ start, end: middle })
      start = middle
      isWhole = false
    }
  }
  if (!isWhole) ranges.push({ start, end })
  return ranges.reverse()
}

/** MTH(D[start:end]) for a range as RFC 9162 splits one; the root of the tree for start 0. */
export function rangeRoot(start: bigint, end: bigint, read: HashReader): Uint8Array {
  return foldRight(subtreesOf(start, end).map(({ level, index }) => read(level, index)))
}

/** The largest power of two below n; n is at least 2. */
export function splitOf(n: bigint): bigint {
  return 1n << BigInt(bitLength(n - 1n) - 1)
}
