/** Measures one cluster through the client library: whole changes, idle cost, and failover. */
import { setTimeout as delay } from 'node:timers/promises'
import type { CountersignClient } from '../../../src/client/api/index.js'
import { startBenchCluster, type BenchCluster } from '../bench-cluster.js'
import { progress } from '../command-line.js'
import { cpuSeconds, median } from '../cost.js'
import { failoverTimes, type Loss } from '../failover.js'
import { verificationsPerSecond } from '../machine-limits.js'
import { changeLoad, rulesInForce } from '../load.js'
import { approval, freshPath, proposal } from '../messages.js'
import type { PeerCluster } from '../peer/peer-process.js'
import { peers, type PeerName } from '../peer/peers.js'
import type { Measured, Measurements } from './measures.js'

/** A proposal and two approvals. */
const commandsOfChange = 3
/** The pause between the steps of a change, as if people made them. */
const stepMs = 1000
/** The wait for the checkpoint that follows a change. */
const settleMs = 3000
/** If more frozen leaders came back within a minute, followers would assume machine pauses and wait longer. */
const frozenTrials = 3

export async function measureChanges(
  sizes: {
    readonly changes: number
    /** Idle nodes are measured for this long. */
    readonly idleSeconds: number
    readonly failovers: number
  },
  installed: readonly PeerName[],
): Promise<Measurements> {
  const { changes, idleSeconds, failovers } = sizes
  const cluster = await startBenchCluster()
  const client = cluster.connect()
  const failover = async (loss: Loss, trials: number) => {
    const report = (done: number) => progress(`leader ${loss}: ${done} of ${trials}`)
    const times = await failoverTimes(cluster, client, { loss, trials, progress: report })
    return { value: median(times) }
  }
  try {
    progress('log entries of a change')
    const entries = await entriesOfChange(cluster, client)
    // This runs before the load. Load delays heartbeats, and followers then keep longer timeouts for a minute or two.
    const frozen = await failover('frozen', frozenTrials)
    progress('whole changes')
    // Warms up the nodes' JIT compiler.
    await changeLoad(cluster, client, { clients: 32, changes: 2 * changes })
    const many = await changeLoad(cluster, client, { clients: 32, changes: 5 * changes })
    const single = await changeLoad(cluster, client, { clients: 1, changes })
    progress('at rest')
    const idle = await measureIdle(cluster, idleSeconds, installed)
    return {
      changes: { value: many.perSecond },
      change: { value: single.p50Ms },
      changeCpu: { value: single.cpuMsEach, beside: 1000 / verificationsPerSecond() },
      changeEntries: { value: entries, beside: commandsOfChange },
      idle,
      killed: await failover('killed', failovers),
      frozen,
    }
  } finally {
    client.close()
    await cluster.remove()
  }
}

/** Counts the log entries of one change, including those that nodes add: ticks, the risk report, checkpoints. */
async function entriesOfChange(cluster: BenchCluster, client: CountersignClient): Promise<number> {
  const rules = await rulesInForce(cluster, client)
  const committed = async () => (await client.status()).commitIndex
  await delay(settleMs)
  const before = await committed()
  const proposed = proposal(cluster, { path: freshPath(), modRevision: 0, value: 1 })
  await client.propose(proposed.message)
  for (const person of ['bob', 'carol'] as const) {
    await delay(stepMs)
    await client.decide(approval(cluster, person, proposed, rules))
  }
  await delay(settleMs)
  return (await committed()) - before
}

/** For over a minute after a load, nodes have short bursts of work. A short measurement catches one or not, by chance. */
const settlingFactor = 4

/** Measures the idle processor use of all clusters at the same time. */
async function measureIdle(
  { running }: BenchCluster,
  seconds: number,
  installed: readonly PeerName[],
): Promise<Measured> {
  const clusters = new Map<PeerName, PeerCluster>()
  const measurePeer = async (name: PeerName) => {
    const cluster = clusters.get(name)
    return cluster === undefined ? undefined : idlePercent(cluster.members, seconds)
  }
  try {
    for (const name of installed) clusters.set(name, await peers[name].startCluster())
    await delay(settlingFactor * seconds * 1000)
    const [value, beside, vault] = await Promise.all([
      idlePercent(running.nodes, seconds),
      measurePeer('etcd'),
      measurePeer('vault'),
    ])
    return { value, beside, vault }
  } finally {
    for (const cluster of clusters.values()) await cluster.remove()
  }
}

/** Returns the percentage of a core that the busiest process uses. That process is the leader. */
async function idlePercent(
  processes: readonly { readonly pid: number | undefined }[],
  seconds: number,
): Promise<number> {
  const spent = () => processes.map(({ pid }) => cpuSeconds(pid ?? 0))
  const before = spent()
  await delay(seconds * 1000)
  const shares = spent().map((after, at) => (after - (before[at] ?? 0)) / seconds)
  return 100 * Math.max(...shares)
}
