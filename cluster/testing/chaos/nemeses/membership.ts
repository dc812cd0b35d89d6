/**
 * Changes the membership under load: a node joins, a second one replaces it, and the second is removed. Removed nodes
 * keep running for a while and must not disrupt the cluster.
 */
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { NodeProcess } from '../../../../src/tasks/provisioning/launcher/index.js'
import type { NodeAddress } from '../../harness/address-pool.js'
import { configure, electionTimeoutMs, nodeFolder, raftSettings } from '../chaos-cluster.js'
import { termOf } from '../node-views.js'
import { pause, type Nemesis, type Strike } from '../nemesis.js'
import { governedChange } from '../operator.js'

interface Joiner {
  readonly node: NodeProcess
  readonly address: NodeAddress
  readonly status: string
  readonly peer: string
}

export async function joinerAt({ chaos }: Pick<Strike, 'chaos'>): Promise<Joiner> {
  const address = await chaos.addressPool.node()
  const { host, peerPort, statusPort } = address
  const id = chaos.newId()
  const status = `${host}:${statusPort}`
  const node = new NodeProcess({
    id,
    status,
    config: path.join(nodeFolder(chaos.directory, id), 'node.json'),
    logFile: path.join(chaos.directory, 'logs', `${id}.log`),
  })
  return { node, address, status, peer: `${host}:${peerPort}` }
}

export async function startJoiner(
  { chaos }: Pick<Strike, 'chaos'>,
  { node }: Joiner,
): Promise<void> {
  await configure(chaos.directory, node.id, { raft: raftSettings })
  node.start()
  await node.ready(60_000)
  chaos.journal.note('heal', 'has joined', [node.id])
}

const learnsWithinMs = 30_000
const pollMs = 50

/**
 * Lets a removed node run until it has learnt of its removal, and then for two election timeouts. Its term must not
 * rise above the cluster's, which would mean that it has campaigned.
 */
async function outliveRemoval({ chaos }: Strike, { node, status }: Joiner): Promise<void> {
  const deadline = performance.now() + learnsWithinMs
  while (!node.log().includes('"NODE_REMOVED"')) {
    if (performance.now() > deadline) throw new Error(`${node.id} never learnt of its removal.`)
    await delay(pollMs)
  }
  await delay(2 * electionTimeoutMs)
  const own = await termOf(status)
  const { nodes } = chaos.cluster.file
  const terms = await Promise.all(nodes.map((member) => termOf(member.status)))
  const highest = Math.max(...terms.map((term) => term ?? 0))
  if (own === undefined || own > highest) {
    throw new Error(`${node.id} was removed and is in term ${String(own)} of ${highest}.`)
  }
  chaos.journal.note('heal', 'ran on after its removal and disturbed nobody', [node.id])
  await node.stop()
}

export const membership: Nemesis = {
  name: 'membership',
  nodesMin: 3,
  what: 'a node is added, replaced by another, and that one removed; removed ones run on',
  strike: async (strike) => {
    const { chaos, random, signal } = strike
    const first = await joinerAt(strike)
    const second = await joinerAt(strike)
    const old = first.node.id
    const young = second.node.id
    try {
      chaos.journal.note('fault', 'is added', [old])
      await governedChange(strike, 'node', 'add', old, '--peer', first.peer)
      await startJoiner(strike, first)
      await pause(random.between(200, 1000), signal)
      chaos.journal.note('fault', `is replaced by ${young}`, [old])
      await governedChange(strike, 'node', 'replace', old, '--with', young, '--peer', second.peer)
      await startJoiner(strike, second)
      await outliveRemoval(strike, first)
      chaos.journal.note('fault', 'is removed', [young])
      await governedChange(strike, 'node', 'remove', young)
      await outliveRemoval(strike, second)
    } finally {
      for (const { node } of [first, second]) if (node.isRunning) await node.stop()
    }
  },
}
