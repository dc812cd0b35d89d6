/**
 * How a node is put together, as a table of contents: `composeNode` is the order of a start, each
 * step is in start/, and what a stop undoes in stop-order.ts.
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
  /** What /readyz says. */
  isReady(): boolean
  /** Takes up new certificate files now; it does so anyway within seconds. */
  reloadCertificates(): Promise<void>
  /** Hands leadership over, lets running calls finish, closes everything. */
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
    // Entered last: a node that never served has no leadership to hand over.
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
    // What could not be closed is in the log; why the node did not start is what counts.
    await ends.run().catch(() => undefined)
    throw thrown
  }
}
