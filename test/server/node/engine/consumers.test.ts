import t from 'tap'
import { Consumers, consumersMax } from '../../../../src/server/node/analysis/consumers.js'
import type { Consumer } from '../../../../src/server/node/ports/index.js'
import { ManualClock } from '../../../support/manual-clock.js'

const shop = { name: 'shop', prefix: '/prod/' }
const cart = { name: 'cart', prefix: '/prod/cart' }

function nodeOf(leader: string | null, watching: readonly Consumer[]) {
  const clock = new ManualClock()
  const sent: [string, readonly Consumer[]][] = []
  const consumers = new Consumers({
    peers: {
      sendFrame: (to, frame) => {
        if (frame.kind === 'consumers') sent.push([to, frame.consumers])
        return true
      },
    },
    clock,
    leadership: () => ({ leads: leader === 'self', leader }),
    watching: () => watching,
    modes: () => [],
  })
  consumers.start()
  return { clock, sent, consumers }
}

await t.test('a follower tells the leader who watches it', (t) => {
  const follower = nodeOf('node-1', [shop])
  follower.clock.pass(11_000)
  t.same(follower.sent, [
    ['node-1', [shop]],
    ['node-1', [shop]],
  ])
  follower.consumers.stop()
  follower.clock.pass(11_000)
  t.equal(follower.sent.length, 2)
  const many = Array.from({ length: 600 }, (_, i) => ({ name: `s${i}`, prefix: '/' }))
  const crowded = nodeOf('node-1', many)
  crowded.clock.pass(5_000)
  t.equal(crowded.sent[0]?.[1].length, consumersMax)
  for (const quiet of [nodeOf('self', [shop]), nodeOf(null, [shop]), nodeOf('node-1', [])]) {
    quiet.clock.pass(11_000)
    t.same(quiet.sent, [])
  }
  t.end()
})

await t.test('the leader knows who reads a path on any node, and forgets it', (t) => {
  const { clock, consumers } = nodeOf('self', [shop])
  consumers.received('node-2', [cart, shop])
  t.same(consumers.of(['/prod/cart', '/test/a']), ['cart', 'shop'])
  t.same(consumers.of(['/prod/cart_size']), ['shop'])
  clock.pass(16_000)
  t.same(consumers.of(['/prod/cart']), ['shop'])
  t.end()
})
