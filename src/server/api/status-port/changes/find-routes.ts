import type { FastifyInstance } from 'fastify'
import type { Steps } from '../../../../base/steps.js'
import { deploymentLimits, deploymentsPrefix } from '../../../../domain/deployments/index.js'
import type { ConfigCallers } from '../../../node/config/index.js'
import type { ConfigReads } from '../../../node/ports/index.js'
import type { ChangeSearch } from '../../../../domain/queries/index.js'
import type { AccessReads } from '../../access/index.js'
import { admit, readFor, withQuery, type RouteRow } from '../../http/index.js'
import { differenceOf, readInSlices, readPaced, type ViewClock } from '../../reading/index.js'
import { behindOf, changeFilters, cursorOf, cursorSchema, statesIn } from './change-filters.js'
import { changeRows, searchInSteps, type RelatedAnswer, type SearchAnswer } from './changes-view.js'
import { deploymentsView, type DeploymentsAnswer } from './deployments-view.js'
import type { RollbacksAnswer } from '../incidents/incident-view.js'
import { rollbackNoticeMs, rollbacksShownMax, searchLengthMax } from '../limits.js'
import { operations } from '../operations.js'
import type { ReaderOf } from '../page/page-reader.js'
import { waitingView } from './waiting-view.js'

export const findRoutes: readonly RouteRow[] = [
  {
    path: '/search',
    what: 'changes by title, path, value, person or id; query: q, from, to, state, prefix, author, order, limit, cursor',
  },
  { path: '/waiting', what: 'open changes, the most urgent first; query: person, limit' },
  {
    path: '/rollbacks',
    what: 'what was rolled back in the last hours, and why; query: path, change',
  },
  { path: '/related', what: 'what has become of a change or a value; query: change or path' },
  {
    path: '/deployments',
    what: 'approved deployments, for callers with read access; query: target, q, from, to, author, limit, cursor',
  },
]

interface SearchQuery {
  readonly limit: number
  readonly q?: string
  /** Milliseconds since the epoch. */
  readonly from?: number
  readonly to?: number
  /** The date as the user typed it. A change whose title contains this text also matches. */
  readonly dated?: string
  readonly state?: string
  readonly prefix?: string
  readonly author?: string
  readonly order?: 'opened' | 'decided'
  readonly cursor?: string
}

const moment = {
  description: 'Milliseconds since the Unix epoch.',
  type: 'integer',
  minimum: 0,
  maximum: Number.MAX_SAFE_INTEGER,
} as const

const changeId = { type: 'string', pattern: '^[0-9a-f]{32}$' } as const

const searching = {
  limit: changeFilters.limit,
  author: changeFilters.author,
  q: { type: 'string', maxLength: searchLengthMax },
  from: moment,
  to: moment,
  dated: { type: 'string', minLength: 1, maxLength: searchLengthMax },
  cursor: cursorSchema,
} as const

export function addFindRoutes(
  server: FastifyInstance,
  readerOf: ReaderOf,
  clock: () => ViewClock,
): void {
  server.get<{ Querystring: SearchQuery }>(
    '/search',
    withQuery(operations.search, {
      ...changeFilters,
      ...searching,
      order: { type: 'string', enum: ['opened', 'decided'] },
    }),
    async (request, reply): Promise<SearchAnswer> => {
      const { node } = readerOf(request)
      const search = searchOf(node, request.query)
      const { value, firstRevision: revision } = await readInSlices(
        node,
        readFor(reply),
        (now: () => ConfigReads) => found(now, search),
      )
      return { ...value, revision }
    },
  )
  server.get<{ Querystring: { person?: string; limit: number } }>(
    '/waiting',
    withQuery(operations.waiting, { limit: changeFilters.limit, person: changeFilters.author }),
    (request, reply) =>
      waitingView(readerOf(request), { ...request.query, ...readFor(reply) }, clock().nowMs),
  )
  server.get<{ Querystring: { path?: string; change?: string } }>(
    '/rollbacks',
    withQuery(operations.rollbacks, {
      path: changeFilters.prefix,
      change: changeId,
    }),
    async (request): Promise<RollbacksAnswer> => {
      const { node } = readerOf(request)
      const { change, ...where } = request.query
      // A query by change id has no time limit.
      const which =
        change === undefined ? { since: clock().nowMs - rollbackNoticeMs } : { changeId: change }
      const { value, revision } = await node.read('local', (reads) =>
        reads.rollbacks({ ...which, ...where, limit: rollbacksShownMax }),
      )
      return { rollbacks: value, revision }
    },
  )
  server.get<{ Querystring: { path?: string; change?: string } }>(
    '/related',
    withQuery(operations.related, { path: changeFilters.prefix, change: changeId }),
    async (request, reply): Promise<RelatedAnswer> => {
      const { path = '/', change } = request.query
      const to = change === undefined ? { path } : { changeId: change }
      const { value, revision } = await readPaced(
        readerOf(request).node,
        readFor(reply),
        (reads: ConfigReads) => reads.related(to),
      )
      return { related: value, revision }
    },
  )
}

/** This route shows values, so it admits only callers that may read the configuration on this port. */
export function addDeploymentsRoute(
  server: FastifyInstance,
  readerOf: ReaderOf,
  callers: ConfigCallers,
): void {
  const target = { type: 'string', maxLength: deploymentLimits.targetBytesMax } as const
  server.get<{ Querystring: SearchQuery & { readonly target?: string } }>(
    '/deployments',
    withQuery(operations.deployments, { ...searching, target }),
    async (request, reply): Promise<DeploymentsAnswer> => {
      admit(request, callers)
      const { node } = readerOf(request)
      const { target: under = '', ...query } = request.query
      const prefix = `${deploymentsPrefix}${under}`.replace(/\/?$/, '/')
      const search = { ...searchOf(node, query), prefix }
      const isWhole = query.cursor === undefined && (query.q ?? '').trim() === ''
      const { value, firstRevision: revision } = await readInSlices(
        node,
        readFor(reply),
        (now: () => ConfigReads) => deploymentsView(now, search, isWhole),
      )
      return { ...value, revision }
    },
  )
}

function searchOf(node: AccessReads, query: SearchQuery): ChangeSearch {
  const { q = '', from, to, dated, state, cursor, ...rest } = query
  const during = {
    from: from ?? 0,
    to: to ?? Infinity,
    ...(dated !== undefined && { text: dated }),
  }
  return {
    ...rest,
    ...statesIn(node, state),
    ...behindOf(cursor),
    ...((from ?? to) !== undefined && { during }),
    words: q.split(/\s+/).filter((word) => word !== ''),
  }
}

function* found(
  now: () => ConfigReads,
  search: ChangeSearch,
): Steps<Omit<SearchAnswer, 'revision'>> {
  const { changeIds, next, searched } = yield* searchInSteps(now, {
    ...search,
    differenceOf: (change) => differenceOf(now(), change),
  })
  return { changes: yield* changeRows(now, changeIds), next: cursorOf(next), searched }
}
