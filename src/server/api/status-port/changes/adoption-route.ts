import type { FastifyInstance } from 'fastify'
import type { Adoption } from '../../../../domain/rollouts/index.js'
import type { ConfigCallers } from '../../../node/config/index.js'
import { answerAdoptions } from '../../answers/index.js'
import { admit, readFor } from '../../http/index.js'
import type { Fleet } from '../../replicas/index.js'
import { operations } from '../operations.js'
import type { ReaderOf } from '../page/page-reader.js'
import { changeParams } from '../routes.js'

/** A change that is not active has no replicas. That is no error, because the page asks for every change. */
export function addAdoptionRoute(
  server: FastifyInstance,
  readers: { readonly of: ReaderOf; readonly callers: ConfigCallers },
  units: Fleet,
): void {
  server.get<{ Params: { changeId: string } }>(
    '/changes/:changeId/adoption',
    { schema: { params: changeParams }, config: operations.adoption },
    async (request, reply): Promise<Adoption> => {
      admit(request, readers.callers)
      const { changeId } = request.params
      const { node } = readers.of(request)
      const query = { changeIds: [changeId], paths: [] }
      const { adoptions } = await answerAdoptions({ node, units }, readFor(reply), query)
      const counts = { units: 0, reached: 0, applied: 0, failed: 0, states: {}, stragglers: [] }
      return adoptions[0] ?? { changeId, of: 'change', ...counts, isComplete: false }
    },
  )
}
