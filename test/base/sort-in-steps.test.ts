import t from 'tap'
import { sortInSteps } from '../../src/base/lists-in-steps.js'
import { atOnce } from '../../src/base/steps.js'
import { SeededRandom } from '../support/random.js'

const random = new SeededRandom(1)
const byKey = (a: { key: number }, b: { key: number }): number => a.key - b.key

for (const length of [0, 1, 2048, 2049, 9001]) {
  const items = Array.from({ length }, (_, at) => ({ key: random.int(0, 100), at }))
  const sorted = atOnce(sortInSteps(items, byKey))
  t.equal(
    JSON.stringify(sorted),
    JSON.stringify(items.toSorted(byKey)),
    `${length} items are sorted, and equal ones keep their order`,
  )
}
