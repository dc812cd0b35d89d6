import { setTimeout as delay } from 'node:timers/promises'

const lookEveryMs = 10
/**
 * If the node takes longer, as when it waits for a majority or to be added to the cluster, the parent has to poll it.
 */
const looksMax = 1000

/**
 * Sends `ready` to a parent that holds an IPC channel to this process, as `countersign up` does. Frequent HTTP polling
 * would take processor time from the starting nodes.
 */
export async function tellParentWhenReady(
  isReady: () => boolean,
  stop: AbortSignal,
): Promise<void> {
  for (let look = 0; look < looksMax && process.connected && !stop.aborted; look++) {
    if (isReady()) {
      // Ignore errors: the `disconnect` event reports a parent that has exited.
      process.send?.('ready', () => undefined)
      return
    }
    await delay(lookEveryMs, undefined, { ref: false })
  }
}
