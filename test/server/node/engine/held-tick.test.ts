// @integration
/** A raise of the feature level that waits for its start is asked about again when the start has come. */
import t from 'tap'
import { featureLevelMax } from '../../../../src/core/approval/index.js'
import { command, InProcessCluster, until } from '../../../support/in-process-cluster.js'
import { steadyClock } from '../../../support/steady-clock.js'

const hourMs = 3_600_000

await t.test('log time stands still rather than that a member halts', async (t) => {
  let aheadMs = 0
  const steady = steadyClock()
  const clock = { ...steady, wallMs: () => steady.wallMs() + aheadMs }
  const founding = { featureLevel: featureLevelMax - 1 }
  const cluster = new InProcessCluster({ clock, founding })
  t.teardown(() => cluster.stopAll())
  await cluster.startAll()
  const notBefore = clock.wallMs() + hourMs
  await cluster.govern({ '/sys/cluster/featureLevel': featureLevelMax }, notBefore)
  const leader = await cluster.leader()
  const old = cluster.ids.find((id) => id !== leader.status().nodeId) ?? ''
  cluster.network.builds.set(old, featureLevelMax - 1)
  aheadMs = hourMs
  // After an idle spell a command brings a Tick along.
  await leader.submit(command(cluster.propose('alice', '/prod/a', 1).message))
  await until(() => leader.status().timeHeldBack !== null)
  t.match(leader.status().timeHeldBack, `${old} supports up to ${featureLevelMax - 1}`)
  t.equal(leader.status().machine.featureLevel, featureLevelMax - 1)

  cluster.network.builds.delete(old)
  await until(() => leader.status().machine.featureLevel === featureLevelMax)
  t.equal(leader.status().timeHeldBack, null)
  t.equal(cluster.failures.size, 0)
})
