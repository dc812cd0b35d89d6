/**
 * How a node is put together. `composeNode` lists the steps of startup in order, and start/ implements them.
 * stop-order.ts has the order of shutdown.
 */
import { startEngine } from './start/engine.js'
import { readParts, type StartOptions } from './start/parts.js'
import { startPorts } from './start/ports.js'
import { examineOwnStores, repairUntilSound } from './start/repair.js'
import { startScrub, startWatching } from './start/watching.js'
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
  const ends = new StopOrder(options.log)
  const parts = await readParts(options)
  const examined = await examineOwnStores(parts)
  const { certificates } = parts
  ends.set('certificates', () => {
    certificates.stop()
  })
  certificates.start()
  try {
    const stores = await repairUntilSound(parts, examined, options.stop)
    const engine = await startEngine(parts, stores, ends)
    const watching = await startWatching(parts, engine, ends)
    const ports = await startPorts(parts, engine, watching, ends)
    startScrub(parts, stores, engine, ends)
    // Registered last, because a node that never served has no leadership to transfer.
    ends.set('drain', () => engine.node.drain())
    return {
      ...ports,
      isReady: () => engine.node.isReady(),
      reloadCertificates: async () => {
        await certificates.reload()
      },
      stop: () => ends.run(),
    }
  } catch (thrown) {
    // Failures to close are logged. The caller needs the error that prevented startup.
    await ends.run().catch(() => undefined)
    throw thrown
  }
}
