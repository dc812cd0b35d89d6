/** The status endpoint of a node, over HTTP and HTTPS: health, status, metrics and the web page. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { Genesis } from '../../../core/approval/index.js'
import { asJson, canonicalText } from '../../../core/signing/index.js'
import { Callers, everybody, nodeFor } from '../access/index.js'
import type { ConfigCallers } from '../../node/config/index.js'
import type {
  NodePort,
  ResponsePort,
  MetricsPort,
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
import { operations } from './operations.js'
import { addChangeRoute, addMessageRoutes, type MessagesPort } from './changes/signing-routes.js'
import {
  addConfigRoutes,
  addFailures,
  addReportRoute,
  admit,
  answerError,
  answerTlsToo,
  fastifyWithSchemasOnDemand,
  followRequests,
  paceReads,
  fromThrown,
  listenOn,
  nodeConfigLimits,
  refusePlainHttp,
  requestIdFor,
  securityHeaders,
  type PortIdentity,
} from '../http/index.js'
import type { Logins } from '../login/index.js'
import type { Maintenance } from '../cluster-health/index.js'
import { noReplicas, type NodeReports } from '../replicas/index.js'
import { addAdoptionRoute } from './changes/adoption-route.js'
import { addCatchUp } from './page/catch-up.js'
import { addExampleRoute } from './page/example-route.js'
import { addDeploymentsRoute } from './changes/find-routes.js'
import { addJoinRoutes, type JoinPort } from './people/join-routes.js'
import { liveStreams } from './page/live-streams.js'
import { OtherNodes, touchedBy, type AskOtherNode } from './page/live.js'
import { addLoginRoutes, sessionIn } from './people/login-routes.js'
import { createMetrics } from '../metrics/index.js'
import {
  openPagePort,
  refuseUnlessPrivate,
  type PagePort,
  type PagePortOptions,
} from './page/page-port.js'
import { auditLogGuard, pageReaders } from './page/page-reader.js'
import { addPageRoutes } from './page-routes.js'
import { addRoutes, routes } from './routes.js'
import type { ViewClock } from '../reading/index.js'
import { addTimelineRoutes } from './incidents/timeline-routes.js'
import { addValueRoutes } from './values/value-routes.js'
import { addSecretRoutes } from './values/secret-routes.js'
import { addServiceViewRoutes } from './values/service-routes.js'
import { addStandingRoute } from './values/standing-route.js'

export interface StatusOptions {
  readonly node: NodePort
  /** The page uses this document to verify the values that genesis wrote. */
  readonly genesis?: Genesis
  /** The key files of an example cluster's people, by person. Only a server on loopback gives them to its page. */
  readonly exampleKeys?: ReadonlyMap<string, string>
  /** Absent if the node collects no signals (metrics of the services that use the configuration). */
  readonly signals?: MetricsPort
  readonly response?: ResponsePort
  readonly maintenance?: Maintenance
  /** If absent, the port takes no reports of replicas. */
  readonly units?: NodeReports
  readonly webhooks?: () => readonly WebhookFacts[]
  /** Authentication and rate limits, shared by all ports of the process. If absent, this port creates its own. */
  readonly callers?: Callers
  /** Returns the number of log lines that this process could not write. */
  readonly logLinesLost?: () => number
  /** host:port; port 0 takes a free one. */
  readonly listen: string
  /** If absent, the port answers only plain HTTP. */
  readonly tls?: PortIdentity
  /** The callers that may read the configuration on this port. The default is loopback only. */
  readonly config?: ConfigCallers
  /** If true, everybody gets the entries of the audit log, whatever is restricted. */
  readonly isLogOpen?: boolean
  readonly messages?: MessagesPort
  readonly join?: JoinPort
  /** If absent, the page has no login. */
  readonly logins?: Logins
  /** A second port, for browsers on other machines. */
  readonly page?: PagePortOptions
  /** Fetches the status of another node. If absent, the page shows only this node. */
  readonly askNode?: AskOtherNode
  readonly logger?: StatusLog
  readonly tracing?: Tracing
  /** Defaults to {@link connectionsMax}. Lower if the process's open file limit is low. */
  readonly connectionsMax?: number
  /** The length of a Raft tick, used to show tick counts as milliseconds. */
  readonly tickMs?: number
  readonly wallMs?: () => number
  /** The time in which a request must arrive completely. Tests lower the default, {@link requestTimeoutMs}. */
  readonly requestTimeoutMs?: number
}

export interface StatusLog {
  error(facts: Readonly<Record<string, unknown>>, message: string): void
}

export interface StatusServer {
  /** The bound address, as `http://host:port`. */
  readonly url: string
  readonly pagePort?: number | undefined
  close(): Promise<void>
}

/** Throws CONFIG_INVALID if the address cannot be used. */
export async function startStatus(options: StatusOptions): Promise<StatusServer> {
  const server = createStatusServer(options)
  if (options.tls !== undefined) answerTlsToo(server, options.tls)
  let page: PagePort | undefined
  const close = (): Promise<void> => {
    page?.close()
    return server.close()
  }
  try {
    await server.ready()
    // The page's port opens first, because a balancer sends browsers there once `/readyz` answers.
    page = options.page && (await openPagePort(server, options.node, options.page))
    return { url: await listenOn(server, options.listen, 'status'), pagePort: page?.port, close }
  } catch (thrown) {
    await close()
    throw thrown
  }
}

const tlsRemedy = "Use https on the same port, and trust the cluster's ca.pem."

