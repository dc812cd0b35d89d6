import type { ReaderFinding } from '../../domain/queries/index.js'
import type { CountersignClient } from './types.js'

/** The reader has its own failure to report, which must not wait for long. */
const deadlineMs = 1000

/**
 * Says that this reader cannot follow, for the cluster's verdict (docs/operating/monitoring.md#readers-that-cannot-follow).
 * It never fails, because the reader's own log has the reason in any case.
 */
export async function tellUpstreams(
  client: Pick<CountersignClient, 'addresses' | 'checkpoint'>,
  readers: readonly ReaderFinding[],
  signal?: AbortSignal,
): Promise<void> {
  // With a size, a node answers without waiting for a new checkpoint.
  const how = { readers, size: 1, deadlineMs, ...(signal && { signal }) }
  await Promise.allSettled(client.addresses.map((address) => client.checkpoint(address, how)))
}
