/** The probe, status and metrics routes of a daemon that follows the cluster with a copy of its configuration. */
import type { FastifyInstance } from 'fastify'
import { Gauge, type Registry } from 'prom-client'
import { CountersignError } from '../../base/errors.js'
import {
  addProbes,
  anyObject,
  described,
  metricsOperation,
  statusOperation,
  type Schema,
} from '../../server/api/http/index.js'
import type { CopyStatus } from './copy.js'

interface StatusRoutes {
  readonly status: () => CopyStatus
  /** Describes the status in the OpenAPI document. */
  readonly schema?: Schema
  readonly metrics: Registry
  /** What `/readyz` answers while the copy cannot advance, and while it is still loading. */
  readonly notReady: { readonly stuck: string; readonly loading: string }
}

export type GaugeRow<Status> = readonly [name: string, help: string, read: (at: Status) => number]

export function addGauges<Status>(
  registry: Registry,
  prefix: string,
  rows: readonly GaugeRow<Status>[],
  status: () => Status,
): void {
  for (const [name, help, read] of rows) {
    new Gauge({
      name: `${prefix}${name}`,
      help,
      registers: [registry],
      collect() {
        this.set(read(status()))
      },
    })
  }
}

export function addStatusRoutes(
  server: FastifyInstance,
  { status, schema = anyObject, metrics, notReady }: StatusRoutes,
): void {
  new Gauge({
    name: 'countersign_reader_fresh',
    help: '1 while an upstream confirms the values. Otherwise 0, with the error code as `why`.',
    labelNames: ['why'],
    registers: [metrics],
    collect() {
      const { isFresh, why } = status().freshness
      this.reset()
      this.set({ why: why?.code ?? '' }, Number(isFresh))
    },
  })
  addProbes(server, {
    // A stale copy stays ready: a probe must not take the last source of values out of service.
    isReady: () => status().ready,
    whileReady() {
      const { viewAgeMs, freshness } = status()
      return { viewAgeMs, freshness }
    },
    whyNotReady() {
      const { stuck, freshness } = status()
      const message = stuck ? `${notReady.stuck} ${stuck.message}` : notReady.loading
      const details = { freshness: { ...freshness } }
      return new CountersignError('NODE_STARTING', message, { details })
    },
  })
  server.get('/status', { config: described(statusOperation(schema)) }, status)
  server.get('/metrics', { config: described(metricsOperation) }, async (_request, reply) =>
    reply.type(metrics.contentType).send(await metrics.metrics()),
  )
}
