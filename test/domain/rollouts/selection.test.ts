// @integration
import fc from 'fast-check'
import t from 'tap'
import { limits, rolloutPosition } from '../../../src/core/approval/index.js'
import { atOnce } from '../../../src/base/steps.js'
import {
  lackOf,
  lacksReplica,
  selectionOf,
  type KnownReplica,
  type Reach,
} from '../../../src/domain/rollouts/index.js'
import '../../support/property-seed.js'
import {
  evaluated,
  fleet,
  naming,
  ofService,
  problem,
  rollout,
  selecting,
  shares,
  replica,
} from './fleet.js'

const select = (reach: Reach, replicas: readonly KnownReplica[], share = 10) =>
  atOnce(selectionOf(reach, evaluated(reach, replicas).reporters, share))

const reachedOf = (reach: Reach, replicas: readonly KnownReplica[]) =>
  replicas.filter((one) => reach.deliveredAt(one) !== undefined)

const changeIds = fc.nat().map((n) => n.toString(16).padStart(32, '0'))
const percents = fc.integer({ min: 1, max: 60 })
const sizes = fc.integer({ min: 1, max: 40 })

await t.test('a stage has a unit of each service, and beyond those no more than its share', (t) => {
  const services = fc.array(sizes, { minLength: 1, maxLength: 4 })
  fc.assert(
    fc.property(changeIds, percents, services, (changeId, share, counts) => {
      const fleets = counts.map((count, n) =>
        fleet(count, { person: `service${n}`, readMode: ofService(`service${n}`) }),
      )
      const replicas = fleets.flat()
      const before = rollout({ changeId, stages: shares(share) })
      const after = selecting(before, select(before, replicas, share), 11)
      const { length } = reachedOf(after, replicas)
      const isServed = (own: KnownReplica[]) => reachedOf(after, own).length > 0
      return (
        length >= 1 &&
        length <= Math.max(fleets.length, (replicas.length * share) / 100) &&
        fleets.every(isServed)
      )
    }),
  )
  t.pass()
  t.end()
})

await t.test('the order in which a node has heard the units does not matter', (t) => {
  const replicas = [...fleet(12), ...fleet(15, { person: 'cart' })]
  const expected = JSON.stringify(select(rollout(), replicas))
  const orders = fc.shuffledSubarray(replicas, { minLength: replicas.length })
  fc.assert(fc.property(orders, (order) => JSON.stringify(select(rollout(), order)) === expected))
  t.pass()
  t.end()
})

await t.test('a liar adds at most one unit to the signed share, and displaces no reporter', (t) => {
  const honest = fleet(30)
  const names = [...honest, ...fleet(100, { person: 'liar' })].map((one) => one.unit)
  fc.assert(
    fc.property(changeIds, fc.subarray(names), (changeId, claimed) => {
      const replicas = [...honest, ...claimed.map((name) => replica(name, { person: 'liar' }))]
      let reach = rollout({ changeId })
      for (const index of [11, 12, 13]) reach = selecting(reach, select(reach, replicas), index)
      const reached = reachedOf(reach, honest)
      const beyond = reached.filter((one) => rolloutPosition(changeId, one.unit) >= 100_000)
      // One of them may stand in for the honest reporter.
      return reached.length >= 1 && beyond.length <= 2
    }),
  )
  t.pass()
  t.end()
})

await t.test(
  'each stage gains a unit of a large reporter, however many units a liar puts first',
  (t) => {
    const first = rollout({ stages: shares(10, 50) })
    const early = fleet(3000, { person: 'liar' }).filter(
      (one) => first.positionOf(one.unit) < 10_000,
    )
    const replicas = [...fleet(10), ...early]
    const selected = selecting(first, select(first, replicas), 11)
    const next = selecting(selected, select(selected, replicas, 50), 20)
    t.ok(reachedOf(next, fleet(10)).length > reachedOf(selected, fleet(10)).length)
    t.end()
  },
)

