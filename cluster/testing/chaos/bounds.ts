/** Checks that the Raft log and the memory of each node stay bounded. */
import { setTimeout as delay } from 'node:timers/promises'
import { raftSettings, type ChaosCluster } from './chaos-cluster.js'
import type { Check } from './check.js'
import { residentMiB, viewOf } from './node-views.js'

/**
 * A node saves a snapshot once it has applied `snapshotEntries` since the last, and then keeps `keptEntries` before it.
 * The bound holds only at rest: a node that catches up applies any number of entries while one snapshot is written.
 */
const { snapshotEntries, keptEntries } = raftSettings
const heldEntriesMax = snapshotEntries - 1 + keptEntries
const pollMs = 100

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

/** Call this after the load has stopped. It waits up to `withinMs` for the snapshots that are due. */
export async function logBound(
  nodes: readonly { readonly id: string; readonly status: string }[],
  withinMs: number,
): Promise<Check> {
  const name = 'log is bounded'
  const startedMs = performance.now()
  const facts: string[] = []
  for (const { id, status } of nodes) {
    let held = await entriesHeld(id, status)
    while (held === undefined || held > heldEntriesMax) {
      if (performance.now() - startedMs > withinMs) {
        const found = held === undefined ? 'does not answer' : `holds ${held} entries`
        const fact = `${id} ${found} after ${withinMs} ms, ${heldEntriesMax} allowed`
        return { name, holds: false, fact }
      }
      await delay(pollMs)
      held = await entriesHeld(id, status)
    }
    facts.push(String(held))
  }
  return { name, holds: true, fact: `${facts.join(', ')} entries held, ${heldEntriesMax} allowed` }
}

async function entriesHeld(id: string, status: string): Promise<number | undefined> {
  const view = await viewOf(id, status)
  return view && view.lastIndex - (view.firstIndex ?? 1) + 1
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
