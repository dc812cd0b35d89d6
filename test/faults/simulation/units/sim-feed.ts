/** Gives the real mirror of a unit the events that a node would send. */
import type { Listing, Selection, Snapshot } from '../../../../src/unit/index.js'
import { Mirror } from '../../../../src/unit/mirror.js'
import { termsOf, type Delivery, type Entry } from './sim-log.js'

const writeOf = ({ path, value, revision }: Entry): Listing['entries'][number] => ({
  path,
  modRevision: revision,
  content: value === null ? { kind: 'deleted' } : { kind: 'value', value },
})

export class SimFeed {
  readonly #mirror: Mirror
  #needsListing: boolean

  constructor(stored: Selection | undefined, seen: number) {
    this.#needsListing = stored?.isWhole !== true
    this.#mirror = new Mirror(this.#needsListing ? undefined : stored?.values, seen)
  }

  get revision(): number {
    return this.#mirror.revision
  }

  /** Yields what the mirror hands out on the way to `index`. A node that has compacted its log sends a listing. */
  *catchUp(
    all: readonly Delivery[],
    index: number,
    isCompacted: boolean,
  ): Generator<Snapshot | undefined> {
    const missed = all.filter(({ revision }) => revision > this.revision)
    if (this.#needsListing || (isCompacted && missed.length > 0)) {
      this.#needsListing = false
      const latest = new Map(all.flatMap(({ entries }) => entries).map((one) => [one.path, one]))
      const entries = [...latest.values()].filter(({ value }) => value !== null).map(writeOf)
      yield this.#mirror.replace({ revision: all.at(-1)?.revision ?? 0, entries })
      return
    }
    for (const delivery of missed) yield this.#take(delivery)
    const snapshot = this.#mirror.take({ kind: 'progress', revision: index, isSettled: true })
    // The mirror reads these terms from the receipt of a batch, and the model has no receipts.
    for (const write of snapshot?.recent.flatMap((writes) => [...writes.values()]) ?? []) {
      const delivery = missed.find(({ revision }) => revision === write.deliveredAt)
      if (delivery && write.kind === 'change') Object.assign(write, termsOf(delivery.change))
    }
    yield snapshot
  }

  #take({ revision, change: { changeId, over }, entries }: Delivery): Snapshot | undefined {
    const written = entries.map((one) => ({
      ...writeOf(one),
      previousModRevision: one.base,
      createRevision: 0,
    }))
    const batch = { kind: 'batch', revision, changeId, written, at: 0, more: false } as const
    const marks: { readonly isRollback?: true; readonly isEnd?: true } =
      over?.index === revision ? { isRollback: true, ...(over.isEnd && { isEnd: true }) } : {}
    return this.#mirror.take({ ...batch, activations: [{ ...batch, ...marks }], isSettled: false })
  }
}
