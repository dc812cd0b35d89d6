import type { UntypedServiceImplementation } from '@grpc/grpc-js'
import { limits } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { trialsMethods, troubledTrialsMax, type LeaseRequest } from '../../../wire/index.js'
import type { ReaderIdentity } from '../access/index.js'
import type { TrialDispatcher } from '../trials/index.js'
import * as fields from './fields.js'
import { unary, type ServiceContext } from './handlers.js'

export function trialsService(
  context: ServiceContext,
  trials: TrialDispatcher,
  reader: ReaderIdentity,
): UntypedServiceImplementation {
  return {
    lease: unary(context, trialsMethods.lease, async (request, caller) => {
      if (reader.person === null) {
        const problem = reader.notCounted()
        const message =
          problem === null ? 'Only a service can ask for its trials.' : `${problem.why}.`
        throw new CountersignError('TOKEN_NEEDED', message, { details: { ...problem } })
      }
      checkFields(request)
      return trials.lease(reader.person, request, caller)
    }),
  }
}

function checkFields({ unit = '', program, reads, trying, troubled = [] }: LeaseRequest): void {
  fields.optionalId(unit, 'unit')
  fields.id(program, 'program')
  fields.atMost(reads, limits.checkReadsMax, 'reads').forEach(fields.prefix)
  fields.atMost(troubled, troubledTrialsMax, 'troubled').forEach(fields.changeId)
  if (trying !== undefined) fields.changeId(trying.changeId)
}
