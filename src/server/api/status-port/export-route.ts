/** A node takes OpenTelemetry metrics from those who have the token of a source. */
import type { FastifyInstance } from 'fastify'
import { CountersignError } from '../../../base/errors.js'
import type { MetricsPort } from '../../node/ports/index.js'
import { addExportRoute } from '../http/index.js'
import { exportBytesMax } from './limits.js'
import { operations } from './operations.js'

export function addSourceRoute(server: FastifyInstance, metrics: MetricsPort): void {
  addExportRoute(
    server,
    { config: operations.exportMetrics, bytesMax: exportBytesMax },
    ({ headers }) => {
      const [, token = ''] = /^bearer (\S+)$/i.exec(headers.authorization ?? '') ?? []
      const exporter = metrics.exporter(token)
      if (exporter !== null) return exporter
      const message = 'The token does not match any metric source of this node.'
      throw new CountersignError('TOKEN_UNKNOWN', message)
    },
  )
}
