/** An edge: a copy of the configuration without a vote, that keeps serving when its upstreams are down. */
import { Callers } from '../server/access/index.js'
import {
  fittingShare,
  openFilesMax,
  startConfigApi,
  type Api,
  type ServerIdentity,
} from '../server/grpc/index.js'
import { decodeGenesis } from '../approval/index.js'
import { parseTrustPolicy } from '../audit/index.js'
import { connect, type ConnectOptions, type ReadAs } from '../client/index.js'
import type { ConfigCallers } from '../node/config/index.js'
import { CountersignError } from '../base/errors.js'
import { listenOn } from '../server/http/index.js'
import type { ProvenLevel, Trust } from '../audit/receipt/index.js'
import type { AsyncSigner } from '../signing/index.js'
import { EdgeStore } from '../storage/index.js'
import { Alarms, Follower, type Alarm } from './follower.js'
import { EdgePort } from './edge-port.js'
import { createEdgeServer, edgeStatus, readersWithin, type EdgeStatus } from './http-server.js'
import { seenAtMs } from './known-log.js'
import { edgeApiLimits, httpConnectionsMax, usualPace, type Pace } from './limits.js'
import { Replica } from './replica.js'

export interface EdgeOptions {
  /** `host:port` of the client ports of nodes or other edges. */
  readonly join: readonly string[]
  /** PEM of the CA that their certificates are of, also as `connect` takes it; absent: loopback without TLS. */
  readonly ca?: ConnectOptions['ca']
  /** The founding document of the cluster, from somebody who is trusted. */
  readonly genesis: Uint8Array
  /** A trust policy: takes the place of the nodes of genesis. */
  readonly policy?: Uint8Array
  readonly level: ProvenLevel
  /** Made when it is missing. */
  readonly directory: string
  readonly http: { readonly listen: string; readonly callers: ConfigCallers }
  /** Null: no gRPC port. */
  readonly grpc: {
    readonly listen: string
    readonly tls: ServerIdentity | 'plaintext'
  } | null
  /** The edge's identity towards its upstreams: it copies what it may read. */
  readonly readAs?: ReadAs<AsyncSigner>
  /** Tokens of readers are taken that were made for this name. */
  readonly audience?: string
  readonly wallMs: () => number
  /** There is a whole configuration now; not called when there was one at the start. */
  readonly completed: () => void
  readonly alarmed: (alarm: Alarm) => void
  /** The edge cannot go on; it is to be stopped. */
  readonly failed: (error: CountersignError) => void
  readonly pace?: Pace
}

const fewReaders = 1000

export interface Edge {
  readonly url: string
  readonly grpcAddress: string | null
  /** Readers over HTTP at one time, where that is few since the system lets it open few files; else null. */
  readonly readersMax: number | null
  status(): EdgeStatus
  stop(): Promise<void>
}

/**
 * Serves what it has from the first moment on. Throws GENESIS_INVALID, TRUST_POLICY_INVALID, INPUT_INVALID,
 * CONFIG_INVALID, FILE_LIMIT, and what {@link EdgeStore.open} throws.
 */
export async function startEdge(options: EdgeOptions): Promise<Edge> {
  const { join, wallMs, level, http, grpc, failed, completed } = options
  const { connectionsMax } = edgeApiLimits
  const share = fittingShare(openFilesMax(), httpConnectionsMax + connectionsMax)
  const httpMax = Math.floor(httpConnectionsMax * share)
  const founding = decodeGenesis(options.genesis)
  if (founding.kind === 'refused') throw CountersignError.fromRefusal(founding.refusal)
  const { genesis, clusterId } = founding
  const trust = trustOf(options, clusterId)
  const client = connect({
    ...{ addresses: join, local: true },
    ...(options.ca === undefined ? { plaintext: true } : { ca: options.ca }),
    ...(options.readAs && { readAs: options.readAs }),
    trust: { genesis: options.genesis, ...(options.policy && { policy: options.policy }), level },
  })
  const undo: (() => unknown)[] = [
    () => {
      client.close()
    },
  ]
  const stop = async (): Promise<void> => {
    for (const step of undo.splice(0).reverse()) await step()
  }
  try {
    const store = await EdgeStore.open(options.directory, clusterId)
    undo.push(() => store.close())
    const replica = await Replica.read({ store, genesis, clusterId, trust, completed })
    undo.push(() => replica.settled())
    const alarms = await Alarms.read(store)
    const port = new EdgePort({ replica, level, wallMs, clusterId })
    const follower = new Follower({
      ...{ client, replica, alarms, wallMs, failed, alarmed: options.alarmed },
      pace: options.pace ?? usualPace,
      activated: (batches) => {
        port.activated(batches)
      },
    })
    const status = () =>
      edgeStatus({
        ...{ clusterId, replica, follower, alarms, port, addresses: join, wallMs },
        certificate: grpc === null || grpc.tls === 'plaintext' ? null : grpc.tls.certificate,
      })
    const { audience } = options
    const access = new Callers({
      present: port.present,
      // It is no earlier than the nodes have signed: a clock that is behind would let old tokens in.
      wallMs: () => {
        const { confirmed } = replica
        return Math.max(wallMs(), confirmed === null ? 0 : seenAtMs(confirmed.certified))
      },
      ...(audience !== undefined && { audience }),
    })
    const server = createEdgeServer({
      ...{ source: port, access },
      callers: http.callers,
      status,
      unexpected: failed,
      connectionsMax: httpMax,
    })
    const url = await listenOn(server, http.listen, 'configuration')
    undo.push(() => server.close())
    const api: Api | null =
      grpc &&
      (await startConfigApi({
        ...{ ...grpc, source: port, callers: access },
        limits: { ...edgeApiLimits, connectionsMax: Math.floor(connectionsMax * share) },
      }))
    undo.push(() => api?.stop())
    follower.start()
    undo.push(() => follower.stop())
    const readers = readersWithin(httpMax)
    const readersMax = readers < fewReaders ? readers : null
    return { url, grpcAddress: api?.address ?? null, readersMax, status, stop }
  } catch (thrown) {
    await stop()
    throw thrown
  }
}

function trustOf({ policy }: EdgeOptions, clusterId: string): Trust {
  if (policy === undefined) return { kind: 'genesis', clusterId }
  const parsed = parseTrustPolicy(policy)
  if (parsed.kind === 'ok') return { kind: 'policy', policy: parsed.value }
  throw new CountersignError(
    'TRUST_POLICY_INVALID',
    `The trust policy is not valid: ${parsed.why}.`,
  )
}
