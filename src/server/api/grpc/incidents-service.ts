import type { UntypedServiceImplementation } from '@grpc/grpc-js'
import { CountersignError } from '../../../base/errors.js'
import type { ConfigReads, NodePort } from '../../node/ports/index.js'
import { incidentsMethods } from '../../../wire/index.js'
import { answerIncidents } from '../answers/index.js'
import { readInSlices, timelinePage } from '../reading/index.js'
import type { Fleet } from '../replicas/index.js'
import * as fields from './fields.js'
import { unary, type ServiceContext } from './handlers.js'

const defaultLimit = 100

export function incidentsService(
  context: ServiceContext & { readonly units: Fleet },
  node: Pick<NodePort, 'read'>,
): UntypedServiceImplementation {
  const { incidents } = context.units
  return {
    list: unary(context, incidentsMethods.list, async (request, caller) => {
      const limit = fields.limit(request.limit, defaultLimit)
      const before = request.before === 0 ? {} : { before: request.before }
      const how = { consistency: fields.consistency(request), caller }
      const list = await answerIncidents({ node, units: context.units }, how, { limit, ...before })
      return { ...list, next: list.next ?? 0 }
    }),
    timeline: unary(context, incidentsMethods.timeline, async (request, caller) => {
      const query = {
        prefix: fields.prefix(request.prefix || '/'),
        from: request.from,
        limit: fields.limit(request.limit, defaultLimit),
        ...(request.before !== 0 && { before: request.before }),
      }
      const how = { consistency: fields.consistency(request), caller }
      const { value, firstRevision: revision } = await readInSlices(
        node,
        how,
        (now: () => ConfigReads) => timelinePage(now, query),
      )
      return { ...value, revision }
    }),
    get: unary(context, incidentsMethods.get, async (request) => {
      const id = fields.changeId(request.changeId)
      const { value, revision } = await node.read(fields.consistency(request), (reads) =>
        reads.incident(id),
      )
      if (value !== undefined) return { incident: incidents.current(value), revision }
      const message = `The change ${id} was not blamed or rolled back.`
      throw new CountersignError('UNKNOWN_INCIDENT', message, { details: { changeId: id } })
    }),
  }
}
