import t from 'tap'
import { Misplaced } from '../../../../src/server/node/membership/members.js'
import type { PeerLink } from '../../../../src/server/node/ports/index.js'
import { ManualClock } from '../../../support/manual-clock.js'

const second = 1000

const link = (id: string, connected: boolean, comesFrom: string | null): PeerLink => ({
  id,
  connected,
  comesFrom,
  address: `${id}:7100`,
  hello: null,
  lastError: null,
})

function watching(first: readonly PeerLink[]) {
  const clock = new ManualClock()
  const warned: unknown[] = []
  let links = first
  const misplaced = new Misplaced({
    nodeId: 'a',
    ownAddress: () => 'old:7100',
    links: () => links,
    clock,
    log: { info: () => undefined, warn: (facts: unknown) => warned.push(facts) },
  })
  return {
    warned,
    after(ms: number, next: readonly PeerLink[] = links) {
      links = next
      misplaced.check()
      clock.pass(ms)
      misplaced.check()
      return misplaced.nodes
    },
  }
}

await t.test('a peer that comes from elsewhere, and is not found, has moved', (t) => {
  const on = watching([link('b', false, '10.0.0.13'), link('c', true, '10.0.0.14')])
  t.same(on.after(10 * second), [], 'it may have just started')
  t.same(on.after(10 * second), [{ id: 'b', address: 'b:7100', from: '10.0.0.13' }])
  on.after(10 * second)
  t.match(on.warned, [{ next: 'countersign node move b --to 10.0.0.13' }])
  t.equal(on.warned.length, 1, 'said once')
  t.same(on.after(second, [link('b', true, '10.0.0.13')]), [], 'until it is found')
  t.end()
})

await t.test('a node that reaches others, and is found by none of them, has moved itself', (t) => {
  const on = watching([link('b', true, null), link('c', true, null), link('d', false, null)])
  t.same(on.after(20 * second), [{ id: 'a', address: 'old:7100', from: null }])
  t.end()
})

for (const [name, links] of Object.entries({
  'one of the others finds it': [link('b', true, null), link('c', true, '10.0.0.14')],
  'it is cut off': [link('b', false, null), link('c', false, null)],
  'it is alone': [],
  'streams are not told apart': [{ ...link('b', true, null), comesFrom: undefined }],
}) as Iterable<[string, PeerLink[]]>) {
  await t.test(`nobody has moved when ${name}`, (t) => {
    t.same(watching(links).after(60 * second), [])
    t.end()
  })
}
