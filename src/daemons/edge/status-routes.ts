/** The probe, status and metrics routes of a daemon that follows the cluster with a copy of its configuration. */
import type { FastifyInstance } from 'fastify'
import type { Registry } from 'prom-client'
import { CountersignError } from '../../base/errors.js'
import { answerError } from '../../server/http/index.js'
import type { CopyStatus } from './copy.js'

interface StatusRoutes {
  readonly status: () => CopyStatus
  readonly metrics: Registry
  /** What `/readyz` answers while the copy cannot advance, and while it is still loading. */
  readonly notReady: { readonly stuck: string; readonly loading: string }
}

export function addStatusRoutes(
  server: FastifyInstance,
  { status, metrics, notReady }: StatusRoutes,
): void {
  server.get('/healthz', () => ({ status: 'ok' }))
  server.get('/readyz', (_request, reply) => {
    const { ready, viewAgeMs, stuck } = status()
    if (ready) return { ready, viewAgeMs }
    const message = stuck ? `${notReady.stuck} ${stuck.message}` : notReady.loading
    return answerError(reply, new CountersignError('NODE_STARTING', message))
  })
  server.get('/status', status)
  server.get('/metrics', async (_request, reply) =>
    reply.type(metrics.contentType).send(await metrics.metrics()),
  )
}
