import t from 'tap'
import { partitionPoint } from '../../src/base/binary-search.js'

await t.test('the point lies before the first item that is not below the bound', (t) => {
  const cases: readonly (readonly [readonly number[], number, number])[] = [
    [[], 1, 0],
    [[1, 3, 3, 5], 0, 0],
    [[1, 3, 3, 5], 3, 1],
    [[1, 3, 3, 5], 4, 3],
    [[1, 3, 3, 5], 6, 4],
  ]
  for (const [sorted, bound, expected] of cases) {
    t.equal(
      partitionPoint(sorted, (item) => item < bound),
      expected,
    )
  }
  t.end()
})
