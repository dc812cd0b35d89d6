/** Merkle tree hashes of RFC 9162, 2.1.1. The prefixes stop an interior node from passing for a leaf. */
import { sha256 } from '../../signing/hash.js'

export const hashBytes = 32

export const uint64Max = 2n ** 64n - 1n

const leafPrefix = Uint8Array.of(0x00)
const nodePrefix = Uint8Array.of(0x01)

export function leafHash(entry: Uint8Array): Uint8Array {
  return sha256(leafPrefix, entry)
}

/** Both hashes must have 32 bytes. */
export function nodeHash(left: Uint8Array, right: Uint8Array): Uint8Array {
  return sha256(nodePrefix, left, right)
}

/** Returns MTH({}), the hash of the empty string. */
export function emptyRoot(): Uint8Array {
  return sha256()
}

export function isHash(bytes: Uint8Array): boolean {
  return bytes.length === hashBytes
}

export function concatenated(hashes: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(hashes.length * hashBytes)
  for (const [at, hash] of hashes.entries()) bytes.set(hash, at * hashBytes)
  return bytes
}

export function isUint64(value: bigint): boolean {
  return value >= 0n && value <= uint64Max
}

/** Gives the hash of a perfect subtree: leaves [index * 2^level, (index + 1) * 2^level). */
export type HashReader = (level: number, index: bigint) => Uint8Array

/** A perfect subtree. Leaf ranges, frontiers, proofs and tiles are all built from these. */
export interface Subtree {
  readonly level: number
  readonly index: bigint
}

/**
 * Splits the leaves [start, end) into perfect subtrees, left to right. `start` must be a multiple of the largest one,
 * as it is wherever RFC 9162 splits a tree. Their sizes are then the bits of `end - start`, largest first.
 */
export function splitIntoSubtrees(start: bigint, end: bigint): readonly Subtree[] {
  const subtrees: Subtree[] = []
  let at = start
  for (let level = bitLength(end - start) - 1; level >= 0; level--) {
    const width = 1n << BigInt(level)
    if (((end - start) & width) === 0n) continue
    subtrees.push({ level, index: at / width })
    at += width
  }
  return subtrees
}

/** Returns 0 for 0. */
export function bitLength(value: bigint): number {
  return value === 0n ? 0 : value.toString(2).length
}

export function countOnes(value: bigint): number {
  return value.toString(2).replaceAll('0', '').length
}
