/**
 * The configuration in memory, built from genesis and the activations since. Only a verified activation or a signed
 * restore changes it, so no path can disappear without a signature.
 */
import { restoreId, type Path } from '../../approval/index.js'
import { SortedList, Touches, type EntryView, type WrittenPath } from '../../state-machine/index.js'
import type { WatchBatch } from '../../node/ports/index.js'
import { covers, prefixesOf } from '../../node/engine/watch-hub.js'
import { canonicalText, type Json } from '../../signing/index.js'

const genesisRevision = 1

/** The state with which a restored cluster starts. */
export interface Restored {
  readonly revision: number
  readonly at: number
  /** All values at that revision. */
  readonly entries: readonly EntryView[]
  /** Paths that once had a value in this view and have none after the restore. */
  readonly gone: readonly Path[]
  /** The paths that each change's receipt reveals, including those that were overwritten since. */
  readonly told: readonly (readonly [changeId: string, paths: readonly Path[]])[]
}

export class View {
  /** The recently written paths. A restore replaces this object, because it may change every path. */
  touches = new Touches()
  readonly #entries = new Map<Path, EntryView>()
  /** The revision of each path's last write, including deletions. */
  readonly #writtenAt = new Map<Path, number>()
  readonly #paths = new SortedList<Path>()
  /** All activations, in ascending order of revision. */
  readonly #batches: WatchBatch[] = []
  /** The same activations by every prefix that a watch can name, so that a watch scans only its own. */
  readonly #byPrefix = new Map<string, WatchBatch[]>()
  /** The same activations by change id. This is looked up for each watcher and activation. */
  readonly #byChange = new Map<string, WatchBatch[]>()
  /** The paths that the receipts of restored changes reveal. */
  #revealedPaths: ReadonlyMap<string, readonly Path[]> = new Map()

