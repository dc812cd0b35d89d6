/** Ordinary writes on an InProcessCluster. */
import { CountersignError } from '../../../../src/base/errors.js'
import { command, type InProcessCluster } from '../../../support/in-process-cluster.js'

/** Activates `count` changes: `/prod/key-N` = N, from `first` on. */
export async function write(
  cluster: InProcessCluster,
  first: number,
  count: number,
): Promise<void> {
  for (let at = first; at < first + count; at += 1) {
    let leader = await cluster.leader()
    // Some tests make the leader hand over meanwhile, so follow the leader as a client does.
    const atLeader = async <T>(call: () => Promise<T>): Promise<T> => {
      const endAtMs = performance.now() + 30_000
      for (;;) {
        try {
          return await call()
        } catch (thrown) {
          if (!isHandover(thrown) || performance.now() > endAtMs) throw thrown
          await new Promise(setImmediate)
          leader = await cluster.leader()
        }
      }
    }
    const { changeId, message } = cluster.propose('alice', `/prod/key-${at}`, at)
    await atLeader(() => leader.submit(command(message)))
    for (const by of ['bob', 'carol'] as const) {
      const approval = await atLeader(() => cluster.approve(by, changeId, leader))
      await atLeader(() => leader.submit(command(approval)))
    }
  }
}

function isHandover(thrown: unknown): boolean {
  return thrown instanceof CountersignError && ['BUSY', 'NOT_LEADER'].includes(thrown.code)
}

/** Checks that all running nodes have the same applied index and state digest. */
export function allAgree(cluster: InProcessCluster): boolean {
  const all = [...cluster.running.values()].map((node) => node.status())
  const states = all.map(({ machine }) => `${machine.appliedIndex} ${machine.stateDigest}`)
  return new Set(states).size === 1
}
