/** The client port of a node: gRPC over TLS with the `countersign.v1` services, health checks and reflection. */
import tls from 'node:tls'
import {
  Metadata,
  Server,
  ServerCredentials,
  type sendUnaryData,
  type ServerUnaryCall,
  type ServerWritableStream,
  type UntypedHandleCall,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js'
import { pushAll } from '../../../base/lists.js'
import { Callers, configFor, everybody, nodeFor, type ReaderIdentity } from '../access/index.js'
import { isLoopback } from '../../../base/address.js'
import { CountersignError } from '../../../base/errors.js'
import type {
  ConfigPort,
  NodePort,
  ResponsePort,
  MetricsPort,
  Tracing,
} from '../../node/ports/index.js'
import {
  auditMethods,
  callsMethods,
  changesMethods,
  clusterMethods,
  configMethods,
  incidentsMethods,
  invitationsMethods,
  secretsMethods,
  servicesMethods,
  isIdentityRequired,
  readerHeader,
  metricsMethods,
  trialsMethods,
  writeNotCounted,
} from '../../../wire/index.js'
import type { Maintenance } from '../cluster-health/index.js'
import { noReplicas, type NodeReports, type ReportIntake } from '../replicas/index.js'
import { auditService } from './audit-service.js'
import { CallStreams } from './call-streams.js'
import { changesService } from './changes-service.js'
import { clusterService } from './cluster-service.js'
import { configService } from './config-service.js'
import {
  definitionOf,
  failStream,
  CallGate,
  silentLogger,
  type AnyMethod,
  type Logger,
  type ServiceContext,
  type ServiceFor,
} from './handlers.js'
import { defaultLimits, receiveBytesMax, type ApiLimits } from './limits.js'
import { listen, splitAddress, UnfinishedRequests, type GrpcListener } from './connections.js'
import { incidentsService } from './incidents-service.js'
import { invitationsService, type InvitationsPort } from './invitations-service.js'
import { refuseCall } from './refuse-call.js'
import { reportHandlers, type AdoptionSource } from './report-handlers.js'
import { secretsService } from './secrets-service.js'
import { servicesService } from './services-service.js'
import { metricsService } from './signals-service.js'
import { addHealth, addReflection } from './standard-services.js'
import { noteRefusedWatch } from './observe-readers.js'
import { toGrpcStatus } from './to-grpc-status.js'
import { trialsService } from './trials-service.js'
import type { TunnelEnds } from './tunnels.js'
import { Watches, type WatchMembers, type WhyStale } from './watches.js'

export interface ApiOptions extends PortOptions {
  readonly node: NodePort
  /** If absent, the `Signals` service is not offered. */
  readonly signals?: MetricsPort
  readonly response?: ResponsePort
  /** If absent, reports of backups are refused. */
  readonly maintenance?: Maintenance
  /** If absent, the `Invitations` service is not offered. */
  readonly invitations?: InvitationsPort
  /** If absent, the node knows no replicas. */
  readonly units?: NodeReports
  /** The wall time that the node uses for its checks. The default is the system clock. */
  readonly wallMs?: () => number
  /** The length of a Raft tick, used to show tick counts as milliseconds. The default is 10. */
  readonly tickMs?: number
}

export interface PortOptions extends Pick<ServiceContext, 'sightings'> {
  /** host:port; port 0 takes a free one. */
  readonly listen: string
  /** `plaintext` is refused on anything but loopback. */
  readonly tls: ServerIdentity | 'plaintext'
  /** If absent, the port opens no tunnels. */
  readonly tunnel?: TunnelEnds | undefined
  readonly limits?: Partial<ApiLimits>
  /** Authentication and rate limits, shared by all ports of the process. If absent, this port creates its own. */
  readonly callers?: Callers
  readonly logger?: Logger
  readonly tracing?: Tracing
  readonly whyStale?: WhyStale
  /** Is asked for each watch. The default asks for the whole status. */
  readonly isReady?: () => boolean
  /** An edge knows no members. */
  readonly members?: WatchMembers
  /** If absent, reports of replicas are refused. */
  readonly reports?: ReportIntake | undefined
}

/** A certificate and key in PEM. The fields are read again after each renewal. */
export interface ServerIdentity {
  readonly certificate: Uint8Array | string
  readonly key: Uint8Array | string
  /** Subscribes to renewals and returns a function that unsubscribes. Absent if the fields never change. */
  readonly onRenewed?: (listener: () => void) => () => void
}

export interface Api {
  /** The bound address, as host:port. */
  readonly address: string
  counters(): ApiCounters
  /** Ends watches with NODE_STOPPING, gives running calls a moment to finish, and closes the rest. */
  stop(): Promise<void>
}

export interface ApiCounters {
  readonly connections: number
  readonly callsInFlight: number
  readonly watches: number
  readonly watchQueueBytes: number
}

type Add = (methods: Readonly<Record<string, AnyMethod>>, serviceFor: ServiceFor) => void

/** Throws CONFIG_INVALID if the address cannot be used, or if plaintext is not allowed on it. */
export function startApi(options: ApiOptions): Promise<Api> {
  const { node, signals, response, maintenance, tickMs = 10 } = options
  const refuse: ServeOptions['refuse'] = (method, request) => refuseCall(node, method, request)
  const isLeader = (): boolean => node.status().raft.role === 'leader'
  const units = options.units ?? noReplicas
  const { trials, simulations } = units
  const adoptionFor = (reader: ReaderIdentity): AdoptionSource => ({
    node: nodeFor(node, reader),
    units,
  })
  const own = {
    refuse,
    isLeader,
    adoptionFor,
    onStop: () => {
      trials?.release()
      simulations?.release()
    },
    reports: options.units?.intake,
    sightings: options.units?.sightings,
  }
  return serve({ ...options, ...own, removal: node.removal }, node, (addService, context) => {
    const { submitStreamWindow } = context.limits
    addService(changesMethods, (reader) =>
      changesService(
        { ...context, submitStreamWindow, units },
        node,
        nodeFor(node, reader),
        reader,
      ),
    )
    addService(clusterMethods, (reader) =>
      clusterService(
        { ...context, tickMs, signals, response, units, maintenance },
        nodeFor(node, reader),
      ),
    )
    addService(servicesMethods, (reader) =>
      servicesService({ ...context, units }, nodeFor(node, reader)),
    )
    addService(secretsMethods, (reader) => secretsService(context, nodeFor(node, reader)))
    addService(incidentsMethods, (reader) =>
      incidentsService({ ...context, units }, nodeFor(node, reader)),
    )
    if (trials !== undefined && simulations !== undefined) {
      addService(trialsMethods, (reader) => trialsService(context, { trials, simulations }, reader))
    }
    const { invitations } = options
    if (invitations !== undefined) {
      addService(invitationsMethods, (reader) =>
        invitationsService(context, invitations, nodeFor(node, reader)),
      )
    }
    if (signals !== undefined) {
      addService(metricsMethods, (reader) =>
        metricsService(context, nodeFor(node, reader), signals, response),
      )
    }
  })
}

/** Starts a port with only the `Config` and `Audit` services, for an edge cache. Throws like `startApi`. */
export function startConfigApi(
  options: PortOptions & { readonly source: ConfigPort },
): Promise<Api> {
  return serve(options, options.source, () => undefined)
}

interface ServeOptions
  extends PortOptions, Pick<ApiOptions, 'wallMs'>, Pick<ServiceContext, 'refuse'> {
  readonly removal?: AbortSignal
  /** Ends the calls that only wait for news. */
  readonly onStop?: () => void
  readonly isLeader?: () => boolean
  readonly adoptionFor?: (reader: ReaderIdentity) => AdoptionSource
}

async function serve(
  { refuse, removal, ...options }: ServeOptions,
  source: ConfigPort,
  addOthers: (add: Add, context: ServiceContext & { readonly limits: ApiLimits }) => void,
): Promise<Api> {
  const limits: ApiLimits = { ...defaultLimits, ...options.limits }
  const logger = options.logger ?? silentLogger
  if (options.tls === 'plaintext' && !isLoopback(splitAddress(options.listen).host)) {
    throw new CountersignError(
      'CONFIG_INVALID',
      `${options.listen} is not a loopback address, so it needs TLS. Configure a certificate.`,
    )
  }
  let listener: GrpcListener | null = null
  const unfinished = new UnfinishedRequests({
    limits,
    began: (peer) => listener?.used(peer),
    cut: (peer) => {
      logger.info({ peer }, 'disconnected a caller that did not complete its request')
      listener?.cut(peer)
    },
  })
  const server = new Server({
    ...serverOptions(limits),
    interceptors: [unfinished.interceptor],
  })
  const gate = new CallGate(limits, undefined, (peer) => listener?.isTunnel(peer) === true)
  const cut = (peer: string): void => listener?.cut(peer)
  const { isReady = () => source.status().ready } = options
  const watches = new Watches({
    isReady,
    members: options.members,
    whyStale: options.whyStale,
    limits,
    logger,
    cut,
  })
  removal?.addEventListener('abort', () => watches.endAll(removal.reason))
  const { tracing, wallMs = Date.now } = options
  const callers = options.callers ?? new Callers({ present: source.present })
  const context = {
    gate,
    logger,
    limits,
    refuse,
    callers,
    wallMs,
    cut,
    sightings: options.sightings,
    ...(tracing && { tracing }),
  }
  const { pageBytesMax } = limits
  const services: string[] = []
  const refuseSurplus = (peer: string): void => {
    if (listener?.isSurplus(peer) !== true) return
    const message =
      'This node has reached its limit of client connections. Ask another node, or try again.'
    throw new CountersignError('BUSY', message)
  }
  const callStreams = new CallStreams(context, limits.submitStreamWindow)
  const addService: Add = (methods, serviceFor) => {
    callStreams.offer(methods, serviceFor)
    pushAll(services, serviceIn(methods))
    const anonymousService = serviceFor(everybody)
    for (const [name, method] of Object.entries(methods)) {
      const handler = forReader(name, { ...context, refuseSurplus }, anonymousService, serviceFor)
      server.addService({ [name]: definitionOf(method) }, { [name]: handler })
    }
  }
  addService(configMethods, (reader) => {
    const own = { ...context, pageBytesMax, reader, reports: options.reports }
    return {
      ...configService(own, configFor(source, reader), watches),
      ...reportHandlers(own, options.adoptionFor?.(reader)),
    }
  })
  addService(auditMethods, (reader) =>
    auditService({ ...context, reader }, configFor(source, reader)),
  )
  addOthers(addService, context)
  addService(callsMethods, () => callStreams.service)
  const { isLeader } = options
  const health = addHealth(server, { services, isReady, ...(isLeader && { isLeader }) })
  if (!addReflection(server, services)) {
    logger.warn({}, 'reflection is off: this build has no proto files')
  }
  try {
    const credentials = credentialsOf(options.tls)
    listener = await listen({
      server,
      credentials,
      address: options.listen,
      limits,
      logger,
      tunnel: options.tunnel,
    })
  } catch (error) {
    unfinished.stop()
    watches.stop()
    health.stop()
    throw error
  }
  const open = listener
  const { tls } = options
  const unsubscribe =
    tls === 'plaintext' ? undefined : tls.onRenewed?.(() => open.renew(credentialsOf(tls)))
  return {
    address: open.address,
    counters: () => ({
      connections: open.connections(),
      callsInFlight: gate.inFlight,
      watches: watches.size,
      watchQueueBytes: watches.queuedBytes,
    }),
    stop: async () => {
      gate.stop()
      options.onStop?.()
      health.stop()
      unsubscribe?.()
      open.close()
      watches.stop()
      callStreams.stop()
      unfinished.stop()
      await shutdown(server, limits.stopGraceMs)
      await open.finish()
    },
  }
}

function serviceIn(methods: Readonly<Record<string, AnyMethod>>): readonly string[] {
  const [first] = Object.values(methods)
  return first?.path.split('/').slice(1, 2) ?? []
}

interface ConnectionGuard extends Pick<ServiceContext, 'callers' | 'sightings'> {
  /** Throws BUSY for a peer that connected while the port was full. */
  readonly refuseSurplus: (peer: string) => void
}

/** Wraps every handler, so that no call can return more than its reader may see. */
function forReader(
  name: string,
  { callers, sightings, refuseSurplus }: ConnectionGuard,
  anonymousService: UntypedServiceImplementation,
  serviceFor: ServiceFor,
): UntypedHandleCall {
  const handle = (call: AnyCall, callback?: sendUnaryData<Buffer>): void => {
    try {
      refuseSurplus(call.getPeer())
      const [authorization] = call.metadata.get('authorization')
      const [readerMode] = call.metadata.get(readerHeader)
      const how = name === 'report' ? 'identify' : 'reader'
      const reader = callers[how](authorization?.toString(), isIdentityRequired(readerMode))
      const service = reader === everybody ? anonymousService : serviceFor(reader)
      const problem = reader.notCounted()
      if (problem !== null) {
        const metadata = new Metadata()
        metadata.set(readerHeader, writeNotCounted(problem))
        call.sendMetadata(metadata)
      }
      const run = service[name] as (call: AnyCall, callback?: sendUnaryData<Buffer>) => void
      run(call, callback)
    } catch (error) {
      if (name === 'watch')
        noteRefusedWatch({ callers, sightings }, call, CountersignError.from(error))
      if (callback !== undefined) callback(toGrpcStatus(error))
      else failStream(call as ServerWritableStream<Buffer, Buffer>, error)
    }
  }
  return handle as UntypedHandleCall
}

type AnyCall = ServerUnaryCall<Buffer, Buffer> | ServerWritableStream<Buffer, Buffer>

function serverOptions(limits: ApiLimits): Record<string, number> {
  return {
    'grpc.max_receive_message_length': receiveBytesMax,
    'grpc.max_concurrent_streams': limits.streamsPerConnectionMax,
    'grpc.keepalive_time_ms': limits.keepaliveMs,
    'grpc.keepalive_timeout_ms': limits.keepaliveTimeoutMs,
    'grpc.max_connection_age_ms': limits.connectionAgeMs,
    'grpc.max_connection_age_grace_ms': limits.connectionAgeGraceMs,
    // The memory limit of one connection, in MB.
    'grpc-node.max_session_memory': 32,
    // Channelz is not offered, so skip its bookkeeping.
    'grpc.enable_channelz': 0,
  }
}

function credentialsOf(pair: ApiOptions['tls']): ServerCredentials {
  if (pair === 'plaintext') return ServerCredentials.createInsecure()
  const cert = Buffer.from(pair.certificate)
  const key = Buffer.from(pair.key)
  try {
    // Validate the pair now. grpc-js would do so only at the first connection.
    tls.createSecureContext({ cert, key })
    // Clients present no certificates. A root is passed only so that grpc-js does not load the system's roots.
    return ServerCredentials.createSsl(cert, [{ cert_chain: cert, private_key: key }])
  } catch (error) {
    throw new CountersignError('CONFIG_INVALID', 'The TLS certificate or key cannot be used.', {
      cause: error,
    })
  }
}

function shutdown(server: Server, graceMs: number): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => {
      server.forceShutdown()
      resolve()
    }, graceMs)
    server.tryShutdown(() => {
      clearTimeout(timer)
      resolve()
    })
  })
}
