import t from 'tap'
import { gapsIn, withGaps } from '../../../src/core/approval/index.js'
import { atOnce } from '../../../src/base/steps.js'
import type { KnownUnit } from '../../../src/domain/rollouts/types.js'
import { failureOf } from '../../../src/domain/rollouts/stage-evidence.js'
import { evaluated, plainChange, problem, unit } from './fleet.js'

const changes = [10, 20, 30, 40].map((index) => plainChange(index))
const holding = (revisions: readonly number[]) =>
  withGaps({ unit: 'a', reads: [], revision: 0 }, 'held-back', revisions)

/** The state of a unit that holds back 10 and 20 with each change. A `!` marks the changes that would be rolled back. */
function verdicts(fields: Partial<KnownUnit>): string {
  const one = unit('shop-1', { revision: 30, labels: holding([10, 20]).labels ?? [], ...fields })
  return changes
    .map((change) => {
      const { standings, reporters, criteria } = evaluated(change, [one], ...changes)
      return `${standings[0]?.state ?? ''}${atOnce(failureOf(reporters, criteria)) === null ? '' : '!'}`
    })
    .join(' ')
}

await t.test('a unit refuses the changes that it holds back, and no other', async (t) => {
  t.equal(verdicts(problem('refused', 20)), 'refused! refused! applied pending')
  t.equal(verdicts(problem('refused', 40)), 'refused! refused! applied refused!')
  t.equal(verdicts(problem('failing', 30)), 'refused! refused! failing! failing')
})

await t.test('a skipped change is not applied, whatever the unit has taken since', async (t) => {
  const { labels = [] } = withGaps(holding([]), 'skipped', [20])
  t.equal(verdicts({ labels }), 'applied pending applied pending')
})

await t.test(
  'a label that is too short for all keeps the newest, each of them whole',
  async (t) => {
    const all = Array.from({ length: 50 }, (_, at) => 100_000 + at)
    t.strictSame(gapsIn(holding(all), 'held-back'), all.slice(-18))
  },
)
