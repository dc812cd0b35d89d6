// @slow
/** Each layer of the benchmark does the work that its row names, and none of the work above it. */
import t from 'tap'
import { CountersignError } from '../../src/base/errors.js'
import { startBenchCluster } from './bench-cluster.js'
import { freshPath, proposal } from './messages.js'
import { clusterUpTo, type Layer } from './layers/layers.js'

const cases: readonly (readonly [Layer, isLogged: boolean, forged: string, stored: string])[] = [
  ['transport', false, 'ok', 'UNKNOWN_CHANGE'],
  ['log', true, 'ok', 'UNKNOWN_CHANGE'],
  ['signature', true, 'BAD_SIGNATURE', 'UNKNOWN_CHANGE'],
  ['apply', true, 'BAD_SIGNATURE', 'ok'],
]

const outcomeOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'ok',
    (thrown: unknown) => CountersignError.from(thrown).code,
  )

for (const [layer, ...expected] of cases) {
  await t.test(layer, async (t) => {
    const cluster = await startBenchCluster(1, clusterUpTo(layer))
    const client = cluster.connect()
    t.teardown(async () => {
      client.close()
      await cluster.remove()
    })
    const { message, changeId } = proposal(cluster, { path: freshPath(), modRevision: 0, value: 1 })
    const forged = { ...message, envelope: { ...message.envelope, signature: new Uint8Array(64) } }
    const { index } = await client.propose(message)
    const found = [
      index > 0,
      await outcomeOf(client.propose(forged)),
      await outcomeOf(client.getChange(changeId)),
    ]
    t.same(found, expected)
  })
}
