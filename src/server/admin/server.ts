/**
 * The status endpoint of one node: health, status, metrics and the page. Plain HTTP, and read-only but for
 * what exporters send.
 */
import type { FastifyInstance, FastifyReply } from 'fastify'
import type { Genesis } from '../../approval/index.js'
import { canonicalText, type Json } from '../../signing/index.js'
import { Callers, everybody, nodeFor } from '../access/index.js'
import type { ConfigCallers } from '../../node/config/index.js'
import type {
  NodePort,
  ResponsePort,
  SignalsPort,
  Tracing,
  WebhookFacts,
} from '../../node/ports/index.js'
import {
  bodyBytesMax,
  connectionsMax,
  headerBytesMax,
  keepAliveTimeoutMs,
  requestTimeoutMs,
} from './limits.js'
import { addChangeRoute, addMessageRoutes, type MessagesPort } from './signing-routes.js'
import {
  addConfigRoutes,
  addFailures,
  answerError,
  fastifyWithSchemasOnDemand,
  followRequests,
  fromThrown,
  listenOn,
  nodeConfigLimits,
  requestIdFor,
  securityHeaders,
} from '../http/index.js'
import { addDeploymentsRoute } from './find-routes.js'
import { Live, LiveUpdates, Others, touchedBy, type AskNode } from './live.js'
import { createMetrics } from './metrics.js'
import { pageReaders } from './page-reader.js'
import { addPageRoutes } from './page-routes.js'
import { addRoutes, routes } from './routes.js'
import type { ViewClock } from './status-view.js'
import { addValueRoutes } from './value-routes.js'

export interface StatusOptions {
  readonly node: NodePort
  /** The page verifies the values that genesis wrote against it. */
  readonly genesis?: Genesis
  /** Absent: the node collects none. */
  readonly signals?: SignalsPort
  readonly response?: ResponsePort
  /** Those that this node tells what happened; absent: none. */
  readonly webhooks?: () => readonly WebhookFacts[]
  /** Who reads, and how much; shared by all ports of this process. Absent: of its own. */
  readonly callers?: Callers
  /** Of this process; absent: nobody counts. */
  readonly logLinesLost?: () => number
  /** host:port; port 0 takes a free one. */
  readonly listen: string
  /** Who may read the configuration here; absent: programs of this machine. */
  readonly config?: ConfigCallers
  /** Absent: nobody signs here. */
  readonly messages?: MessagesPort
  /** How to ask another node how it is; absent: it is not asked. */
  readonly askNode?: AskNode
  readonly logger?: StatusLog
  /** Absent: nobody traces requests. */
  readonly tracing?: Tracing
  /** {@link connectionsMax}, or fewer where the system lets the process open few files. */
  readonly connectionsMax?: number
  /** Length of one tick of the consensus core, to show silence in milliseconds. */
  readonly tickMs?: number
  readonly wallMs?: () => number
  /** Time for a request to arrive whole; {@link requestTimeoutMs} unless a test says less. */
  readonly requestTimeoutMs?: number
}

/** The part of a pino logger that the endpoint uses. */
export interface StatusLog {
  error(facts: Readonly<Record<string, unknown>>, message: string): void
}

export interface StatusServer {
  /** `http://host:port` as it listens. */
  readonly url: string
  close(): Promise<void>
}

/** Starts to listen. Throws CONFIG_INVALID when it cannot listen there. */
export async function startStatus(options: StatusOptions): Promise<StatusServer> {
  const server = createStatusServer(options)
  const url = await listenOn(server, options.listen, 'status')
  return { url, close: () => server.close() }
}

/** The same server without a socket, for tests that inject requests. */
export function createStatusServer(options: StatusOptions): FastifyInstance {
  const { signals, response } = options
  const callers = options.callers ?? new Callers({ present: options.node.present })
  // The page is for everybody who reaches it, and shows no more than anybody may see.
  const node = nodeFor(options.node, everybody)
  const wallMs = options.wallMs ?? Date.now
  const clock = (): ViewClock => ({ nowMs: wallMs(), tickMs: options.tickMs ?? 10 })
  const { webhooks, logLinesLost } = options
  const metrics = createMetrics(options.node, {
    ...clock(),
    signals,
    response,
    webhooks,
    callers,
    logLinesLost,
  })
  const others = options.askNode && new Others(options.askNode)
  const live = new Live({ look: new LiveUpdates({ node, signals, response, clock, others }).look })
  const applied = options.node.onApplied(({ events }) => {
    live.changed(touchedBy(events))
  })

  const server = fastifyWithSchemasOnDemand({
    ...httpLimits(options.requestTimeoutMs ?? requestTimeoutMs),
    forceCloseConnections: true,
    genReqId: requestIdFor,
    // What fails before there is a route, such as an address that cannot be decoded.
    frameworkErrors: (thrown, _request, reply: FastifyReply) => {
      void reply.headers(securityHeaders).send(answerError(reply, fromThrown(thrown)))
    },
  })
  server.server.maxConnections = options.connectionsMax ?? connectionsMax
  followRequests(server, options.tracing)
  server.addHook('onRequest', (_request, reply, done) => {
    void reply.headers(securityHeaders)
    done()
  })
  server.addHook('preClose', (done) => {
    applied.close()
    live.close()
    config.close()
    metrics.close()
    done()
  })
  const config = addConfigRoutes(server, {
    source: options.node,
    access: callers,
    callers: options.config ?? 'loopback',
    limits: nodeConfigLimits,
    refuse: () => {
      options.node.refuseClients()
    },
  })
  const readers = { callers: options.config ?? 'loopback', of: pageReaders(options.node, callers) }
  addChangeRoute(server, readers.of, readers.callers)
  addDeploymentsRoute(server, readers.of, readers.callers)
  addValueRoutes(server, readers.of, readers.callers)
  if (options.messages !== undefined) addMessageRoutes(server, node, options.messages, readers)
  addRoutes(server, { node, readerOf: readers.of, signals, response, metrics, live, clock })
  const { genesis } = options
  if (genesis !== undefined) {
    server.get('/genesis', (_request, reply) =>
      reply.type('application/json; charset=utf-8').send(canonicalText(genesis as unknown as Json)),
    )
  }
  addPageRoutes(server)
  addFailures(server, routes, (error, request) => {
    const facts = { err: error.cause ?? error, url: request.url, requestId: request.id }
    options.logger?.error(facts, 'status request failed')
  })
  return server
}

function httpLimits(timeoutMs: number) {
  return {
    bodyLimit: bodyBytesMax,
    requestTimeout: timeoutMs,
    keepAliveTimeout: keepAliveTimeoutMs,
    routerOptions: { maxParamLength: 100 },
    http: {
      maxHeaderSize: headerBytesMax,
      headersTimeout: timeoutMs,
      // Node itself looks only every 30 seconds whose time is up.
      connectionsCheckingInterval: Math.min(1000, timeoutMs),
    },
  } as const
}
