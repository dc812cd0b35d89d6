import type { CountersignClient } from '../../../src/client/api/index.js'
import type { BenchCluster } from '../bench-cluster.js'
import { rulesInForce } from '../load.js'
import { approval, freshPath, proposal } from '../messages.js'

/**
 * Returns a function that puts `count` new paths in one change, and resolves when the change is approved and committed.
 */
export async function changeWriter(
  cluster: BenchCluster,
  client: CountersignClient,
): Promise<(count: number) => Promise<void>> {
  const rules = await rulesInForce(cluster, client)
  return async (count) => {
    const put = () => ({ path: freshPath(), modRevision: 0, value: 1 })
    const proposed = proposal(cluster, put(), ...Array.from({ length: count - 1 }, put))
    await client.propose(proposed.message)
    await client.decide(approval(cluster, 'bob', proposed, rules))
    await client.decide(approval(cluster, 'carol', proposed, rules))
  }
}
