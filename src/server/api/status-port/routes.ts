import { loginRoutes } from './people/login-routes.js'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { parsePath, tileWidthMax } from '../../../core/audit/index.js'
import { nodesProofName } from '../../../core/audit/receipt/index.js'
import { CountersignError } from '../../../base/errors.js'
import { timeSlices } from '../../../base/time-slices.js'
import type {
  ChangeFilter,
  ConfigReads,
  ResponsePort,
  MetricsPort,
} from '../../node/ports/index.js'
import { servesLogToAll, type AccessReads } from '../access/index.js'
import { answerIncidents } from '../answers/index.js'
import {
  addProbes,
  described,
  metricsOperation,
  pageOnly,
  readFor,
  securityHeaders,
  unescapedPath,
  withQuery,
  type RouteRow,
} from '../http/index.js'
import type { Maintenance } from '../cluster-health/index.js'
import { readInSlices, type ViewClock } from '../reading/index.js'
import type { Fleet } from '../replicas/index.js'
import { changeFilters, statesIn } from './changes/change-filters.js'
import { changesView, type ChangesView } from './changes/changes-view.js'
import { addSourceRoute } from './export-route.js'
import { addFindRoutes, findRoutes } from './changes/find-routes.js'
import { incidentAnswer, metricsAround } from './incidents/incident-view.js'
import { joinRoutes } from './people/join-routes.js'
import type { LiveStreams } from './page/live-streams.js'
import type { OwnMetrics } from '../metrics/index.js'
import { operations } from './operations.js'
import type { ReaderOf } from './page/page-reader.js'
import { statusView, type HttpStatusView } from './status-view.js'
import { timelineRoutes } from './incidents/timeline-routes.js'

const prefix = '/tlog/'
const witnessedPrefix = '/tlog/witnessed/'

/** Cache lifetimes in seconds. A checkpoint's is short, because the cluster soon certifies the next one. */
const checkpointAge = 5
const partialAge = 3600
/** Full tiles and parts named by their digest never change, so they are cached for a year. */
const immutable = 'public, max-age=31536000, immutable'

/**
 * Serves the audit log under `/tlog` as C2SP tlog-tiles: the latest certified checkpoint, its tiles and entry bundles,
 * and detached parts (data that leaves name by digest). `/tlog/witnessed` serves the same log up to the checkpoint that
 * external witnesses have cosigned, for clients that require that.
 */
function addAuditLogRoutes(server: FastifyInstance, parts: RouteParts): void {
  const { audit } = parts.node
  server.get(
    `${prefix}checkpoint`,
    { config: operations.log.checkpoint },
    async (_request, reply) => {
      await audit.upToDate()
      const note = audit.checkpoint()
      if (note !== null) return sendCheckpoint(reply, note)
      const message = 'The audit log has no certified checkpoint yet.'
      throw new CountersignError('NOT_CERTIFIED', message)
    },
  )
  server.get(
    `${witnessedPrefix}checkpoint`,
    { config: operations.witnessedLog.checkpoint },
    (_request, reply) => {
      const note = audit.witnessed()
      if (note !== null) return sendCheckpoint(reply, note)
      const message = 'No external witness has cosigned a checkpoint for this node yet.'
      throw new CountersignError('UNWITNESSED', message)
    },
  )
  const read = oneAtATime((path) => audit.resource(path))
  for (const each of [prefix, witnessedPrefix]) addResources(server, parts, each, read)
}

type ReadResource = (path: string) => Promise<Uint8Array | null>

/** A bundle can have megabytes, which are hashed when the disk has answered. Many at once would end in the same time slice. */
function oneAtATime(read: ReadResource): ReadResource {
  let line: Promise<unknown> = Promise.resolve()
  return (path) => {
    const reading = line.then(() => read(path))
    line = Promise.allSettled([reading]).then(() => timeSlices.next())
    return reading
  }
}

