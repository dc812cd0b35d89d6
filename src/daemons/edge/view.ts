/**
 * The configuration in memory, built from genesis and the activations since. Only a verified activation or a signed
 * restore changes it, so no path can disappear without a signature. While a change rolls out, the view also keeps the
 * previous values, for the readers that it has not reached.
 */
import {
  deliveredAt,
  documentIn,
  documentsIn,
  featureLevelPath,
  features,
  isAtOrBelow,
  isPrivacy,
  restoreId,
  type Delivery,
  type Id,
  type Path,
} from '../../core/approval/index.js'
import { partitionPoint } from '../../base/binary-search.js'
import { minOf } from '../../base/lists.js'
import { covers, rangeOf, type ReadPrefixes } from '../../base/prefixes.js'
import {
  isFor,
  Touches,
  progressOf,
  filterOf,
  type ReadFilter,
  type WatchAudience,
  type EntryRollout,
  type EntryView,
  type HistoryView,
  type Viewer,
} from '../../domain/queries/index.js'
import { SortedList, type WrittenPath } from '../../core/state-machine/index.js'
import type { WatchBatch } from '../../server/node/ports/index.js'
import { prefixesOf } from '../../server/node/engine/watch-hub.js'
import { canonicalText, type Json } from '../../core/signing/index.js'
import { deliveryAfter, isEverywhere, type EdgeStoredBatch } from './rollouts.js'

const genesisRevision = 1

/** The state with which a restored cluster starts. */
export interface RestoredView {
  readonly revision: number
  readonly at: number
  /** All values at that revision. */
  readonly entries: readonly EntryView[]
  /** Paths that once had a value in this view and have none after the restore. */
  readonly gone: readonly Path[]
  /** The paths that each change's receipt reveals, including those that were overwritten since. */
  readonly told: readonly (readonly [changeId: string, paths: readonly Path[]])[]
}

/** The last write of a path, while it has not reached all readers. */
interface StagedWrite {
  readonly write: WrittenPath
  readonly delivery: Delivery
  /** What the other readers have. Undefined if the path never had a value. */
  readonly before: EntryView | 'deleted' | undefined
}

interface KeptBatch extends WatchBatch {
  /** The delivery at this edge, which decides who gets the batch. Absent if all readers do. */
  readonly reaches?: Delivery
}

export const writesReaders = ({ written }: WatchBatch): boolean =>
  written.some(({ path }) => path.startsWith('/sys/readers/'))

export class EdgeView {
  /** The recently written paths. A restore replaces this object, because it may change every path. */
  touches = new Touches()
  /** The last write of each path, whether or not it has reached all readers. */
  readonly #entries = new Map<Path, EntryView>()
  readonly #staged = new Map<Path, StagedWrite>()
  /** The revision of each path's last write, including deletions. */
  readonly #writtenAt = new Map<Path, number>()
  /** The paths that have a value for any reader. */
  readonly #paths = new SortedList<Path>()
  /** The paths that have lost their value at some time. */
  readonly #gone = new SortedList<Path>()
  /** All activations and later steps of rollouts, in ascending order of revision. */
  readonly #batches: KeptBatch[] = []
  /** The same activations by every prefix that a watch can name, so that a watch scans only its own. */
  readonly #byPrefix = new Map<string, KeptBatch[]>()
  /** The same activations by change id. This is looked up for each watcher and activation. */
  readonly #byChange = new Map<string, KeptBatch[]>()
  /** Each watcher asks for its filter at each activation. Every change of the view must empty this. */
  readonly #filters = new Map<Id | null, ReadFilter>()
  /** The paths that the receipts of restored changes reveal. */
  #revealedPaths: ReadonlyMap<string, readonly Path[]> = new Map()
  readonly #foundingLevel: number = features.effects
  /** The values with which the view began: those of genesis, or of the restore. */
  #initial: ReadonlyMap<Path, EntryView>

