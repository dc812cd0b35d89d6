/** A log that only grows, one that was rewritten, and forged hashes for either. */
import fc from 'fast-check'
import t from 'tap'
import { checkGrowth, type SizedTree } from '../../../src/core/audit/index.js'
import '../../support/property-seed.js'
import { NaiveTree } from '../../support/naive-tree.js'

const sizeMax = 70
const tree = NaiveTree.ofSize(sizeMax)
/** Its first leaf is another one. */
const told = new NaiveTree(
  Array.from({ length: sizeMax }, (_, i) => Buffer.from(i === 0 ? 'x' : `entry ${i}`)),
)
const treeOf = (size: number, of = tree): SizedTree => ({ size: BigInt(size), root: of.root(size) })

const sizes = fc
  .tuple(fc.integer({ min: 1, max: sizeMax }), fc.integer({ min: 1, max: sizeMax }))
  .filter(([a, b]) => a !== b)
  .map(([a, b]) => (a < b ? ([a, b] as const) : ([b, a] as const)))

await t.test('what continues has grown, and what does not is told anew', (t) => {
  fc.assert(
    fc.property(sizes, ([before, now]) => {
      const growth = (from: SizedTree) => checkGrowth(from, treeOf(now), tree.read)
      t.equal(growth(treeOf(before)), 'grown')
      t.equal(growth(treeOf(before, told)), 'other-history')
      t.equal(growth(treeOf(now)), 'same')
      t.equal(growth(treeOf(now, told)), 'other-root')
      t.equal(checkGrowth(treeOf(now), treeOf(before), tree.read), 'smaller')
    }),
  )
  t.end()
})

await t.test('hashes that are not of the signed tree accuse nobody', (t) => {
  fc.assert(
    fc.property(sizes, ([before, now]) => {
      t.equal(checkGrowth(treeOf(before), treeOf(now), told.read), 'unproven')
    }),
  )
  t.end()
})
