import type { Logger } from 'pino'
import { CountersignError } from '../base/errors.js'

/** Why a node is to end, by the event of the process that says so. */
const reasons = {
  SIGTERM: 'SIGTERM',
  SIGINT: 'SIGINT',
  // `countersign up` holds a channel to each of its nodes, which closes however it ends: no node is left behind that
  // nobody knows of.
  disconnect: 'its parent process has exited',
} as const

/**
 * Resolves with the reason. The same signal again ends the process at once. `inTerminal`: the node runs in a
 * terminal, so SIGHUP means that it was closed.
 */
export function stopAsked({ inTerminal }: { readonly inTerminal: boolean }): Promise<string> {
  return new Promise((resolve) => {
    const all = { ...reasons, ...(inTerminal && { SIGHUP: 'its terminal was closed' }) }
    for (const [event, why] of Object.entries(all)) {
      process.once(event, () => {
        resolve(why)
      })
    }
  })
}

/** What can be read again while a node runs, by name. One that fails leaves in force what was. */
type Reloads = ReadonlyMap<string, () => Promise<void>>

/**
 * SIGHUP, for a node that runs in no terminal: a service manager asks for a reload, or a program that rotates logs
 * has moved one. Neither is a reason to end. The node reads again what it can, and goes on.
 */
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
    void reload()
  })
}
