/**
 * Checks that an approval is still valid. A receipt cannot show a later revocation, and a single node can replay old
 * answers, so the gate asks every reachable node. A majority of the voters must confirm, and no node may report a
 * revocation.
 */
import { pause } from '../../base/backoff.js'
import { CountersignError } from '../../base/errors.js'
import { failure } from '../../base/failures.js'
import type { CountersignClient, ClusterDirectory } from '../../client/api/index.js'
import { decodeReceiptFile, provenSigners, type Trust } from '../../core/audit/receipt/index.js'
import { trustInFolder } from '../verify-log/index.js'
import type { HistoryView } from '../../domain/queries/index.js'
import type { ApprovalToConfirm } from './subject.js'

export interface MajorityQuery {
  readonly approvals: readonly ApprovalToConfirm[]
  /** Node ids, proven by a receipt. */
  readonly voters: readonly string[]
  /** These need no proof, because a node is identified by its certificate. */
  readonly addresses: readonly string[]
  /** Opens a new connection. `certified` is called with the node id in the peer's certificate. */
  readonly dial: (
    address: string,
    certified: (nodeId: string | null) => void,
  ) => Promise<CountersignClient>
  readonly timeoutMs: number
  readonly signal: AbortSignal
}

/** A node's report of a later write that ended the approval. */
export interface Dissent {
  readonly nodeId: string
  readonly write: HistoryView
}

/** How long to wait for the remaining nodes once a majority has confirmed. */
const graceMs = 2_000
/** Pause before dialling an address again. A load balancer may then route to another node. */
const redialMs = 200
const catchUp = { pauseMs: 20, times: 50 }

/** Returns null if the approval is still valid. Throws NO_QUORUM. */
export async function askMajority(poll: MajorityQuery): Promise<Dissent | null> {
  const { voters, addresses } = poll
  const needed = Math.floor(voters.length / 2) + 1
  const confirmed = new Set<string>()
  const dissents: Dissent[] = []
  const over = new AbortController()
  const signal = AbortSignal.any([poll.signal, over.signal])
  const end = (): void => {
    over.abort()
  }
  const timers = [setTimeout(end, poll.timeoutMs)]

  const askAt = async (address: string): Promise<void> => {
    while (!signal.aborted) {
      const answer = await askOnce(address, { ...poll, signal })
      if (answer !== null && 'write' in answer) {
        dissents.push(answer)
        end()
      } else if (answer !== null && voters.includes(answer.nodeId)) confirmed.add(answer.nodeId)
      if (confirmed.size >= needed) break
      await pause(redialMs, signal)
      if (confirmed.size >= needed) break
    }
    timers.push(setTimeout(end, graceMs))
  }
  try {
    await Promise.all(addresses.map(askAt))
  } finally {
    end()
    for (const timer of timers) clearTimeout(timer)
  }
  const [dissent] = dissents
  if (dissent !== undefined) return dissent
  if (confirmed.size >= needed) return null
  const silent = voters.filter((id) => !confirmed.has(id)).join(', ')
  throw failure(
    'NO_QUORUM',
    `Only ${confirmed.size} of ${voters.length} nodes confirm that the approval still holds. Missing: ${silent}.`,
    'Check `countersign status`, and that cluster.json or --address lists these nodes. If this machine can reach only one node, --trust-one-node takes its word.',
  )
}

/** Returns null if no node answers at `address`, or if its answer may be stale. */
async function askOnce(
  address: string,
  { approvals, dial, signal }: MajorityQuery,
): Promise<Dissent | { readonly nodeId: string } | null> {
  const names = new Set<string | null>()
  const client = await dial(address, (nodeId) => names.add(nodeId))
  try {
    const { ready, lastIndex } = await client.status(address, { signal })
    for (let time = 0; time < catchUp.times; time += 1) {
      let isCaughtUp = true
      for (const { path, revision: approvedAt, holds } of approvals) {
        const { value, revision } = await client.history(path, { limit: 1, local: true, signal })
        const [nodeId = null, ...others] = names
        if (nodeId === null || others.length > 0) return null
        const write = value.find(({ modRevision }) => modRevision >= approvedAt)
        if (write !== undefined && !holds(write)) return { nodeId, write }
        isCaughtUp &&= write !== undefined && revision >= lastIndex
      }
      const [nodeId = null] = names
      // A node without a leader may have missed a revocation. A revocation may also be in its log but not yet applied.
      if (!ready || nodeId === null) return null
      if (isCaughtUp) return { nodeId }
      await pause(catchUp.pauseMs, signal)
    }
    return null
  } catch (thrown) {
    if (thrown instanceof CountersignError) return null
    throw thrown
  } finally {
    client.close()
  }
}

/** Returns the voters, as proven by signatures. `receipt` must already be verified against `trust`. Throws UNPROVEN. */
export async function proveVoters(
  client: CountersignClient,
  receipt: Uint8Array,
  cluster: ClusterDirectory,
  trust: Trust,
): Promise<readonly string[]> {
  let file = fileOf(receipt)
  // The proof of a value from before a restore does not list later membership changes. Use the receipt of the last
  // membership change, which lists them.
  if (file !== null && !('members' in file)) {
    const query = { prefix: '/sys/nodes/', states: ['ACTIVE'], limit: 1 } as const
    const [last] = (await client.listChanges(query)).value
    if (last !== undefined) file = fileOf(await client.receipt(last.changeId))
  }
  // A trust policy may list only some of the nodes, so use it only if they cannot be derived from genesis.
  const signers =
    file && (provenSigners(file, trustInFolder(cluster)) ?? provenSigners(file, trust))
  const names = [...(signers?.witnesses.values() ?? [])].map(({ key }) => key.name)
  const voters = names.flatMap((name) => /\/node\/([^/]+)$/.exec(name)?.[1] ?? [])
  if (voters.length > 0) return [...new Set(voters)]
  throw failure(
    'UNPROVEN',
    'The gate cannot verify which nodes vote.',
    'List the nodes in the trust policy: `countersign audit policy` prints one.',
  )
}

function fileOf(bytes: Uint8Array): Parameters<typeof provenSigners>[0] | null {
  const decoded = decodeReceiptFile(bytes)
  if (decoded.kind === 'refused' || decoded.value.kind === 'promise') return null
  return decoded.value.kind === 'receipt' ? decoded.value.receipt : decoded.value.stood
}
