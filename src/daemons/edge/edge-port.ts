/** Adapts the replica to the read interface of a node, so that the edge can reuse the node's HTTP and gRPC servers. */
import { CountersignError } from '../../base/errors.js'
import { groupedBy } from '../../base/grouped-by.js'
import { isInRange, prefixesIn } from '../../base/prefixes.js'
import { timeSlices } from '../../base/time-slices.js'
import type {
  ConfigPort,
  Consistency,
  EntryReads,
  ServedReceiptLevel,
  WatchBatch,
  WatchRequest,
  WatchSubscription,
} from '../../server/node/ports/index.js'
import { WatchHub } from '../../server/node/engine/watch-hub.js'
import type { ProvenLevel } from '../../core/audit/receipt/index.js'
import { watchersMax } from './limits.js'
import type { EdgeData } from './edge-data.js'
import type { ServedReceipts } from './served-receipts.js'

interface EdgePortOptions {
  readonly edgeData: EdgeData
  readonly receipts: Pick<ServedReceipts, 'of'>
  /** The level of the receipts that the replica accepts. */
  readonly level: ProvenLevel
  readonly wallMs: () => number
  readonly clusterId: string
  readonly isReady: () => boolean
}

export class EdgePort implements ConfigPort {
  readonly #options: EdgePortOptions
  readonly #edgeData: EdgeData
  readonly #hub: WatchHub
  readonly #reads: EntryReads
  /** The hub delivers only in order, so late writes reach the watchers through these. */
  readonly #lateListeners = new Set<(batch: WatchBatch) => void>()

