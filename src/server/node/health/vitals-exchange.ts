/**
 * Exchanges measurements with peers. Each message acknowledges the peer's last one and says how long ago that arrived.
 * That gives both sides the round-trip time and the other's clock without extra messages.
 */
import type { NodeId } from '../../../core/raft/index.js'
import {
  hasJumped,
  type ClockSample,
  type OwnClocks,
  type Vitals,
} from '../../../domain/incidents/index.js'
import type { VitalsReport } from '../../../wire/index.js'
import type { Clock, Peers } from '../ports/index.js'

/** Send times are kept for this many messages. A reply to an older one gives no measurement. */
const sentKept = 16

interface VitalsExchangeOptions {
  readonly clock: Pick<Clock, 'monotonicMs' | 'wallMs'>
  readonly peers: Pick<Peers, 'sendFrame'>
  readonly tripTook: (peer: NodeId, ms: number) => void
  readonly clockShown: (peer: NodeId, sample: ClockSample) => void
}

export class VitalsExchange {
  /** The latest report of each peer, however old. */
  readonly vitals = new Map<NodeId, Vitals>()
  readonly #options: VitalsExchangeOptions
  readonly #sentAt = new Map<number, OwnClocks>()
  readonly #lastReceived = new Map<NodeId, { readonly id: number; readonly atMs: number }>()
  #lastId = 0

  constructor(options: VitalsExchangeOptions) {
    this.#options = options
  }

  send(others: readonly NodeId[], vitals: Vitals): void {
    const now = this.#now()
    this.#lastId += 1
    this.#sentAt.set(this.#lastId, now)
    this.#sentAt.delete(this.#lastId - sentKept)
    for (const peer of others) {
      const received = this.#lastReceived.get(peer)
      const report = {
        id: this.#lastId,
        answeredId: received?.id ?? 0,
        heldMs: received === undefined ? 0 : Math.round(now.monotonicMs - received.atMs),
        wallMs: Math.max(0, Math.round(now.wallMs)),
        vitals,
      }
      this.#options.peers.sendFrame(peer, { kind: 'vitals', report })
    }
  }

  received(from: NodeId, { id, answeredId, heldMs, wallMs, vitals }: VitalsReport): void {
    const now = this.#now()
    this.vitals.set(from, vitals)
    this.#lastReceived.set(from, { id, atMs: now.monotonicMs })
    const sentAt = this.#sentAt.get(answeredId)
    if (sentAt === undefined) return
    const elapsedMs = now.monotonicMs - sentAt.monotonicMs
    // Ids begin again at a restart. A message that was held since before this one was sent came from an earlier process.
    if (heldMs > Math.ceil(elapsedMs)) return
    const tripMs = Math.max(0, elapsedMs - heldMs)
    this.#options.tripTook(from, tripMs)
    if (wallMs === null || hasJumped(sentAt, now)) return
    this.#options.clockShown(from, { theirWallMs: wallMs, own: now, tripMs })
  }

  #now(): OwnClocks {
    const { clock } = this.#options
    return { wallMs: clock.wallMs(), monotonicMs: clock.monotonicMs() }
  }
}
