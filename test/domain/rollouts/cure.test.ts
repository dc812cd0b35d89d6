import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import { isCure, selectionOf, type KnownUnit } from '../../../src/domain/rollouts/index.js'
import { evaluated, fleet, naming, rollout, trouble, unit } from './fleet.js'

const cured = unit('first', { revision: 11, cure: { failedWith: 5, revision: 11 } })
const failing = unit('second', trouble('failing', 5, 0))
const cures = (...units: readonly KnownUnit[]): boolean =>
  atOnce(isCure(evaluated(rollout(naming('first')), units).reporters, 90))

t.ok(cures(cured, failing), 'a replica has recovered with it, and another fails without it')
t.notOk(cures(cured, unit('second')), 'the other has recovered too')
t.notOk(cures(unit('first', { revision: 11 }), failing), 'the first was healthy before')
t.notOk(
  cures({ ...cured, cure: { failedWith: 5, revision: 5 } }, failing),
  'or had recovered before',
)
t.notOk(cures({ ...cured, isSettling: true }, failing), 'it may crash again')
t.notOk(cures(cured, failing, ...fleet(20)), 'nearly all others are healthy')
t.notOk(cures(cured, failing, ...fleet(2, { person: 'cart' })), 'the replicas of another key wait')

await t.test('a service in an outage gets a change on a healthy unit and on a failing one', (t) => {
  const { reporters } = evaluated(rollout(), [failing, ...fleet(3)])
  t.match(atOnce(selectionOf(rollout(), reporters, 10))?.units.join(), /^second,shop-\d$/)
  t.end()
})
