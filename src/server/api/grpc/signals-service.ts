import type { UntypedServiceImplementation } from '@grpc/grpc-js'
import { CountersignError } from '../../../base/errors.js'
import type { ResponsePort, MetricsPort } from '../../node/ports/index.js'
import type { AccessReads } from '../access/index.js'
import { metricsMethods } from '../../../wire/index.js'
import * as fields from './fields.js'
import { unary, type ServiceContext } from './handlers.js'

export function metricsService(
  context: ServiceContext,
  node: Pick<AccessReads, 'status' | 'refuseOutsider'>,
  metrics: MetricsPort,
  response: ResponsePort | undefined,
): UntypedServiceImplementation {
  const { gate } = context
  return {
    list: unary(context, metricsMethods.list, ({ name, samples }) => {
      node.refuseOutsider()
      const matching = metrics.list().filter((one) => name === '' || one.name === name)
      if (name !== '' && matching.length === 0) {
        throw new CountersignError('UNKNOWN_SIGNAL', `There is no metric ${name}.`)
      }
      // The history of all signals would not fit into one response.
      const count = name === '' ? 1 : fields.limit(samples, 1)
      const comparisons = response?.facts().comparisons ?? []
      return Promise.resolve({
        nodeId: node.status().nodeId,
        nowMs: context.wallMs(),
        // The codec sends only the fields that the message declares.
        signals: matching.map((one) => ({
          ...one,
          alert: one.alert?.why ?? '',
          alertSince: one.alert?.since ?? 0,
          sources: one.sources.map((source) => ({
            ...source,
            units: source.units ?? 0,
            samples: metrics
              .samplesOf(one.name, source.id, 0, Number.MAX_SAFE_INTEGER)
              .slice(-count),
          })),
          comparisons: comparisons.filter(({ signal }) => signal === one.name),
        })),
      })
    }),
    post: unary(context, metricsMethods.post, async (envelope) => {
      gate.admitSigner(envelope.keyId)
      try {
        return await metrics.post(envelope)
      } catch (thrown) {
        gate.signedRefusal(envelope.keyId, CountersignError.from(thrown).code)
        throw thrown
      }
    }),
  }
}
