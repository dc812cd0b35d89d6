/** Verifies that a tree extends an earlier one. As in verify.ts, two independent verifiers must both accept the proof. */
import { isSameBytes } from '../../../base/bytes.js'
import { consistencyPathMax } from '../limits.js'
import { bitLength, isHash, isUint64, nodeHash } from './hash.js'
import { foldBorder, foldInner, isOdd, isRightChild, proofShape } from './verify.js'

export interface ConsistencyProof {
  /** Size of the older tree, at least 1. */
  readonly first: bigint
  readonly second: bigint
  readonly firstRoot: Uint8Array
  readonly secondRoot: Uint8Array
  readonly path: readonly Uint8Array[]
}

/** Checks that the second tree starts with the leaves of the first. */
export function isConsistent(proof: ConsistencyProof): boolean {
  return verifyConsistency(proof) && verifyConsistencyByShape(proof)
}
type VerifyConsistency = (proof: ConsistencyProof) => boolean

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
const isPowerOfTwo = (n: bigint): boolean => (n & (n - 1n)) === 0n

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
  const inside = rest.slice(0, inner)
  const border = rest.slice(inner)
  const older = foldBorder(foldLeftSiblings(seed, inside, at), border)
  const newer = foldBorder(foldInner(seed, inside, at), border)
  return isSameBytes(older, firstRoot) && isSameBytes(newer, secondRoot)
}

/** Like `foldInner`, but skips the right siblings, which the older tree did not have. */
function foldLeftSiblings(seed: Uint8Array, path: readonly Uint8Array[], at: bigint): Uint8Array {
  return path.reduce(
    (hash, sibling, i) => (isRightChild(at, i) ? nodeHash(sibling, hash) : hash),
    seed,
  )
}

/** `n` must be positive. */
function trailingZeros(n: bigint): number {
  return bitLength(n & -n) - 1
}
