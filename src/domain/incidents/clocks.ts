/**
 * Decides which nodes have a wrong clock, from one node's readings of the other clocks. The clock of a majority of the
 * voters counts as correct. They could all be wrong, but the cluster has no way to detect that.
 */
import { maxOf } from '../../base/lists.js'

/** The offset of another node's clock from this node's. It is negative if the other clock is behind. */
export interface ClockReading {
  readonly aheadMs: number
  /** The maximum error of the offset, in either direction. */
  readonly errorMs: number
}

export interface CheckedClock extends ClockReading {
  readonly node: string
  /** True if the offset from the majority exceeds {@link clockWrongAfterMs} even allowing for the errors. */
  readonly isWrong: boolean
}

export interface ClockVerdict {
  /** The offset of the majority's clock from this node's. Null if no majority is known to agree. */
  readonly majorityAheadMs: number | null
  /**
   * The known clocks, sorted by node. Offsets are relative to the majority, or to this node if there is no majority.
   */
  readonly clocks: readonly CheckedClock[]
  /** The spread of the voters' clocks, if no majority agrees and errors cannot explain it. Null otherwise. */
  readonly apartMs: number | null
}

/**
 * The limit is far above the offsets of time services and VM pauses, and far below harmful ones: a follower distrusts
 * the leader's clock from 30 s on, tokens live for 5 minutes, and webhook receivers tolerate as much.
 */
export const clockWrongAfterMs = 10_000

/** `read` has the readings of the other members, including learners. A missing member's clock is unknown. */
export function checkClocks(
  own: string,
  voters: readonly string[],
  read: ReadonlyMap<string, ClockReading>,
): ClockVerdict {
  const known = new Map(read).set(own, { aheadMs: 0, errorMs: 0 })
  const ofVoters = voters.flatMap((id) => known.get(id) ?? []).sort((a, b) => a.aheadMs - b.aheadMs)
  const agreeing = majorityIn(ofVoters, Math.floor(voters.length / 2) + 1)
  const middle = agreeing === null ? null : middleOf(agreeing)
  const clocks = [...known].map(([node, { aheadMs, errorMs }]) => {
    const offMs = aheadMs - (middle?.aheadMs ?? 0)
    const offErrorMs = errorMs + (middle?.errorMs ?? 0)
    const isWrong = middle !== null && Math.abs(offMs) - offErrorMs > clockWrongAfterMs
    return { node, aheadMs: offMs, errorMs: offErrorMs, isWrong }
  })
  return {
    majorityAheadMs: middle?.aheadMs ?? null,
    clocks: clocks.sort((a, b) => (a.node < b.node ? -1 : 1)),
    apartMs: middle === null ? apartMs(ofVoters) : null,
  }
}

/**
 * Returns every clock that belongs to some majority whose spread is within the limit. If only the closest majority
 * counted, evenly drifting clocks would alternate between right and wrong.
 */
function majorityIn(
  sorted: readonly ClockReading[],
  needed: number,
): readonly ClockReading[] | null {
  const agreeing = new Set<ClockReading>()
  for (let from = 0; from + needed <= sorted.length; from += 1) {
    const some = sorted.slice(from, from + needed)
    const widthMs = (some.at(-1)?.aheadMs ?? 0) - (some[0]?.aheadMs ?? 0)
    if (widthMs <= clockWrongAfterMs) for (const one of some) agreeing.add(one)
  }
  return agreeing.size === 0 ? null : [...agreeing]
}

function middleOf(sorted: readonly ClockReading[]): ClockReading {
  const upper = sorted[Math.floor(sorted.length / 2)]?.aheadMs ?? 0
  const lower = sorted[Math.ceil(sorted.length / 2) - 1]?.aheadMs ?? 0
  const errorMs = maxOf(sorted.map((one) => one.errorMs))
  return { aheadMs: (lower + upper) / 2, errorMs }
}

/** Returns the spread of the clocks, or null if it is within the limit once errors are allowed for. */
function apartMs(sorted: readonly ClockReading[]): number | null {
  const first = sorted[0]
  const last = sorted.at(-1)
  if (first === undefined || last === undefined) return null
  const widthMs = last.aheadMs - first.aheadMs
  return widthMs - first.errorMs - last.errorMs > clockWrongAfterMs ? widthMs : null
}

/** One measurement of a peer's wall clock, taken from a received message. */
export interface ClockSample {
  /** The sender's wall clock when it sent the message. */
  readonly theirWallMs: number
  /** The receiver's clocks when the message arrived. */
  readonly own: OwnClocks
  /** The round-trip time, excluding the time spent at the peer. */
  readonly tripMs: number
}

/** Both clocks of a machine at one moment. */
export interface OwnClocks {
  readonly wallMs: number
  readonly monotonicMs: number
}

/** A precise sample is preferred over later, less precise ones for this long. It then expires, because clocks drift. */
const countsForMs = 10_000
/** Clocks and messages have a resolution of one millisecond. */
const roundingMs = 1
const jumpMs = 1_000

/**
 * Estimates a peer's clock from the messages that it sends. A message's delay is somewhere between zero and the
 * round-trip time, so half of the round trip is the error.
 */
export class ClockRecord {
  #kept: (ClockReading & { readonly own: OwnClocks }) | null = null

  heard({ theirWallMs, own, tripMs }: ClockSample): void {
    const errorMs = tripMs / 2 + roundingMs
    const fresh = { aheadMs: theirWallMs + tripMs / 2 - own.wallMs, errorMs, own }
    const kept = this.reading(own)
    // Readings that differ by more than both errors mean that the peer's clock was set in between.
    const agrees = kept !== null && Math.abs(kept.aheadMs - fresh.aheadMs) <= kept.errorMs + errorMs
    if (!agrees || errorMs <= kept.errorMs) this.#kept = fresh
  }

  /** Returns null if there is no recent sample, or none since this node's clock was set. */
  reading(now: OwnClocks): ClockReading | null {
    if (this.#kept === null || hasJumped(this.#kept.own, now)) return null
    const { aheadMs, errorMs, own } = this.#kept
    return now.monotonicMs - own.monotonicMs <= countsForMs ? { aheadMs, errorMs } : null
  }
}

/**
 * Returns true if the wall clock was set or the machine slept, which stops only the monotonic clock. Measurements
 * across such a jump are invalid.
 */
export function hasJumped(before: OwnClocks, now: OwnClocks): boolean {
  const passedMs = now.monotonicMs - before.monotonicMs
  return Math.abs(now.wallMs - before.wallMs - passedMs) > jumpMs
}
