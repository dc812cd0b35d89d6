/**
 * A new receipt shows the latest state, so each write in the cluster would cost the next reader a round of cosignatures
 * for each of its changes. A reader only checks what the change wrote, and a recent receipt proves that as well.
 */
import type { ConfigPort, ReceiptOptions } from '../../node/ports/index.js'
import { PreparedAnswer } from './prepared.js'

/** Prepared receipts, in a node or an edge. Exceeded: the least used are dropped. See docs/reference/limits.md#large-answers. Unlisted. */
const preparedReceiptsBytesMax = 16 * 1024 * 1024

const receipts = new PreparedAnswer<Uint8Array>(preparedReceiptsBytesMax)

/** `port` is not filtered. The caller must check that its reader may see the receipt. */
export async function recentReceipt(
  port: ConfigPort,
  changeId: string,
  options: ReceiptOptions,
): Promise<Uint8Array> {
  const { level, lineage = false, consistency } = options
  const { versions } = port
  // A promise names a deadline, so it is signed each time.
  if (versions === undefined || level === 'promised') return port.receipt(changeId, options)
  await port.read(consistency, () => null)
  return receipts.of(
    [versions.ofReceipts([changeId]), level, lineage].join(),
    () => port.receipt(changeId, { level, lineage, consistency: 'local' }),
    ({ length }) => length,
  )
}
