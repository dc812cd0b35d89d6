/**
 * Controls the clock of the client's deadlines. A test gives a call a long deadline and expires it at a chosen point,
 * so a slow machine cannot expire it early.
 */
import type { Test } from 'tap'

/** A deadline that no machine reaches. */
export const plentyMs = 120_000

/** Returns a function that expires the deadline of every running call. */
export function callClock(t: Test): () => void {
  const real = performance.now.bind(performance)
  let aheadMs = 0
  t.intercept(performance, 'now', { value: () => real() + aheadMs })
  return () => {
    aheadMs += plentyMs
  }
}
