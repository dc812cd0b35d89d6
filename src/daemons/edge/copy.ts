/** A verified copy of the configuration that follows its upstreams: what an edge and the admission webhook stand on. */
import { decodeGenesis } from '../../approval/index.js'
import { parseTrustPolicy } from '../../audit/index.js'
import type { ProvenLevel, RestoreTrust, Trust } from '../../audit/receipt/index.js'
import { CountersignError, type ErrorCode } from '../../base/errors.js'
import { connect, type ConnectOptions, type ReadAs } from '../../client/index.js'
import type { WatchBatch } from '../../node/ports/index.js'
import type { AsyncSigner } from '../../signing/index.js'
import { EdgeStore } from '../../storage/index.js'
import { Alarms, Follower, type Alarm } from './follower.js'
import type { RestoreSwitch } from './held-restore.js'
import { seenAtMs } from './known-log.js'
import { usualPace, type Pace } from './limits.js'
import { Replica } from './replica.js'

export interface CopyOptions {
  /** `host:port` of the client ports of nodes or other edges. */
  readonly join: readonly string[]
  /** PEM of the CA that their certificates are of, also as `connect` takes it; absent: loopback without TLS. */
  readonly ca?: ConnectOptions['ca']
  /** The founding document of the cluster, from somebody who is trusted. */
  readonly genesis: Uint8Array
  /** A trust policy: takes the place of the nodes of genesis. */
  readonly policy?: Uint8Array
  /** Names of restores to believe although the copy does not know their signers' keys as current. */
  readonly restores?: readonly string[]
  readonly level: ProvenLevel
  /** Made when it is missing. */
  readonly directory: string
  /** Its identity towards its upstreams: it copies what it may read. */
  readonly readAs?: ReadAs<AsyncSigner>
  readonly wallMs: () => number
  /** There is a whole configuration now; not called when there was one at the start. */
  readonly completed: () => void
  readonly alarmed: (alarm: Alarm) => void
  /** The upstreams keep sending what the copy refuses. Called once for each reason. */
  readonly stuck?: (error: CountersignError) => void
  /** A copy that was complete has gone over to a restored cluster. */
  readonly switched?: (to: RestoreSwitch) => void
  /** The copy cannot go on; it is to be stopped. */
  readonly failed: (error: CountersignError) => void
  readonly pace?: Pace
}

export interface CopyEvents {
  /** In the same turn in which the view changes. */
  readonly activated?: (batches: readonly WatchBatch[]) => void
  /** The copy has everything of a newer checkpoint. */
  readonly refreshed?: () => void
}

export interface CopyStatus {
  readonly clusterId: string
  /** There is a whole view to be shown, and it is not stuck. */
  readonly ready: boolean
  /** Why the copy cannot follow upstreams that answer; else null. */
  readonly stuck: { readonly code: ErrorCode; readonly message: string } | null
  /** Since the nodes signed its checkpoint; null as long as there is none. */
  readonly viewAgeMs: number | null
  /** When they did, by their clocks. */
  readonly viewSeenAt: number | null
  /** Of the latest activation. */
  readonly revision: number
  readonly paths: number
  readonly above: {
    readonly addresses: readonly string[]
    /** Null while nobody serves this copy. */
    readonly following: string | null
    readonly problem: { readonly code: ErrorCode; readonly message: string } | null
    /** Views that were refused since the start. */
    readonly refused: number
  }
  readonly alarms: { readonly count: number; readonly latest: readonly Alarm[] }
}

export interface Copy {
  readonly clusterId: string
  readonly replica: Replica
  /** Not started yet. Stop it before {@link close}. */
  readonly follower: Follower
  /** No earlier than the nodes have signed: a clock that is behind would keep expired things valid. */
  nowMs(): number
  status(): CopyStatus
  close(): Promise<void>
}

/**
 * With what the disk has, and without a call to anybody. Throws GENESIS_INVALID, TRUST_POLICY_INVALID,
 * INPUT_INVALID, and what {@link EdgeStore.open} throws.
 */
export async function openCopy(options: CopyOptions, events: CopyEvents): Promise<Copy> {
  const { join, wallMs, level, failed, completed, alarmed, restores = [] } = options
  const founding = decodeGenesis(options.genesis)
  if (founding.kind === 'refused') throw CountersignError.fromRefusal(founding.refusal)
  const { genesis, clusterId } = founding
  const trust = { ...trustOf(options, clusterId), restores }
  let accepts: NonNullable<RestoreTrust['accepts']> = () => false
  const ofRestores: RestoreTrust = { restores, namedIn: 'option', accepts: (one) => accepts(one) }
  const client = connect({
    addresses: join,
    local: true,
    ...(options.ca === undefined ? { plaintext: true } : { ca: options.ca }),
    ...(options.readAs && { readAs: options.readAs }),
    trust: {
      genesis: options.genesis,
      ...(options.policy && { policy: options.policy }),
      level,
      ...ofRestores,
    },
  })
  let store: EdgeStore | undefined
  const release = async (): Promise<void> => {
    await store?.close()
    client.close()
  }
  try {
    store = await EdgeStore.open(options.directory, clusterId)
    const { activated = () => undefined, refreshed = () => undefined } = events
    const replica = await Replica.read({
      store,
      genesis,
      clusterId,
      trust,
      completed,
      refreshed,
      ...(options.switched && { switched: options.switched }),
    })
    accepts = (restore) => replica.accepts(restore)
    const alarms = await Alarms.read(store)
    const follower = new Follower({
      client,
      replica,
      alarms,
      wallMs,
      failed,
      alarmed,
      activated,
      stuck: options.stuck ?? (() => undefined),
      pace: options.pace ?? usualPace,
    })
    const seenAt = () => replica.confirmed && seenAtMs(replica.confirmed.certified)
    return {
      clusterId,
      replica,
      follower,
      nowMs: () => Math.max(wallMs(), seenAt() ?? 0),
      status() {
        const { confirmed, view } = replica
        const { address: following, problem, refused, stuck } = follower.above
        return {
          clusterId,
          ready: confirmed !== null && stuck === null,
          stuck: stuck && { code: stuck.code, message: stuck.message },
          viewAgeMs: confirmed && replica.ageMs(wallMs()),
          viewSeenAt: seenAt(),
          revision: view.revision,
          paths: view.size,
          above: {
            addresses: join,
            following,
            refused,
            problem: problem && { code: problem.code, message: problem.message },
          },
          alarms: { count: alarms.count, latest: alarms.latest },
        }
      },
      async close() {
        await replica.settled()
        await release()
      },
    }
  } catch (thrown) {
    await release()
    throw thrown
  }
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