function sendCheckpoint(reply: FastifyReply, note: string): FastifyReply {
  void reply.type('text/plain; charset=utf-8')
  void reply.header('cache-control', `public, max-age=${checkpointAge}`)
  return reply.send(note)
}

function addResources(
  server: FastifyInstance,
  parts: RouteParts,
  base: string,
  readLarge: ReadResource,
): void {
  const { node, admitToLog, isLogOpen } = parts
  const { audit } = node
  const { resource: config } = base === prefix ? operations.log : operations.witnessedLog
  server.get(`${base}*`, { config }, async (request, reply) => {
    // Access, caching and the read all go by this one name, so no spelling gets past a check.
    const path = unescapedPath(request.url.slice(base.length))
    const isHashes = parsePath(path)?.kind === 'hashes'
    if (!isHashes) admitToLog(request)
    const isGuarded = !isHashes && !(isLogOpen && servesLogToAll(node.present, isLogOpen))
    // A snapshot may have to be written first, and nobody else should wait for that.
    const isSnapshot = path.startsWith('snapshot/')
    const bytes = await (isHashes || isSnapshot ? audit.resource(path) : readLarge(path))
    if (bytes === null) throw missingResource(path, audit.entriesFrom())
    void reply.type('application/octet-stream')
    const isPartial = path.includes('.p/')
    const cached = isPartial ? `public, max-age=${partialAge}` : immutable
    // A cache would go on serving entries to everybody after their paths were restricted.
    const mayChange = isSnapshot || path === nodesProofName
    void reply.header('cache-control', isGuarded || mayChange ? 'no-store' : cached)
    return reply.send(Buffer.from(bytes))
  })
}

function missingResource(path: string, entriesFrom: number): CountersignError {
  const named = parsePath(path)
  const isRemoved =
    named?.kind === 'entries' && (named.tile.index + 1n) * BigInt(tileWidthMax) <= entriesFrom
  if (!isRemoved) {
    const message = 'This node has no such tile, bundle or part of the certified audit log.'
    return new CountersignError('UNKNOWN_TILE', message)
  }
  const message =
    `The content of these leaves was removed. The cluster keeps them from ${entriesFrom} on ` +
    '(/sys/cluster/auditFrom). Their hashes are still available.'
  return new CountersignError('UNKNOWN_TILE', message, { details: { entriesFrom } })
}

interface RouteParts {
  /** The node, restricted to what an anonymous reader may see. */
  readonly node: AccessReads
  readonly readerOf: ReaderOf
  /** Throws if `/config` would refuse this caller, because a receipt shows values. */
  readonly admitToReceipt: (request: FastifyRequest, changeId: string) => void
  /** Throws unless the caller may read the content of the audit log. */
  readonly admitToLog: (request: FastifyRequest) => void
  /** The node's setting, by which caches may keep the entries. */
  readonly isLogOpen: boolean
  readonly signals: MetricsPort | undefined
  readonly maintenance?: Maintenance | undefined
  readonly units?: Fleet | undefined
  readonly response: ResponsePort | undefined
  readonly metrics: OwnMetrics
  readonly live: LiveStreams
  readonly clock: () => ViewClock
}

