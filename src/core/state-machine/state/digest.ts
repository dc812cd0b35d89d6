import type { Hex32 } from '../../approval/types.js'
import { recordHashHex } from '../../audit/state-map-proof.js'

const digestBits = 256

export function recordHash(key: string, value: Uint8Array): bigint {
  return toBigInt(recordHashHex(key, value))
}

export function toBigInt(hash: Hex32): bigint {
  return BigInt(`0x${hash}`)
}

/**
 * An additive multiset hash: the sum modulo 2^256 of one SHA-256 for each record (Bellare and Micciancio 1997,
 * "AdHASH"). It does not depend on the order of records, and a write costs two additions instead of a pass over the
 * state. It compares honest nodes. It does not resist an attacker who chooses records; the audit log's tree does that.
 */
export class MultisetDigest {
  private sum = 0n

  /** Restores a value that {@link hex} returned. */
  startFrom(hex: string): void {
    this.sum = BigInt(`0x${hex}`)
  }

  add(hash: bigint): void {
    this.sum = BigInt.asUintN(digestBits, this.sum + hash)
  }

  remove(hash: bigint): void {
    this.sum = BigInt.asUintN(digestBits, this.sum - hash)
  }

  /** Returns 32 bytes in lower-case hex. */
  hex(): string {
    return this.sum.toString(16).padStart(64, '0')
  }
}