await t.test('a stage names another unit only if its own has left or had an older problem', (t) => {
  const reach = rollout(naming('chosen'))
  const cases = [
    ['pending', [replica('chosen')], 0],
    ['failing with the change', [replica('chosen', problem('failing', 11))], 0],
    ['silent with the change', [replica('chosen', problem('silent', 11))], 0],
    ['failing before', [replica('chosen', problem('failing', 5))], 1],
    ['left', [], 1],
  ] as const
  for (const [name, chosen, added] of cases) {
    const after = selecting(reach, select(reach, [...chosen, ...fleet(12)]), 12)
    t.equal(reachedOf(after, fleet(12)).length, added, name)
  }
  t.end()
})

await t.test('if all units fail already, one gets the change and no second', (t) => {
  const replicas = fleet(12, problem('failing', 5))
  const once = selecting(rollout(), select(rollout(), replicas), 11)
  t.equal(reachedOf(once, replicas).length, 1)
  t.equal(select(once, replicas), null)
  t.end()
})

await t.test('only live readers of its paths whose reporter counts are selected', (t) => {
  const replicas = [
    replica('a', { reads: ['/other/'] }),
    replica('b', { presence: 'unknown' }),
    replica('c', { presence: 'unreporting' }),
    replica('d', problem('silent', 10)),
    replica('e', { person: 'stranger' }),
  ]
  t.equal(select(rollout(), replicas), null)
  t.end()
})

await t.test('a signer for many persons does not use up the names', (t) => {
  const many = Array.from({ length: 40 }, (_, n) => fleet(10, { signer: 'edge', person: `a${n}` }))
  const selection = select(rollout(), [...many.flat(), ...fleet(10)])
  t.ok(selection !== null && selection.units.length <= limits.unitsAddedMax)
  t.ok(reachedOf(selecting(rollout(), selection, 11), fleet(10)).length > 0)
  t.end()
})

await t.test('no key passes a share stage alone, and the honest unit is selected at once', (t) => {
  const honestOnes = fc.constantFrom({}, { signer: 'edge' })
  const liars = fc.constantFrom({ person: 'liar' }, { signer: 'liar', person: 'shop' })
  const many = fc.integer({ min: 1, max: 300 })
  fc.assert(
    fc.property(changeIds, sizes, many, honestOnes, liars, (changeId, size, count, own, lie) => {
      const honest = fleet(size, own)
      const invented = Array.from({ length: count }, (_, n) =>
        replica(`ghost-${n}`, { ...lie, revision: 11 }),
      )
      const lackIn = (reach: Reach, replicas: readonly KnownReplica[]) => {
        const { reporters, criteria } = evaluated(reach, replicas)
        return atOnce(lackOf(reporters, criteria))
      }
      const replicas = [...honest, ...invented]
      const before = rollout({ changeId })
      const onlyInvented = rollout({ changeId, ...naming('ghost-0') })
      const after = selecting(before, select(before, replicas), 11)
      const applied = [...fleet(size, { ...own, revision: 11 }), ...invented]
      return (
        lackIn(onlyInvented, replicas) !== null &&
        reachedOf(after, honest).length > 0 &&
        lackIn(after, replicas) !== null &&
        lackIn(after, applied) === null
      )
    }),
  )
  t.pass()
  t.end()
})

await t.test('a reporter that appears during a stage gets one unit selected', (t) => {
  const reach = rollout(naming('shop-0'))
  const replicas = [...fleet(3), ...fleet(3, { person: 'cart' })]
  const lacks = (one: Reach) =>
    atOnce(lacksReplica(evaluated(one, replicas).reporters, one.change.delivery))
  const after = selecting(reach, select(reach, replicas), 12)
  t.same([lacks(reach), lacks(after)], [true, false])
  t.match(reachedOf(after, replicas), [{ person: 'shop' }, { person: 'cart' }])
  t.equal(reachedOf(after, replicas).length, 2)
  t.end()
})

await t.test('a liar that appears under one honest name after another gains one unit', (t) => {
  const honest = fleet(9)
  let reach = selecting(rollout(), select(rollout(), honest), 11)
  for (const [turn, { unit: name }] of honest.entries()) {
    reach = selecting(
      reach,
      select(reach, [...honest, replica(name, { person: 'liar' })]),
      12 + turn,
    )
  }
  t.equal(reachedOf(reach, honest).length, 2)
  const withNewcomer = [...honest, replica('cart-0', { person: 'cart' })]
  t.same(select(reach, withNewcomer)?.units, ['cart-0'], 'a name of its own is still selected')
  t.end()
})