export const routes: readonly RouteRow[] = [
  { path: '/', what: 'the web page' },
  { path: '/healthz', what: '200 while the process runs' },
  { path: '/readyz', what: '200 when the node can serve, else 503' },
  { path: '/status', what: "this node's view as JSON" },
  {
    path: '/changes',
    what: 'latest changes as JSON; query: limit, before, state, prefix, author, id',
  },
  ...findRoutes,
  ...timelineRoutes,
  ...joinRoutes,
  ...loginRoutes,
  {
    path: '/changes/<changeId>',
    what: 'one change with its signed bytes, for callers with read access; 4 digits of the id are enough',
  },
  {
    path: '/changes/<changeId>/adoption',
    what: 'how many replicas run the change, and which do not',
  },
  {
    path: '/services',
    what: 'each service in each environment; one with its replicas: /service?name=NAME',
  },
  {
    path: '/standing',
    what: 'standing approvals and temporary changes, for callers with read access',
  },
  { path: '/messages', what: 'POST: a signed proposal or decision, as the page sends it' },
  { path: '/previews', what: 'POST: what the cluster would say to a proposal, and its risk' },
  {
    path: '/values',
    what: 'a folder of the configuration, or a search; query: prefix, q, in, after, limit',
  },
  { path: '/values/current?path=<valuePath>', what: 'the latest value at a path' },
  { path: '/flags', what: 'a page of flags, with their values by environment; query: q, page' },
  { path: '/values/entries', what: 'the latest values in full; query: prefix, after, limit' },
  {
    path: '/values/history?path=<valuePath>',
    what: 'its writes, and who approved each; query: limit, before',
  },
  {
    path: '/incidents',
    what: 'changes that were blamed or rolled back, as JSON; query: limit, before',
  },
  { path: '/incidents/<changeId>', what: 'one incident: its timeline, and what the detectors saw' },
  {
    path: '/incidents/<changeId>/signals',
    what: 'metrics around the incident, and the changes activated at that time',
  },
  {
    path: '/config/<path>',
    what: 'the value at a path, or all values under a path that ends in "/"; also as Server-Sent Events',
  },
  { path: '/reports', what: 'POST: which index replicas have applied, signed or with a token' },
  {
    path: '/events',
    what: 'status and changes as Server-Sent Events: a snapshot, then updates',
  },
  {
    path: '/tlog/checkpoint',
    what: 'the audit log as static tiles (C2SP tlog-tiles); see also /tlog/tile/ and /tlog/parts/',
  },
  {
    path: '/tlog/witnessed/checkpoint',
    what: 'the same log, as far as external witnesses have cosigned it',
  },
  {
    path: '/receipts/<changeId>',
    what: 'the receipt of an activated change, for callers with read access',
  },
  { path: '/genesis', what: 'the founding document; its hash is the cluster id' },
  { path: '/verify', what: 'a page that verifies a receipt' },
  {
    path: '/v1/metrics',
    what: 'POST: watched metrics from OpenTelemetry (OTLP over HTTP), with the token of a source',
  },
  { path: '/metrics', what: 'metrics in the Prometheus text format' },
]

const changesQuery = {
  ...changeFilters,
  before: { type: 'integer', minimum: 1, maximum: Number.MAX_SAFE_INTEGER },
  id: { type: 'string', pattern: '^[0-9a-f]{4,32}$' },
} as const

const incidentsQuery = { limit: changesQuery.limit, before: changesQuery.before } as const

export const changeParams = {
  type: 'object',
  properties: { changeId: { type: 'string', pattern: '^[0-9a-f]{32}$' } },
} as const

interface ChangesQuery {
  readonly limit: number
  readonly before?: number
  readonly state?: string
  readonly prefix?: string
  readonly author?: string
  readonly id?: string
}

