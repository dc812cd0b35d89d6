import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import type { KnownUnit } from '../../../src/domain/rollouts/types.js'
import { failureOf } from '../../../src/domain/rollouts/stage-evidence.js'
import { evaluated, plainChange, problem, unit } from './fleet.js'

const changes = [10, 20, 30, 40].map((index) => plainChange(index))

/** The state of a unit that holds back 10 and 20 with each change. A `!` marks the changes that would be rolled back. */
function verdicts(fields: Partial<KnownUnit>): string {
  const one = unit('shop-1', { revision: 30, heldBack: [10, 20], ...fields })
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
  t.equal(verdicts({ heldBack: [], skipped: [20] }), 'applied pending applied pending')
})

await t.test('a unit that lists nothing has not applied the change that it refuses', async (t) => {
  const states = verdicts({ heldBack: [], ...problem('refused', 20) }).split(' ')
  t.strictSame(states.slice(0, 3), ['applied', 'refused!', 'applied'])
})
