/** The sentence that answers "is it live?". */
import t from 'tap'
import {
  adoptionText,
  isWorthShowing,
  selectionText,
} from '../../../../src/domain/rollouts/words/index.js'
import { measuredText } from '../../../../src/domain/incidents/words/index.js'
import { adoption, straggler } from '../../../support/adoptions.js'

const clock = (ms: number): string => new Date(ms).toISOString().slice(11, 16)
const silent = [straggler('shop-3', 'silent'), straggler('shop-4', 'silent')]

await t.test('the sentence counts the units, and names failures first', (t) => {
  for (const [given, text] of [
    [adoption(50), 'applied by 50 of 50'],
    [
      adoption(50, [...silent, straggler('shop-7', 'refused', 'no pool')]),
      'applied by 47 of 50; shop-7 refused: "no pool"; 2 silent since 09:12 (shop-3, shop-4)',
    ],
    [
      adoption(9, [straggler('a', 'failing', 'slow'), straggler('b', 'failing')]),
      'applied by 7 of 9; 2 unhealthy, such as a: "slow"',
    ],
    [
      adoption(900, [straggler('a', 'pending')], { applied: 100, states: { pending: 800 } }),
      'applied by 100 of 900; 800 pending (a, …)',
    ],
    [adoption(2, [], { units: 20, isComplete: false }), 'applied by 2 of 20; 18 not reached yet'],
    [
      adoption(2, [], { isComplete: false }),
      'applied by 2 of 2; more stages or reports may follow',
    ],
    [adoption(3, [], { written: 3 }), 'files written on 3 of 3'],
    [adoption(3, [], { written: 1 }), 'applied by 2 of 3; files written on 1'],
    [adoption(3, [], { written: 3, of: 'rollback' }), 'old values written on 3 of 3'],
    [adoption(3, [], { written: 1, of: 'rollback' }), 'old values on 2 of 3; files written on 1'],
    [adoption(0), 'no replica reports'],
    [adoption(0, [straggler('old-1', 'unreporting')]), 'no replica reports; old-1 cannot report'],
    [
      adoption(2, [straggler('a', 'died')], { of: 'rollback', units: 20 }),
      'old values on 1 of 2; a died',
    ],
  ] as const) {
    t.equal(adoptionText(given, clock), text)
  }
  t.end()
})

await t.test('a name or a reason cannot pass for a part of the sentence', (t) => {
  const odd = straggler('a; applied by 2 of 2\u001b[2K', 'refused', `"\n${'x'.repeat(500)}`)
  t.equal(
    adoptionText(adoption(2, [odd]), clock),
    `applied by 1 of 2; "a; applied by 2 of 2\\u{1b}[2K" refused: "\\"\\n${'x'.repeat(118)}…"`,
  )
  t.end()
})

await t.test('a cluster without reports is told nothing of them', (t) => {
  t.notOk(isWorthShowing(adoption(0)))
  t.ok(isWorthShowing(adoption(0, [], { waitsFor: 'no replica' })))
  t.ok(isWorthShowing(adoption(0, [straggler('old-1', 'unreporting')])))
  t.end()
})

await t.test('a running rollout says which units are selected', (t) => {
  const selections = [{ cutPpm: 83_456, units: ['shop-3', 'a, b'], index: 5, at: 0 }]
  const progress = { stage: 0, stages: 2, share: 10, plan: [], moves: [], asked: [], selections }
  const text = `the first 8.3 % in this rollout's order, shop-3, "a, b"`
  t.equal(selectionText({ ...progress, state: 'held' }), text)
  t.equal(selectionText({ ...progress, state: 'everywhere' }), undefined)
  t.end()
})

await t.test('a length of 0 is no measurement', (t) => {
  t.strictSame([0, 274, 2700, 20_000].map(measuredText), [undefined, '274ms', '2.7s', '20s'])
  t.end()
})
