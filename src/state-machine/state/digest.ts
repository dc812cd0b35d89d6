/** The state digest, and the hashes of records that it is the sum of. */
import type { Hex32 } from '../../approval/index.js'
import { recordHashHex } from '../../audit/index.js'

const digestBits = 256

/** The hash of a record as a number. */
export function recordHash(key: string, value: Uint8Array): bigint {
  return numberOf(recordHashHex(key, value))
}

export function numberOf(hash: Hex32): bigint {
  return BigInt(`0x${hash}`)
}

/**
 * The state digest: an additive multiset hash, the sum modulo 2^256 of one SHA-256 for each
 * record. It does not depend on the order of records, and a write costs two additions instead of
 * a walk over the state (Bellare and Micciancio 1997, "AdHASH"). It compares honest nodes; it is
 * no commitment against an attacker who chooses records, for which the audit log has a tree.
 */
export class MultisetDigest {
  private sum = 0n

  /** As `hex` gave it. */
  startFrom(hex: string): void {
    this.sum = BigInt(`0x${hex}`)
  }

  add(hash: bigint): void {
    this.sum = BigInt.asUintN(digestBits, this.sum + hash)
  }

  remove(hash: bigint): void {
    this.sum = BigInt.asUintN(digestBits, this.sum - hash)
  }

  /** 32 bytes in lower-case hex. */
  hex(): string {
    return this.sum.toString(16).padStart(64, '0')
  }
}
