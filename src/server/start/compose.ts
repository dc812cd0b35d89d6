/** `composeNode` lists the steps of startup, start/ implements them, and stop-order.ts has the order of shutdown. */
import { startEngine } from './engine.js'
import { readParts, type StartOptions } from './parts.js'
import { startPorts } from './ports.js'
import { examineOwnStores, repairUntilSound } from './repair.js'
import { startScrub, startWatching } from './watching.js'
import { StopOrder } from './stop-order.js'

export interface RunningNode {
  readonly clientAddress: string
  readonly statusUrl: string
  /** Returns what /readyz reports. */
  isReady(): boolean
  /** Reloads the certificate files immediately. The node also notices new files by itself within seconds. */
  reloadCertificates(): Promise<void>
  /** Transfers leadership, lets running calls finish, and closes everything. */
  stop(): Promise<void>
}

/** Rejects with CANCELLED when `stop` is aborted before the node serves. */
export async function composeNode(options: StartOptions): Promise<RunningNode> {
  const stopOrder = new StopOrder(options.log)
  const parts = await readParts(options)
  const examined = await examineOwnStores(parts)
  const { certificates } = parts
  stopOrder.set('certificates', certificates)
  certificates.start()
  try {
    const stores = await repairUntilSound(parts, examined, options.stop)
    const engine = await startEngine(parts, stores, stopOrder)
    const watching = await startWatching(parts, engine, stopOrder)
    const ports = await startPorts(parts, engine, watching, stopOrder)
    startScrub(parts, stores, engine, stopOrder)
    // Registered last, because a node that never served has no leadership to transfer.
    stopOrder.set('drain', () => engine.node.drain())
    return {
      ...ports,
      isReady: () => engine.node.isReady(),
      reloadCertificates: async () => {
        await certificates.reload()
      },
      stop: () => stopOrder.run(),
    }
  } catch (thrown) {
    // Failures to close are logged. The caller needs the error that prevented startup.
    await stopOrder.run().catch(() => undefined)
    throw thrown
  }
}
