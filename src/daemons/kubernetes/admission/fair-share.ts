/**
 * Shares a limited resource, such as bytes or connections, among callers. If new callers were refused at the limit,
 * idle connections could lock out the API server. So the address that holds the most loses its oldest claim instead.
 */

export interface ShareClaim {
  readonly address: string
  readonly evicted: () => void
}

interface Holder {
  total: number
  /** The amount of each claim, oldest claim first. */
  readonly claims: Map<ShareClaim, number>
}

export class FairShare {
  readonly #max: number
  readonly #holders = new Map<string, Holder>()
  #total = 0

  constructor(max: number) {
    this.#max = max
  }

  /** Adds to a claim, then evicts claims until the total fits. This claim may be evicted too. */
  add(claim: ShareClaim, amount: number): void {
    const holder = this.#holders.get(claim.address) ?? {
      total: 0,
      claims: new Map<ShareClaim, number>(),
    }
    this.#holders.set(claim.address, holder)
    holder.claims.set(claim, (holder.claims.get(claim) ?? 0) + amount)
    holder.total += amount
    this.#total += amount
    while (this.#total > this.#max) this.#evictOne()
  }

  /** Makes the claim the newest of its address. */
  renew(claim: ShareClaim): void {
    const amount = this.release(claim)
    if (amount > 0) this.add(claim, amount)
  }

  /** Returns the claim's amount. */
  release(claim: ShareClaim): number {
    const holder = this.#holders.get(claim.address)
    const amount = holder?.claims.get(claim)
    if (holder === undefined || amount === undefined) return 0
    holder.claims.delete(claim)
    holder.total -= amount
    this.#total -= amount
    if (holder.claims.size === 0) this.#holders.delete(claim.address)
    return amount
  }

  #evictOne(): void {
    const largest = [...this.#holders.values()].reduce((a, b) => (b.total > a.total ? b : a))
    const [oldest] = largest.claims.keys()
    if (oldest === undefined) return
    this.release(oldest)
    oldest.evicted()
  }
}
