/**
 * Bounds the memory of large answers. An answer holds a slot from when it grows large until its caller has received
 * it. A connection and a host get only a share of the slots, so a caller that stops reading delays mainly itself.
 */

export interface AnsweredCaller {
  /** The remote end of its connection, as `host:port`. */
  readonly peer: string
  /** True once the caller has disconnected or has received its whole answer. */
  isOver(): boolean
  whenOver(callback: () => void): void
  disconnect(): void
}

export interface SlotLimits {
  readonly total: number
  readonly perHost: number
  readonly perConnection: number
  /** A caller that has not received its answer after this time is disconnected if others wait. */
  readonly stallMs: number
}

const hostOf = (peer: string): string => peer.replace(/:\d+$/, '')

export class LargeAnswers {
  readonly #limits: SlotLimits
  /** The peer of each slot in use. */
  readonly #holders: string[] = []
  /** The waiting reads of each connection. Connections take turns, in the order of the map. */
  readonly #waiting = new Map<string, (() => void)[]>()

  constructor(limits: SlotLimits) {
    this.#limits = limits
  }

  /** Returns false if all slots are in use, or this peer has its share. */
  take(peer: string): boolean {
    const { total, perHost, perConnection } = this.#limits
    const holders = this.#holders
    const host = hostOf(peer)
    const isFree =
      holders.length < total &&
      holders.filter((holder) => holder === peer).length < perConnection &&
      holders.filter((holder) => hostOf(holder) === host).length < perHost
    if (isFree) holders.push(peer)
    return isFree
  }

  /** Resolves once the peer holds a slot. */
  async wait(peer: string): Promise<void> {
    if (this.take(peer)) return
    const queue = this.#waiting.get(peer) ?? []
    this.#waiting.set(peer, queue)
    await new Promise<void>((resolve) => queue.push(resolve))
  }

  leave(peer: string): void {
    this.#holders.splice(this.#holders.indexOf(peer), 1)
    for (const [next, queue] of this.#waiting) {
      if (!this.take(next)) continue
      queue.shift()?.()
      this.#waiting.delete(next)
      if (queue.length > 0) this.#waiting.set(next, queue)
      return
    }
  }

  /** Frees the slot when the caller has its answer. The returned function frees it at once. */
  leaveWhenSent(caller: AnsweredCaller): () => void {
    let isLeft = false
    const leave = (): void => {
      if (isLeft) return
      isLeft = true
      clearInterval(timer)
      this.leave(caller.peer)
    }
    const timer = setInterval(() => {
      if (!caller.isOver()) {
        if (this.#waiting.size === 0) return
        caller.disconnect()
      }
      leave()
    }, this.#limits.stallMs).unref()
    caller.whenOver(leave)
    return leave
  }
}
