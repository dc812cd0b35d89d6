/** Everyday work on a cluster in one process. */
import { CountersignError, errorTable } from '../../../src/base/errors.js'
import type { ClusterNode } from '../../../src/node/cluster-node.js'
import { command, type InProcessCluster } from '../in-process-cluster.js'

/** Activates `count` changes: `/prod/key-N` = N, from `first` on. */
export async function write(
  cluster: InProcessCluster,
  first: number,
  count: number,
): Promise<void> {
  for (let at = first; at < first + count; at += 1) {
    const { changeId, message } = cluster.propose('alice', `/prod/key-${String(at)}`, at)
    await atLeader(cluster, (leader) => leader.submit(command(message)))
    for (const by of ['bob', 'carol'] as const) {
      const approval = await atLeader(cluster, (leader) => cluster.approve(by, changeId, leader))
      await atLeader(cluster, (leader) => leader.submit(command(approval)))
    }
  }
}

/** On a busy machine a slow leader hands over, so this follows the leader as a client does. */
async function atLeader<T>(
  cluster: InProcessCluster,
  call: (leader: ClusterNode) => Promise<T>,
): Promise<T> {
  const endAtMs = performance.now() + 30_000
  for (;;) {
    try {
      return await call(await cluster.leader())
    } catch (thrown) {
      const mayRetry = thrown instanceof CountersignError && errorTable[thrown.code].retryable
      if (!mayRetry || performance.now() > endAtMs) throw thrown
      await new Promise(setImmediate)
    }
  }
}

/** One applied index and one state on every running node. */
export function allAgree(cluster: InProcessCluster): boolean {
  const all = [...cluster.running.values()].map((node) => node.status())
  const states = all.map(({ machine }) => `${String(machine.appliedIndex)} ${machine.stateDigest}`)
  return new Set(states).size === 1
}