/** Does not listen, so that tests can inject requests. */
export function createStatusServer(options: StatusOptions): FastifyInstance {
  const { signals, response } = options
  const callers = options.callers ?? new Callers({ present: options.node.present })
  // Routes that do not identify their caller show only what an anonymous reader may see.
  const node = nodeFor(options.node, everybody)
  const wallMs = options.wallMs ?? Date.now
  const clock = (): ViewClock => ({ nowMs: wallMs(), tickMs: options.tickMs ?? 10 })
  const { webhooks, logLinesLost, units, maintenance } = options
  const metrics = createMetrics(options.node, {
    ...clock(),
    signals,
    response,
    webhooks,
    callers,
    logLinesLost,
    units,
    maintenance,
  })
  const others = options.askNode && new OtherNodes(options.askNode)
  const live = liveStreams(
    { node, signals, response, units, maintenance, clock, others },
    options.config ?? 'loopback',
  )
  const applied = options.node.onApplied(({ events }) => {
    live.changed(touchedBy(events))
  })

  const server = fastifyWithSchemasOnDemand({
    ...httpLimits(options.requestTimeoutMs ?? requestTimeoutMs),
    forceCloseConnections: true,
    genReqId: requestIdFor,
    // Handles failures before routing, such as a URL that cannot be decoded.
    frameworkErrors: (thrown, _request, reply: FastifyReply) => {
      void reply.headers(securityHeaders).send(answerError(reply, fromThrown(thrown)))
    },
  })
  server.server.maxConnections = options.connectionsMax ?? connectionsMax
  followRequests(server, options.tracing)
  paceReads(server)
  server.addHook('onRequest', (request, reply, done) => {
    void reply.headers(securityHeaders)
    refuseUnlessPrivate(options.node, request)
    if (options.node.removal.aborted) refuseOnRemovedNode(options.node, request)
    done()
  })
  refusePlainHttp(server, options.node.present, tlsRemedy)
  addCatchUp(server, options.node)
  server.addHook('preClose', (done) => {
    applied.close()
    live.close()
    config.close()
    metrics.close()
    done()
  })
  const config = addServiceRoutes(server, options, callers)
  const admitted = options.config ?? 'loopback'
  const { logins } = options
  const sessionOf = (request: FastifyRequest) => logins && sessionIn(request, logins)
  const readers = { callers: admitted, of: pageReaders(options.node, callers, admitted, sessionOf) }
  addLoginRoutes(server, logins, (request) => readers.of(request).node.refuseOutsider())
  addChangeRoute(server, readers, options.units ?? noReplicas, options.wallMs ?? Date.now)
  addAdoptionRoute(server, readers, options.units ?? noReplicas)
  addDeploymentsRoute(server, readers.of, readers.callers)
  addServiceViewRoutes(server, readers, options.units ?? noReplicas, clock)
  addSecretRoutes(server, readers)
  addStandingRoute(server, readers, clock)
  addTimelineRoutes(server, { readers, signals, clock })
  addValueRoutes(server, readers.of, readers.callers)
  if (options.messages !== undefined) addMessageRoutes(server, node, options.messages, readers)
  addJoinRoutes(server, options.join, options.messages, readers.of)
  const admitToLog = auditLogGuard(options.node, callers, options.isLogOpen === true, sessionOf)
  const admitToReceipt = (request: FastifyRequest, changeId: string): void => {
    admit(request, admitted)
    options.node.refuseClients({ receiptOf: changeId })
  }
  const isLogOpen = options.isLogOpen === true
  const access = { readerOf: readers.of, admitToReceipt, admitToLog, isLogOpen }
  addRoutes(server, {
    node,
    ...access,
    signals,
    response,
    units,
    maintenance,
    metrics,
    live,
    clock,
  })
  const { genesis } = options
  if (genesis !== undefined) {
    server.get('/genesis', { config: operations.genesis }, (_request, reply) =>
      reply.type('application/json; charset=utf-8').send(canonicalText(asJson(genesis))),
    )
  }
  addExampleRoute(server, options.listen, options.exampleKeys)
  addPageRoutes(server)
  addFailures(server, routes, (error, request) => {
    const facts = { err: error.cause ?? error, url: request.url, requestId: request.id }
    options.logger?.error(facts, 'status request failed')
  })
  return server
}

/** The page, and what tells of the node itself. Values and receipts are refused by their routes, with exceptions. */
const routesOfRemovedNode =
  /^\/(|verify|page\/.*|genesis|status|metrics|events|config\/\*|receipts\/:changeId)$/

function refuseOnRemovedNode(node: NodePort, { routeOptions }: FastifyRequest): void {
  const { url = '', config } = routeOptions
  if (config.probe === undefined && !routesOfRemovedNode.test(url)) node.refuseClients({})
}

/** Adds the routes with which services read the configuration and report on it. */
function addServiceRoutes(server: FastifyInstance, options: StatusOptions, access: Callers) {
  const { node: source, config: callers = 'loopback' } = options
  const reports = options.units?.intake
  const guests = options.units?.sightings.guests
  const refuse: NodePort['refuseClients'] = (read) => source.refuseClients(read)
  const shared = { access, callers, refuse, removal: source.removal }
  if (reports !== undefined) addReportRoute(server, { ...shared, reports })
  return addConfigRoutes(server, { ...shared, source, reports, guests, limits: nodeConfigLimits })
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
      // By default, Node checks for timed-out requests only every 30 seconds.
      connectionsCheckingInterval: Math.min(1000, timeoutMs),
    },
  } as const
}
