import { isAtOrBelow } from '../../../core/approval/index.js'
import { pushAll } from '../../../base/lists.js'
import { prefixesIn, type PathRange } from '../../../base/prefixes.js'
import type { Steps } from '../../../base/steps.js'
import type { ChangeFilter, ConfigReads, EntryReads } from '../../node/ports/index.js'
import type {
  ChangeSummary,
  EntryView,
  IncidentSummary,
  Viewer,
} from '../../../domain/queries/index.js'
import { pageOf, type Finished } from './page.js'

const pathsInStep = 256
const incidentsInStep = 8

/** A path selects itself and all paths under it. `within` must be sorted. */
interface EntriesQuery extends PathRange {
  readonly after?: string
  readonly limit: number
  readonly isEnough?: (count: number) => boolean
  readonly bytesMax: number
  readonly viewer: Viewer | undefined
}

/**
 * Reads entries in code-unit order of their paths. `next` is the `after` of the next page, or null on the last page.
 */
export function* entriesPage<Item>(
  now: () => EntryReads,
  { after, limit, isEnough, bytesMax, viewer, ...range }: EntriesQuery,
  finish: (entry: EntryView) => Finished<Item>,
): Steps<{ readonly items: readonly Item[]; readonly next: string | null }> {
  const prefixes = prefixesIn(range)
  const { items, isShort } = yield* pageOf(now, {
    limit,
    isEnough,
    bytesMax,
    scan(from: string | undefined) {
      const start = from ?? after
      const portion = { limit: pathsInStep, ...(start !== undefined && { after: start }) }
      const candidates: { name: string; position: string }[] = []
      for (const prefix of prefixes) {
        const { paths, next } = now().paths(prefix, portion, viewer)
        for (const path of paths) candidates.push({ name: path, position: path })
        if (next !== null) return { candidates, upTo: next }
      }
      return { candidates, upTo: null }
    },
    positionOf: (name) =>
      prefixes.some((prefix) => isAtOrBelow(name, prefix)) && name > (after ?? '')
        ? name
        : undefined,
    read: (path) => now().get(path, viewer),
    isSmall: ({ content }: EntryView) => content.kind === 'value',
    finish(entry: EntryView) {
      const { item, bytes } = finish(entry)
      return { item: { path: entry.path, item }, bytes }
    },
  })
  return {
    items: items.map(({ item }) => item),
    next: isShort ? null : (items.at(-1)?.path ?? null),
  }
}

/** Reads changes newest first. `rowOf` is called in the same step that read the summary. */
export function* changesPage<Item>(
  now: () => Pick<ConfigReads, 'touched' | 'changes' | 'scanChanges'>,
  filter: ChangeFilter,
  rowOf: (summary: ChangeSummary) => Item,
): Steps<readonly Item[]> {
  const summaryOf = (changeId: string): ChangeSummary | undefined =>
    changeId.startsWith(filter.idPrefix ?? '')
      ? now().changes({ ...filter, idPrefix: changeId, limit: 1 })[0]
      : undefined
  // Positions are negated log indexes, because `pageOf` sorts in ascending order.
  const { items } = yield* pageOf(now, {
    limit: filter.limit,
    scan(from: number | undefined) {
      const { found, next } = now().scanChanges({
        ...filter,
        ...(from !== undefined && { before: -from }),
      })
      return {
        candidates: found.map(({ changeId, openedIndex }) => ({
          name: changeId,
          position: -openedIndex,
        })),
        upTo: next === null ? null : -next,
      }
    },
    positionOf(name) {
      const summary = name.startsWith('/') ? undefined : summaryOf(name)
      return summary && -summary.openedIndex
    },
    read(changeId) {
      const summary = summaryOf(changeId)
      return summary && { item: rowOf(summary), bytes: summary.paths.join().length }
    },
    finish: (row: Finished<Item>) => row,
  })
  return items
}

/** Returns the rows for these paths or change ids in the given order, skipping those that have none. */
export function* rowsOf<Row>(
  now: () => Pick<ConfigReads, 'touched'>,
  names: readonly string[],
  rowOf: (name: string) => Row | undefined,
): Steps<readonly Row[]> {
  const positions = new Map(names.map((name, position) => [name, position]))
  const { items } = yield* pageOf(now, {
    limit: names.length,
    scan: () => ({ candidates: names.map((name, position) => ({ name, position })), upTo: null }),
    positionOf: (name) => positions.get(name),
    read: rowOf,
    finish: (item: Row) => ({ item, bytes: 0 }),
  })
  return items
}

/** Reads one entry, in the first step. A large value is encoded in a later step and counts as a large response. */
export function* valueAt(
  now: () => EntryReads,
  path: string,
  viewer: Viewer | undefined,
): Steps<EntryView | undefined> {
  const entry = now().get(path, viewer)
  if (entry?.content.kind === 'detached') yield entry.content.size
  return entry
}

/** Reads incidents newest first. The page exceeds `limit` if more incidents share its last log index. */
export function* incidentsPage(
  now: () => Pick<ConfigReads, 'incidents'>,
  { limit, before }: { readonly limit: number; readonly before?: number },
): Steps<readonly IncidentSummary[]> {
  const found: IncidentSummary[] = []
  while (found.length < limit) {
    const from = found.at(-1)?.beganIndex ?? before
    const many = Math.min(incidentsInStep, limit - found.length)
    const portion = now().incidents({ limit: many, ...(from !== undefined && { before: from }) })
    pushAll(found, portion)
    if (portion.length < many) break
    yield 0
  }
  return found
}
