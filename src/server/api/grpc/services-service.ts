import type { UntypedServiceImplementation } from '@grpc/grpc-js'
import type { ReplicasPort } from '../../node/ports/index.js'
import { servicesMethods } from '../../../wire/index.js'
import type { AccessReads } from '../access/index.js'
import { answerService, answerServices } from '../answers/index.js'
import * as fields from './fields.js'
import { joined, unary, type ServiceContext } from './handlers.js'

const emptyList = { environments: [], services: [], total: 0, revision: 0 }

export function servicesService(
  context: ServiceContext & { readonly units: ReplicasPort },
  node: AccessReads,
): UntypedServiceImplementation {
  const source = { node, units: context.units, wallMs: context.wallMs }
  const { encode } = servicesMethods.list.response
  return {
    list: unary(context, servicesMethods.list, async (request, caller) => {
      const how = { consistency: fields.consistency(request), caller }
      const list = await answerServices(source, how, (row) =>
        encode({ ...emptyList, services: [row] }),
      )
      return joined([...list.services, encode({ ...list, services: [] })])
    }),
    get: unary(context, servicesMethods.get, (request, caller) =>
      answerService(source, { consistency: fields.consistency(request), caller }, request),
    ),
  }
}
