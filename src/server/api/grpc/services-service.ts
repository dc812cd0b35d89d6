import type { UntypedServiceImplementation } from '@grpc/grpc-js'
import type { ConfigReads, UnitsPort } from '../../node/ports/index.js'
import { servicesMethods } from '../../../wire/index.js'
import type { NodeReads } from '../access/index.js'
import { readFewAtOnce } from '../reading/index.js'
import { getService, listServices } from '../reports/index.js'
import * as fields from './fields.js'
import { joined, unary, type ServiceContext } from './handlers.js'

const emptyList = { environments: [], services: [], total: 0, revision: 0 }

export function servicesService(
  context: ServiceContext & { readonly units: UnitsPort },
  node: NodeReads,
): UntypedServiceImplementation {
  const { units, wallMs } = context
  const { encode } = servicesMethods.list.response
  return {
    list: unary(context, servicesMethods.list, async (request, caller) => {
      const how = { consistency: fields.consistency(request), caller }
      const { value, revision } = await readFewAtOnce(node, how, (now: () => ConfigReads) => {
        const asked = { nowMs: wallMs(), seesAll: node.filter().seesAllOf('/') }
        return listServices(now, units, asked, (row) => encode({ ...emptyList, services: [row] }))
      })
      return joined([...value.services, encode({ ...value, services: [], revision })])
    }),
    get: unary(context, servicesMethods.get, async (request, caller) => {
      const how = { consistency: fields.consistency(request), caller }
      const { value, revision } = await readFewAtOnce(node, how, (now: () => ConfigReads) =>
        getService(now, units, wallMs(), request),
      )
      return { ...value, revision }
    }),
  }
}
