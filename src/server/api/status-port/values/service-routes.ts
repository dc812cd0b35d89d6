/** `GET /services` and `GET /service`. They show values, so they admit only callers that may read the configuration here. */
import type { FastifyInstance } from 'fastify'
import type { ConfigCallers } from '../../../node/config/index.js'
import type { ReplicasPort } from '../../../node/ports/index.js'
import type { ServiceQuery } from '../../../../domain/queries/index.js'
import { answerService, answerServices } from '../../answers/index.js'
import { admit, Encoded, readFor, sendJson } from '../../http/index.js'
import type { ViewClock } from '../../reading/index.js'
import { operations } from '../operations.js'
import type { ReaderOf } from '../page/page-reader.js'

const querystring = {
  type: 'object',
  required: ['name'],
  properties: { name: { type: 'string' }, unit: { type: 'string' } },
} as const

export function addServiceViewRoutes(
  server: FastifyInstance,
  readers: { readonly of: ReaderOf; readonly callers: ConfigCallers },
  units: ReplicasPort,
  clock: () => ViewClock,
): void {
  const wallMs = (): number => clock().nowMs
  server.get('/services', { config: operations.services }, async (request, reply) => {
    admit(request, readers.callers)
    const source = { node: readers.of(request).node, units, wallMs }
    const list = await answerServices(source, readFor(reply), (row) =>
      Buffer.from(JSON.stringify(row)),
    )
    return sendJson(reply, { ...list, services: new Encoded(list.services) })
  })
  server.get<{ Querystring: ServiceQuery }>(
    '/service',
    { schema: { querystring }, config: operations.service },
    async (request, reply) => {
      admit(request, readers.callers)
      const source = { node: readers.of(request).node, units, wallMs }
      return answerService(source, readFor(reply), request.query)
    },
  )
}
