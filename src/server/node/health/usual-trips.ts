/**
 * Learns the usual round-trip time of each link, which tells distance from a fault. Load only adds to a round trip, so
 * the usual time follows a faster link at once, and a slower one only over many hours. It is kept on the disk, or a
 * restart would make a degraded link look usual.
 */
import type { UsualTrip } from '../../storage/index.js'
import type { PeerLink } from '../ports/index.js'

/** 10 ms an hour, at one measurement a second. */
const riseMs = 10 / 3600
/** A smaller change is not worth a write. */
const keptStepMs = 10

export interface UsualTripsOptions {
  readonly usualTripsBefore?: readonly UsualTrip[]
  readonly keepUsualTrips?: (trips: readonly UsualTrip[]) => void
}

export class UsualTrips {
  readonly #keep: UsualTripsOptions['keepUsualTrips']
  readonly #trips: Map<string, UsualTrip>
  #kept: readonly UsualTrip[]

  constructor({ usualTripsBefore = [], keepUsualTrips }: UsualTripsOptions) {
    this.#keep = keepUsualTrips
    this.#kept = usualTripsBefore
    this.#trips = new Map(usualTripsBefore.map((trip) => [trip.node, trip]))
  }

  /** Returns whole milliseconds, or null for a link that was never measured. */
  to(node: string): number | null {
    const trip = this.#trips.get(node)
    return trip === undefined ? null : Math.round(trip.ms)
  }

  /** A peer at another address may be at another distance, so its time is learned again. */
  measured({ id: node, address }: Pick<PeerLink, 'id' | 'address'>, tripMs: number): void {
    const before = this.#trips.get(node)
    const ms = before?.address === address ? Math.min(tripMs, before.ms + riseMs) : tripMs
    this.#trips.set(node, { node, address, ms })
    const kept = this.#kept.find((trip) => trip.node === node)
    if (kept?.address === address && Math.abs(kept.ms - ms) < keptStepMs) return
    this.#kept = [...this.#trips.values()]
    this.#keep?.(this.#kept)
  }
}
