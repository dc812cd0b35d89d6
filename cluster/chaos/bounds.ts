/** Checks that the Raft log and the memory of each node stay bounded. */
import { raftSettings, type ChaosCluster } from './chaos-cluster.js'
import type { Check } from './check.js'
import { residentMiB, type NodeView } from './node-views.js'

/**
 * A snapshot is due after `snapshotEntries`, and compaction keeps `keptEntries`. As many entries again may arrive while
 * the snapshot is written, and again before the next one is.
 */
const { snapshotEntries, keptEntries } = raftSettings
const heldEntriesMax = 3 * snapshotEntries + keptEntries

/** Room for caches, state and uncollected garbage. A leak of one kilobyte per operation exceeds it. */
const growthMaxMiB = 200

/** Returns resident memory in MiB by node id. Empty on systems without /proc. */
export async function memoryOf(chaos: ChaosCluster): Promise<ReadonlyMap<string, number>> {
  const known = new Map<string, number>()
  for (const { id, pid } of chaos.nodes) {
    const mebibytes = await residentMiB(pid)
    if (mebibytes !== undefined) known.set(id, mebibytes)
  }
  return known
}

export function logBound(views: readonly NodeView[]): Check {
  const held = Math.max(
    ...views.map(({ lastIndex, firstIndex }) => lastIndex - (firstIndex ?? 1) + 1),
  )
  const last = Math.max(...views.map(({ lastIndex }) => lastIndex))
  return {
    name: 'log is bounded',
    holds: held <= heldEntriesMax,
    fact: `at most ${held} of ${last} entries held, ${heldEntriesMax} allowed`,
  }
}

export async function memoryBound(
  chaos: ChaosCluster,
  before: ReadonlyMap<string, number>,
): Promise<Check> {
  const now = await memoryOf(chaos)
  // A restarted node has no baseline of its own, so all are compared with the largest node at the start.
  const allowed = Math.max(0, ...before.values()) + growthMaxMiB
  const most = Math.max(0, ...now.values())
  return {
    name: 'memory is bounded',
    holds: most <= allowed || before.size === 0,
    fact: before.size === 0 ? 'not known here' : `at most ${most} MiB resident, ${allowed} allowed`,
  }
}
