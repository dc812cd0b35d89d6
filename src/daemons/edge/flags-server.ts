/** The port of an edge for browsers and phones. It has only the results of public flags, so it may face the internet. */
import cors, { type FastifyCorsOptions } from '@fastify/cors'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { CountersignError } from '../../base/errors.js'
import { isPath } from '../../core/approval/index.js'
import {
  addFailures,
  addProbes,
  addSecurityHeaders,
  fastifyWithSchemasOnDemand,
  type RouteRow,
} from '../../server/api/http/index.js'
import { addOfrepRoutes, eventsRoute, FlagEvents, ofrepRoot } from '../ofrep/index.js'
import { readersWithin } from './http-server.js'
import { requestTimeoutMs } from './limits.js'
import { PublicFlags } from './public-flags.js'
import type { EdgeData } from './edge-data.js'

interface FlagsOptions {
  readonly edgeData: Pick<EdgeData, 'view' | 'requireComplete'>
  /** The sites whose pages may ask, or "*". */
  readonly origins: readonly string[]
  readonly isReady: () => boolean
  readonly connectionsMax: number
  readonly unexpected: (error: CountersignError) => void
}

export interface FlagsServer {
  readonly server: FastifyInstance
  /** Call it when the edge has got changes. */
  changed(): void
}

const routes: readonly RouteRow[] = [
  {
    path: '/<prefix>/ofrep/v1/evaluate/flags',
    what: 'POST: the public flags of a service, for a user',
  },
  { path: '/<prefix>/ofrep/v1/evaluate/flags/<key>', what: 'POST: one of them' },
  { path: '/healthz', what: '200 while the process is running' },
  { path: '/readyz', what: '200 once the edge has the full configuration, however old' },
]

export function createFlagsServer(options: FlagsOptions): FlagsServer {
  const { edgeData, origins, isReady, connectionsMax, unexpected } = options
  const server = fastifyWithSchemasOnDemand({
    bodyLimit: 1024,
    requestTimeout: requestTimeoutMs,
    forceCloseConnections: true,
    http: { headersTimeout: requestTimeoutMs },
    frameworkErrors: ({ message: errorDetails }, _request, reply: FastifyReply) =>
      void reply.code(400).send({ errorCode: 'GENERAL', errorDetails }),
    // A provider has no setting but its base URL, so the prefix stands in front of the routes.
    rewriteUrl: ({ url = '/' }) => url.slice(Math.max(0, url.indexOf(ofrepRoot))),
  })
  server.server.maxConnections = connectionsMax
  addSecurityHeaders(server)
  allowOrigins(server, origins)
  const events = new FlagEvents(readersWithin(connectionsMax))
  const flags = new PublicFlags(edgeData, (prefix) => events.announce(prefix))
  addOfrepRoutes(server, {
    prefixOf,
    flagsOf: (prefix) => flags.of(prefix),
    streamOf: (prefix) => prefix.slice(0, -1) + eventsRoute,
    events,
    unexpected,
  })
  addProbes(server, { isReady })
  addFailures(server, routes, unexpected)
  const changed = (): void => {
    for (const prefix of events.prefixes) {
      try {
        flags.refresh(prefix)
      } catch (thrown) {
        unexpected(CountersignError.from(thrown))
      }
    }
  }
  return { server, changed }
}

/** A base URL may end with a slash. Throws UNKNOWN_ROUTE. */
function prefixOf({ originalUrl }: FastifyRequest): string {
  const folder = originalUrl.slice(0, originalUrl.indexOf(ofrepRoot)).replace(/\/$/, '')
  if (isPath(folder)) return `${folder}/`
  const message =
    "The provider's base URL must end with the prefix of the service, as in https://flags.example.com/prod/shop."
  throw new CountersignError('UNKNOWN_ROUTE', message)
}

/** A request of another origin is answered too, since a page on this port's own address sends one. Browsers hide that answer. */
function allowOrigins(server: FastifyInstance, origins: readonly string[]): void {
  const options: FastifyCorsOptions = {
    origin: origins.includes('*') || [...origins],
    methods: ['GET', 'POST'],
    exposedHeaders: 'ETag',
    maxAge: 7200,
    strictPreflight: false,
  }
  // Elsewhere OPTIONS is no preflight: a load balancer may probe with it.
  void server.register(cors, {
    delegator: ({ url }, done) => done(null, { ...options, preflight: url.startsWith(ofrepRoot) }),
  })
}
