/** This port is plain HTTP without a login, so its answers name no image or namespace that the caller has not named. */
import Fastify, { type FastifyInstance } from 'fastify'
import { Counter, Histogram, Registry } from 'prom-client'
import type { CountersignError } from '../../../base/errors.js'
import { addStatusRoutes, addGauges, type CopyStatus, type GaugeRow } from '../../edge/index.js'
import { collectProcessMetrics } from '../../../server/api/metrics/index.js'
import {
  addFailures,
  addSecurityHeaders,
  limitJsonBodies,
  type RouteRow,
} from '../../../server/api/http/index.js'
import { addApprovalRoutes, approvalRoutes } from './approval-answer.js'
import { allowingReasons, denyingReasons, type AdmissionDecision } from './decide.js'
import { deadlines, limitConnections } from './in-flight.js'
import type { AdmissionState, PolicyState } from './state.js'
import { admissionLimits } from './limits.js'
import type { FailMode } from './policy-schema.js'

export interface AdmissionStatus extends CopyStatus {
  /** The copy is older than the policy allows. */
  readonly stale: boolean
  readonly policy: {
    readonly path: string
    readonly state: PolicyState['kind']
    readonly faults: number
    readonly fail: FailMode | null
    /** The end of the exception that expires next, or null if none will. */
    readonly exceptionEndsAtMs: number | null
  }
  readonly certificate: { readonly endsAtMs: number }
  readonly logLinesLost: number
}

const routes: readonly RouteRow[] = [
  { path: '/healthz', what: '200 while the process is running' },
  {
    path: '/readyz',
    what: '200 once the webhook has a full copy of the approvals; 503 before, and while it cannot follow',
  },
  { path: '/status', what: 'the state of the policy, the upstream, and the age of the copy' },
  { path: '/metrics', what: 'metrics in the Prometheus text format' },
  ...approvalRoutes,
]

export function createStatusServer(
  status: () => AdmissionStatus,
  metrics: Registry,
  now: () => AdmissionState,
  unexpected: (error: CountersignError) => void,
): FastifyInstance {
  const { requestTimeoutMs: requestTimeout, connectionsMax } = admissionLimits
  const server = Fastify({
    http: deadlines,
    requestTimeout,
    bodyLimit: admissionLimits.hookBytesMax,
    forceCloseConnections: true,
  })
  limitConnections(server.server, connectionsMax)
  addSecurityHeaders(server)
  limitJsonBodies(server)
  const notReady = {
    stuck: 'The webhook cannot follow the cluster.',
    loading: 'The webhook is still fetching the approvals.',
  }
  addStatusRoutes(server, { status, metrics, notReady })
  addApprovalRoutes(server, now)
  addFailures(server, routes, unexpected)
  return server
}

/** Listed in docs/reference/deployments.md#admission-metrics. */
const gauges: readonly GaugeRow<AdmissionStatus>[] = [
  [
    'countersign_admission_view_age_seconds',
    'Time since the nodes signed the latest checkpoint that the copy has in full.',
    (at) => (at.viewAgeMs ?? Infinity) / 1000,
  ],
  [
    'countersign_admission_stale',
    '1 while the copy is older than the policy allows.',
    (at) => Number(at.stale),
  ],
  [
    'countersign_admission_policy_valid',
    '1 while there is a policy without a fault.',
    (at) => Number(at.policy.state === 'active' && at.policy.faults === 0),
  ],
  [
    'countersign_admission_exception_expires_seconds',
    'When the next exception of the policy expires, in seconds since the Unix epoch; +Inf if none will.',
    (at) => (at.policy.exceptionEndsAtMs ?? Infinity) / 1000,
  ],
  ['countersign_admission_revision', 'Revision of the latest change.', (at) => at.revision],
  [
    'countersign_admission_alarms',
    'Contradictions in the audit log that the copy has ever seen.',
    (at) => at.alarms.count,
  ],
  [
    'countersign_admission_certificate_expires_seconds',
    'When the certificate of the webhook expires, in seconds since the Unix epoch.',
    (at) => at.certificate.endsAtMs / 1000,
  ],
  [
    'countersign_admission_log_lines_lost',
    'Log lines dropped since the start, because their reader was too slow.',
    (at) => at.logLinesLost,
  ],
]

export interface AdmissionMetrics {
  readonly registry: Registry
  decided(decision: AdmissionDecision, seconds: number): void
  refused(): void
}

export function createAdmissionMetrics(status: () => AdmissionStatus): AdmissionMetrics {
  const registry = new Registry()
  const registers = [registry]
  collectProcessMetrics(registry)
  addGauges(registry, '', gauges, status)
  const decisions = new Counter({
    name: 'countersign_admission_decisions_total',
    help: 'Reviews answered.',
    labelNames: ['allowed', 'reason'],
    registers,
  })
  // Start each series at 0, or `increase()` would miss its first increment.
  for (const reason of allowingReasons) decisions.inc({ allowed: 'true', reason }, 0)
  for (const reason of denyingReasons) decisions.inc({ allowed: 'false', reason }, 0)
  const durations = new Histogram({
    name: 'countersign_admission_decision_seconds',
    help: 'Time to decide on a review.',
    buckets: [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.1],
    registers,
  })
  const errors = new Counter({
    name: 'countersign_admission_request_errors_total',
    help: 'Requests that got an HTTP error instead of a decision.',
    registers,
  })
  return {
    registry,
    decided({ allowed, reason }, seconds) {
      decisions.inc({ allowed: String(allowed), reason })
      durations.observe(seconds)
    },
    refused() {
      errors.inc()
    },
  }
}
