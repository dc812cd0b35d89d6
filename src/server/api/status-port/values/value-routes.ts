import type { FastifyInstance, FastifyRequest } from 'fastify'
import { isPath, pathAdvice, limits } from '../../../../core/approval/index.js'
import { CountersignError } from '../../../../base/errors.js'
import type { Steps } from '../../../../base/steps.js'
import type { ConfigCallers } from '../../../node/config/index.js'
import type { ConfigReads } from '../../../node/ports/index.js'
import type { EntryView, HistoryView } from '../../../../domain/queries/index.js'
import type { AccessReads } from '../../access/index.js'
import { admit, Encoded, pageOnly, readFor, sendJson, withQuery } from '../../http/index.js'
import { entriesPage, readInSlices, valueAt } from '../../reading/index.js'
import { listFlags, type FlagsAnswer, type FlagsQuery } from './flags-view.js'
import { historyBytesMax, searchTextMax, valuesListedMax, writesListedMax } from '../limits.js'
import type { ReaderOf } from '../page/page-reader.js'
import { browse, bytesOf, search, type ValuesAnswer } from './values-view.js'

export interface CurrentAnswer {
  /** The latest write, even if its rollout has not reached every reader. Null if the path is not set. */
  readonly entry: EntryView | null
  readonly revision: number
}

export interface EntriesAnswer {
  readonly items: readonly EntryView[]
  /** Pass as `after` to get the next page. Null on the last page. */
  readonly next: string | null
}

export interface HistoryAnswer {
  /** Newest first. */
  readonly writes: readonly HistoryView[]
  /** Pass as `before` to get the next page. Null if there is no earlier write. */
  readonly next: number | null
  readonly revision: number
}

/** The extra character is for the trailing slash of a folder. */
const pathSchema = { type: 'string', minLength: 1, maxLength: limits.pathBytesMax + 1 } as const

const listQuery = {
  prefix: { ...pathSchema, default: '/' },
  q: { type: 'string', maxLength: searchTextMax, default: '' },
  in: { enum: ['paths', 'values'], default: 'paths' },
  after: pathSchema,
  limit: { type: 'integer', minimum: 1, maximum: valuesListedMax, default: 50 },
} as const

interface ListQuery {
  readonly prefix: string
  readonly q: string
  readonly in: 'paths' | 'values'
  readonly after?: string
  readonly limit: number
}

const historyQuery = {
  path: pathSchema,
  before: { type: 'integer', minimum: 1, maximum: Number.MAX_SAFE_INTEGER },
  limit: { type: 'integer', minimum: 1, maximum: writesListedMax, default: 20 },
} as const

interface HistoryQuery {
  readonly path: string
  readonly before?: number
  readonly limit: number
}

export function addValueRoutes(
  server: FastifyInstance,
  readerOf: ReaderOf,
  callers: ConfigCallers,
): void {
  const admitted = (request: FastifyRequest): AccessReads => {
    admit(request, callers)
    return readerOf(request).node
  }

  server.get<{ Querystring: ListQuery }>(
    '/values',
    withQuery(pageOnly, listQuery),
    async (request, reply): Promise<ValuesAnswer> => {
      const node = admitted(request)
      const { q, in: within, prefix: given, ...page } = request.query
      const prefix = requirePrefix(given)
      const words = q.toLowerCase().match(/\S+/g) ?? []
      const { value, revision } = await readInSlices(
        node,
        readFor(reply),
        (now: () => ConfigReads) =>
          words.length === 0
            ? browse(now, { prefix, ...page })
            : search(now, { prefix, words, within, ...page }),
      )
      return { ...value, revision }
    },
  )

  server.get<{ Querystring: { readonly path: string } }>(
    '/values/current',
    withQuery(pageOnly, { path: pathSchema }, ['path']),
    async (request, reply): Promise<CurrentAnswer> => {
      const node = admitted(request)
      const path = requirePath(request.query.path)
      const { value, firstRevision: revision } = await readInSlices(
        node,
        readFor(reply),
        (now: () => ConfigReads) => valueAt(now, path, 'tree'),
      )
      return { entry: value ?? null, revision }
    },
  )

  server.get<{ Querystring: Omit<ListQuery, 'q' | 'in'> }>(
    '/values/entries',
    withQuery(pageOnly, { prefix: listQuery.prefix, after: pathSchema, limit: listQuery.limit }),
    async (request, reply): Promise<EntriesAnswer> => {
      const node = admitted(request)
      const prefix = requirePrefix(request.query.prefix)
      const query = { ...request.query, prefix, bytesMax: historyBytesMax, viewer: 'tree' } as const
      const { value } = await readInSlices(node, readFor(reply), (now: () => ConfigReads) =>
        entriesPage(now, query, (item) => ({ item, bytes: bytesOf(item.content) })),
      )
      return value
    },
  )

  server.get<{ Querystring: FlagsQuery }>(
    '/flags',
    withQuery(pageOnly, { q: listQuery.q, page: { type: 'integer', minimum: 1, default: 1 } }),
    async (request, reply): Promise<FlagsAnswer> => {
      const { value } = await readInSlices(
        admitted(request),
        readFor(reply),
        (now: () => ConfigReads) => listFlags(now, request.query),
      )
      return value
    },
  )

  server.get<{ Querystring: HistoryQuery }>(
    '/values/history',
    withQuery(pageOnly, historyQuery, ['path']),
    async (request, reply) => {
      const node = admitted(request)
      const { limit, before = Number.MAX_SAFE_INTEGER } = request.query
      const path = requirePath(request.query.path)
      const { value, firstRevision: revision } = await readInSlices(
        node,
        readFor(reply),
        (now: () => ConfigReads) => history(now, path, { limit, before }),
      )
      return sendJson(reply, { ...value, revision })
    },
  )
}

/** Past writes never change, so the result is consistent with the revision at which the read began. */
function* history(
  now: () => ConfigReads,
  path: string,
  { limit, before }: { readonly limit: number; readonly before: number },
): Steps<{ readonly writes: Encoded; readonly next: number | null }> {
  const writes: Buffer[] = []
  for (let below = before, bytes = 0; ;) {
    const [write] = now().history(path, { limit: 1, before: below })
    if (write === undefined || writes.length === limit || bytes >= historyBytesMax) {
      return { writes: new Encoded(writes), next: write === undefined ? null : below }
    }
    yield 0
    const json = Buffer.from(JSON.stringify(write))
    writes.push(json)
    bytes += bytesOf(write.content)
    below = write.modRevision
    yield json.length
  }
}

function requirePath(text: string): string {
  if (isPath(text)) return text
  throw new CountersignError('INPUT_INVALID', `This is not a path. ${pathAdvice(text)}`)
}

function requirePrefix(given: string): string {
  const prefix = given.endsWith('/') ? given : `${given}/`
  if (prefix !== '/') requirePath(prefix.slice(0, -1))
  return prefix
}
