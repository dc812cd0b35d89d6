// @integration
/** What a replica does with the older values of a restored cluster. */
import t from 'tap'
import { encodeCanonical } from '../../../src/core/signing/index.js'
import type { Ledger } from '../../../src/client/replica/index.js'
import { json } from '../../support/state-machine/harness.js'
import { testReplica } from './test-replica.js'
import { shopCluster } from './replicas.js'

const restoredAt = 1_000_000_000

await t.test(
  'a switch passes a stopped restore alone, and the log names what differs',
  async (t) => {
    const ledger: Ledger = {
      history: () => Promise.resolve([]),
      writesOf: () => Promise.resolve([]),
      recentPaths: () => Promise.resolve([]),
      automaticRollbackUntil: () => Promise.resolve(0),
    }
    const passes = restoredAt + 5
    const shop = testReplica(
      {
        revision: 9,
        values: [
          ['/a', { value: 'new', revision: 8 }],
          ['/added', { value: 'lost', revision: 9 }],
        ],
      },
      { ledger, askTurn: () => Promise.resolve({ state: 'stopped', passes, askAgainMs: 1000 }) },
    )
    await shop.start()
    shop.receiveListing(restoredAt, '/a', 'old', 2)
    await shop.confirm()
    await shop.change(passes, '/switch', 'off', { isRollback: true })
    await shop.clock.pass(5000)
    t.same(['/a', '/added', '/switch'].map(shop.valueAt), ['new', 'lost', 'off'])
    t.same([shop.said(), shop.reports.at(-1)?.ahead], [[9], [passes]], 'it still lacks the restore')
    t.match(
      shop.problems.filter((text) => text.includes('was restored')),
      { length: 1, 0: /differs from this replica at \/a, \/added\./ },
    )
  },
)

await t.test('a program that refuses a restored value keeps the lost one', async (t) => {
  const lost = await shopCluster(t)
  const restored = await shopCluster(t)
  for (const cluster of [lost, restored]) cluster.write({ HOST: 'a' })
  for (const cluster of [lost, restored]) cluster.write({ DB: 'old' })
  lost.write({ DB: 'new' })
  const cacheDir = t.testdir()
  await (await lost.start({ cacheDir })).config.close()

  const { harness } = restored
  harness.restore()
  harness.certify()
  const replica = await restored.start({
    cacheDir,
    trust: { genesis: encodeCanonical(json(harness.genesis)), restores: harness.restores },
    validate(values) {
      if (values.get('DB', '') === 'old') throw new Error('That database is gone.')
    },
  })
  t.strictSame(await restored.valuesAfterAll(replica), { DB: 'new', HOST: 'a' })
  t.equal(
    replica.config.status.problem?.revision,
    restoredAt,
    'the nodes hear that it is the restore',
  )
})
