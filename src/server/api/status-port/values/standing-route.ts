/** `GET /standing`. It shows values, so it admits only callers that may read the configuration on this port. */
import type { FastifyInstance } from 'fastify'
import type { ConfigCallers } from '../../../node/config/index.js'
import { answerStanding } from '../../answers/index.js'
import { admit, Encoded, readFor, sendJson } from '../../http/index.js'
import type { ViewClock } from '../../reading/index.js'
import { operations } from '../operations.js'
import type { ReaderOf } from '../page/page-reader.js'

export function addStandingRoute(
  server: FastifyInstance,
  readers: { readonly of: ReaderOf; readonly callers: ConfigCallers },
  clock: () => ViewClock,
): void {
  server.get('/standing', { config: operations.standing }, async (request, reply) => {
    admit(request, readers.callers)
    const { approvals, temporary, revision } = await answerStanding(
      { node: readers.of(request).node, wallMs: () => clock().nowMs },
      readFor(reply),
      { approval: encode, temporary: encode },
    )
    return sendJson(reply, {
      approvals: new Encoded(approvals),
      temporary: new Encoded(temporary),
      revision,
    })
  })
}

const encode = (row: object): Buffer => Buffer.from(JSON.stringify(row))
