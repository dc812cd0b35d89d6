/** What an edge lacks because it has skipped changes, and how its readers learn of that (docs/operating/edge.md#skipped-changes). */
import { epochStartIndex, isAtOrBelow, type Path } from '../../core/approval/index.js'
import { failure } from '../../base/failures.js'
import { skipKey, Skips, type Skip } from '../../client/api/follow/index.js'
import { prefixesOf } from '../../server/node/engine/watch-hub.js'
import type { WatchBatch } from '../../server/node/ports/index.js'
import type { Viewer } from '../../domain/queries/index.js'
import type { EdgeStore } from '../../server/storage/index.js'
import { jsonRecord, keys, readJson } from './records.js'
import type { EdgeStoredBatch } from './rollouts.js'
import type { EdgeView } from './view.js'

export class SkippedChanges {
  readonly skips: Skips
  readonly #view: EdgeView
  readonly #store: EdgeStore
  /** Watchers hear of a skip only with the next proven change. Its revision is unproven, and must not move them. */
  #ahead: readonly Skip[] = []
  #index: { readonly of: readonly Skip[]; readonly paths: Map<string, Path[]> } | undefined

  constructor(view: EdgeView, store: EdgeStore, recheckMs?: number) {
    this.#view = view
    this.#store = store
    this.skips = new Skips({ recheckMs, store: (skip, isKept) => this.#keep(skip, isKept) })
  }

  /** Applies the stored batches to the view, with the stored skips in their places between them. */
  async replay(batches: AsyncIterable<EdgeStoredBatch>): Promise<void> {
    const stored: Skip[] = []
    for await (const [, content] of this.#store.below(keys.skipped)) {
      const skip = readJson(content) as Skip
      // A build that does not know skips leaves them behind when it switches to a restored cluster.
      if (skip.revision >= epochStartIndex(this.#view.revision)) stored.push(skip)
    }
    let at = 0
    const loadUpTo = (revision: number): void => {
      for (let skip = stored[at]; skip && skip.revision <= revision; skip = stored[++at]) {
        this.skips.load(skip)
        this.#ahead = [...this.#ahead, skip]
      }
    }
    for await (const batch of batches) {
      loadUpTo(batch.revision)
      this.noticesBefore([batch])
      this.apply(batch)
    }
    loadUpTo(Infinity)
  }

  /** Returns the notices for the watchers that are about to get these proven changes of one revision. */
  noticesBefore(batches: readonly WatchBatch[]): readonly WatchBatch[] {
    const revision = batches[0]?.revision ?? 0
    const isProven = (skip: Skip): boolean => batches.some((one) => skipKey(one) === skipKey(skip))
    const notices = this.#ahead
      .filter((skip) => skip.revision <= revision && !isProven(skip))
      .map(noticeOf)
    this.#ahead = this.#ahead.filter((skip) => skip.revision > revision)
    for (const notice of notices) this.#view.keepNotice(notice)
    return notices
  }

  /** Applies a proven batch to the view. A staged write replaces a skipped one only when it has reached all readers. */
  apply(batch: EdgeStoredBatch): WatchBatch {
    if (this.skips.has(batch)) this.#view.dropNotice(batch)
    const news = this.#view.apply(batch)
    this.skips.written(
      news.written.filter(
        ({ path, modRevision }) =>
          modRevision >= (this.skips.at(path)?.modRevision ?? Infinity) &&
          this.#view.rolloutAt(path) === undefined,
      ),
    )
    return news
  }

  clear(): void {
    this.skips.clear()
    this.#ahead = []
  }

  /** True while there is a skip of which watchers have not been told. */
  get hasUntold(): boolean {
    return this.#ahead.length > 0 && this.skips.open.length > 0
  }

  /** Returns the paths under the prefix of a watch whose latest write is skipped. */
  under(prefix: string): readonly Path[] {
    const { open } = this.skips
    if (this.#index?.of !== open) {
      const paths = new Map<string, Path[]>()
      for (const { path } of open.flatMap(({ writes }) => writes)) {
        for (const above of prefixesOf(path)) {
          if (paths.get(above)?.push(path) === undefined) paths.set(above, [path])
        }
      }
      this.#index = { of: open, paths }
    }
    return this.#index.paths.get(prefix) ?? []
  }

  /** Returns the paths of a listing that have a value in the cluster, and none here. */
  missingIn(prefix: string, viewer?: Viewer): readonly Path[] {
    const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1)
    return this.under(folder).filter(
      (path) => isAtOrBelow(path, prefix) && this.#isMissing(path, viewer),
    )
  }

  /** Throws UNPROVEN for a missing value, which a reader would otherwise take for one that is not set. */
  requirePresent(path: Path, viewer?: Viewer): void {
    if (!this.#isMissing(path, viewer)) return
    throw failure(
      'UNPROVEN',
      `This edge cannot verify ${path}: its change also writes paths that the edge may not read.`,
      'Write the path again with `countersign propose --rewrite PREFIX`, or have the edge named under /sys/readers/ (docs/operating/edge.md#skipped-changes).',
      { path },
    )
  }

  #isMissing(path: Path, viewer?: Viewer): boolean {
    return this.skips.at(path)?.isDeletion === false && this.#view.get(path, viewer) === undefined
  }

  async #keep(skip: Skip, isKept: boolean): Promise<void> {
    const key = keys.skipped + skipKey(skip)
    await this.#store.write([isKept ? jsonRecord(key, skip) : { key, content: null }])
    this.#ahead = isKept ? [...this.#ahead, skip] : this.#ahead.filter((one) => one !== skip)
    if (!isKept) this.#view.dropNotice(noticeOf(skip))
  }
}

/** A notice has the form of a batch, so that prefixes and read rules select its paths. Its contents are never sent. */
function noticeOf({ revision, changeId, writes }: Skip): WatchBatch {
  const written = writes.map(({ path, modRevision, isCreation, isDeletion }) => ({
    path,
    modRevision,
    createRevision: 0,
    previousModRevision: Number(!isCreation),
    content: isDeletion
      ? ({ kind: 'deleted' } as const)
      : ({ kind: 'value', value: null } as const),
  }))
  return { revision, at: 0, changeId, written, isSkipped: true }
}
