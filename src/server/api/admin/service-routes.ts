/** `GET /services` and `GET /service`. They show values, so they admit only callers that may read the configuration here. */
import type { FastifyInstance } from 'fastify'
import type { ConfigCallers } from '../../node/config/index.js'
import type { ConfigReads, UnitsPort } from '../../node/ports/index.js'
import type { ServiceQuery } from '../../../domain/queries/index.js'
import { admit, Encoded, readFor, sendJson } from '../http/index.js'
import { readFewAtOnce, type ViewClock } from '../reading/index.js'
import { getService, listServices } from '../reports/index.js'
import { operations } from './operations.js'
import type { ReaderOf } from './page-reader.js'

const querystring = {
  type: 'object',
  required: ['name'],
  properties: { name: { type: 'string' }, unit: { type: 'string' } },
} as const

export function addServiceViewRoutes(
  server: FastifyInstance,
  readers: { readonly of: ReaderOf; readonly callers: ConfigCallers },
  units: UnitsPort,
  clock: () => ViewClock,
): void {
  server.get('/services', { config: operations.services }, async (request, reply) => {
    admit(request, readers.callers)
    const { node } = readers.of(request)
    const { value, revision } = await readFewAtOnce(
      node,
      readFor(reply),
      (now: () => ConfigReads) => {
        const asked = { nowMs: clock().nowMs, seesAll: node.filter().seesAllOf('/') }
        return listServices(now, units, asked, (row) => Buffer.from(JSON.stringify(row)))
      },
    )
    return sendJson(reply, { ...value, services: new Encoded(value.services), revision })
  })
  server.get<{ Querystring: ServiceQuery }>(
    '/service',
    { schema: { querystring }, config: operations.service },
    async (request, reply) => {
      admit(request, readers.callers)
      const { value, revision } = await readFewAtOnce(
        readers.of(request).node,
        readFor(reply),
        (now: () => ConfigReads) => getService(now, units, clock().nowMs, request.query),
      )
      return { ...value, revision }
    },
  )
}
