/**
 * Verifies Merkle proofs with two independent verifiers. One follows RFC 9162 step by step, and the other computes the
 * shape that the proof must have. A proof is valid only if both accept it.
 */
import { isSameBytes } from '../../../base/bytes.js'
import { inclusionPathMax } from '../limits.js'
import { bitLength, isHash, isUint64, nodeHash, countOnes } from './hash.js'

export interface InclusionProof {
  readonly index: bigint
  readonly size: bigint
  readonly leafHash: Uint8Array
  readonly path: readonly Uint8Array[]
  readonly root: Uint8Array
}

export function isIncluded(proof: InclusionProof): boolean {
  return verifyInclusion(proof) && verifyInclusionByShape(proof)
}

type VerifyInclusion = (proof: InclusionProof) => boolean

/** Follows RFC 9162, 2.1.3.2, with its variable names. Returns false for malformed input. */
export const verifyInclusion: VerifyInclusion = (proof) => {
  const { index, size, path, root } = proof
  if (!isWellFormedInclusion(proof)) return false
  let fn = index
  let sn = size - 1n
  let r = proof.leafHash
  for (const p of path) {
    if (sn === 0n) return false
    if (isOdd(fn) || fn === sn) {
      r = nodeHash(p, r)
      // Skip the levels at which the tree's last node has no sibling and moves up unchanged.
      while (!isOdd(fn) && fn !== 0n) {
        fn >>= 1n
        sn >>= 1n
      }
    } else {
      r = nodeHash(r, p)
    }
    fn >>= 1n
    sn >>= 1n
  }
  return sn === 0n && isSameBytes(r, root)
}

/** Checks sizes, lengths and bounds before anything is hashed. */
function isWellFormedInclusion({ index, size, leafHash, path, root }: InclusionProof): boolean {
  return (
    isUint64(index) &&
    isUint64(size) &&
    index < size &&
    path.length <= inclusionPathMax &&
    [leafHash, root, ...path].every(isHash)
  )
}

export const isOdd = (n: bigint): boolean => (n & 1n) === 1n

/**
 * The second verifier, in the style of transparency-dev/merkle, computes the proof's shape and then folds it. The path
 * from a leaf to the root first runs inside a perfect subtree (`inner` hashes, on either side), then along the tree's
 * right border (`border` hashes, all on the left).
 */
export const verifyInclusionByShape: VerifyInclusion = (proof) => {
  if (!isWellFormedInclusion(proof)) return false
  const { index, size, path } = proof
  const { inner, border } = proofShape(index, size)
  if (path.length !== inner + border) return false
  const inside = foldInner(proof.leafHash, path.slice(0, inner), index)
  return isSameBytes(foldBorder(inside, path.slice(inner)), proof.root)
}

export function proofShape(index: bigint, size: bigint): { inner: number; border: number } {
  const inner = bitLength(index ^ (size - 1n))
  return { inner, border: countOnes(index >> BigInt(inner)) }
}

/** Bit i of `at` gives the side of the sibling at level i. */
export function foldInner(seed: Uint8Array, path: readonly Uint8Array[], at: bigint): Uint8Array {
  return path.reduce(
    (hash, sibling, i) => (isRightChild(at, i) ? nodeHash(sibling, hash) : nodeHash(hash, sibling)),
    seed,
  )
}

export function foldBorder(seed: Uint8Array, path: readonly Uint8Array[]): Uint8Array {
  return path.reduce((hash, sibling) => nodeHash(sibling, hash), seed)
}

export function isRightChild(at: bigint, level: number): boolean {
  return ((at >> BigInt(level)) & 1n) === 1n
}
