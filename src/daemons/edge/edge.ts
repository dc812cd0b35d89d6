/** An edge is a non-voting copy of the configuration that keeps serving when its upstreams are down. */
import { ServedReceipts } from './served-receipts.js'
import type { CountersignError } from '../../base/errors.js'
import { certificatesOrNone, issuerOf, summaryOf } from '../../base/certificates.js'
import { warn } from '../../client/library/config.js'
import { prefixesIn } from '../../base/prefixes.js'
import { Callers } from '../../server/api/access/index.js'
import {
  fittingShare,
  openFilesMax,
  startConfigApi,
  type Api,
  type ServerIdentity,
} from '../../server/api/grpc/index.js'
import type { ConfigCallers } from '../../server/node/config/index.js'
import { listenOn } from '../../server/api/http/index.js'
import { Sightings } from '../../server/api/replicas/index.js'
import { DiskWatch } from '../../server/storage/index.js'
import { openCopy, type CopyOptions } from './copy.js'
import { EdgePort } from './edge-port.js'
import { createFlagsServer } from './flags-server.js'
import { certificateOf, createEdgeServer, readersWithin, type EdgeStatus } from './http-server.js'
import { edgeApiLimits, httpConnectionsMax } from './limits.js'
import { EdgeReports, type ReportsOptions } from './reports.js'
import { UnreadablePaths } from './unreadable.js'
import { findShortage } from '../../domain/cluster-health/index.js'
import type { DiskUsage, ReaderFinding } from '../../domain/queries/index.js'

export interface EdgeOptions extends CopyOptions, ReportsOptions {
  readonly http: { readonly listen: string; readonly callers: ConfigCallers }
  /** Null if the edge has no gRPC port. */
  readonly grpc: {
    readonly listen: string
    readonly tls: ServerIdentity | 'plaintext'
  } | null
  /** The port for browsers and phones, if it has one. */
  readonly flags?: { readonly listen: string; readonly origins: readonly string[] } | undefined
  /** The edge accepts reader tokens that were issued for this name. */
  readonly audience?: string
}

const fewReaders = 1000

/** Strangers reach the port for flags, so a fault there must not stop the edge, on which services depend. */
const warnOf = ({ code, message }: CountersignError): void => warn(`${message} (${code})`)

export interface Edge {
  readonly url: string
  readonly grpcAddress: string | null
  readonly flagsUrl: string | null
  /** The limit on concurrent HTTP readers if the open-file limit makes it low, and otherwise null. */
  readonly readersMax: number | null
  status(): EdgeStatus
  stop(): Promise<void>
}

