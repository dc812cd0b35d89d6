/**
 * A receipt ends with what was the log's last leaf when it was made, which can be the proposal of any change. Once that
 * change is redacted, the receipt can no longer be served, so the edge replaces it with a new one.
 */
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { lastChangeIn } from '../../domain/queries/index.js'
import type { WatchBatch } from '../../server/node/ports/index.js'
import type { Copy } from './copy.js'
import { writesReaders } from './view.js'

export class ServedReceipts {
  readonly #copy: Pick<Copy, 'edgeData' | 'fetchReceipt'>
  readonly #stop = new AbortController()
  #renewing: Promise<void> = Promise.resolve()

  constructor(copy: Pick<Copy, 'edgeData' | 'fetchReceipt'>) {
    this.#copy = copy
  }

  /** Returns null if the edge has no receipt. Rejects while it needs a new one, and no upstream answers. */
  async of(changeId: string): Promise<Uint8Array | null> {
    const { edgeData, fetchReceipt } = this.#copy
    const stored = await edgeData.receipt(changeId)
    const { redacted } = edgeData.view.filterFor(null)
    if (stored === null || redacted.size === 0 || redacted.has(changeId)) return stored
    if (!redacted.has(lastChangeIn(stored) ?? '')) return stored
    try {
      const renewed = await fetchReceipt(changeId, this.#stop.signal)
      await edgeData.replaceReceipt(changeId, stored, renewed)
      return renewed
    } catch (thrown) {
      if (errorTable[CountersignError.from(thrown).code].retryable) throw thrown
      // The read filter then withholds the stored one from all but auditors.
      return stored
    }
  }

  /** Renews the receipts of the current values at once, because a service may need them while the nodes are down. */
  activated(batches: readonly WatchBatch[]): void {
    const { view, confirmed } = this.#copy.edgeData
    if (
      confirmed === null ||
      !batches.some(writesReaders) ||
      view.filterFor(null).redacted.size === 0
    )
      return
    this.#renewing = this.#renewing.then(async () => {
      const entries = view.list('/', { limit: view.size }, 'tree')
      for (const changeId of new Set(entries.map((entry) => entry.changeId))) {
        if (this.#stop.signal.aborted) return
        // A failure is made up for when a reader asks.
        await this.of(changeId).catch(() => undefined)
      }
    })
  }

  stop(): Promise<void> {
    this.#stop.abort()
    return this.#renewing
  }
}
