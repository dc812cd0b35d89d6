/** The frontier (compact range) of a tree: at most 64 hashes, enough to append to it and to compute its root. */
import {
  bitLength,
  emptyRoot,
  isHash,
  isUint64,
  leafHash,
  nodeHash,
  countOnes,
  splitIntoSubtrees,
  uint64Max,
  type HashReader,
} from './hash.js'

export interface Frontier {
  /** Number of leaves (uint64). */
  readonly size: bigint
  /** Roots of the perfect subtrees, largest first: one 32-byte hash for each set bit of `size`. */
  readonly hashes: readonly Uint8Array[]
}

export const emptyFrontier: Frontier = { size: 0n, hashes: [] }

/** Returns null if the hashes do not fit a tree of that size. */
export function makeFrontier(size: bigint, hashes: readonly Uint8Array[]): Frontier | null {
  const fits = isUint64(size) && hashes.length === countOnes(size) && hashes.every(isHash)
  return fits ? { size, hashes } : null
}

export function readFrontier(size: bigint, read: HashReader): Frontier {
  return { size, hashes: splitIntoSubtrees(0n, size).map(({ level, index }) => read(level, index)) }
}

/** Appends a leaf hash. The amortized cost is one node hash per leaf. */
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

export function computeRoot({ hashes }: Frontier): Uint8Array {
  return foldRight(hashes)
}

/** Returns the root over adjacent perfect subtrees, given largest first. */
function foldRight(hashes: readonly Uint8Array[]): Uint8Array {
  let root = hashes.at(-1) ?? emptyRoot()
  for (let at = hashes.length - 2; at >= 0; at--) root = nodeHash(hashes[at] as Uint8Array, root)
  return root
}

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

/** PATH of RFC 9162, 2.1.3.1, from the leaf's sibling upwards. Throws RangeError if `index` is not in the tree. */
export function proveInclusion(
  index: bigint,
  size: bigint,
  read: HashReader,
): readonly Uint8Array[] {
  if (index < 0n || index >= size || !isUint64(size)) throw new RangeError('no leaf of this tree')
  const path: Uint8Array[] = []
  let [start, end] = [0n, size]
  while (end - start > 1n) {
    const middle = start + splitPoint(end - start)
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

/** SUBPROOF of RFC 9162, 2.1.4.1, which is empty for equal sizes. Throws RangeError unless 0 < first <= second. */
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

/** Returns the leaf ranges whose roots form the consistency proof, in order. Throws like {@link proveConsistency}. */
export function consistencyRanges(first: bigint, second: bigint): readonly LeafRange[] {
  if (first <= 0n || first > second || !isUint64(second)) {
    throw new RangeError('a consistency proof leads from a tree with leaves to one not smaller')
  }
  const ranges: LeafRange[] = []
  let [start, end] = [0n, second]
  // True while the current subtree may be the whole first tree, whose root the verifier already has.
  let isWhole = true
  while (first < end) {
    const middle = start + splitPoint(end - start)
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

/** Returns MTH(D[start:end]) for a range at which RFC 9162 splits a tree. With start 0, that is the tree's root. */
export function rangeRoot(start: bigint, end: bigint, read: HashReader): Uint8Array {
  return foldRight(splitIntoSubtrees(start, end).map(({ level, index }) => read(level, index)))
}

/** Returns the largest power of two below n, for n >= 2. */
export function splitPoint(n: bigint): bigint {
  return 1n << BigInt(bitLength(n - 1n) - 1)
}