/** The edge serves its stored copy at once. Throws CONFIG_INVALID, FILE_LIMIT and the errors of {@link openCopy}. */
export async function startEdge(options: EdgeOptions): Promise<Edge> {
  const { wallMs, level, http, grpc, flags, failed } = options
  const { connectionsMax } = edgeApiLimits
  // Browsers have connections of their own, so that they cannot take those of the services.
  const httpPorts = flags === undefined ? 1 : 2
  const share = fittingShare(openFilesMax(), httpPorts * httpConnectionsMax + connectionsMax)
  const httpMax = Math.floor(httpConnectionsMax * share)
  const copy = await openCopy(options, {
    activated: (batches) => {
      unreadable.activated(batches)
      port.activated(batches)
      receipts.activated(batches)
      forBrowsers?.changed()
    },
  })
  const { edgeData, follower, clusterId } = copy
  const isReady = (): boolean => copy.status().ready
  const receipts = new ServedReceipts(copy)
  const port = new EdgePort({ receipts, edgeData, level, wallMs, clusterId, isReady })
  const forBrowsers =
    flags &&
    createFlagsServer({ ...flags, edgeData, isReady, connectionsMax: httpMax, unexpected: warnOf })
  const reports = new EdgeReports(copy, port.present, options)
  const unreadable = new UnreadablePaths(copy, options)
  const undo: (() => unknown)[] = [
    () => copy.close(),
    () => unreadable.settled(),
    () => receipts.stop(),
  ]
  const stop = async (): Promise<void> => {
    for (const step of undo.splice(0).reverse()) await step()
  }
  try {
    await unreadable.load()
    const freshness = (): EdgeStatus['freshness'] => {
      const { problem } = unreadable
      if (problem === null) return follower.freshness
      const why = { code: problem.code, message: problem.message }
      return { why, ...follower.freshness, isFresh: false }
    }
    const status = (): EdgeStatus => ({
      ...copy.status(),
      freshness: freshness(),
      watchers: port.watchers,
      reports: reports.status(),
      certificate:
        grpc === null || grpc.tls === 'plaintext'
          ? null
          : certificateOf(grpc.tls.certificate, wallMs()),
    })
    const { audience } = options
    const access = new Callers({
      present: port.present,
      wallMs: () => copy.nowMs(reports.nowMs()),
      ...(audience !== undefined && { audience }),
    })
    const trustedCas = (): string =>
      textOf(typeof options.ca === 'function' ? options.ca() : options.ca)
    const sightings = new Sightings(undefined, trustedCas)
    const server = createEdgeServer({
      guests: sightings.guests,
      source: port,
      access,
      reports: reports.intake,
      callers: http.callers,
      status,
      unexpected: failed,
      connectionsMax: httpMax,
      tls: grpc?.tls === 'plaintext' ? undefined : grpc?.tls,
    })
    const url = await listenOn(server, http.listen, 'configuration')
    undo.push(() => server.close())
    const flagsUrl =
      flags && forBrowsers ? await listenOn(forBrowsers.server, flags.listen, 'flags') : null
    undo.push(() => forBrowsers?.server.close())
    const disk = new DiskWatch(options.directory)
    undo.push(() => disk.stop())
    follower.readers = () => [
      ...findOwnTroubles(status(), unreadable.problem !== null, disk.usage),
      ...findNeededCa(trustedCas(), grpc?.tls === 'plaintext' ? '' : textOf(grpc?.tls.certificate)),
      ...sightings.current(),
      ...sightings.guests.current(),
    ]
    const api: Api | null =
      grpc &&
      (await startConfigApi({
        ...grpc,
        source: port,
        whyStale: (request, person) =>
          follower.freshness.why?.code ??
          (prefixesIn(request).some((one) => unreadable.affects(one, person))
            ? 'NOT_A_READER'
            : undefined) ??
          (port.isLacking(request) ? 'UNPROVEN' : undefined),
        callers: access,
        reports: reports.intake,
        sightings,
        limits: { ...edgeApiLimits, connectionsMax: Math.floor(connectionsMax * share) },
      }))
    undo.push(() => api?.stop())
    follower.start()
    reports.start()
    undo.push(
      () => follower.stop(),
      () => reports.stop(),
    )
    const readers = readersWithin(httpMax)
    const readersMax = readers < fewReaders ? readers : null
    return { url, grpcAddress: api?.address ?? null, flagsUrl, readersMax, status, stop }
  } catch (thrown) {
    await stop()
    throw thrown
  }
}

/** What an edge tells the nodes about itself, for the cluster's verdict. Its upstream adds who and where it is. */
function* findOwnTroubles(
  { alarms, certificate }: EdgeStatus,
  hasLostAccess: boolean,
  disk: DiskUsage | undefined,
): Generator<ReaderFinding> {
  if (hasLostAccess) yield { kind: 'lost-access' }
  if (disk !== undefined && findShortage(disk)?.isFault === true) yield { kind: 'disk-full', disk }
  if (alarms.count > 0) yield { kind: 'alarm' }
  if (certificate !== null && certificate.problem !== null) yield { kind: 'certificate' }
}

/** Names the CA of its own certificate, or else the newest that it trusts. Its upstream knows whether that one is old. */
function findNeededCa(trusted: string, certificate: string): readonly ReaderFinding[] {
  const authorities = certificatesOrNone(trusted)
  const [own] = certificatesOrNone(certificate)
  const needed = (own && issuerOf(own, authorities)) ?? authorities.at(-1)
  return needed === undefined ? [] : [{ kind: 'old-ca', ca: summaryOf(needed).fingerprint }]
}

function textOf(pem: Uint8Array | string = ''): string {
  return typeof pem === 'string' ? pem : new TextDecoder().decode(pem)
}
