/** An edge hears of no write to a path that it may not read, so it must not confirm it (docs/operating/edge.md#restricted-paths). */
import type { Id, Path, Revision } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { covers } from '../../base/prefixes.js'
import type { WatchBatch } from '../../server/node/ports/index.js'
import type { ReadFilter } from '../../domain/queries/index.js'
import { isActivePerson } from '../../server/api/access/index.js'
import type { Copy, CopyOptions } from './copy.js'
import { watchersMax } from './limits.js'
import { jsonRecord, keys, readJson } from './records.js'

const readRules = /^\/sys\/(readers|groups|people)\//

export class UnreadablePaths {
  readonly #copy: Copy
  readonly #options: CopyOptions
  /** Stored, because a key or a lifted restriction does not bring the missed writes. Only a later write does. */
  #revisions = new Map<Path, Revision>()
  /** By reader and prefix, because every watch asks at each progress message. */
  readonly #answers = new Map<string, boolean>()
  #saved: Promise<void> = Promise.resolve()

  constructor(copy: Copy, options: CopyOptions) {
    this.#copy = copy
    this.#options = options
  }

  async load(): Promise<void> {
    const stored = await this.#copy.store.get(keys.unreadable)
    this.#update(stored === null ? [] : (readJson(stored) as [Path, Revision][]))
  }

  /** Null unless the edge holds values whose later writes it may have missed. */
  get problem(): CountersignError | null {
    if (this.#revisions.size === 0) return null
    // It names no path, because everybody can read the edge's status.
    return new CountersignError(
      'NOT_A_READER',
      `This edge has lost the right to read ${this.#revisions.size} of its paths, so their values may be out of date. Have it named under /sys/readers/, delete its data folder, and start it with --as.`,
    )
  }

  activated(batches: readonly WatchBatch[]): void {
    const matters = ({ written }: WatchBatch): boolean =>
      written.some(({ path }) => readRules.test(path) || this.#revisions.has(path))
    if (batches.some(({ isRestore }) => isRestore)) this.#update([])
    else if (batches.some(matters)) this.#update([...this.#revisions])
  }

  /** Reports whether a node could tell this reader of writes under the prefix that the edge misses. */
  affects(prefix: string, person: Id | null): boolean {
    const key = `${person ?? ''} ${prefix}`
    let answer = this.#answers.get(key)
    if (answer === undefined) {
      const { sees } = this.#copy.edgeData.view.filterFor(person)
      answer =
        !this.#ownFilter().mayWatch(prefix) ||
        [...this.#revisions.keys()].some((path) => covers(prefix, path) && sees(path))
      if (this.#answers.size >= watchersMax) this.#answers.clear()
      this.#answers.set(key, answer)
    }
    return answer
  }

  settled(): Promise<void> {
    return this.#saved
  }

  #ownFilter(): ReadFilter {
    const { view } = this.#copy.edgeData
    const person = this.#options.readAs?.person
    return view.filterFor(person !== undefined && isActivePerson(view, person) ? person : null)
  }

  #update(known: readonly (readonly [Path, Revision])[]): void {
    const { edgeData, store, follower } = this.#copy
    const { view, confirmed } = edgeData
    const { listener, failed } = this.#options
    // A new edge passes through restrictions that have long been lifted.
    if (confirmed === null) return
    const before = this.#revisions.size
    this.#answers.clear()
    this.#revisions = new Map(
      known.filter(([path, at]) => view.get(path, 'tree')?.modRevision === at),
    )
    const { seesAllPaths, sees } = this.#ownFilter()
    const entries = seesAllPaths ? [] : view.list('/', { limit: view.size }, 'tree')
    for (const { path, modRevision } of entries)
      if (!sees(path)) this.#revisions.set(path, modRevision)
    const { problem } = this
    if (problem === null && before === 0) return
    const record = jsonRecord(keys.unreadable, [...this.#revisions])
    this.#saved = this.#saved
      .then(() => store.write([record]))
      .catch((thrown: unknown) => {
        failed(CountersignError.from(thrown))
      })
    if (problem !== null && this.#revisions.size > before) listener?.stale(problem)
    else if (problem === null && follower.freshness.isFresh) listener?.fresh(true)
  }
}
