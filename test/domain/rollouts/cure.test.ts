import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import { isCure, selectionOf, type KnownReplica } from '../../../src/domain/rollouts/index.js'
import { evaluated, fleet, naming, rollout, trouble, replica } from './fleet.js'

const cured = replica('first', { revision: 11, cure: { failedWith: 5, revision: 11 } })
const failing = replica('second', trouble('failing', 5, 0))
const cures = (...replicas: readonly KnownReplica[]): boolean =>
  atOnce(isCure(evaluated(rollout(naming('first')), replicas).reporters, 90))

t.ok(cures(cured, failing), 'a replica has recovered with it, and another fails without it')
t.notOk(cures(cured, replica('second')), 'the other has recovered too')
t.notOk(cures(replica('first', { revision: 11 }), failing), 'the first was healthy before')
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
