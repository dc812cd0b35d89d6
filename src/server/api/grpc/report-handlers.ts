/** The methods of `Config` about what replicas have applied. */
import type { UntypedServiceImplementation } from '@grpc/grpc-js'
import { limits } from '../../../core/approval/index.js'
import { isLoopback } from '../../../base/address.js'
import { CountersignError } from '../../../base/errors.js'
import { configMethods } from '../../../wire/index.js'
import type { AccessReads, ReaderIdentity } from '../access/index.js'
import { answerAdoptions } from '../answers/index.js'
import type { Fleet, ReportIntake } from '../replicas/index.js'
import * as fields from './fields.js'
import { addressOf, unary, type ServiceContext } from './handlers.js'

export interface ReportContext extends ServiceContext {
  readonly reader: ReaderIdentity
  readonly reports: ReportIntake | undefined
}

/** A node as one reader may see it, and its replicas. */
export interface AdoptionSource {
  readonly node: AccessReads
  readonly units: Fleet
}

/** An edge has no `source`. */
export function reportHandlers(
  context: ReportContext,
  source: AdoptionSource | undefined,
): UntypedServiceImplementation {
  const { reader, reports } = context
  return {
    report: unary(context, configMethods.report, async (request, { peer }) => {
      if (reports === undefined) throw askANode('takes no reports of replicas')
      if ('envelope' in request) await reports.signed(request.envelope)
      else await reports.plain(request, { reader, isLocal: isLoopback(addressOf(peer)) })
      return {}
    }),
    turn: unary(context, configMethods.turn, async (request) => {
      if (reports === undefined) throw askANode('takes no reports of replicas')
      if (request.reads.length > limits.reportReadsMax) {
        const message = `A replica reads at most ${limits.reportReadsMax} prefixes and paths.`
        throw new CountersignError('INPUT_INVALID', message, { details: { field: 'reads' } })
      }
      return reports.turn({ ...request, reads: request.reads.map(pathOrPrefix) }, reader)
    }),
    adoption: unary(context, configMethods.adoption, async (request, caller) => {
      if (source === undefined) throw askANode('does not know all replicas. Ask a node')
      const query = {
        changeIds: request.changeIds.map(fields.changeId),
        paths: request.paths.map(pathOrPrefix),
      }
      return answerAdoptions(source, { consistency: fields.consistency(request), caller }, query)
    }),
  }
}

const pathOrPrefix = (given: string): string =>
  (given.endsWith('/') ? fields.prefix : fields.path)(given)

function askANode(what: string): CountersignError {
  return new CountersignError('ASK_A_NODE', `This server ${what}.`)
}
