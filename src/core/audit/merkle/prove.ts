/** Makes the Merkle proofs of RFC 9162 from stored hashes. */
import { bitLength, isUint64, splitIntoSubtrees, type HashReader } from './hash.js'
import { foldRight, type Frontier } from './tree.js'

export function readFrontier(size: bigint, read: HashReader): Frontier {
  return { size, hashes: splitIntoSubtrees(0n, size).map(({ level, index }) => read(level, index)) }
}

/** PATH of RFC 9162, 2.1.3.1, from the leaf's sibling upwards. Throws RangeError if `index` is not in the tree. */
export function proveInclusion(
  index: bigint,
  size: bigint,
  read: HashReader,
): readonly Uint8Array[] {
  if (index < 0n || index >= size || !isUint64(size)) throw new RangeError('no leaf of this tree')
  const path: Uint8Array[] = []
  let start = 0n
  let end = size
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
  let start = 0n
  let end = second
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
