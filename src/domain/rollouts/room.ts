import type { Id } from '../../core/approval/index.js'
import * as limits from './limits.js'

/** Counts what each signer holds. One that has no room is refused, and takes none from another. */
export class Room {
  readonly #perSignerMax: number
  readonly #max: number
  readonly #usedBy = new Map<Id, number>()
  used = 0

  constructor(perSignerMax: number, max: number) {
    this.#perSignerMax = perSignerMax
    this.#max = max
  }

  take(signer: Id, weight: number): boolean {
    const own = (this.#usedBy.get(signer) ?? 0) + weight
    if (own > this.#perSignerMax) return false
    if (own > limits.replicasReserved && this.used + weight > this.#max) return false
    this.#usedBy.set(signer, own)
    this.used += weight
    return true
  }

  holds(signer: Id): boolean {
    return this.#usedBy.has(signer)
  }

  release(signer: Id, weight: number): void {
    const own = (this.#usedBy.get(signer) ?? 0) - weight
    if (own > 0) this.#usedBy.set(signer, own)
    else this.#usedBy.delete(signer)
    this.used -= weight
  }
}
