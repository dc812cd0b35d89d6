/**
 * Measures the cost of a command by the number of entries applied before it. The cluster has one node, whose Raft, log,
 * state machine and stores do the same work per entry as in a larger cluster.
 */
import path from 'node:path'
import { startBenchCluster } from '../bench-cluster.js'
import { cpuSeconds, residentMiB } from '../cost.js'
import { diskMiB } from '../disk-use.js'
import { commit, measuredWindow } from './window.js'

export interface EntriesPoint {
  readonly entries: number
  readonly cpuMsEach: number
  /** The mean over all commands since the previous point. It includes snapshots, which a short window may miss. */
  readonly cpuMsEachOnTheWay: number
  readonly perSecond: number
  readonly memoryMiB: number
  readonly logMiB: number
  readonly stateMiB: number
  readonly snapshotsMiB: number
}

export async function curveByEntries(options: {
  /** Numbers of entries, ascending. */
  readonly points: readonly number[]
  /** Returns how many commands to measure after reaching a point. */
  readonly windowAt: (point: number) => number
  readonly progress: (line: string) => void
}): Promise<readonly EntriesPoint[]> {
  const cluster = await startBenchCluster(1)
  const client = cluster.connect()
  const [node] = cluster.running.nodes
  if (node === undefined) throw new Error('the cluster has no node')
  const data = path.join(path.dirname(node.config), 'data')
  const found: EntriesPoint[] = []
  let written = 0
  /** The counters at the previous point. */
  let left = { written, cpuSeconds: cpuSeconds(node.pid ?? 0) }
  try {
    for (const entries of options.points) {
      while (written < entries) {
        options.progress(`${written} of ${entries} entries`)
        const count = Math.min(10_000, entries - written)
        await commit(cluster, client, count)
        written += count
      }
      const onTheWay = cpuSeconds(node.pid ?? 0) - left.cpuSeconds
      const cpuMsEachOnTheWay = (onTheWay * 1000) / (written - left.written)
      const window = options.windowAt(entries)
      const { perSecond, costs } = await measuredWindow(cluster, client, window)
      written += window
      found.push({
        entries,
        perSecond,
        cpuMsEach: costs[0]?.cpuMsEach ?? Number.NaN,
        cpuMsEachOnTheWay,
        memoryMiB: residentMiB(node.pid ?? 0),
        logMiB: await diskMiB(path.join(data, 'raft')),
        stateMiB: await diskMiB(path.join(data, 'state')),
        snapshotsMiB: await diskMiB(path.join(data, 'snapshots')),
      })
      left = { written, cpuSeconds: cpuSeconds(node.pid ?? 0) }
    }
    return found
  } finally {
    client.close()
    await cluster.remove()
  }
}
