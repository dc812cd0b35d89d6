// @integration
/** The statistics behind the benchmarks' figures. */
import t from 'tap'
import { median } from './cost.js'

await t.test('median: the middle one, or the mean of the two in the middle', (t) => {
  const cases: readonly [readonly number[], number][] = [
    [[7], 7],
    [[9, 1], 5],
    [[10, 2, 3], 3],
    [[4, 100, 1, 2], 3],
  ]
  for (const [values, expected] of cases) t.equal(median(values), expected, values.join())
  t.ok(Number.isNaN(median([])), 'nothing was measured')
  t.end()
})