  constructor(genesisValues: Iterable<readonly [Path, Json]>) {
    for (const [path, value] of genesisValues) {
      this.#put({
        path,
        content: { kind: 'value', value },
        changeId: '',
        createRevision: genesisRevision,
        modRevision: genesisRevision,
      })
    }
  }

  /** Null before the first activation. */
  get latest(): WatchBatch | null {
    return this.#batches.at(-1) ?? null
  }

  get revision(): number {
    return this.latest?.revision ?? genesisRevision
  }

  get size(): number {
    return this.#entries.size
  }

  /**
   * Applies an activation and returns the part that took effect. An upstream may have withheld it until after later
   * ones, and then only paths that those have not written are applied.
   */
  apply(batch: WatchBatch): WatchBatch {
    const written = batch.written
      .filter(({ path, modRevision }) => modRevision > (this.#writtenAt.get(path) ?? 0))
      .map((each) => this.#write(each, batch.changeId))
    this.#keep(batch)
    const ofChange = this.#byChange.get(batch.changeId)
    if (ofChange === undefined) this.#byChange.set(batch.changeId, [batch])
    else ofChange.push(batch)
    return { ...batch, written }
  }

  /** Returns the entries of a restored cluster, with the paths of this view that they lack. */
  restoredWith(entries: readonly EntryView[]): Pick<Restored, 'entries' | 'gone'> {
    const standing = new Set(entries.map(({ path }) => path))
    const known = new Set([...this.#writtenAt.keys(), ...this.#entries.keys()])
    return { entries, gone: [...known].filter((path) => !standing.has(path)) }
  }

  /**
   * Replaces the view and returns the values that changed. Readers that resume get everything as one activation at the
   * restore's revision, because they may hold newer values that the restore has lost.
   */
  restore({ revision, at, entries, gone, told }: Restored): WatchBatch {
    const before = new Map(this.#entries)
    const place = { modRevision: revision, previousModRevision: 0 }
    const written: readonly WrittenPath[] = [
      ...entries.map(({ path, createRevision, content }) => ({
        path,
        createRevision,
        content,
        ...place,
      })),
      ...gone.map((path) => ({
        path,
        createRevision: 0,
        content: { kind: 'deleted' as const },
        ...place,
      })),
    ]
    for (const path of before.keys()) this.#paths.remove(path)
    this.touches = new Touches()
    this.#revealedPaths = new Map(told)
    this.#entries.clear()
    this.#writtenAt.clear()
    for (const entry of entries) {
      this.#put(entry)
      this.#writtenAt.set(entry.path, entry.modRevision)
    }
    for (const path of gone) this.#writtenAt.set(path, revision)
    const batch: WatchBatch = { revision, at, changeId: restoreId, written, isRestore: true }
    this.#batches.length = 0
    this.#byPrefix.clear()
    this.#keep(batch)
    this.#byChange.clear()
    const isChanged = ({ path, content }: WrittenPath): boolean => {
      const held = before.get(path)?.content ?? { kind: 'deleted' }
      return canonicalText(held) !== canonicalText(content)
    }
    return { ...batch, written: written.filter(isChanged) }
  }

  get(path: Path): EntryView | undefined {
    return this.#entries.get(path)
  }

  isDeleted(path: Path): boolean {
    return this.#writtenAt.has(path) && !this.#entries.has(path)
  }

  /** Returns the paths that a change wrote, or none for an unknown change. */
  pathsOf(changeId: string): readonly Path[] {
    const batches = this.#byChange.get(changeId) ?? []
    const since = batches.flatMap(({ written }) => written.map(({ path }) => path))
    return [...(this.#revealedPaths.get(changeId) ?? []), ...since]
  }

  /** The log time at which the path got its first value; 0 if that was in genesis, or before a restore. */
  createdAt(path: Path): number {
    const revision = this.#entries.get(path)?.createRevision ?? 0
    const batch = this.#batches[firstAfter(this.#batches, revision - 1)]
    return batch?.revision === revision && batch.isRestore !== true ? batch.at : 0
  }

  /** Lists the path itself and everything under it, in code-unit order, as a node does. */
  list(
    prefix: Path,
    { limit, after }: { readonly limit: number; readonly after?: Path },
  ): readonly EntryView[] {
    if (!prefix.endsWith('/')) {
      const isDue = limit > 0 && (after === undefined || after < prefix)
      const own = isDue ? this.#entries.get(prefix) : undefined
      const below = { limit: own ? limit - 1 : limit, ...(after !== undefined && { after }) }
      return [...(own ? [own] : []), ...this.list(`${prefix}/`, below)]
    }
    const start = after !== undefined && after >= prefix ? after : prefix
    const { items } = this.#paths
    const found: EntryView[] = []
    for (let at = this.#paths.firstAtOrAfter(start); at < items.length; at++) {
      const path = items[at] as Path
      if (found.length === limit || !path.startsWith(prefix)) break
      if (path !== after) found.push(this.#entries.get(path) as EntryView)
    }
    return found
  }

  /** Yields the batches after a revision, one revision per step. The view may change between steps. */
  *catchUp(after: number, prefix: string): Generator<readonly WatchBatch[], void, undefined> {
    for (let from = after; ;) {
      const batches = this.#byPrefix.get(prefix) ?? []
      const at = firstAfter(batches, from)
      const next = batches[at]
      if (next === undefined) return
      from = next.revision
      yield batches.slice(at, firstAfter(batches, from)).map((batch) => {
        const written = batch.written.filter(({ path }) => covers(prefix, path))
        return written.length === batch.written.length ? batch : { ...batch, written }
      })
    }
  }

  #keep(batch: WatchBatch): void {
    const insert = (batches: WatchBatch[]): void => {
      const at = firstAfter(batches, batch.revision)
      if (batches[at - 1] !== batch) batches.splice(at, 0, batch)
    }
    insert(this.#batches)
    for (const { path } of batch.written) {
      for (const prefix of prefixesOf(path)) {
        const batches = this.#byPrefix.get(prefix)
        if (batches === undefined) this.#byPrefix.set(prefix, [batch])
        else insert(batches)
      }
    }
  }

  /** `createRevision` is computed locally, because no receipt proves it. */
  #write(written: WrittenPath, changeId: string): WrittenPath {
    const { path, modRevision, content } = written
    const createRevision = this.#entries.get(path)?.createRevision ?? modRevision
    this.#writtenAt.set(path, modRevision)
    this.touches.note(path)
    if (content.kind === 'deleted') {
      if (this.#entries.delete(path)) this.#paths.remove(path)
    } else {
      this.#put({ path, content, createRevision, modRevision, changeId })
    }
    return { ...written, createRevision }
  }

  #put(entry: EntryView): void {
    const { path } = entry
    if (!this.#entries.has(path)) this.#paths.add(path)
    this.#entries.set(path, entry)
  }
}

function firstAfter(batches: readonly WatchBatch[], revision: number): number {
  let [low, high] = [0, batches.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if ((batches[middle] as WatchBatch).revision > revision) high = middle
    else low = middle + 1
  }
  return low
}
