/** The HTTP server of a local port. Only its health checks answer without the token. */
import { timingSafeEqual } from 'node:crypto'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { CountersignError } from '../../base/errors.js'
import { covers } from '../../base/prefixes.js'
import type { OpenedValues } from '../../client/api/secrets/secret-opener.js'
import { LiveConfig } from '../../client/library/config.js'
import { UserSample, Values } from '../../client/replica/index.js'
import { sha256OfText } from '../../core/signing/index.js'
import { flagsFolder } from '../../domain/flags/index.js'
import { layoutPathsOver } from '../../domain/formats/settings/tree.js'
import {
  addExportRoute,
  addFailures,
  addProbes,
  fastifyWithSchemasOnDemand,
  leftOut,
  nodeConfigLimits,
  serveConfig,
  type RouteRow,
} from '../../server/api/http/index.js'
import type { MetricsFormat } from '../../wire/index.js'
import { addOfrepRoutes, allFlagsIn, eventsRoute, FlagEvents, type Flags } from '../ofrep/index.js'
import type { ServeAddress } from '../serve-address.js'
import { listenAt } from './listen.js'
import { ServedValues } from './served-values.js'

/** Streams and waiting requests of a local port. Exceeded: `BUSY`. See docs/reference/limits.md#exec. */
const readersMax = 1024
/** An OTLP export to a local port, compressed or not. Exceeded: `TOO_LARGE`. */
const exportBytesMax = 4 * 1024 * 1024

type TakeExport = (body: Uint8Array, format: MetricsFormat) => void

export interface LocalPort {
  readonly url: string
  /** The folders of the flags that it serves, and the recent users of those. */
  readonly flagFolders: readonly string[]
  readonly sample: UserSample
  /** From now on the port answers with these values, and with the secrets among them that are opened. */
  serve(values: Values, opened: OpenedValues): void
  /** `ageMs` says how long ago a node has confirmed the values, if that is known. Answers have it as `Age`. */
  dateBy(ageMs: () => number | undefined): void
  /** `take` gets the metrics that the program sends by OTLP. Until then they are dropped. */
  onExport(take: TakeExport): void
  close(): Promise<void>
}

interface PortOptions {
  readonly token: string
  readonly prefixes: readonly string[]
  readonly unexpected: (error: CountersignError) => void
}

const routes: readonly RouteRow[] = [
  {
    path: '/config/<path>',
    what: 'the value at a path, or with a trailing "/" all values under it; also as Server-Sent Events',
  },
  { path: '/ofrep/v1/evaluate/flags/<key>', what: 'POST: the value of a flag for a user' },
  { path: '/ofrep/v1/evaluate/flags', what: 'POST: the values of all flags for a user' },
  { path: '/v1/metrics', what: 'POST: OpenTelemetry metrics, from which requests are counted' },
  { path: '/healthz', what: '200 while the process is running' },
  { path: '/readyz', what: '200 once the port has values' },
]

const whyNotReady = (): CountersignError =>
  new CountersignError('NODE_STARTING', 'This replica has no values yet. Try again in a moment.')

/** Throws INPUT_INVALID if it cannot listen. */
export async function openLocalPort(
  address: ServeAddress,
  options: PortOptions,
): Promise<LocalPort> {
  const { server, ...port } = createLocalServer(options)
  return { ...port, url: await listenAt(server, address), close: () => server.close() }
}

export function createLocalServer({ token, prefixes, unexpected }: PortOptions): Pick<
  LocalPort,
  'flagFolders' | 'sample' | 'serve' | 'dateBy' | 'onExport'
> & {
  readonly server: FastifyInstance
} {
  let served: { readonly source: ServedValues; readonly flags: Flags } | undefined
  let ageMs = (): number | undefined => undefined
  const current = (): NonNullable<typeof served> => {
    if (served !== undefined) return served
    throw whyNotReady()
  }
  const server = fastifyWithSchemasOnDemand({ bodyLimit: 1024, forceCloseConnections: true })
  // An EventSource can send no header, and a URL may get into a log. So the stream has a token that opens nothing else.
  const stream = `${eventsRoute}?token=${sha256OfText(token)}`
  requireToken(server, token)
  const config = serveConfig(server, {
    limits: { ...nodeConfigLimits, readersMax },
    admit: (_reply, parse) => ({ ...parse(), source: current().source }),
  })
  server.addHook('preClose', (done) => {
    config.close()
    done()
  })
  const events = new FlagEvents(readersMax)
  const sample = new UserSample()
  addOfrepRoutes(server, {
    noteUser: sample.note,
    prefixOf: () => '',
    flagsOf: () => current().flags,
    streamOf: () => stream,
    events,
    unexpected,
  })
  let take: TakeExport = () => undefined
  const otlp = { config: leftOut('OTLP has its own specification.'), bytesMax: exportBytesMax }
  addExportRoute(server, otlp, () => ({ take }))
  addProbes(server, { isReady: () => served !== undefined, whyNotReady })
  addFailures(server, routes, unexpected)

  const flagFolders = prefixes.map((prefix) => prefix + flagsFolder)
  const serve: LocalPort['serve'] = (chosen, opened) => {
    const values = ownValues(prefixes, chosen, opened)
    const changed = served?.source.replace(values) ?? flagFolders
    const source = served?.source ?? new ServedValues(values, () => ageMs())
    served = { source, flags: allFlagsIn(new LiveConfig(prefixes, values)) }
    if (changed.some((path) => covers(flagFolders, path))) events.announce('')
  }
  return {
    server,
    flagFolders,
    sample,
    serve,
    dateBy: (given) => (ageMs = given),
    onExport: (given) => (take = given),
  }
}

/** A file agent also has the values of its files, which may be those of another program. */
function ownValues(prefixes: readonly string[], values: Values, opened: OpenedValues): Values {
  const layouts = new Set(prefixes.flatMap((prefix) => layoutPathsOver(prefix)))
  const own = [...values].filter(
    ([path]) => opened.values.has(path) && (covers(prefixes, path) || layouts.has(path)),
  )
  return new Values(
    values.revision,
    own.map(([path, { revision }]) => [path, { value: opened.values.get(path) ?? null, revision }]),
  )
}

function requireToken(server: FastifyInstance, token: string): void {
  const whole = Buffer.from(token)
  const ofStream = Buffer.from(sha256OfText(token))
  const is = (expected: Buffer, given: unknown): boolean => {
    const bytes = Buffer.from(typeof given === 'string' ? given : '')
    return bytes.length === expected.length && timingSafeEqual(bytes, expected)
  }
  const hasToken = ({ headers }: FastifyRequest): boolean =>
    is(whole, headers['x-api-key']) || is(whole, headers.authorization?.replace(/^bearer +/i, ''))
  const needsNone = ({ routeOptions: { url, config }, query }: FastifyRequest): boolean =>
    config.probe !== undefined ||
    (url === eventsRoute && is(ofStream, (query as { token?: unknown }).token))
  server.addHook('onRequest', (request, reply, done) => {
    void reply.header('cache-control', 'no-store')
    if (hasToken(request) || needsNone(request)) return done()
    void reply.header('www-authenticate', 'Bearer')
    const message =
      'This port needs its token, as "Authorization: Bearer TOKEN". exec gives it to the program in COUNTERSIGN_SERVE_TOKEN, and a file agent keeps it in the file that its plan names.'
    done(new CountersignError('TOKEN_NEEDED', message))
  })
}
