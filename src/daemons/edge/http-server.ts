/** The HTTP port of an edge: the configuration, and the edge's status. It has no login. */
import Fastify, { type FastifyInstance } from 'fastify'
import { collectDefaultMetrics, Registry } from 'prom-client'
import { certificatesIn, dayMs, summaryOf, warnDays } from '../../base/certificates.js'
import type { CountersignError } from '../../base/errors.js'
import type { ConfigCallers } from '../../server/node/config/index.js'
import type { ConfigPort } from '../../server/node/ports/index.js'
import type { Callers } from '../../server/api/access/index.js'
import {
  addConfigRoutes,
  addFailures,
  addReportRoute,
  answerOneAtATime,
  answerTlsToo,
  followRequests,
  limitJsonBodies,
  nodeConfigLimits,
  refusePlainHttp,
  requestIdFor,
  addSecurityHeaders,
  type PortIdentity,
  type RouteRow,
} from '../../server/api/http/index.js'
import type { Guests, ReportIntake } from '../../server/api/replicas/index.js'
import { requestTimeoutMs, watchersMax } from './limits.js'
import { addStatusRoutes, addGauges, type GaugeRow } from './status-routes.js'
import { edgeStatus, type EdgeStatus } from './status-view.js'

export type { EdgeStatus }

const routes: readonly RouteRow[] = [
  {
    path: '/config/<path>',
    what: 'the value at a path, or with a trailing "/" all values under it; also as Server-Sent Events',
  },
  { path: '/reports', what: 'POST: which index replicas have applied' },
  { path: '/healthz', what: '200 while the process is running' },
  {
    path: '/readyz',
    what: '200 once the edge has the full configuration, however old; 503 before, and while it cannot follow',
  },
  { path: '/status', what: 'the upstream of the edge, the age of its data, and its alarms' },
  { path: '/metrics', what: 'metrics in the Prometheus text format' },
]

/** Returns the reader limit. It leaves spare connections, so that further readers can be answered with BUSY. */
export const readersWithin = (connectionsMax: number): number =>
  Math.min(watchersMax, Math.floor(connectionsMax * 0.9))

export function createEdgeServer(options: {
  readonly source: ConfigPort
  readonly callers: ConfigCallers
  readonly access: Callers
  readonly reports: ReportIntake
  readonly guests?: Guests
  readonly status: () => EdgeStatus
  readonly unexpected: (error: CountersignError) => void
  readonly connectionsMax: number
  /** If absent, the port answers only plain HTTP. */
  readonly tls?: PortIdentity | undefined
}): FastifyInstance {
  const { source, access, callers, reports, status, connectionsMax } = options
  const server = Fastify({
    genReqId: requestIdFor,
    bodyLimit: 1024,
    requestTimeout: requestTimeoutMs,
    forceCloseConnections: true,
    http: { headersTimeout: requestTimeoutMs, maxHeaderSize: 8192 },
    ajv: { customOptions: { removeAdditional: false } },
  })
  server.server.maxConnections = connectionsMax
  answerOneAtATime(server)
  followRequests(server)
  addSecurityHeaders(server)
  if (options.tls !== undefined) answerTlsToo(server, options.tls)
  const remedy =
    options.tls === undefined
      ? 'Start the edge with --grpc, --certificate and --certificate-key. Then use https on this port.'
      : "Use https on the same port, and trust the cluster's ca.pem."
  refusePlainHttp(server, source.present, remedy)
  limitJsonBodies(server)
  const limits = { ...nodeConfigLimits, readersMax: readersWithin(connectionsMax) }
  const shared = { access, callers, reports, remedy: 'start it with --open' }
  const config = addConfigRoutes(server, { ...shared, source, limits, guests: options.guests })
  addReportRoute(server, shared)
  server.addHook('preClose', (done) => {
    config.close()
    done()
  })
  const metrics = createEdgeMetrics(status)
  const notReady = {
    stuck: 'This edge cannot follow the cluster.',
    loading: 'This edge does not have the full configuration yet.',
  }
  addStatusRoutes(server, { status, schema: edgeStatus, metrics, notReady })
  addFailures(server, routes, options.unexpected)
  return server
}

export function certificateOf(pem: Uint8Array | string, nowMs: number): EdgeStatus['certificate'] {
  const [own] = certificatesIn(typeof pem === 'string' ? pem : new TextDecoder().decode(pem))
  if (own === undefined) return null
  const { endsAtMs } = summaryOf(own)
  const when = new Date(endsAtMs).toISOString().slice(0, 10)
  const problem =
    endsAtMs - nowMs > warnDays * dayMs
      ? null
      : `The certificate of this edge ${endsAtMs > nowMs ? 'expires' : 'expired'} on ${when}. Renew it: \`countersign certificate renew FILE\`.`
  return { endsAtMs, problem }
}

/** Listed in docs/reference/readers.md#edge-metrics. */
const gauges: readonly GaugeRow<EdgeStatus>[] = [
  [
    'view_age_seconds',
    'Age of the data: time since the nodes signed the latest checkpoint that this edge has in full.',
    (at) => (at.viewAgeMs ?? Infinity) / 1000,
  ],
  ['revision', 'Revision of the latest activated change.', (at) => at.revision],
  ['paths', 'Number of paths that have a value.', (at) => at.paths],
  [
    'skipped_paths',
    'Paths whose latest change this edge cannot verify, and has skipped.',
    (at) => at.skippedPaths,
  ],
  ['watchers', 'Open watches and streams.', (at) => at.watchers],
  [
    'following',
    '1 while this edge follows an upstream node or edge.',
    (at) => Number(at.above.following !== null),
  ],
  [
    'refused',
    'Upstream answers that failed verification since the start.',
    (at) => at.above.refused,
  ],
  [
    'certificate_expires_seconds',
    'When the certificate of the gRPC port expires, in seconds since the Unix epoch; +Inf without one.',
    (at) => (at.certificate?.endsAtMs ?? Infinity) / 1000,
  ],
  [
    'alarms',
    'Contradictions in the audit log that this edge has ever seen.',
    (at) => at.alarms.count,
  ],
  [
    'reporting',
    '1 while this edge has a key with which to sign for replicas, and its latest batch was taken.',
    (at) => Number(at.reports.problem === null),
  ],
  ['units', 'Replicas that this edge signs for.', (at) => at.reports.units],
  [
    'reports_refused',
    'Reports that this edge has refused since the start.',
    (at) => at.reports.refused,
  ],
]

export function createEdgeMetrics(status: () => EdgeStatus): Registry {
  const registry = new Registry()
  collectDefaultMetrics({ register: registry })
  addGauges(registry, 'countersign_edge_', gauges, status)
  return registry
}
