interface DelayRange {
  readonly minMs: number
  readonly maxMs?: number
}

/** Returns the delay of an exponential backoff after so many doublings. */
export function doubledDelayMs({ minMs, maxMs = Infinity }: DelayRange, doublings: number): number {
  // The bound keeps the power finite, because 0 times Infinity is NaN.
  return Math.min(maxMs, minMs * 2 ** Math.min(doublings, 30))
}

/** Returns a delay in the upper half of `ms`, so that callers do not retry in step. `random` is uniform in [0, 1). */
export function jitteredMs(ms: number, random: number): number {
  return ms * (0.5 + random / 2)
}
