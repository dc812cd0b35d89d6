/**
 * A verified copy of the configuration that follows its upstreams. The edge and the admission webhook are built on it.
 */
import { openProofs } from '../../client/api/open-proofs.js'
import { unproven } from '../../client/api/proofs.js'
import path from 'node:path'
import { decodeGenesis } from '../../core/approval/index.js'
import { parseTrustPolicy } from '../../core/audit/index.js'
import type { ProvenLevel, RestoreTrust, Trust } from '../../core/audit/receipt/index.js'
import type { ErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { unlessRefused } from '../../base/failures.js'
import { Upstreams, type Freshness, type UpstreamOptions } from '../../client/api/follow/index.js'
import {
  connect,
  type ConnectOptions,
  type CountersignClient,
  type ReadAs,
  type TrustOptions,
} from '../../client/api/index.js'
import type { WatchBatch } from '../../server/node/ports/index.js'
import type { AsyncSigner } from '../../core/signing/index.js'
import { EdgeStore } from '../../server/storage/index.js'
import { EdgeAlarms, type EdgeAlarm } from './alarms.js'
import { CopyFollower, type FollowerOptions } from './follower.js'
import { seenAtMs } from './known-log.js'
import { defaultPace, type EdgePace } from './limits.js'
import { EdgeData, type EdgeDataOptions } from './edge-data.js'

export interface CopyOptions
  extends FollowerOptions, Pick<EdgeDataOptions, 'completed' | 'switched'> {
  /** The upstreams: `host:port` of the client ports of nodes or other edges. Default: the nodes of `source`. */
  readonly join?: readonly string[]
  /** The cluster folder, which is reread, and further files of learned nodes. */
  readonly source?: Pick<UpstreamOptions, 'folder' | 'files' | 'via'>
  /** True if a restore that the folder names later is accepted. */
  readonly trustsFolder?: boolean
  /**
   * The CA of the upstreams' certificates, as `connect` takes it. If absent, the copy connects to loopback without TLS.
   */
  readonly ca?: ConnectOptions['ca']
  /** The cluster's genesis file, from a trusted source. */
  readonly genesis: Uint8Array
  /** A trust policy, which replaces the nodes in genesis as the trusted signers. */
  readonly policy?: Uint8Array
  /** Names of cluster restores to accept even if they are not signed by keys that the copy knows as current. */
  readonly restores?: readonly string[]
  readonly level: ProvenLevel
  /** The data directory. Other users of the machine lose their access to it. */
  readonly directory: string
  /** The identity with which the copy reads. It copies only the paths that this reader may read. */
  readonly readAs?: ReadAs<AsyncSigner>
  readonly pace?: EdgePace
}

export interface CopyEvents extends Pick<EdgeDataOptions, 'refreshed'> {
  /** Called in the same event-loop iteration in which the view changes. */
  readonly activated?: (batches: readonly WatchBatch[]) => void
}

export interface CopyStatus {
  readonly clusterId: string
  /** True if the copy is complete and not stuck. */
  readonly ready: boolean
  readonly freshness: Freshness
  /** The reason why the copy cannot follow upstreams that do answer, or null. */
  readonly stuck: { readonly code: ErrorCode; readonly message: string } | null
  /** The time since the nodes signed the confirmed checkpoint, or null if there is none yet. */
  readonly viewAgeMs: number | null
  /** The time at which the nodes signed that checkpoint, by their clocks. */
  readonly viewSeenAt: number | null
  readonly revision: number
  readonly paths: number
  /** The number of paths whose latest change has no receipt for this copy. */
  readonly skippedPaths: number
  readonly above: {
    readonly addresses: readonly string[]
    /** The current upstream, or null while there is none. */
    readonly following: string | null
    readonly problem: { readonly code: ErrorCode; readonly message: string } | null
    /** The number of upstream answers that failed verification since the start. */
    readonly refused: number
  }
  readonly alarms: { readonly count: number; readonly latest: readonly EdgeAlarm[] }
}

export interface Copy {
  readonly clusterId: string
  readonly edgeData: EdgeData
  readonly store: Pick<EdgeStore, 'get' | 'write'>
  /** The connection to the upstreams. */
  readonly client: Pick<CountersignClient, 'report' | 'turn'>
  /** The follower is not started yet. Stop it before calling {@link close}. */
  readonly follower: CopyFollower
  /** Gets a new receipt from an upstream, and verifies it. */
  readonly fetchReceipt: (changeId: string, signal: AbortSignal) => Promise<Uint8Array>
  /** Returns the time, but no earlier than the nodes' last signature. A slow clock would keep expired things valid. */
  nowMs(ownMs?: number): number
  status(): CopyStatus
  close(): Promise<void>
}

/**
 * Opens the copy from disk, without any network call. Throws GENESIS_INVALID, TRUST_POLICY_INVALID, INPUT_INVALID and
 * the errors of {@link EdgeStore.open}.
 */
export async function openCopy(options: CopyOptions, events: CopyEvents): Promise<Copy> {
  const { wallMs, level, completed, switched, restores = [] } = options
  const { genesis, clusterId } = unlessRefused(decodeGenesis(options.genesis))
  const upstreams = upstreamsOf(options)
  const isNamed = options.trustsFolder === true ? upstreams.trust?.accepts : undefined
  const trust = { ...trustOf(options, clusterId), restores, ...(isNamed && { accepts: isNamed }) }
  let accepts: NonNullable<RestoreTrust['accepts']> = () => false
  const clientTrust: TrustOptions & RestoreTrust = {
    genesis: options.genesis,
    ...(options.policy && { policy: options.policy }),
    level,
    restores,
    namedIn: isNamed ? 'file' : 'option',
    accepts: (one) => accepts(one),
  }
  const client = connect({
    ...upstreams.place,
    local: true,
    ...(options.readAs && { readAs: options.readAs }),
    trust: clientTrust,
  })
  let store: EdgeStore | undefined
  const release = async (): Promise<void> => {
    await store?.close()
    client.close()
  }
  try {
    store = await EdgeStore.open(options.directory, clusterId)
    const { activated = () => undefined, refreshed } = events
    const listeners = { completed, refreshed, switched }
    const { pace = defaultPace } = options
    const edgeData = await EdgeData.read({
      store,
      genesis,
      clusterId,
      trust,
      wallMs,
      recheckMs: pace.checkpointEveryMs,
      ...listeners,
    })
    accepts = (restore) => edgeData.accepts(restore)
    const alarms = await EdgeAlarms.read(store)
    const follower = new CopyFollower({
      ...options,
      client,
      upstreams,
      trust: clientTrust,
      edgeData,
      alarms,
      activated,
      pace,
    })
    const seenAt = () => edgeData.confirmed && seenAtMs(edgeData.confirmed.certified)
    return {
      clusterId,
      edgeData,
      store,
      client,
      follower,
      async fetchReceipt(changeId, signal) {
        const proofs = openProofs(clientTrust)
        const file = await client.receipt(changeId, { local: true, level: proofs.level, signal })
        if (proofs.open(file).changeId === changeId) return file
        throw unproven('it sent the receipt of another change')
      },
      nowMs: (ownMs = wallMs()) => Math.max(ownMs, seenAt() ?? 0),
      status() {
        const { confirmed, view } = edgeData
        const { address: following, problem, refused, stuck } = follower.above
        return {
          clusterId,
          ready: confirmed !== null && stuck === null,
          freshness: follower.freshness,
          stuck: stuck && { code: stuck.code, message: stuck.message },
          viewAgeMs: confirmed && edgeData.ageMs(wallMs()),
          viewSeenAt: seenAt(),
          revision: view.revision,
          paths: view.size,
          skippedPaths: edgeData.skipped.under('/').length,
          above: {
            addresses: client.addresses,
            following,
            refused,
            problem: problem && { code: problem.code, message: problem.message },
          },
          alarms: { count: alarms.count, latest: alarms.latest },
        }
      },
      async close() {
        await edgeData.settled()
        await release()
      },
    }
  } catch (thrown) {
    await release()
    throw thrown
  }
}

function upstreamsOf({ join, source, ca, directory }: CopyOptions): Upstreams {
  const files = [path.join(directory, 'nodes.json'), ...(join ? [] : (source?.files ?? []))]
  const via = join ? undefined : source?.via
  return new Upstreams({ folder: source?.folder, addresses: join, ca, files, via })
}

function trustOf({ policy }: CopyOptions, clusterId: string): Trust {
  if (policy === undefined) return { kind: 'genesis', clusterId }
  const parsed = parseTrustPolicy(policy)
  if (parsed.kind === 'ok') return { kind: 'policy', policy: parsed.value }
  throw new CountersignError(
    'TRUST_POLICY_INVALID',
    `The trust policy is not valid: ${parsed.why}.`,
  )
}
