import t from 'tap'
import { StopOrder } from '../../../src/server/start/stop-order.js'

function recorded() {
  const lines: object[] = []
  const log = { warn: (facts: object) => void lines.push(facts) }
  return { lines, ends: new StopOrder(log as never), ended: [] as string[] }
}

await t.test('parts end in the order of the table, whichever started first', async (t) => {
  const { ends, ended } = recorded()
  for (const part of ['stores', 'node', 'api', 'drain', 'scrub'] as const) {
    ends.set(part, () => void ended.push(part))
  }
  ends.release('stores')
  await ends.run()
  t.same(ended, ['scrub', 'drain', 'api', 'node'])
})

await t.test('a part that cannot be closed keeps no other one open', async (t) => {
  const { ends, ended, lines } = recorded()
  const first = new Error('the port is stuck')
  ends.set('api', () => Promise.reject(first))
  ends.set(
    'stores',
    () => {
      throw new Error('the disk is gone')
    },
    () => void ended.push('the other store'),
  )
  ends.set('node', () => void ended.push('node'))
  await t.rejects(ends.run(), first)
  t.same(ended, ['node', 'the other store'])
  t.match(lines, [{ part: 'api', reason: first.message }, { part: 'stores' }])
})
