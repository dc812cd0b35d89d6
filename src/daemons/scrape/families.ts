/** The names under which libraries count the requests that a server has answered, and what their labels mean. */
import { isProbePath } from '../../client/replica/index.js'

export interface Family {
  /** A histogram or summary, without `_count`, or else a counter. It has a series for each status. */
  readonly name: string
  /** The histogram or summary that times the requests of a counter, without their status. */
  readonly timer?: string
  readonly isInMs?: boolean
}

/** Only the first one with requests is counted, because a program may count each request in several. */
// prettier-ignore
export const usualFamilies: readonly Family[] = [
  // OpenTelemetry, by its stable conventions and by the earlier ones. Some exporters add no replica.
  { name: 'http_server_request_duration_seconds' },
  { name: 'http_server_request_duration' },
  { name: 'http_server_duration_milliseconds', isInMs: true },
  { name: 'http_server_duration', isInMs: true },
  // Micrometer
  { name: 'http_server_requests_seconds' },
  // django-prometheus
  { name: 'django_http_responses_total_by_status_view_method_total', timer: 'django_http_requests_latency_seconds_by_view_method' },
  // prometheus-flask-exporter
  { name: 'flask_http_request_duration_seconds' },
  // Middlewares of Echo and Gin
  { name: 'echo_request_duration_seconds' },
  { name: 'gin_requests_total', timer: 'gin_request_duration_seconds' },
  // express-prom-bundle, fastify-metrics, and the custom with promhttp
  { name: 'http_request_duration_seconds' },
  // prometheus-fastapi-instrumentator, and the custom with promhttp
  { name: 'http_requests_total', timer: 'http_request_duration_seconds' },
  // The interceptors of gRPC
  { name: 'grpc_server_handled_total', timer: 'grpc_server_handling_seconds' },
]

/** The family that the user has named, also by the name of its `_count`. */
export function namedFamily(given: string): Family {
  const name = given.replace(/_count$/, '')
  const isInMs = /_(ms|millis|milliseconds)$/.test(name)
  return usualFamilies.find((usual) => usual.name === name) ?? { name, isInMs }
}

export type Labels = ReadonlyMap<string, string>

/** Where we ask the program ourselves. */
export interface OwnPaths {
  readonly check: string | undefined
  readonly scrapes: readonly string[]
}

export interface FamilyMeaning {
  /** Undefined if the labels do not say how the requests have ended. */
  readonly isError: boolean | undefined
  /** Its requests are our health checks, other probes, or none. With `maybe`, the labels do not tell. */
  readonly probes: 'checks' | 'others' | 'maybe' | 'none'
}

export const isOfProbes = ({ probes }: FamilyMeaning): boolean =>
  probes === 'checks' || probes === 'others'

// prettier-ignore
const statusLabels = ['http_response_status_code', 'http_status_code', 'status_code', 'statusCode', 'status', 'code']
// prettier-ignore
const routeLabels = ['http_route', 'route', 'uri', 'path', 'handler', 'url', 'endpoint', 'view', 'grpc_service']
/** A client may use a name that does not say "server", but then it says whom it has called. */
// prettier-ignore
const clientLabels = ['client', 'client_name', 'clientName', 'target', 'upstream', 'peer', 'destination']
/** The codes that OpenTelemetry's conventions take for a fault of the server. */
const grpcFault = /^(unknown|deadline_?exceeded|unimplemented|internal|unavailable|data_?loss)$/i

const methodLabels = ['method', 'http_method', 'http_request_method']

/** Returns undefined for the requests that the program makes as a client. */
export function meaningOf(labels: Labels, { check, scrapes }: OwnPaths): FamilyMeaning | undefined {
  if (isOfClient(labels)) return undefined
  const isError = isErrorBy(labels)
  const route = routeOf(labels) ?? ''
  // The name of a view, a pattern such as `/**`, and `/` may each stand for our paths and for others.
  const isPath = /^\/[^*]/.test(route)
  if (isPath && route === check) return { isError, probes: 'checks' }
  if ((isPath && scrapes.includes(route)) || isProbePath(route) || route.startsWith('grpc.health.'))
    return { isError, probes: 'others' }
  const isGet = /^(get)?$/i.test(firstOf(labels, methodLabels) ?? '') && !labels.has('grpc_service')
  return { isError, probes: isGet && !isPath && isError !== true ? 'maybe' : 'none' }
}

const firstOf = (labels: Labels, names: readonly string[]): string | undefined =>
  names.map((name) => labels.get(name)).find(Boolean)

const routeOf = (labels: Labels): string | undefined => firstOf(labels, routeLabels)

const isOfClient = (labels: Labels): boolean =>
  firstOf(labels, clientLabels) !== undefined || /^https?:/.test(routeOf(labels) ?? '')

function isErrorBy(labels: Labels): boolean | undefined {
  const grpcCode = labels.get('grpc_code')
  if (grpcCode !== undefined) return grpcFault.test(grpcCode)
  const status = statusLabels.map((name) => labels.get(name) ?? '').find(isStatus)
  if (status !== undefined) return status.startsWith('5')
  return firstOf(labels, ['error_type']) === undefined ? undefined : true
}

const isStatus = (text: string): boolean => /^[1-5](\d\d|xx)$/i.test(text)
