/**
 * Slows the clients down when this program is short of processor time. Their deadlines are short, and a missed one
 * costs a new TLS connection. Without a pause those handshakes make the next calls late too, and none gets through.
 */
import { setImmediate as nextIteration } from 'node:timers/promises'
import { pause } from '../../../src/base/backoff.js'

/** An iteration of the event loop is far shorter on an idle machine. This is a third of the shortest deadline. */
const iterationMsMax = 50
const pauseMsMax = 5000
const pauseFactor = 10

/** Returns after one iteration of the event loop that was not slow, or when `signal` is aborted. */
export async function waitWhileOverloaded(signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const beganMs = performance.now()
    await nextIteration()
    const iterationMs = performance.now() - beganMs
    if (iterationMs <= iterationMsMax) return
    await pause(Math.min(pauseFactor * iterationMs, pauseMsMax), signal)
  }
}
