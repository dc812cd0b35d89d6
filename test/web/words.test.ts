/** What the page says in words, without a browser. */
import t from 'tap'
import { figure, summaryOf, withGaps } from '../../src/web/parts/metric-series.js'
import { dueText } from '../../src/web/parts/moments.js'
import { leafSentence } from '../../src/web/audit-log/leaf-sentence.js'
import { badChange, watchedHarness } from '../support/state-machine/watched-changes.js'
import { second } from '../support/state-machine/harness.js'

await t.test('each leaf of a history is a whole sentence', (t) => {
  const harness = watchedHarness()
  const changeId = badChange(harness)
  harness.detect('detector-1', changeId, { from: harness.machine.logTime })
  harness.tick(second)
  harness.detect('detector-2', changeId, { from: harness.machine.logTime })
  const said = harness.fields.map((fields) => [fields.type, leafSentence(fields)] as const)
  t.same(
    said.filter(([, sentence]) => /\?|undefined|NaN|, by cluster$/.test(sentence)),
    [],
  )
  const sentences = new Map(said)
  t.equal(sentences.get('decided'), 'carol approves it')
  t.equal(sentences.get('activated'), 'it takes effect: /prod/a, approved by bob, carol')
  t.equal(sentences.get('detected'), 'detector-2 blames it for errors and asks to roll it back')
  t.equal(sentences.get('rolled_back'), 'it is rolled back, requested by detector-1, detector-2')
  const body = { name: 'trial', outcome: 'inconclusive', person: 'shop' }
  const [tried] = harness.fields.map((fields) => leafSentence({ ...fields, type: 'checked', body }))
  t.equal(tried, 'shop reports that the check trial cannot tell')
  t.end()
})

await t.test('a course in words: what was usual, what was worst, what is now', (t) => {
  const times = [0, 1, 2, 3, 4, 5]
  t.same(summaryOf({ times, values: [2, 1, 2, 9, null, 3] }, 3), {
    before: 2,
    farthest: { at: 3, value: 9 },
    last: { at: 5, value: 3 },
  })
  t.same(summaryOf({ times: [], values: [] }, 3), { before: null, farthest: null, last: null })
  t.same(
    [0.00012345, 12.345, 123456.7].map((value) => figure(value, 'ms')),
    ['0.000123 ms', '12.3 ms', '123457 ms'],
  )
  t.end()
})

await t.test('a line is not drawn through a time without samples', (t) => {
  t.same(withGaps({ times: [0, 10, 20, 100], values: [1, 2, 3, 4] }, 10), {
    times: [0, 10, 20, 30, 100],
    values: [1, 2, 3, null, 4],
  })
  t.end()
})

await t.test('what the nodes still wait for is never said to be past', (t) => {
  const soon = 'in under a minute'
  t.strictSame(
    [-90, 0, 3, 59, 120].map((seconds) => dueText(seconds * second, 0)),
    [soon, soon, soon, soon, 'in 2 min'],
  )
  t.end()
})