  constructor(genesisValues: Iterable<readonly [Path, Json]>) {
    for (const [path, value] of genesisValues) {
      if (path === featureLevelPath) this.#foundingLevel = Number(value)
      this.#paths.add(path)
      this.#entries.set(path, {
        path,
        content: { kind: 'value', value },
        changeId: '',
        createRevision: genesisRevision,
        modRevision: genesisRevision,
      })
    }
    this.#initial = new Map(this.#entries)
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
  apply(stored: EdgeStoredBatch): KeptBatch {
    this.#filters.clear()
    const { revision, at, changeId } = stored
    const ofChange = this.#byChange.get(changeId) ?? []
    const reaches = deliveryAfter(stored, ofChange.at(-1)?.reaches)
    const head = { revision, at, changeId, ...(reaches && { reaches }) }
    // The steps of a rollout share their values, which may be large.
    const all = stored.written.map((each) => this.#stagedAs(each)?.write ?? each)
    const written = all.flatMap((each) => this.#take(each, changeId, reaches) ?? [])
    const batch = { ...head, written: all }
    this.#keep(batch)
    this.touches.note(changeId)
    this.#byChange.set(changeId, [...ofChange, batch])
    return { ...head, written }
  }

  /** Returns the entries of a restored cluster, with the paths of this view that they lack. */
  restoredWith(entries: readonly EntryView[]): Pick<RestoredView, 'entries' | 'gone'> {
    const standing = new Set(entries.map(({ path }) => path))
    const known = new Set([...this.#writtenAt.keys(), ...this.#entries.keys()])
    return { entries, gone: [...known].filter((path) => !standing.has(path)) }
  }

  /**
   * Replaces the view and returns the values that changed. Readers that resume get everything as one activation at the
   * restore's revision, because they may hold newer values that the restore has lost.
   */
  restore({ revision, at, entries, gone, told }: RestoredView): WatchBatch {
    this.#filters.clear()
    const before = new Map(this.#entries)
    const place = { modRevision: revision, previousModRevision: 0 }
    const written: readonly WrittenPath[] = [
      ...entries,
      ...gone.map((path) => ({ path, createRevision: 0, content: { kind: 'deleted' as const } })),
    ].map(({ path, createRevision, content }) => ({ path, createRevision, content, ...place }))
    const staged = new Set(this.#staged.keys())
    for (const path of new Set([...before.keys(), ...staged])) this.#paths.remove(path)
    this.touches = new Touches()
    this.#revealedPaths = new Map(told)
    this.#entries.clear()
    this.#staged.clear()
    this.#writtenAt.clear()
    for (const entry of entries) {
      this.#paths.add(entry.path)
      this.#entries.set(entry.path, entry)
      this.#writtenAt.set(entry.path, entry.modRevision)
    }
    this.#initial = new Map(this.#entries)
    for (const path of gone) {
      this.#writtenAt.set(path, revision)
      this.#noteGone(path)
    }
    const batch: WatchBatch = { revision, at, changeId: restoreId, written, isRestore: true }
    this.#batches.length = 0
    this.#byPrefix.clear()
    this.#keep(batch)
    this.#byChange.clear()
    const isChanged = ({ path, content }: WrittenPath): boolean => {
      const stored = before.get(path)?.content ?? { kind: 'deleted' }
      return staged.has(path) || canonicalText(stored) !== canonicalText(content)
    }
    return { ...batch, written: written.filter(isChanged) }
  }

  /** Without `viewer`, the reader is anonymous and gets a staged value in the last stage. */
  get(path: Path, viewer?: Viewer): EntryView | undefined {
    const staged = this.#staged.get(path)
    const hasLast =
      staged === undefined ||
      viewer === 'tree' ||
      deliveredAt(staged.delivery, viewer) !== undefined
    if (hasLast) return this.#entries.get(path)
    return staged.before === 'deleted' ? undefined : staged.before
  }

  /** Two lists of a prefix that have the same version are equal. */
  listVersion(prefix: Path, viewer: Viewer | undefined): string {
    const deliveries = new Set<Delivery>()
    for (const [path, { delivery }] of this.#staged)
      if (isAtOrBelow(path, prefix)) deliveries.add(delivery)
    const reached = [...deliveries].map(
      (delivery) => viewer === 'tree' || deliveredAt(delivery, viewer) !== undefined,
    )
    return [this.touches.versionOf(prefix), ...reached].join()
  }

  /** Returns the rollout of the path's last write, if that has not reached all readers. */
  rolloutAt(path: Path): EntryRollout | undefined {
    const staged = this.#staged.get(path)
    if (staged === undefined) return undefined
    const { changeId, stages = [], moves } = staged.delivery
    const { modRevision } = staged.write
    return { changeId, modRevision, ...progressOf(stages, moves.length - 1) }
  }

  /** Reports whether the path is deleted for anonymous readers. */
  isDeleted(path: Path): boolean {
    const staged = this.#staged.get(path)
    if (staged !== undefined) return staged.before === 'deleted'
    return this.#writtenAt.has(path) && !this.#entries.has(path)
  }

  /** Returns the paths that a change wrote, or none for an unknown change. */
  pathsOf(changeId: string): readonly Path[] {
    const batches = this.#byChange.get(changeId) ?? []
    const since = batches.flatMap(({ written }) => written.map(({ path }) => path))
    return [...(this.#revealedPaths.get(changeId) ?? []), ...since]
  }

  /** Returns what this person may read now. Null is an anonymous reader. */
  filterFor(person: Id | null): ReadFilter {
    const filter = this.#filters.get(person) ?? this.#newFilter(person)
    this.#filters.set(person, filter)
    return filter
  }

  #newFilter(person: Id | null): ReadFilter {
    const entries = this.list('/sys/readers/', { limit: Number.MAX_SAFE_INTEGER }, 'tree')
    const rules = {
      readers: documentsIn('readers', entries),
      group: (name: Id) => documentIn('group', this.get(`/sys/groups/${name}`, 'tree')),
      person: (id: Id) => documentIn('person', this.get(`/sys/people/${id}`, 'tree')),
    }
    return filterOf(rules, person, {
      revision: () => this.revision,
      writtenFrom: (path) => this.#writtenFrom(path),
      valuesAt: (path) =>
        [this.get(path, 'tree'), this.get(path)]
          .flatMap((entry) => entry?.content ?? [])
          .map((content) => (content.kind === 'sealed' ? undefined : content.value)),
      writesOf: (path) => this.#writesOf(path),
      levelAt: (revision) => this.#levelAt(revision),
      writersOf: (write) => this.#writersOf(write),
      madePrivateBy: () =>
        entries.find(
          (entry) =>
            entry.createRevision === entry.modRevision &&
            documentsIn('readers', [entry]).some(isPrivacy),
        ),
      describeRedacted: () => 'A node can say who approved it.',
      // An edge shows a change only in its receipt, whose layouts are checked there.
      shownBy: (changeId) => ({ paths: this.pathsOf(changeId), layouts: [] }),
    })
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
    viewer?: Viewer,
  ): readonly EntryView[] {
    if (!prefix.endsWith('/')) {
      const isDue = limit > 0 && (after === undefined || after < prefix)
      const own = isDue ? this.get(prefix, viewer) : undefined
      const below = { limit: own ? limit - 1 : limit, ...(after !== undefined && { after }) }
      return [...(own ? [own] : []), ...this.list(`${prefix}/`, below, viewer)]
    }
    const start = after !== undefined && after >= prefix ? after : prefix
    const { items } = this.#paths
    const found: EntryView[] = []
    for (let at = this.#paths.firstAtOrAfter(start); at < items.length; at++) {
      const path = items[at] as Path
      if (found.length === limit || !path.startsWith(prefix)) break
      const entry = path === after ? undefined : this.get(path, viewer)
      if (entry !== undefined) found.push(entry)
    }
    return found
  }

  /** Returns the verified writes of a path, newest first. Titles and people are only in the receipts. */
  history(
    path: Path,
    { limit, before = Infinity }: { readonly limit: number; readonly before?: number },
  ): readonly HistoryView[] {
    const batches = this.#byPrefix.get(path) ?? []
    const rollout = this.rolloutAt(path)
    const found: HistoryView[] = []
    const add = (write: Omit<HistoryView, 'title' | 'author' | 'approvers'>): void => {
      const { modRevision } = write
      if (found.length === limit || modRevision >= (found.at(-1)?.modRevision ?? before)) return
      found.push({
        ...write,
        title: '',
        author: '',
        approvers: [],
        ...(rollout?.modRevision === modRevision && { rollout }),
      })
    }
    // One batch more, because an edge that has missed a rollout's first step has the write under a later revision.
    const end = Math.min(batches.length, firstAfter(batches, before - 1) + 1)
    for (let place = end - 1; place >= 0 && found.length < limit; place--) {
      const { written, at, changeId, isRestore, isSkipped } = batches[place] as KeptBatch
      const write = written.find((one) => one.path === path)
      if (write && !isRestore && !isSkipped) add({ ...write, at, changeId })
    }
    const initial = this.#initial.get(path)
    if (initial !== undefined) add({ ...initial, previousModRevision: 0, at: 0 })
    return found
  }

  /** Keeps the notice of a skipped change for watchers that catch up. It changes neither values nor the revision. */
  keepNotice(notice: WatchBatch): void {
    this.#filters.clear()
    this.#keepByPrefix(notice)
  }

  dropNotice({ revision, changeId, written }: WatchBatch): void {
    this.#filters.clear()
    const isOther = (one: KeptBatch): boolean =>
      !one.isSkipped || one.revision !== revision || one.changeId !== changeId
    for (const prefix of new Set(written.flatMap(({ path }) => [...prefixesOf(path)]))) {
      this.#byPrefix.set(prefix, this.#byPrefix.get(prefix)?.filter(isOther) ?? [])
    }
  }

  /** Yields the batches after a revision, one revision per step. The view may change between steps. */
  *catchUp(
    after: number,
    reads: ReadPrefixes,
    audience?: WatchAudience,
    { withNotices = false } = {},
  ): Generator<readonly WatchBatch[], void, undefined> {
    const prefixes = [reads].flat()
    const { prefix: common } = rangeOf(prefixes)
    for (let from = after; ;) {
      const lists = prefixes.map((prefix) => this.#byPrefix.get(prefix) ?? [])
      from = minOf(lists.map((list) => list[firstAfter(list, from)]?.revision ?? Infinity))
      if (from === Infinity) return
      // Only this list has the order within a revision.
      const batches = this.#byPrefix.get(common) ?? []
      const own = batches
        .slice(firstAfter(batches, from - 1), firstAfter(batches, from))
        .filter((one) => (one.isSkipped ? withNotices : isFor(one, audience)))
        .filter(({ written }) => written.some(({ path }) => covers(reads, path)))
      yield own.map((batch) => {
        const written = batch.written.filter(({ path }) => covers(reads, path))
        return written.length === batch.written.length ? batch : { ...batch, written }
      })
    }
  }

  #keep(batch: KeptBatch): void {
    insert(batch, this.#batches)
    this.#keepByPrefix(batch)
  }

  #keepByPrefix(batch: KeptBatch): void {
    for (const { path } of batch.written) {
      for (const prefix of prefixesOf(path)) {
        const batches = this.#byPrefix.get(prefix)
        if (batches === undefined) this.#byPrefix.set(prefix, [batch])
        else insert(batch, batches)
      }
    }
  }

  #stagedAs({ path, modRevision }: WrittenPath): StagedWrite | undefined {
    const staged = this.#staged.get(path)
    return staged?.write.modRevision === modRevision ? staged : undefined
  }

  /** Applies a write, or a later step of its rollout. Returns undefined if the path has been written since. */
  #take(given: WrittenPath, changeId: string, delivery?: Delivery): WrittenPath | undefined {
    const { path, modRevision } = given
    const known = this.#stagedAs(given)
    if (known === undefined && modRevision <= (this.#writtenAt.get(path) ?? 0)) return undefined
    const wasListed = this.#isListed(path)
    const before = this.isDeleted(path) ? 'deleted' : this.get(path)
    const write = known?.write ?? this.#write(given, changeId)
    if (delivery === undefined || isEverywhere(delivery)) this.#staged.delete(path)
    else this.#staged.set(path, { write, delivery, before })
    this.touches.note(path)
    if (write.content.kind === 'deleted') this.#noteGone(path)
    if (wasListed && !this.#isListed(path)) this.#paths.remove(path)
    else if (!wasListed && this.#isListed(path)) this.#paths.add(path)
    return write
  }

  #noteGone(path: Path): void {
    if (this.#gone.items[this.#gone.firstAtOrAfter(path)] !== path) this.#gone.add(path)
  }

  *#writtenFrom(path: Path): Iterable<Path> {
    if (this.#entries.has(path) || this.#writtenAt.has(path)) yield path
    const start = `${path}/`
    for (const list of [this.#paths, this.#gone]) {
      for (let at = list.firstAtOrAfter(start); list.items[at]?.startsWith(start) === true; at++) {
        yield list.items[at] as Path
      }
    }
  }

  *#writesOf(path: Path): Iterable<{ readonly revision: number; read(): Json | undefined }> {
    const writeOf = ({ modRevision, content }: Pick<WrittenPath, 'modRevision' | 'content'>) => ({
      revision: modRevision,
      read: () => ('value' in content ? content.value : undefined),
    })
    const entry = this.#entries.get(path)
    if (entry !== undefined) yield writeOf(entry)
    for (const { written, isRestore } of (this.#byPrefix.get(path) ?? []).toReversed()) {
      const write = isRestore === true ? undefined : written.find((one) => one.path === path)
      if (write !== undefined) yield writeOf(write)
    }
  }

  *#writersOf({ path, modRevision }: Pick<WrittenPath, 'path' | 'modRevision'>): Iterable<string> {
    const batches = this.#byPrefix.get(path) ?? []
    const writeAt = (place: number): WrittenPath | undefined =>
      batches[place]?.written.find((one) => one.path === path)
    let start = firstAfter(batches, modRevision - 1)
    while (start < batches.length && writeAt(start)?.modRevision !== modRevision) start++
    const own = writeAt(start)
    if (own === undefined) return
    const isSame = (place: number): boolean =>
      canonicalText(writeAt(place)?.content ?? null) === canonicalText(own.content)
    const isRollback = (place: number): boolean => {
      const [first] = this.#byChange.get(batches[place]?.changeId ?? '') ?? []
      return (first?.revision ?? Infinity) < (writeAt(place)?.modRevision ?? 0)
    }
    // A rollback brings back the latest content of that form that a change had written itself.
    let signed = start
    while (signed >= 0 && (isRollback(signed) || !isSame(signed))) signed--
    yield batches[signed]?.changeId ?? ''
    for (let place = start + 1; place < batches.length; place++) {
      if (writeAt(place) === undefined || isRollback(place)) continue
      if (!isSame(place)) return
      yield batches[place]?.changeId ?? ''
    }
  }

  #levelAt(revision: number): number {
    let earliest: number = features.effects
    for (const write of this.#writesOf(featureLevelPath)) {
      if (write.revision < revision) return Number(write.read())
      earliest = Number(write.read())
    }
    // A restore has lost the earlier raises. If level 15 may have been among them, its layouts must stay cut.
    const isUnknown = this.#batches[0]?.isRestore === true && earliest > features.effects
    return Math.max(this.#foundingLevel, isUnknown ? features.effects : 0)
  }

  #isListed(path: Path): boolean {
    return this.#entries.has(path) || this.#staged.has(path)
  }

  /** `createRevision` is computed locally, because no receipt proves it. */
  #write(written: WrittenPath, changeId: string): WrittenPath {
    const { path, modRevision, content } = written
    const createRevision = this.#entries.get(path)?.createRevision ?? modRevision
    this.#writtenAt.set(path, modRevision)
    if (content.kind === 'deleted') this.#entries.delete(path)
    else this.#entries.set(path, { path, content, createRevision, modRevision, changeId })
    return { ...written, createRevision }
  }
}

function firstAfter(batches: readonly WatchBatch[], revision: number): number {
  return partitionPoint(batches, (batch) => batch.revision <= revision)
}

function insert(batch: KeptBatch, batches: KeptBatch[]): void {
  const at = firstAfter(batches, batch.revision)
  if (batches[at - 1] !== batch) batches.splice(at, 0, batch)
}
