import t from 'tap'
import type { NodeHealth } from '../../../../src/domain/incidents/index.js'
import { FailureRecord, failuresKeptMax } from '../../../../src/server/node/health/failures.js'

const health = (node: string, since: number, ...symptoms: NodeHealth['symptoms']): NodeHealth => ({
  node,
  since,
  symptoms,
  score: 0,
  why: '',
})

await t.test('a failure lasts until the node is healthy or no longer a member', async (t) => {
  const record = new FailureRecord()
  record.examined([health('a', 1, 'paused'), health('b', 1)], 1)
  record.examined([health('a', 2, 'silent'), health('b', 2, 'slow-disk')], 2)
  record.examined([health('a', 3)], 3)
  record.examined([health('a', 4, 'silent')], 4)
  t.strictSame(record.all, [
    { node: 'a', from: 1, until: 3, symptoms: ['paused', 'silent'] },
    { node: 'b', from: 2, until: 3, symptoms: ['slow-disk'] },
    { node: 'a', from: 4, until: null, symptoms: ['silent'] },
  ])
})

await t.test('a flapping node does not push out a failure that lasts', async (t) => {
  const record = new FailureRecord()
  for (let at = 0; at < 4 * failuresKeptMax; at++) {
    record.examined(
      [health('dead', 0, 'silent'), at % 2 ? health('b', at) : health('b', at, 'paused')],
      at,
    )
  }
  t.equal(record.all.length, failuresKeptMax + 1)
  t.hasStrict(record.all[0], { node: 'dead', from: 0, until: null })
})
