/**
 * Whether an approval still holds. A receipt cannot show a later revocation, and one node can repeat old answers, so
 * the gate asks every node that it can reach. A majority of the voters must confirm, and no node may know better.
 */
import { pause } from '../../base/backoff.js'
import { CountersignError } from '../../base/errors.js'
import {
  deploymentPath,
  checkDeployment,
  type DeploymentApproval,
} from '../../client/deployments/index.js'
import type { CountersignClient } from '../../client/index.js'
import type { HistoryView } from '../../state-machine/index.js'

export interface Poll {
  readonly approval: Pick<DeploymentApproval, 'deployment' | 'revision'>
  /** Node ids, proven by a receipt. */
  readonly voters: readonly string[]
  /** They need no proof: a node counts under the name in its certificate. */
  readonly addresses: readonly string[]
  /** A new connection. `certified` is told which node the certificate at the other end names. */
  readonly dial: (
    address: string,
    certified: (nodeId: string | null) => void,
  ) => Promise<CountersignClient>
  readonly timeoutMs: number
  readonly signal: AbortSignal
}

/** A node knows a later write of the path, which approves nothing. */
export interface Dissent {
  readonly nodeId: string
  readonly write: HistoryView
}

/** Once a majority has confirmed, a silent node is waited for no longer than this. */
const graceMs = 2_000
/** An address is dialled again, because a load balancer may lead to another node. */
const redialMs = 200
const catchUp = { pauseMs: 20, times: 50 }

/** Null: the approval holds. Throws NO_QUORUM. */
export async function askMajority(poll: Poll): Promise<Dissent | null> {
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
  throw new CountersignError(
    'NO_QUORUM',
    `Only ${confirmed.size} of ${voters.length} nodes confirm that the approval still holds. Missing: ${silent}.`,
    {
      details: {
        next: 'Check `countersign status`, and that cluster.json or --address lists these nodes. If this machine can reach only one node, --trust-one-node takes its word.',
      },
    },
  )
}

/** Null: no node answers there, or its answer may be out of date. */
async function askOnce(
  address: string,
  { approval, dial, signal }: Poll,
): Promise<Dissent | { readonly nodeId: string } | null> {
  const { deployment, revision: approvedAt } = approval
  const names = new Set<string | null>()
  const client = await dial(address, (nodeId) => names.add(nodeId))
  try {
    const { ready, lastIndex } = await client.status(address, { signal })
    for (let time = 0; time < catchUp.times; time += 1) {
      const query = { limit: 1, local: true, signal }
      const { value, revision } = await client.history(deploymentPath(deployment), query)
      const [nodeId = null, ...others] = names
      if (nodeId === null || others.length > 0) return null
      const write = value.find(({ modRevision }) => modRevision >= approvedAt)
      if (write !== undefined && checkDeployment(write, deployment).kind !== 'approved') {
        return { nodeId, write }
      }
      // A node without a leader may have missed a revocation, and one may be in its log and not yet applied.
      if (!ready) return null
      if (write !== undefined && revision >= lastIndex) return { nodeId }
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