  constructor(options: EdgePortOptions) {
    const { edgeData } = options
    this.#options = options
    this.#edgeData = edgeData
    this.#hub = new WatchHub({
      catchUp: (...args) => edgeData.view.catchUp(...args, { withNotices: true }),
      appliedIndex: () => edgeData.view.revision,
      timeSlices,
      watchersMax,
    })
    this.#reads = {
      get(path, viewer) {
        edgeData.skipped.requirePresent(path, viewer)
        const entry = edgeData.view.get(path, viewer)
        const rollout = edgeData.view.rolloutAt(path)
        return entry && rollout ? { ...entry, rollout } : entry
      },
      paths(prefix, page, viewer) {
        const paths = edgeData.view.list(prefix, page, viewer).map(({ path }) => path)
        const next = paths.length < page.limit ? null : (paths.at(-1) ?? null)
        // A listing then fails at a missing value, unless its reader may not see that path anyway.
        const missing = edgeData.skipped
          .missingIn(prefix, viewer)
          .filter((path) => path > (page.after ?? '') && (next === null || path < next))
        return { paths: missing.length === 0 ? paths : [...paths, ...missing].sort(), next }
      },
      touched: (since) => edgeData.view.touches.since(since),
      history: (path, page) => {
        edgeData.skipped.requirePresent(path, 'tree')
        return edgeData.view.history(path, page)
      },
    }
  }

  readonly present: ConfigPort['present'] = {
    clusterId: () => this.#options.clusterId,
    revision: () => this.#edgeData.view.revision,
    get: (path, viewer) => this.#edgeData.view.get(path, viewer),
    list: (prefix, page, viewer) => this.#edgeData.view.list(prefix, page, viewer),
    filterFor: (person) => this.#edgeData.view.filterFor(person),
  }

  readonly versions: ConfigPort['versions'] = {
    ofList: (prefix, viewer) => {
      const { view, skipped } = this.#edgeData
      // A skipped change writes nothing here, but can make the list fail.
      return skipped.missingIn(prefix, viewer).length > 0 ? null : view.listVersion(prefix, viewer)
    },
    ofReceipts: (ids) => ids.map((id) => this.#edgeData.view.touches.versionOf(id)).join(),
  }

  get watchers(): number {
    return this.#hub.size
  }

  activated(batches: readonly WatchBatch[]): void {
    const inOrder = batches.filter(({ isLate }) => !isLate)
    for (const ofOne of groupedBy(inOrder, ({ revision }) => revision).values())
      this.#hub.written(ofOne)
    for (const batch of batches.filter(({ isLate }) => isLate)) {
      for (const listener of [...this.#lateListeners]) listener(batch)
    }
  }

  /** Reports whether a watcher lacks a skipped change. Another edge keeps track of those that it was told of. */
  isLacking(request: WatchRequest): boolean {
    const { skipped } = this.#edgeData
    if (request.everyStage === true) return skipped.hasUntold
    return prefixesIn(request).some((prefix) => skipped.under(prefix).length > 0)
  }

  read<T>(
    consistency: Consistency,
    query: (reads: EntryReads) => T,
  ): Promise<{ readonly value: T; readonly revision: number }> {
    return this.#answer(consistency, () => ({
      value: query(this.#reads),
      revision: this.#edgeData.view.revision,
    }))
  }

  watch(request: WatchRequest, next: (batch: WatchBatch) => void): WatchSubscription {
    this.#edgeData.requireComplete()
    const { view, skipped } = this.#edgeData
    const { reader, afterRevision, isProven = false, everyStage = false } = request
    // A watch from the beginning stands in for a listing.
    for (const prefix of afterRevision === 0 && !isProven ? prefixesIn(request) : []) {
      if (skipped.missingIn(prefix, reader).length === 0) continue
      const message = `This edge cannot verify all values of ${prefix}. List them to see which one, or ask a node.`
      throw new CountersignError('UNPROVEN', message)
    }
    const subscription = this.#hub.watch(request, (batch) => {
      if (isProven || !batch.isSkipped) next(batch)
    })
    const onLate = (batch: WatchBatch): void => {
      const written = batch.written.filter(
        ({ path, modRevision, content }) =>
          isInRange(request, path) &&
          view.get(path, reader)?.modRevision ===
            (content.kind === 'deleted' ? undefined : modRevision),
      )
      if (written.length > 0) next({ ...batch, revision: view.revision, written })
    }
    // Another edge takes no listing, and asks again for what it has skipped.
    if (!everyStage) this.#lateListeners.add(onLate)
    return {
      delivered: () => subscription.delivered(),
      isCatchingUp: () => subscription.isCatchingUp?.() === true,
      close: () => {
        this.#lateListeners.delete(onLate)
        subscription.close()
      },
    }
  }

  async receipt(
    changeId: string,
    {
      level,
      consistency,
    }: { readonly level: ServedReceiptLevel; readonly consistency: Consistency },
  ): Promise<Uint8Array> {
    const receipt = await this.#answer(consistency, () => this.#options.receipts.of(changeId))
    if (receipt === null) {
      throw new CountersignError(
        'UNKNOWN_CHANGE',
        `This edge has no receipt for change ${changeId}.`,
      )
    }
    if (level === 'promised') {
      throw new CountersignError(
        'ASK_A_NODE',
        'An edge has no receipts of level "promised". Ask a node.',
      )
    }
    if (level === 'witnessed' && this.#options.level !== 'witnessed') {
      const message = 'This edge has no witnessed receipts, because it runs without --witnessed.'
      throw new CountersignError('UNWITNESSED', message)
    }
    return receipt
  }

  readonly audit: ConfigPort['audit'] = {
    upToDate: () => Promise.resolve(),
    checkpoint: () => this.#edgeData.confirmed?.certified.text ?? null,
    consistency: (from, to) => Promise.resolve(this.#edgeData.proofBetween(from, to)),
  }

  status(): ReturnType<ConfigPort['status']> {
    const { confirmed, view } = this.#edgeData
    const certified = confirmed && {
      size: Number(confirmed.certified.tree.size),
      ageMs: this.#edgeData.ageMs(this.#options.wallMs()),
    }
    return {
      ready: this.#options.isReady(),
      machine: { appliedIndex: view.revision },
      audit: { certified },
    }
  }

  async #answer<T>(consistency: Consistency, read: () => T): Promise<Awaited<T>> {
    this.#edgeData.requireComplete()
    if (consistency === 'local') return await read()
    const message = 'An edge serves only `local` reads, because its copy may be behind.'
    throw new CountersignError('ASK_A_NODE', message)
  }
}