export function addRoutes(server: FastifyInstance, parts: RouteParts): void {
  const { node, readerOf, signals, units, metrics, live, clock } = parts

  addProbes(server, {
    isReady: () => node.status().ready,
    whileAlive: () => (node.status().removed ? { removed: true } : {}),
    whileReady: () => ({ role: node.status().raft.role }),
    whyNotReady: () => explainNotReady(statusView(node.status(), clock())),
    hasPage: true,
  })
  server.get('/status', { config: operations.status }, (request) =>
    statusView(readerOf(request).node.status(), clock(), parts),
  )
  server.get<{ Querystring: ChangesQuery }>(
    '/changes',
    withQuery(pageOnly, changesQuery),
    (request, reply) => readChanges(readerOf(request).node, filterOf(node, request.query), reply),
  )
  server.get<{ Querystring: Pick<ChangesQuery, 'limit' | 'before'> }>(
    '/incidents',
    withQuery(operations.incidents, incidentsQuery),
    (request, reply) =>
      answerIncidents({ node: readerOf(request).node, units }, readFor(reply), request.query),
  )
  addFindRoutes(server, readerOf, clock)
  addIncidentRoutes(server, parts)
  server.get('/metrics', { config: described(metricsOperation) }, async (_request, reply) =>
    reply.type(metrics.contentType).send(await metrics.text()),
  )
  server.get<{ Params: { changeId: string }; Querystring: { lineage?: string } }>(
    '/receipts/:changeId',
    { schema: { params: changeParams }, config: operations.receipt },
    async (request, reply) => {
      parts.admitToReceipt(request, request.params.changeId)
      const lineage = request.query.lineage === 'true'
      const how = { level: 'certified', consistency: 'local', lineage } as const
      const receipt = await parts.readerOf(request).node.receipt(request.params.changeId, how)
      return reply.type('application/json; charset=utf-8').send(Buffer.from(receipt))
    },
  )
  addAuditLogRoutes(server, parts)
  if (signals !== undefined) addSourceRoute(server, signals)
  server.get('/events', { exposeHeadRoute: false, config: pageOnly }, (request, reply) => {
    // Check before hijacking the reply, so that fastify sends the refusal as an ordinary error.
    const stream = live.streamFor(request)
    reply.hijack()
    stream.add(reply.raw, securityHeaders)
  })
}

function explainNotReady({ node, verdict }: HttpStatusView): CountersignError {
  const outage = verdict.state === 'unavailable' ? verdict.reasons[0] : undefined
  const own = node.isolated ? 'It is isolated.' : 'It is still catching up.'
  const message = `The node is not ready. ${outage ? `${outage.text} ${outage.detail}` : own}`
  if (node.removed || node.isolated) return new CountersignError('NODE_ISOLATED', message)
  const isStarting = outage === undefined || outage.kind === 'joining'
  return new CountersignError(isStarting ? 'NODE_STARTING' : 'NO_QUORUM', message)
}

function addIncidentRoutes(
  server: FastifyInstance,
  { readerOf, signals, units, clock }: RouteParts,
): void {
  const schema = { params: changeParams }
  const found = <T>(changeId: string, answer: T | undefined): T => {
    if (answer !== undefined) return answer
    const message = `The change ${changeId} was neither blamed nor rolled back.`
    throw new CountersignError('UNKNOWN_INCIDENT', message, { details: { changeId } })
  }
  server.get<{ Params: { changeId: string } }>(
    '/incidents/:changeId',
    { schema, config: operations.incident },
    async (request) => {
      const { node } = readerOf(request)
      const { changeId } = request.params
      const { value, revision } = await node.read('local', (reads) =>
        incidentAnswer(reads, changeId),
      )
      const logged = found(changeId, value)
      return { incident: units?.incidents.current(logged) ?? logged, revision }
    },
  )
  server.get<{ Params: { changeId: string } }>(
    '/incidents/:changeId/signals',
    { schema, config: operations.incidentSignals },
    async (request, reply) => {
      const { node } = readerOf(request)
      const { changeId } = request.params
      const { nowMs } = clock()
      const { value } = await readInSlices(node, readFor(reply), (now: () => ConfigReads) =>
        metricsAround(now, signals, { changeId, nowMs }),
      )
      return { nodeId: node.status().nodeId, ...found(changeId, value) }
    },
  )
}

async function readChanges(
  node: AccessReads,
  filter: ChangeFilter,
  reply: FastifyReply,
): Promise<ChangesView> {
  const { value, revision } = await readInSlices(node, readFor(reply), (now: () => ConfigReads) =>
    changesView(now, filter),
  )
  return { ...value, revision }
}

function filterOf(node: AccessReads, { state, id, ...rest }: ChangesQuery): ChangeFilter {
  return { ...rest, ...statesIn(node, state), ...(id !== undefined && { idPrefix: id }) }
}
