/** Gives the real mirror of a replica the events that a node would send. */
import type {
  MirrorListing,
  ValuesSelection,
  MirrorSnapshot,
} from '../../../../src/client/replica/index.js'
import { Mirror } from '../../../../src/client/replica/mirror.js'
import { termsOf, type Delivery, type Entry } from './sim-log.js'

const writeOf = ({ path, value, revision }: Entry): MirrorListing['entries'][number] => ({
  path,
  modRevision: revision,
  content: value === null ? { kind: 'deleted' } : { kind: 'value', value },
})

export class SimFeed {
  readonly #mirror: Mirror
  #needsListing: boolean

  constructor(stored: ValuesSelection | undefined, seen: number) {
    this.#needsListing = stored?.isWhole !== true
    this.#mirror = new Mirror(this.#needsListing ? undefined : stored?.values, seen)
  }

  get revision(): number {
    return this.#mirror.revision
  }

  /** Yields what the mirror hands out on the way to `index`. A watch that cannot go on begins with a listing. */
  *catchUp(
    all: readonly Delivery[],
    index: number,
    isCompacted: boolean,
  ): Generator<MirrorSnapshot | undefined> {
    if (
      this.#needsListing ||
      (isCompacted && all.some(({ revision }) => revision > this.revision))
    ) {
      this.#needsListing = false
      const latest = new Map(all.flatMap(({ entries }) => entries).map((one) => [one.path, one]))
      const entries = [...latest.values()].filter(({ value }) => value !== null).map(writeOf)
      // A listing proves no revision above its newest value, and the watch goes on from there.
      const revision = Math.max(0, ...entries.map(({ modRevision }) => modRevision))
      yield this.#mirror.replace({ revision, entries })
    }
    const missed = all.filter(({ revision }) => revision > this.revision)
    for (const delivery of missed) yield this.#take(delivery)
    const snapshot = this.#mirror.take({ kind: 'progress', revision: index, isSettled: true })
    // The mirror reads these terms from the receipt of a batch, and the model has no receipts.
    for (const write of snapshot?.recent.flatMap((writes) => [...writes.values()]) ?? []) {
      const delivery = missed.find(({ revision }) => revision === write.deliveredAt)
      if (delivery && write.kind === 'change') Object.assign(write, termsOf(delivery.change))
    }
    yield snapshot
  }

  #take({ revision, change: { changeId, over }, entries }: Delivery): MirrorSnapshot | undefined {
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
