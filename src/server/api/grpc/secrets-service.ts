import type { UntypedServiceImplementation } from '@grpc/grpc-js'
import { secretsMethods } from '../../../wire/index.js'
import type { AccessReads } from '../access/index.js'
import { answerCopies, answerExposures } from '../answers/index.js'
import * as fields from './fields.js'
import { unary, type ServiceContext } from './handlers.js'

export function secretsService(
  context: ServiceContext,
  node: AccessReads,
): UntypedServiceImplementation {
  return {
    listExposures: unary(context, secretsMethods.listExposures, (request, caller) => {
      const query = { ...request, prefix: fields.prefix(request.prefix) }
      return answerExposures(node, { consistency: fields.consistency(request), caller }, query)
    }),
    findCopies: unary(context, secretsMethods.findCopies, (request, caller) => {
      const changeId = fields.changeId(request.changeId)
      const query = { changeId, before: request.before === 0 ? undefined : request.before }
      return answerCopies(node, { consistency: fields.consistency(request), caller }, query)
    }),
  }
}
