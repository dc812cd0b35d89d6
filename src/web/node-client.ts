/** The client's reads over the node's HTTP routes, so that the page composes changes with the code of the commands. */
import { CountersignError } from '../base/errors.js'
import { ignoring } from '../base/failures.js'
import { pushAll } from '../base/lists.js'
import { notAfterBy } from '../client/api/in-browser.js'
import type { Read } from '../client/api/index.js'
import type { ClusterReads } from '../client/changes/index.js'
import type { StandingList } from '../domain/queries/index.js'
import type { Exposures, FoundCopies } from '../domain/secrets/index.js'
import type {
  ChangeAnswer,
  ChangesView,
  CurrentAnswer,
  EntriesAnswer,
  HistoryAnswer,
} from '../server/api/status-port/index.js'
import { changeIn, changePath } from './changes/open-answer.js'
import { fetchJson } from './http.js'
import { routeWith } from './routes.js'
import { valueIn } from './settled.js'
import { currentLogTimeMs, currentRevision } from './store.js'

/** The most items that each route lists at once. */
const pageSizes = { entries: 200, writes: 100, changes: 200 } as const

export const readRoute = async <T>(route: string): Promise<T> => valueIn(await fetchJson<T>(route))

/** It always reads the latest write, as the reader `tree` does. */
export const nodeClient: ClusterReads = {
  async get(path) {
    const { entry, revision } = await readRoute<CurrentAnswer>(
      routeWith('/values/current', { path }),
    )
    if (entry !== null) return { value: entry, revision }
    throw new CountersignError('UNKNOWN_PATH', `Nothing is set at ${path}.`)
  },
  async list(prefix, options = {}) {
    const under = await allPages(options.limit, pageSizes.entries, (limit, after) =>
      readRoute<EntriesAnswer>(routeWith('/values/entries', { prefix, after, limit })),
    )
    // Without its slash, a prefix also means the path itself.
    const own = prefix.endsWith('/')
      ? undefined
      : await nodeClient.get(prefix).catch(ignoring('UNKNOWN_PATH'))
    return own ? { ...under, value: [own.value, ...under.value].slice(0, options.limit) } : under
  },
  history: (path, query = {}) =>
    allPages(query.limit, pageSizes.writes, async (limit, before = query.before) => {
      const route = routeWith('/values/history', { path, limit, before })
      const { writes, next } = await readRoute<HistoryAnswer>(route)
      return { items: writes, next }
    }),
  async getChange(changeId, { asker } = {}) {
    const { change, revision } = await readRoute<ChangeAnswer>(changePath(changeId, asker))
    return { value: changeIn(change), revision }
  },
  listChanges: ({ prefix, author, idPrefix: id, states, limit: most } = {}) =>
    allPages(most, pageSizes.changes, async (limit, before) => {
      const state = states?.join().toLowerCase()
      const route = routeWith('/changes', { prefix, author, id, state, limit, before })
      const { changes, next } = await readRoute<ChangesView>(route)
      return { items: changes, next }
    }),
  async listStanding() {
    const value = await readRoute<StandingList>('/standing')
    return { value, revision: currentRevision() }
  },
  async listExposures(prefix, { withKeyFolders = false } = {}) {
    const route = routeWith('/secrets/exposures', {
      prefix,
      withKeyFolders: String(withKeyFolders),
    })
    return { value: await readRoute<Exposures>(route), revision: currentRevision() }
  },
  async findCopies(changeId, { before } = {}) {
    const route = routeWith('/secrets/copies', { changeId, before })
    return { value: await readRoute<FoundCopies>(route), revision: currentRevision() }
  },
  notAfter: () => Promise.resolve(notAfterBy(Date.now(), currentLogTimeMs())),
}

type Cursor = string | number

async function allPages<T>(
  limit: number | undefined,
  pageSize: number,
  readPage: (
    limit: number,
    cursor?: Cursor,
  ) => Promise<{ readonly items: readonly T[]; readonly next: Cursor | null }>,
): Promise<Read<readonly T[]>> {
  const value: T[] = []
  const most = limit ?? Infinity
  const revision = currentRevision()
  for (let cursor: Cursor | undefined; ;) {
    const { items, next } = await readPage(Math.min(most - value.length, pageSize), cursor)
    pushAll(value, items)
    if (next === null || value.length >= most) return { value, revision }
    cursor = next
  }
}
