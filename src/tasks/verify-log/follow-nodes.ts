/** Learns the changes of a cluster's nodes from its log, and keeps their proof in a mirror. */
import { CountersignError } from '../../base/errors.js'
import type { TrustPolicy } from '../../core/audit/index.js'
import {
  decodeNodesProof,
  laterNodesProof,
  type NodesProof,
} from '../../core/audit/receipt/index.js'
import { readMirroredNodes } from '../../server/storage/index.js'
import type { LogClient } from './log-client.js'

/** The origin of a cluster's log. Other C2SP logs have no nodes. */
const clusterOrigin = /\/[0-9a-f]{64}(\/epoch\/\d+)?$/

/** Returns null if the mirror has no usable proof. The next round of a monitor then fetches it again. */
export async function mirroredNodes(directory: string): Promise<NodesProof | null> {
  const bytes = await readMirroredNodes(directory)
  const decoded = bytes && decodeNodesProof(bytes)
  return decoded?.kind === 'ok' ? decoded.value : null
}

/**
 * Returns the log's proof of its nodes if that continues the known one. A server without one, such as a node of 0.6,
 * is no failure: the known nodes may still be enough.
 */
export async function fetchLaterNodes(
  client: Pick<LogClient, 'nodes'>,
  known: NodesProof | null,
  log: { readonly origin: string; readonly policy: TrustPolicy },
): Promise<NodesProof | null> {
  if (!clusterOrigin.test(log.origin)) return null
  const bytes = await client.nodes().catch((thrown: unknown) => {
    if (thrown instanceof CountersignError) return null
    throw thrown
  })
  return bytes && laterNodesProof(bytes, known, log)
}
