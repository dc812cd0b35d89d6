/** A copy of what the cluster has for one reader. It hands out only states at which the reader had caught up. */
import { epochStartIndex } from '../../core/approval/index.js'
import type { SettledEvent } from '../api/follow/index.js'
import { valueOf } from '../api/index.js'
import type { Delivered } from './decision/questions.js'
import { Values, type VersionedValue } from './decision/values.js'
import { termsOfBatch } from './ledger.js'

type Batch = Extract<SettledEvent, { readonly kind: 'batch' }>
type Write = Pick<Batch['written'][number], 'path' | 'modRevision' | 'content'>

export interface MirrorListing {
  readonly revision: number
  readonly entries: readonly Write[]
}

export interface MirrorSnapshot {
  readonly values: Values
  /** The latest deliveries of the watch, by path. They only save asking a node for the same facts. */
  readonly recent: readonly ReadonlyMap<string, Delivered & { before: VersionedValue | null }>[]
  /** Set by first-values.ts if the replica has taken the changes of these revisions ahead of their stages. */
  readonly early?: { readonly delivered: MirrorSnapshot; readonly revisions: ReadonlySet<number> }
}

const recentMax = 32

/** True if `recent` has every delivery since the earlier snapshot. */
export function continuesFrom({ recent }: MirrorSnapshot, earlier: MirrorSnapshot): boolean {
  const last = earlier.recent.at(-1)
  return last === undefined ? recent.length > 0 && recent.length < recentMax : recent.includes(last)
}

export class Mirror {
  readonly #stored: Map<string, VersionedValue>
  readonly #seen: number
  #revision: number
  /** The latest index that a node has said that it has. */
  #claimed = 0
  #recent: MirrorSnapshot['recent'] = []
  #snapshot: MirrorSnapshot | undefined

  /** An earlier run has `seen` that revision. A node that is behind it could bring back what was rolled back. */
  constructor(start = new Values(), seen = 0) {
    this.#stored = new Map(start)
    this.#revision = start.revision
    this.#seen = seen
  }

  /** It has every write up to this revision. */
  get revision(): number {
    return this.#revision
  }

  get isBehind(): boolean {
    return Math.max(this.#revision, this.#claimed) < this.#seen
  }

  /** Returns a snapshot if the reader has caught up. It is the same object until the values change. */
  take(event: SettledEvent): MirrorSnapshot | undefined {
    if (event.kind === 'snapshot') return this.replace(event)
    if (event.kind === 'started' || event.kind === 'resuming') return undefined
    if (event.kind === 'batch') this.#takeBatch(event)
    else this.#claimed = Math.max(this.#claimed, event.revision)
    return event.isSettled ? this.#settled() : undefined
  }

  /**
   * A path that a listing lacks counts as deleted, unless its value is newer than everything listed: then the listing may
   * be stale. After a restore of the cluster, any value may have been undone.
   */
  replace({ revision, entries }: MirrorListing): MirrorSnapshot | undefined {
    if (epochStartIndex(revision) > epochStartIndex(this.#revision)) this.#stored.clear()
    const listed = new Set(entries.map(({ path }) => path))
    const newest = entries.reduce((latest, { modRevision }) => Math.max(latest, modRevision), 0)
    for (const [path, stored] of this.#stored)
      if (!listed.has(path) && stored.revision <= newest) this.#stored.delete(path)
    for (const entry of entries) this.#put(entry)
    this.#moveTo(revision, [])
    // Only the watch that follows can tell whether such a value was rolled back.
    return this.#stored.size > listed.size ? undefined : this.#settled()
  }

  #takeBatch({ revision, written, activations }: Batch): void {
    const news = new Set(written)
    const deliveries = activations.map((activation) => {
      const terms = termsOfBatch(activation)
      const writes = activation.written.flatMap((write) => {
        const before = this.#stored.get(write.path) ?? null
        if (!news.has(write) || !this.#put(write)) return []
        const value = this.#stored.get(write.path) ?? null
        return [
          [write.path, { ...terms, deliveredAt: activation.revision, before, value }] as const,
        ]
      })
      return new Map(writes)
    })
    this.#moveTo(revision, [...this.#recent, ...deliveries].slice(-recentMax))
  }

  /** Returns false for a write that is no newer than the value. */
  #put({ path, modRevision: revision, content }: Write): boolean {
    if (revision <= (this.#stored.get(path)?.revision ?? 0)) return false
    const value = valueOf(content)
    if (value === undefined) this.#stored.delete(path)
    else this.#stored.set(path, { value, revision })
    return true
  }

  #moveTo(revision: number, recent: MirrorSnapshot['recent']): void {
    this.#revision = Math.max(this.#revision, revision)
    this.#recent = recent
    this.#snapshot = undefined
  }

  #settled(): MirrorSnapshot | undefined {
    if (this.isBehind) return undefined
    this.#snapshot ??= { values: new Values(this.#revision, this.#stored), recent: this.#recent }
    return this.#snapshot
  }
}
