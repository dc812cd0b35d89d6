/** `GET /standing`. It shows values, so it admits only callers that may read the configuration on this port. */
import type { FastifyInstance } from 'fastify'
import type { Steps } from '../../../base/steps.js'
import type { ConfigCallers } from '../../node/config/index.js'
import type { ConfigReads } from '../../node/ports/index.js'
import { admit, Encoded, readFor, sendJson } from '../http/index.js'
import { listStanding, readInSlices, type ViewClock } from '../reading/index.js'
import { operations } from './operations.js'
import type { ReaderOf } from './page-reader.js'

export function addStandingRoute(
  server: FastifyInstance,
  readers: { readonly of: ReaderOf; readonly callers: ConfigCallers },
  clock: () => ViewClock,
): void {
  server.get('/standing', { config: operations.standing }, async (request, reply) => {
    admit(request, readers.callers)
    const { value, firstRevision: revision } = await readInSlices(
      readers.of(request).node,
      readFor(reply),
      function* (now: () => ConfigReads) {
        const { approvals, temporary } = yield* listStanding(now, clock().nowMs)
        return { approvals: yield* encode(approvals), temporary: yield* encode(temporary) }
      },
    )
    return sendJson(reply, { ...value, revision })
  })
}

function* encode(rows: readonly object[]): Steps<Encoded> {
  const items: Buffer[] = []
  for (const row of rows) {
    items.push(Buffer.from(JSON.stringify(row)))
    yield 0
  }
  return new Encoded(items)
}
