/** For how long a node counts as copied, whatever happens to the clock meanwhile. */
import t from 'tap'
import { IdentityCopies } from '../../../../src/server/node/membership/identity-watch.js'
import { ManualClock } from '../../../support/manual-clock.js'

const minute = 60_000
const hour = 60 * minute
const copy = { node: 'b', address: '10.0.0.9' }

for (const [name, skewMs] of [
  ['as it was', 0],
  ['set ahead', hour],
  ['set back', -hour],
] as const) {
  await t.test(`a copy is remembered for five minutes by a clock that is ${name}`, (t) => {
    const clock = new ManualClock()
    const said: unknown[] = []
    const copies = new IdentityCopies({
      clock,
      log: { error: (facts: unknown) => said.push(facts) },
    })
    copies.seen(copy)
    clock.skewMs = skewMs
    clock.pass(4 * minute)
    t.match(copies.all, [copy])
    copies.seen(copy)
    t.equal(said.length, 1, 'said once while it is there')
    clock.pass(6 * minute)
    t.same(copies.all, [])
    t.end()
  })
}
