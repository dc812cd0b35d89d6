/**
 * Verifies Merkle proofs with two independent verifiers. One follows RFC 9162 step by step, and the other computes the
 * shape that the proof must have. A proof is valid only if both accept it.
 */
import { isSameBytes } from '../../base/bytes.js'
import { consistencyPathMax, inclusionPathMax } from '../limits.js'
import { bitLength, isHash, isUint64, nodeHash, countOnes } from './hash.js'

export interface InclusionProof {
  readonly index: bigint
  readonly size: bigint
  readonly leafHash: Uint8Array
  readonly path: readonly Uint8Array[]
  readonly root: Uint8Array
}

export interface ConsistencyProof {
  /** Size of the older tree, at least 1. */
  readonly first: bigint
  readonly second: bigint
  readonly firstRoot: Uint8Array
  readonly secondRoot: Uint8Array
  readonly path: readonly Uint8Array[]
}

export function isIncluded(proof: InclusionProof): boolean {
  return verifyInclusion(proof) && verifyInclusionByShape(proof)
}

/** Checks that the second tree starts with the leaves of the first. */
export function isConsistent(proof: ConsistencyProof): boolean {
  return verifyConsistency(proof) && verifyConsistencyByShape(proof)
}

type VerifyInclusion = (proof: InclusionProof) => boolean
type VerifyConsistency = (proof: ConsistencyProof) => boolean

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

/** Follows RFC 9162, 2.1.4.2. False for malformed input, and for `first` = 0, which the witness handles itself. */
export const verifyConsistency: VerifyConsistency = (proof) => {
  const { first, second, firstRoot, secondRoot } = proof
  if (!isWellFormedConsistency(proof)) return false
  if (first === second) return proof.path.length === 0 && isSameBytes(firstRoot, secondRoot)
  if (proof.path.length === 0) return false
  const [seed, ...path] = isPowerOfTwo(first) ? [firstRoot, ...proof.path] : proof.path
  let fn = first - 1n
  let sn = second - 1n
  while (isOdd(fn)) {
    fn >>= 1n
    sn >>= 1n
  }
  let fr = seed as Uint8Array
  let sr = fr
  for (const c of path) {
    if (sn === 0n) return false
    if (isOdd(fn) || fn === sn) {
      fr = nodeHash(c, fr)
      sr = nodeHash(c, sr)
      while (!isOdd(fn) && fn !== 0n) {
        fn >>= 1n
        sn >>= 1n
      }
    } else {
      sr = nodeHash(sr, c)
    }
    fn >>= 1n
    sn >>= 1n
  }
  return sn === 0n && isSameBytes(fr, firstRoot) && isSameBytes(sr, secondRoot)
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

function isWellFormedConsistency(proof: ConsistencyProof): boolean {
  const { first, second, firstRoot, secondRoot, path } = proof
  return (
    isUint64(first) &&
    isUint64(second) &&
    first > 0n &&
    first <= second &&
    path.length <= consistencyPathMax &&
    [firstRoot, secondRoot, ...path].every(isHash)
  )
}

const isOdd = (n: bigint): boolean => (n & 1n) === 1n
const isPowerOfTwo = (n: bigint): boolean => (n & (n - 1n)) === 0n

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

export const verifyConsistencyByShape: VerifyConsistency = (proof) => {
  if (!isWellFormedConsistency(proof)) return false
  const { first, second, firstRoot, secondRoot, path } = proof
  if (first === second) return path.length === 0 && isSameBytes(firstRoot, secondRoot)
  // The largest perfect subtree at the end of the first tree: the proof starts from its root.
  const level = trailingZeros(first)
  const isPerfect = first === 1n << BigInt(level)
  const seed = isPerfect ? firstRoot : path[0]
  if (seed === undefined) return false
  const rest = isPerfect ? path : path.slice(1)
  const shape = proofShape(first - 1n, second)
  const inner = shape.inner - level
  if (rest.length !== inner + shape.border) return false
  const at = (first - 1n) >> BigInt(level)
  const [inside, border] = [rest.slice(0, inner), rest.slice(inner)]
  const older = foldBorder(foldLeftSiblings(seed, inside, at), border)
  const newer = foldBorder(foldInner(seed, inside, at), border)
  return isSameBytes(older, firstRoot) && isSameBytes(newer, secondRoot)
}

function proofShape(index: bigint, size: bigint): { inner: number; border: number } {
  const inner = bitLength(index ^ (size - 1n))
  return { inner, border: countOnes(index >> BigInt(inner)) }
}

/** Bit i of `at` gives the side of the sibling at level i. */
function foldInner(seed: Uint8Array, path: readonly Uint8Array[], at: bigint): Uint8Array {
  return path.reduce(
    (hash, sibling, i) => (isRightChild(at, i) ? nodeHash(sibling, hash) : nodeHash(hash, sibling)),
    seed,
  )
}

/** Like `foldInner`, but skips the right siblings, which the older tree did not have. */
function foldLeftSiblings(seed: Uint8Array, path: readonly Uint8Array[], at: bigint): Uint8Array {
  return path.reduce(
    (hash, sibling, i) => (isRightChild(at, i) ? nodeHash(sibling, hash) : hash),
    seed,
  )
}

function foldBorder(seed: Uint8Array, path: readonly Uint8Array[]): Uint8Array {
  return path.reduce((hash, sibling) => nodeHash(sibling, hash), seed)
}

function isRightChild(at: bigint, level: number): boolean {
  return ((at >> BigInt(level)) & 1n) === 1n
}

/** `n` must be positive. */
function trailingZeros(n: bigint): number {
  return bitLength(n & -n) - 1
}
