import { isDeepStrictEqual } from 'node:util'
import fc from 'fast-check'
import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import { adoptionOf, Reach, type KnownReplica } from '../../../src/domain/rollouts/index.js'
import { firstOf } from '../../../src/domain/rollouts/adoption.js'
import { compareCodeUnits } from '../../../src/core/signing/index.js'
import { fleet, naming, plainChange, problem, rollout, replica } from './fleet.js'

const applied = { revision: 11 }
const reports = { applied: 90, counts: () => true }
const adoption = (reach: Reach, replicas: readonly KnownReplica[], isViewComplete = true) =>
  atOnce(adoptionOf(reach, replicas, { isViewComplete, reports }))

await t.test('it counts the readers of its paths, and names failures first', (t) => {
  const answer = adoption(plainChange(10), [
    replica('late'),
    replica('old', { presence: 'unreporting' }),
    replica('picky', { problem: { kind: 'refused', revision: 10, since: 7, why: 'too large' } }),
    replica('refuses-a-later-one', { ...applied, ...problem('refused', 12) }),
    replica('exact', { ...applied, reads: ['/prod/a'] }),
    replica('elsewhere', { reads: ['/prod/ab', '/other/'] }),
  ])
  t.match(answer, { of: 'change', units: 4, reached: 4, applied: 2, failed: 1, isComplete: false })
  t.same(answer.states, { pending: 1, unreporting: 1, refused: 1 })
  t.same(
    answer.stragglers.map((one) => one.unit),
    ['picky', 'late', 'old'],
  )
  t.match(answer.stragglers[0], { since: 7, why: 'too large' })
  t.end()
})

await t.test('it names ten stragglers of a state, and counts all', (t) => {
  const { states, stragglers } = adoption(plainChange(10), fleet(25))
  t.same([states.pending, stragglers.length], [25, 10])
  t.end()
})

await t.test('the named stragglers are those that have waited longest, then by name', (t) => {
  const straggler = fc.record({ unit: fc.constantFrom('a', 'b', 'c'), since: fc.nat(5) })
  fc.assert(
    fc.property(fc.array(straggler, { maxLength: 40, size: 'max' }), (some) => {
      const all = some.map((one, revision) => ({
        ...one,
        revision,
        person: 'p',
        state: 'pending' as const,
      }))
      const sorted = all.toSorted((a, b) => a.since - b.since || compareCodeUnits(a.unit, b.unit))
      return isDeepStrictEqual(firstOf(all), sorted.slice(0, 10))
    }),
    { seed: 1 },
  )
  t.pass()
  t.end()
})

await t.test('a large fleet is looked at in many steps', (t) => {
  const steps = adoptionOf(plainChange(10), fleet(10_000), { isViewComplete: true })
  t.ok([...steps].length >= 10)
  t.end()
})

await t.test('a failing unit that two relays report counts once', (t) => {
  const replicas = ['edge-a', 'edge-b'].map((signer) =>
    replica('a', { signer, ...problem('failing', 10) }),
  )
  t.match(adoption(plainChange(10), replicas), { units: 1, failed: 1 })
  t.end()
})

await t.test('when it is complete', (t) => {
  const done = [replica('a', applied)]
  t.ok(adoption(plainChange(10), done).isComplete)
  t.notOk(adoption(plainChange(10), []).isComplete, 'no replica reports')
  t.notOk(adoption(plainChange(10), done, false).isComplete, 'the node has just started')
  t.notOk(adoption(rollout(naming('a')), done).isComplete, 'a stage is to come')
  t.end()
})

await t.test('a stage says why the units that it hears do not count', (t) => {
  const counts = ({ signer, person }: Pick<KnownReplica, 'signer' | 'person'>): boolean =>
    signer === 'shop' && person === 'shop'
  const options = { isViewComplete: true, reports: { applied: 90, counts } }
  const waitFor = (one: KnownReplica) => atOnce(adoptionOf(rollout(), [one], options)).waitsFor
  t.match(waitFor(replica('a', { person: 'cart' })), /; cart is not in bake.reports.from$/)
  t.match(waitFor(replica('a', { signer: 'edge' })), /; edge reports for shop, and is not in bake/)
  t.end()
})

await t.test('a running stage says what it waits for', (t) => {
  const reach = rollout(naming('a'))
  t.match(adoption(reach, [replica('a'), replica('b')]), {
    units: 2,
    reached: 1,
    waitsFor: /0 of 1/,
  })
  t.match(adoption(reach, [replica('a', applied)]).waitsFor, /time of the stage/)
  t.end()
})

await t.test(
  'after a rollback it is about the old values, on the units that had the change',
  (t) => {
    const reach = rollout(naming('a'), 20)
    t.match(adoption(reach, [replica('a', applied)]), {
      of: 'rollback',
      applied: 0,
      isComplete: false,
    })
    t.match(adoption(reach, [replica('a', { revision: 20 }), replica('b')]), {
      reached: 1,
      isComplete: true,
    })
    t.end()
  },
)

await t.test('a unit need not hear of a stage whose paths an emergency has overwritten', (t) => {
  const { delivery } = rollout({ moves: [{ index: 10 }, { index: 30 }] }).change
  const paths = ['/prod/a/x', '/prod/b/x']
  const reach = new Reach({ delivery, paths, overwritten: { '/prod/a/x': 20 } })
  const stateOf = (read: string, revision: number) =>
    adoption(reach, [replica('u', { reads: [read], revision })]).states
  t.same(stateOf('/prod/a/', 20), {})
  t.same(stateOf('/prod/a/', 19), { pending: 1 })
  t.same(stateOf('/prod/', 20), { pending: 1 }, 'it still gets the other path')
  t.end()
})

await t.test('a rollback that has written nothing for a unit is finished there', async (t) => {
  const isComplete = (restored: readonly string[]): boolean => {
    const change = { ...plainChange(10, '/prod/a', 20).change, restored }
    return atOnce(
      adoptionOf(change, [replica('shop-1', { revision: 15 })], { isViewComplete: true }),
    ).isComplete
  }
  t.same([[], ['/other/a'], ['/prod/a']].map(isComplete), [true, true, false])
})
