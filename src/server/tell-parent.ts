import { setTimeout as delay } from 'node:timers/promises'

const lookEveryMs = 10
/** A node that waits longer, for a majority or to be taken in, leaves it to its parent to ask. */
const looksMax = 1000

/**
 * Sends `ready` to a parent that holds a channel to this process, as `countersign up` does. Asking starting nodes
 * over HTTP often enough would take the processor that they need.
 */
export async function tellParentWhenReady(
  isReady: () => boolean,
  stop: AbortSignal,
): Promise<void> {
  for (let look = 0; look < looksMax && process.connected && !stop.aborted; look++) {
    if (isReady()) {
      // A parent that has gone meanwhile is noticed by `disconnect`.
      process.send?.('ready', () => undefined)
      return
    }
    await delay(lookEveryMs, undefined, { ref: false })
  }
}
