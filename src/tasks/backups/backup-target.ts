/**
 * Determines how recent a backup must be. Every committed entry is in the log of at least one node of any majority. So
 * each node is asked for its checkpoint once it has applied its whole log. The largest checkpoint in a majority's
 * answers covers everything that was certified when the backup began.
 */
import { predates } from '../../core/approval/index.js'
import { checkCheckpoint, type TrustPolicy } from '../../core/audit/index.js'
import { pause } from '../../base/backoff.js'
import { CountersignError } from '../../base/errors.js'
import { ignoring } from '../../base/failures.js'
import type { ClusterDirectory, ConnectOptions, CountersignClient } from '../../client/api/index.js'
import { levelTooLow } from '../../domain/wording/index.js'
import { checkpointIn, trustedLogAt, type TrustedLog } from '../verify-log/index.js'

export interface BackupAccess {
  readonly cluster: ClusterDirectory
  /** These are asked besides the nodes that the cluster folder lists. */
  readonly addresses: readonly string[]
  readonly timeoutMs: number
  readonly connect: (options: ConnectOptions) => Promise<CountersignClient>
}

export interface BackupAnswer extends TrustedLog {
  readonly nodeId: string
  readonly address: string
  /** The size of the node's checkpoint, or 0 if it has none that the policy accepts. */
  readonly size: bigint
  /** True if the node has applied every entry that its log held when it was first asked. */
  readonly isCurrent: boolean
}

export interface BackupTarget {
  /** Sorted newest first. */
  readonly answers: readonly BackupAnswer[]
  /** The voters that did not confirm, or null if a majority confirmed. */
  readonly missing: readonly string[] | null
  readonly failure: CountersignError | null
}

/** How long to wait for the remaining nodes once enough have answered. */
const graceMs = 1_000
const retryMs = 200

export interface TargetRequest {
  /** Overrides the policy of the current nodes. */
  readonly given: TrustedLog | undefined
  /** If true, one answer is enough. */
  readonly isAdvisory: boolean
  readonly signal: AbortSignal
}

/** Asks all nodes for their checkpoints, for at most `timeoutMs`. */
export async function askNodes(
  access: BackupAccess,
  request: TargetRequest,
): Promise<BackupTarget> {
  const { nodes } = access.cluster
  const addresses = new Set([...access.addresses, ...nodes.map(({ client }) => client)])
  const found = new Map<string, BackupAnswer>()
  let failure: CountersignError | null = null
  const target = (): BackupTarget => {
    const answers = [...found.values()].sort((a, b) => b.epoch - a.epoch || Number(b.size - a.size))
    const voters = answers[0]?.voters ?? nodes.map(({ id }) => id)
    const missing = voters.filter((id) => found.get(id)?.isCurrent !== true)
    return { answers, missing: missing.length * 2 < voters.length ? null : missing, failure }
  }
  const isEnough = (): boolean => (request.isAdvisory ? found.size > 0 : target().missing === null)

  const over = new AbortController()
  const signal = AbortSignal.any([request.signal, over.signal])
  const end = (): void => {
    over.abort()
  }
  const timers = [setTimeout(end, access.timeoutMs)]
  const askAt = async (address: string): Promise<void> => {
    const node = await connectTo(access, address, { ...request, signal })
    while (!signal.aborted) {
      const answer = await node.ask().catch((thrown: unknown) => {
        if (!(thrown instanceof CountersignError)) throw thrown
        if (thrown.code !== 'CANCELLED') failure = thrown
        return null
      })
      if (answer !== null) found.set(answer.nodeId, answer)
      if (isEnough()) timers.push(setTimeout(end, graceMs))
      if (answer?.isCurrent === true || isEnough()) break
      await pause(retryMs, signal)
    }
    node.close()
  }
  try {
    await Promise.all([...addresses].map(askAt))
  } finally {
    end()
    for (const timer of timers) clearTimeout(timer)
  }
  request.signal.throwIfAborted()
  return target()
}

/** Connects to a single address. The client reads that node's local state and verifies it. */
export function dialNode(
  access: BackupAccess,
  address: string,
  nodeCertified: (nodeId: string | null) => void = () => undefined,
): Promise<CountersignClient> {
  const { caNow: ca, genesisBytes: genesis, restores } = access.cluster
  return access.connect({
    addresses: [address],
    ca,
    trust: { genesis, restores },
    local: true,
    nodeCertified,
    deadlineMs: access.timeoutMs,
  })
}

interface NodeConnection {
  /** Resolves to null unless the peer's TLS certificates name exactly one node. */
  readonly ask: () => Promise<BackupAnswer | null>
  readonly close: () => void
}

async function connectTo(
  access: BackupAccess,
  address: string,
  { given, signal }: TargetRequest,
): Promise<NodeConnection> {
  // A node counts only under the name in its certificate.
  const names = new Set<string | null>()
  const client = await dialNode(access, address, (nodeId) => names.add(nodeId))
  let end = Infinity
  const ask = async (): Promise<BackupAnswer | null> => {
    const { lastIndex, featureLevel, ready } = await client.status(address, { signal })
    // A node that is catching up may not have reached the raise yet.
    if (ready && predates(featureLevel, 'auditLog'))
      throw CountersignError.fromRefusal(levelTooLow(featureLevel))
    // The node need not apply entries that were appended later, or that were truncated since.
    end = Math.min(end, lastIndex)
    const served = await client.checkpoint(address, { signal }).catch(ignoring('NOT_CERTIFIED'))
    const log = given ?? (await trustedLogAt(client, access.cluster, signal))
    const [nodeId = null, ...others] = names
    if (nodeId === null || others.length > 0) return null
    const size = served === undefined ? 0n : acceptedSize(served.checkpoint, log.policy, address)
    const isCurrent = size > 0n && (served?.revision ?? 0) >= end
    return { ...log, nodeId, address, size, isCurrent }
  }
  return {
    ask,
    close: () => {
      client.close()
    },
  }
}

function acceptedSize(note: Uint8Array, policy: TrustPolicy, place: string): bigint {
  const signed = checkpointIn(note, place)
  return checkCheckpoint(signed, policy).verdict === 'valid' ? signed.checkpoint.size : 0n
}
