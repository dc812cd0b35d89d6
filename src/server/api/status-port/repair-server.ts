/** The status endpoint while a node repairs its log. It serves only the repair's progress and its metrics. */
import Fastify, { type FastifyInstance } from 'fastify'
import { CountersignError } from '../../../base/errors.js'
import type { RepairFacts } from '../../node/ports/index.js'
import {
  addProbes,
  addSecurityHeaders,
  answerError,
  described,
  limitJsonBodies,
  listenOn,
  metricsOperation,
  statusOperation,
} from '../http/index.js'
import { bodyBytesMax, connectionsMax, requestTimeoutMs } from './limits.js'
import { createRepairMetrics } from '../metrics/index.js'
import type { StatusServer } from './server.js'
import { repairStatus } from './status-schemas.js'

interface RepairStatusOptions {
  /** host:port; port 0 takes a free one. */
  readonly listen: string
  readonly nodeId: string
  readonly facts: () => RepairFacts
}

/** Starts listening. Throws CONFIG_INVALID if the address cannot be used. */
export async function startRepairStatus(options: RepairStatusOptions): Promise<StatusServer> {
  const server = createRepairServer(options)
  const url = await listenOn(server, options.listen, 'status')
  return { url, close: () => server.close() }
}

export function createRepairServer({ nodeId, facts }: RepairStatusOptions): FastifyInstance {
  const server = Fastify({
    bodyLimit: bodyBytesMax,
    requestTimeout: requestTimeoutMs,
    forceCloseConnections: true,
  })
  server.server.maxConnections = connectionsMax
  addSecurityHeaders(server)
  limitJsonBodies(server)
  const whyNotReady = (): CountersignError => {
    const [damage] = facts().damages
    const what = damage === undefined ? '' : `: ${damage.file}, ${damage.key}`
    const message = `The node is repairing its log from the other nodes${what}. GET /status shows the progress.`
    return new CountersignError('NODE_STARTING', message)
  }
  addProbes(server, { isReady: () => false, whyNotReady })
  const text = `${nodeId} is repairing its log.`
  const reasons = [{ kind: 'repairing', text, detail: 'Keep the other nodes running.' }]
  server.get('/status', { config: described(statusOperation(repairStatus)) }, () => ({
    verdict: { state: 'unavailable', summary: text, reasons },
    node: { id: nodeId, ready: false },
    state: 'repairing',
    ...facts(),
  }))
  const metrics = createRepairMetrics(facts)
  server.get('/metrics', { config: described(metricsOperation) }, async (_request, reply) =>
    reply.type(metrics.contentType).send(await metrics.text()),
  )
  server.addHook('onClose', (_server, done) => {
    metrics.close()
    done()
  })
  server.setNotFoundHandler((_request, reply) => answerError(reply, whyNotReady()))
  return server
}
