/**
 * The rows of a large change take milliseconds to read, and a few of them fill a table's cache. Lists show little of
 * each and are read again after every event, so they cache only that part.
 */
import type { ReadContext } from '../../core/state-machine/apply-context.js'
import { StoreCache } from '../../core/state-machine/state/cache.js'
import type { State } from '../../core/state-machine/state/state.js'
import type { Table } from '../../core/state-machine/state/table.js'

/** The size of the cache for one kind of excerpt. */
const cacheBytes = 4 * 1024 * 1024
const usualBytes = 2048

interface Excerpting<Row extends object, Excerpt> {
  readonly table: (state: State) => Table<Row>
  readonly make: (context: ReadContext, row: Row) => Excerpt
  /** True if the excerpt can change while the row stays the same. It is then not cached. */
  readonly isLive?: (row: Row) => boolean
  /** The size of parts that may be large. */
  readonly extraBytes?: (excerpt: Excerpt) => number
}

/** Returns a function that looks up the excerpt of a row by its id. */
export function cachedExcerpts<Row extends object, Excerpt>(
  how: Excerpting<Row, Excerpt>,
): (context: ReadContext, id: string) => Excerpt | undefined {
  const caches = new WeakMap<Table<Row>, StoreCache<string, { excerpt: Excerpt; bytes: number }>>()
  return (context, id) => {
    const table = how.table(context.state)
    const cache = caches.get(table) ?? new StoreCache(cacheBytes)
    if (!caches.has(table)) {
      caches.set(table, cache)
      table.listen((written) => cache.delete(written))
    }
    const known = cache.get(id)
    if (known !== undefined) return known.excerpt
    const row = table.get(id)
    if (row === undefined) return undefined
    const excerpt = how.make(context, row)
    const bytes = usualBytes + (how.extraBytes?.(excerpt) ?? 0)
    if (how.isLive?.(row) !== true) cache.add(id, { excerpt, bytes })
    return excerpt
  }
}
