/**
 * Leadership transfer on request (dissertation 3.10).
 *
 * The request comes over the peer port, with the certificate of a current member. Its holder can disrupt elections
 * anyway, so the call grants no new power. The client and status ports do not authenticate callers by certificate, and
 * a signed message would need a policy and a working leader. A follower does not forward the request; it names the
 * leader.
 */
import { featureLevelMax } from '../../../core/approval/index.js'
import type { CertificateIdentity } from '../../../base/certificates.js'
import { CountersignError } from '../../../base/errors.js'
import type { NodeId } from '../../../core/raft/index.js'
import type { TransferOutcome } from '../../../wire/index.js'
import type { NodeConfig } from '../config/index.js'
import type { ClusterNodeOptions } from '../cluster-node-options.js'
import type { NodeEngine } from '../engine/node-engine.js'
import type { LeaderInfo } from '../ports/index.js'
import { findSelf, knownMembers, readGenesis, readTls } from './identity.js'

interface LeadingNode {
  readonly options: Pick<ClusterNodeOptions, 'identity' | 'raft' | 'clock' | 'ticks' | 'log'>
  readonly engine: Pick<NodeEngine, 'leadership' | 'membership' | 'loop'>
}

/**
 * Transfers leadership to `to`, or to the most up-to-date voter if that is null. Resolves with the new leader, or at
 * once with the current one if this node does not lead. Throws INPUT_INVALID if `to` is not a voter, and
 * TRANSFER_FAILED if no node took over.
 */
export async function transferLeadership(
  node: LeadingNode,
  to: NodeId | null,
): Promise<LeaderInfo> {
  const { options, engine } = node
  const { nodeId } = options.identity
  const { leadership, loop } = engine
  options.log.info({ to }, 'leadership transfer requested')
  if (!leadership.leads) return leaderInfo(engine, false)
  const { voters } = options.raft.status()
  if (to === nodeId) return leaderInfo(engine, true)
  if (to === null ? voters.every((id) => id === nodeId) : !voters.includes(to)) {
    throw new CountersignError(
      'INPUT_INVALID',
      to === null
        ? `${nodeId} is the only voter, so no other node can take over.`
        : `${to} is not a voter. The voters are ${voters.join(', ')}.`,
    )
  }
  loop.push({ kind: 'transferLeadership', to })
  // Raft abandons a transfer after one timeout, and an election may take another.
  const moved = await leadership.until(
    ({ leads, leader }) => !leads && leader !== null && leader !== nodeId,
    (giveUp) => options.clock.after(2 * electionTimeoutMs(node), giveUp),
  )
  if (moved) return leaderInfo(engine, true)
  throw new CountersignError(
    'TRANSFER_FAILED',
    `${to === null ? 'No other voter took' : `${to} did not take`} over from ${nodeId}. Check \`countersign status\` and try again.`,
  )
}

/** Hands leadership to another voter before this node stops. Gives up after an election timeout. */
export async function handOverLeadership(node: LeadingNode): Promise<void> {
  const { leadership, loop } = node.engine
  const { raft, clock, log } = node.options
  if (!leadership.leads || raft.status().voters.length === 1) return
  loop.push({ kind: 'transferLeadership', to: null })
  await leadership.until(
    ({ leads }) => !leads,
    (giveUp) => clock.after(electionTimeoutMs(node), giveUp),
  )
  log.info({ leader: leadership.leader }, 'leadership handed over')
}

function electionTimeoutMs({ options }: LeadingNode): number {
  const { electionTicksMax, tickMs } = options.ticks
  return electionTicksMax * tickMs
}

function leaderInfo({ leadership, membership }: LeadingNode['engine'], asked: boolean): LeaderInfo {
  const { leader, term } = leadership
  return { leader, term, address: leader === null ? null : membership.addressOf(leader), asked }
}

export interface PeerTarget {
  readonly id: string
  readonly address: string
}

export interface TransferResult {
  readonly leader: string
  readonly term: number
  /** The previous leader. */
  readonly before: string
}

/** Limit on redirects. Leadership may move during the request, but not this often. */
const hopsMax = 8

/**
 * Implements `countersign transfer`: requests a transfer from the leader, using a node's certificate. Starts at the
 * configured node, follows redirects, and skips nodes that are down.
 *
 * Throws the nodes' refusals, NOT_LEADER if there is no leader, TRANSFER_FAILED if a node other than `to` took over,
 * and UNREACHABLE if no node answers.
 */
export async function transferBy(
  config: NodeConfig,
  to: string | null,
  ask: (peer: PeerTarget, to: string | null) => Promise<TransferOutcome>,
): Promise<TransferResult> {
  const { genesis } = await readGenesis(config.genesisFile)
  const known = knownMembers(genesis, config)
  const self = known.filter(({ id }) => id === config.nodeId)
  const waiting: PeerTarget[] = [...self, ...known.filter(({ id }) => id !== config.nodeId)]
  let last: CountersignError | null = null
  for (let hop = 0; hop < known.length + hopsMax; hop += 1) {
    const peer = waiting.shift()
    if (peer === undefined) break
    try {
      const { asked, leader, term, address } = await ask(peer, to)
      if (asked && leader !== null) return resultOf({ leader, term, before: peer.id }, to)
      if (leader !== null && address !== null) waiting.unshift({ id: leader, address })
      last = notLed(peer.id)
    } catch (thrown) {
      const error = CountersignError.from(thrown)
      if (!isTransient(error)) throw error
      last = error
    }
  }
  throw last ?? notLed(config.nodeId)
}

function isTransient({ code }: CountersignError): boolean {
  return code === 'UNREACHABLE' || code === 'NODE_STARTING' || code === 'NODE_STOPPING'
}

function resultOf(result: TransferResult, to: string | null): TransferResult {
  if (to === null || result.leader === to) return result
  throw new CountersignError(
    'TRANSFER_FAILED',
    `${result.leader} became the leader instead of ${to}. Check \`countersign status\` and try again.`,
    { details: { ...result } },
  )
}

function notLed(id: string): CountersignError {
  return new CountersignError(
    'NOT_LEADER',
    `${id} is not the leader and knows no leader. Try again in a moment.`,
  )
}

interface CallerIdentity {
  readonly clusterId: string
  readonly nodeId: string
  readonly incarnation: string
  readonly featureLevelMax: number
  readonly clientAddress: string
  readonly tls: CertificateIdentity
}

export async function callerIdentityOf(config: NodeConfig): Promise<CallerIdentity> {
  const { genesis, clusterId } = await readGenesis(config.genesisFile)
  const { id: nodeId, incarnation } = findSelf(genesis, config)
  return {
    clusterId,
    nodeId,
    incarnation,
    featureLevelMax,
    clientAddress: config.advertise.client,
    tls: await readTls(config),
  }
}
