/** Promotions at feature level 15: the nodes' records of replicas, and the values that a rule excepts. */
import t from 'tap'
import { limits } from '../../../src/core/approval/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import {
  hour,
  json,
  minute,
  outcome,
  policy,
  rule,
  second,
} from '../../support/state-machine/harness.js'
import { approved, promoted } from '../../support/state-machine/required-rollouts.js'
import { promotionHarness, stood, tally } from '../../support/state-machine/tallies.js'

function withSource() {
  const harness = promotionHarness()
  const source = approved(harness, { set: { '/staging/a': 1 } })
  harness.tick(second)
  const say = (node: number, wellMs: number, replicas?: 'unwell') =>
    tally(harness, node, source, stood(harness, source, wellMs, replicas))
  return { harness, source, say, promote: () => approved(harness, { set: { '/live/a': 1 } }) }
}

await t.test('one node can neither shorten the time nor block it', async (t) => {
  const { harness, source, say, promote } = withSource()
  const changeId = promote()
  harness.tick(2 * hour)
  say(1, 9 * hour)
  t.equal(harness.state(changeId), 'APPROVED')
  say(2, hour - 1)
  say(3, hour, 'unwell')
  t.match(harness.change(changeId), {
    state: 'APPROVED',
    sources: [{ changeId: source, record: { units: 'well', wellMs: hour - 1 } }],
  })
  say(2, hour)
  t.equal(harness.state(changeId), 'ACTIVE')
})

await t.test('records replace no log time, and bad news holds what has stood', async (t) => {
  const { harness, say, promote } = withSource()
  const changeId = promote()
  for (const node of [1, 2]) say(node, hour)
  t.equal(harness.state(changeId), 'APPROVED')
  say(2, hour, 'unwell')
  harness.tick(hour)
  t.match(harness.change(changeId).explanation.blocked, [{ message: /are unhealthy/ }])
})

await t.test('records from before the proposal, or about other values, do not count', async (t) => {
  const { harness, source, say, promote } = withSource()
  harness.tick(hour)
  const withheld = stood(harness, source, hour)
  for (const node of [1, 2]) say(node, hour)
  t.equal(harness.state(promote()), 'APPROVED')
  t.equal(outcome(tally(harness, 2, source, withheld)), 'REPLAYED')
  const undone = approved(harness, { set: { '/staging/a': 2 } })
  harness.askRollback('bob', undone)
  t.equal(
    outcome(tally(harness, 1, undone, stood(harness, undone, hour))),
    'TRANSITION_NOT_ALLOWED',
  )
})

await t.test("a node's records are limited, but its bad news is taken", async (t) => {
  const { harness, say } = withSource()
  for (let n = 0; n < limits.recordsPerWindowMax; n++) t.equal(say(1, n).result?.kind, 'accepted')
  t.equal(outcome(say(1, hour)), 'QUOTA_EXCEEDED')
  t.equal(say(1, 0, 'unwell').result?.kind, 'accepted')
  t.equal(outcome(say(1, 0, 'unwell')), 'QUOTA_EXCEEDED')
  harness.tick(10 * minute)
  t.equal(say(1, hour).result?.kind, 'accepted')
})

await t.test('an exception is no way to a promoted setting', async (t) => {
  const cases: readonly (readonly [glob: string, path: string, value: Json, isFree: boolean])[] = [
    ['*/URL', 'shop/URL', 'x', true],
    ['*/URL', 'shop/url', 'x', false],
    ['*/URL', 'shop-pay/URL', 'x', false],
    ['shop/db', 'shop/db', 'x', true],
    ['shop/db', 'shop/db', { port: 1 }, false],
    ['shop/hosts', 'shop/hosts', ['a', 'b'], true],
    ['shop/DB_*', 'shop/DB_HOST', 1, true],
    ['shop/DB_*', 'shop/DB_PORT', 1, false],
    ['shop/db*', 'shop/db~2eport~5d', 1, false],
    ['shop/*', 'shop/~layout', {}, false],
    ['**/URL', 'shop/DEFAULT/URL', 1, false],
    ['mail/**', 'mail/DEFAULT/URL', 1, true],
  ]
  for (const [glob, path, value, isFree] of cases) {
    const harness = promotionHarness(
      {},
      { promote: { ...promoted.promote, except: [`/live/${glob}`] } },
    )
    approved(harness, { set: { '/staging/shop/db/port': 5, '/staging/shop/PAY_URL': 'a' } })
    const said = outcome(harness.propose({ by: 'alice', set: { [`/live/${path}`]: value } }))
    t.equal(said, isFree ? 'OPEN' : 'NOT_PROMOTED', `${path} under ${glob}`)
  }
})

await t.test('adding an exception is a weakening, and removing one is not', async (t) => {
  const harness = promotionHarness()
  const setWith = (more: object) => ({
    '/sys/policies/more': json(
      policy(rule('more', ['/live/**'], { promote: { ...promoted.promote, ...more } })),
    ),
  })
  const [, ...weakenings] = [{}, { except: ['/live/a'] }, {}].map(
    (more) => harness.change(approved(harness, { set: setWith(more) })).activation?.weakening,
  )
  t.same(weakenings, ['yes', 'no'])
  t.equal(
    outcome(harness.propose({ by: 'alice', set: setWith({ except: ['/staging/a'] }) })),
    'BODY_INVALID',
  )
})
