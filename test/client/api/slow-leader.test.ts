// @integration
/** A leader whose work takes longer than an attempt still gets to answer. */
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { grpcHarness } from '../../support/grpc-harness.js'

/** An attempt usually gets five seconds at most. */
const workMs = 5500

async function withSlowLeader(t: Test) {
  const on = await grpcHarness(t, { deadlineMs: 120_000 })
  const leader = on.cluster.first
  const read = leader.read.bind(leader)
  const begun = { count: 0 }
  leader.read = async (consistency, query) => {
    if (consistency === 'linearizable') {
      begun.count += 1
      await delay(workMs, undefined, { ref: false })
    }
    return read(consistency, query)
  }
  return { client: on.client, begun }
}

await t.test('a leader that is late twice gets more time', async (t) => {
  const { client } = await withSlowLeader(t)
  t.strictSame((await client.listChanges()).value, [])
})

await t.test('a search of the history is not begun again', async (t) => {
  const { client, begun } = await withSlowLeader(t)
  t.strictSame((await client.listExposures('/')).value, { exposures: [], keyFolders: [] })
  t.equal(begun.count, 1)
})
