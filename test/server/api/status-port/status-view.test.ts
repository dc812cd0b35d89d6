// @integration
/** `GET /status` on nodes that are applying entries. */
import t from 'tap'
import { statusView } from '../../../../src/server/api/status-port/status-view.js'
import { allAgree, write } from '../../node/engine/write-changes.js'
import { InProcessCluster, until } from '../../../support/in-process-cluster.js'

await t.test('the state digest is that of the applied index shown with it', async (t) => {
  const cluster = new InProcessCluster({})
  await cluster.startAll()
  t.teardown(() => cluster.stopAll())
  const applied: string[] = []
  const shown: string[] = []
  for (const id of cluster.ids) {
    const node = cluster.node(id)
    // At this moment the state machine has applied the entry, and Raft has not yet heard of that.
    node.onApplied(({ index }) => {
      const status = node.status()
      const { indexes, stateDigest } = statusView(status, { nowMs: 0, tickMs: 10 })
      applied.push(`${index} ${status.machine.stateDigest}`)
      shown.push(`${indexes.applied} ${stateDigest}`)
    })
  }
  await write(cluster, 0, 5)
  await until(() => allAgree(cluster))

  t.ok(applied.length >= 5 * 3 * cluster.ids.length, 'every node showed every message')
  t.strictSame(shown, applied)
  t.strictSame([...cluster.failures], [])
})
