import type { ChangesView, SearchAnswer } from '../../server/api/status-port/index.js'
import { useAnswer, type Failure } from '../http.js'
import { givenValues, routeWith, type QueryValues } from '../routes.js'
import type { ListedChangeRow } from '../store.js'
import { useSteps } from './steps.js'
import { parseSearch } from './parse-search.js'

/** Must match the node's `searchLengthMax`. */
export const typedLengthMax = 200

interface SearchRequest {
  readonly text: string
  readonly limit: number
  /** Parameters that both `/changes` and `/search` accept. Empty ones are left out. */
  readonly filters?: Readonly<Partial<Record<'state' | 'prefix' | 'author', string>>>
  readonly order?: 'opened' | 'decided'
  readonly cursor?: string
  readonly stepsMax?: number
}

export interface SearchResult {
  readonly changes: readonly ListedChangeRow[]
  /** The cursor for older changes, or null if there are none. */
  readonly next: string | null
  /** The number of changes searched so far. */
  readonly searched: number
  readonly isCurrent: boolean
  readonly isRunning: boolean
  readonly failure: Failure | null
}

/** Builds the query for the node's search routes. An author in the text overrides one in `more`. */
export function queryFor(text: string, more: QueryValues): Readonly<Record<string, string>> {
  const { words, days, author } = parseSearch(text, Date.now())
  const dates = { from: days?.from, to: days?.to, dated: days?.text }
  return { ...givenValues(more), ...givenValues({ q: words.join(' '), author, ...dates }) }
}

export function useSearch(
  request: SearchRequest | null,
  version: number | string = 0,
): SearchResult {
  const { text = '', limit = 1, order, cursor, stepsMax } = request ?? {}
  const filters = givenValues(request?.filters ?? {})
  const query = queryFor(text, { ...filters, order, cursor })
  const { steps, isCurrent, isRunning, failure } = useSteps<SearchAnswer>(
    request && { route: '/search', query },
    { limit, version, stepsMax, countOf: ({ changes }) => changes.length },
  )
  // An id is looked up directly: its change comes first and at once, however old it is.
  const { id } = parseSearch(text, Date.now())
  const byId = id !== undefined && cursor === undefined && { ...filters, id, limit }
  const named = useAnswer<ChangesView>(byId ? routeWith('/changes', byId) : null)
  const isNaming = byId !== false && named.kind === 'waiting'
  const answers = [...(named.kind === 'ready' ? [named.value] : []), ...steps]
  const rows = answers.flatMap(({ changes }) => changes.map((row) => [row.changeId, row] as const))
  return {
    changes: [...new Map(rows).values()],
    next: steps.at(-1)?.next ?? null,
    searched: steps.reduce((sum, { searched }) => sum + searched, 0),
    isCurrent: isCurrent && !isNaming,
    isRunning: isRunning || isNaming,
    failure,
  }
}
