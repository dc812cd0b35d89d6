/** The page's searches for where a secret has been. They tell which values are equal, so they admit only callers that may read values here. */
import type { FastifyInstance } from 'fastify'
import type { ConfigCallers } from '../../../node/config/index.js'
import { answerCopies, answerExposures } from '../../answers/index.js'
import { admit, pageOnly, readFor, withQuery } from '../../http/index.js'
import { changeFilters } from '../changes/change-filters.js'
import type { ReaderOf } from '../page/page-reader.js'

const exposuresQuery = {
  prefix: changeFilters.prefix,
  withKeyFolders: { type: 'boolean' },
} as const
const copiesQuery = {
  changeId: { type: 'string', pattern: '^[0-9a-f]{32}$' },
  before: { type: 'integer', minimum: 1, maximum: Number.MAX_SAFE_INTEGER },
} as const

export function addSecretRoutes(
  server: FastifyInstance,
  readers: { readonly of: ReaderOf; readonly callers: ConfigCallers },
): void {
  server.get<{ Querystring: { readonly prefix?: string; readonly withKeyFolders?: boolean } }>(
    '/secrets/exposures',
    withQuery(pageOnly, exposuresQuery),
    (request, reply) => {
      admit(request, readers.callers)
      const query = { prefix: '/', withKeyFolders: false, ...request.query }
      return answerExposures(readers.of(request).node, readFor(reply), query)
    },
  )
  server.get<{ Querystring: { readonly changeId: string; readonly before?: number } }>(
    '/secrets/copies',
    withQuery(pageOnly, copiesQuery, ['changeId']),
    (request, reply) => {
      admit(request, readers.callers)
      return answerCopies(readers.of(request).node, readFor(reply), request.query)
    },
  )
}
