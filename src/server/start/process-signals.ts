import { setTimeout as delay } from 'node:timers/promises'
import type { Logger } from 'pino'
import { CountersignError } from '../../base/errors.js'
import { asksToStop, onStopSignal } from '../../base/process-signals.js'

/** Resolves with the reason once the node should stop. A further signal then ends the process immediately. */
export function stopRequested(): Promise<string> {
  return new Promise((resolve) => {
    const stopListening = onStopSignal((signal) => {
      // A closed terminal sends SIGHUP twice: once by itself, and once through the shell.
      if (signal !== 'SIGHUP') stopListening()
      resolve(signal === 'SIGHUP' ? 'its terminal was closed' : signal)
    })
    // `countersign up` holds an IPC channel to each node. It closes however the parent exits, so none is orphaned.
    process.once('disconnect', () => {
      resolve('its parent process has exited')
    })
  })
}

/** The settings that can be reloaded at run time, by name. A failed reload keeps the old setting. */
type Reloads = ReadonlyMap<string, () => Promise<void>>

/** Reloads settings on a SIGHUP that does not stop the node. */
export function reloadOnHangUp(log: Logger, reloads: Reloads): void {
  const reload = async (): Promise<void> => {
    const reloaded: string[] = []
    for (const [name, read] of reloads) {
      try {
        await read()
        reloaded.push(name)
      } catch (thrown) {
        const { code, message } = CountersignError.from(thrown)
        log.error({ code, what: name }, `not reloaded: ${message}`)
      }
    }
    log.info({ reloaded }, 'SIGHUP: still running; settings that were not reloaded need a restart')
  }
  process.on('SIGHUP', () => {
    if (!asksToStop('SIGHUP')) void reload()
  })
}

const pollEveryMs = 10
/**
 * If the node takes longer, as when it waits for a majority or to be added to the cluster, the parent has to poll it.
 */
const pollsMax = 1000

/**
 * Sends `ready` to a parent that holds an IPC channel to this process, as `countersign up` does. Frequent HTTP polling
 * would take processor time from the starting nodes.
 */
export async function notifyParentWhenReady(
  isReady: () => boolean,
  stop: AbortSignal,
): Promise<void> {
  for (let poll = 0; poll < pollsMax && process.connected && !stop.aborted; poll++) {
    if (isReady()) {
      // Ignore errors: the `disconnect` event reports a parent that has exited.
      process.send?.('ready', () => undefined)
      return
    }
    await delay(pollEveryMs, undefined, { ref: false })
  }
}
