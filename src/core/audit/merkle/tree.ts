/** The frontier (compact range) of a tree: at most 64 hashes, enough to append to it and to compute its root. */
import { emptyRoot, isHash, isUint64, nodeHash, countOnes, uint64Max } from './hash.js'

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
export function foldRight(hashes: readonly Uint8Array[]): Uint8Array {
  let root = hashes.at(-1) ?? emptyRoot()
  for (let at = hashes.length - 2; at >= 0; at--) root = nodeHash(hashes[at] as Uint8Array, root)
  return root
}
