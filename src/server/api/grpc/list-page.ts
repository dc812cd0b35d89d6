/** Encodes a page of `Config.List`, once for all callers who would get the same bytes. */
import { prefixesIn, type PathRange } from '../../../base/prefixes.js'
import type { Steps } from '../../../base/steps.js'
import type { AnswerVersions, EntryReads } from '../../node/ports/index.js'
import type { Viewer } from '../../../domain/queries/index.js'
import { configMethods } from '../../../wire/index.js'
import { entriesPage, PreparedAnswer } from '../reading/index.js'
import { joined } from './handlers.js'

/** Prepared lists of values, in a node or an edge. Exceeded: the least used are dropped. See docs/reference/limits.md#large-answers. Unlisted. */
const preparedPagesBytesMax = 16 * 1024 * 1024

/** Each page costs a round trip. The time keeps a slow node's answer well within the caller's deadline. */
const longPageMax = { count: 16_384, ms: 200 }
const bytesPerChangeId = 64

interface PageQuery extends PathRange {
  readonly after?: string
  readonly limit: number
  /** If true, `limit` is only the least that the page has. */
  readonly isLong: boolean
  readonly bytesMax: number
  readonly viewer: Viewer | undefined
}

interface ListPage {
  readonly entries: Uint8Array
  /** Empty on the last page. */
  readonly next: string
  /** The changes whose receipts prove the entries. */
  readonly changeIds: readonly string[]
  readonly isOutOfTime: boolean
}

const pages = new PreparedAnswer<ListPage>(preparedPagesBytesMax)

/** Call it when the request arrives. `versions` and the reads must be those of the same reader. */
export function listPage(
  versions: AnswerVersions | undefined,
  query: PageQuery,
): (now: () => EntryReads) => Steps<ListPage> {
  const { after, limit, isLong, bytesMax, viewer } = query
  const prefixes = prefixesIn(query)
  const untilMs = performance.now() + longPageMax.ms
  const versionNow = (): string | null => {
    const all = prefixes.map((prefix) => versions?.ofList(prefix, viewer) ?? null)
    return all.includes(null)
      ? null
      : JSON.stringify([all, prefixes, after, limit, isLong, bytesMax])
  }
  return function* (now) {
    const steps = encodePage(now, query, untilMs)
    const version = versionNow()
    if (version === null) return yield* steps
    for (;;) {
      // A caller that came a moment earlier may finish the page during any pause.
      const prepared = pages.get(version)
      if (prepared !== undefined) {
        yield prepared.entries.length
        return versionNow() === version ? prepared : yield* encodePage(now, query, untilMs)
      }
      const step = steps.next()
      if (step.done === true) {
        const page = step.value
        if (!page.isOutOfTime && versionNow() === version)
          pages.keep(version, page, page.entries.length + page.changeIds.length * bytesPerChangeId)
        return page
      }
      yield step.value
    }
  }
}

function* encodePage(now: () => EntryReads, query: PageQuery, untilMs: number): Steps<ListPage> {
  let isOutOfTime = false
  const length = query.isLong && {
    limit: longPageMax.count,
    isEnough: (count: number) =>
      (isOutOfTime = count >= query.limit && performance.now() >= untilMs),
  }
  const { items, next } = yield* entriesPage(now, { ...query, ...length }, (entry) => {
    const encoded = configMethods.list.response.encode({ entries: [entry], revision: 0, next: '' })
    return { item: { encoded, changeId: entry.changeId }, bytes: encoded.length }
  })
  return {
    // A small Buffer would keep its whole pool in memory.
    entries: new Uint8Array(joined(items.map(({ encoded }) => encoded))),
    next: next ?? '',
    // Genesis needs no receipt.
    changeIds: [...new Set(items.map(({ changeId }) => changeId))].filter((id) => id !== ''),
    isOutOfTime,
  }
}
