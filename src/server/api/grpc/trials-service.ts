import type { UntypedServiceImplementation } from '@grpc/grpc-js'
import { limits, type Id } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { simulatedRulesMax } from '../../../domain/flags/index.js'
import { trialsMethods, troubledTrialsMax, type LeaseRequest } from '../../../wire/index.js'
import type { ReaderIdentity } from '../access/index.js'
import type { Simulations, TrialDispatcher } from '../trials/index.js'
import * as fields from './fields.js'
import { unary, type ServiceContext } from './handlers.js'

export function trialsService(
  context: ServiceContext,
  { trials, simulations }: { readonly trials: TrialDispatcher; readonly simulations: Simulations },
  reader: ReaderIdentity,
): UntypedServiceImplementation {
  return {
    lease: unary(context, trialsMethods.lease, async (request, caller) => {
      const service = serviceOf(reader)
      checkFields(request)
      return trials.lease(service, request, caller)
    }),
    simulate: unary(context, trialsMethods.simulate, async (request, caller) => {
      const service = serviceOf(reader)
      if (reader.hasTrialKey)
        throw new CountersignError('KEY_USE', 'A trial key cannot simulate flags.')
      fields.id(request.unit, 'unit')
      fields.atMost(request.folders, limits.reportReadsMax, 'folders').forEach(fields.prefix)
      fields.atMost(request.answer?.flag.rules ?? [], simulatedRulesMax, 'rules')
      return simulations.ask(service, request, caller)
    }),
  }
}

function serviceOf(reader: ReaderIdentity): Id {
  if (reader.person !== null) return reader.person
  const problem = reader.notCounted()
  const message = problem === null ? 'Only a service can ask for its trials.' : `${problem.why}.`
  throw new CountersignError('TOKEN_NEEDED', message, { details: { ...problem } })
}

function checkFields({ unit = '', program, reads, trying, troubled = [] }: LeaseRequest): void {
  fields.optionalId(unit, 'unit')
  fields.id(program, 'program')
  fields.atMost(reads, limits.checkReadsMax, 'reads').forEach(fields.prefix)
  fields.atMost(troubled, troubledTrialsMax, 'troubled').forEach(fields.changeId)
  if (trying !== undefined) fields.changeId(trying.changeId)
}
