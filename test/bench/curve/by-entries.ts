/**
 * Cost of a command by the number of entries that were applied before it. One node process is the
 * whole cluster: its raft, log, state machine and stores do for each entry what they do on each node
 * of a larger one.
 */
import path from 'node:path'
import { startBenchCluster } from '../bench-cluster.js'
import { cpuSeconds, residentMiB } from '../cost.js'
import { diskMiB } from '../disk-use.js'
import { commit, measuredWindow } from './window.js'

export interface EntriesPoint {
  readonly entries: number
  readonly cpuMsEach: number
  /** Of all commands since the point before, with the snapshots that a window of some may miss. */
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
  /** Commands that are measured at a point, after it. */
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
  /** Where the way to the next point begins. */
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
        ...{ entries, perSecond, cpuMsEach: costs[0]?.cpuMsEach ?? Number.NaN },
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
