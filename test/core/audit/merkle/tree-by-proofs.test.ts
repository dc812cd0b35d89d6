/** What is known of a tree by proofs alone proves in turn, whatever came in which order. */
import fc from 'fast-check'
import t from 'tap'
import {
  proveConsistency,
  TreeByProofs,
  verifyConsistency,
  type SizedTree,
  type TreeStep,
} from '../../../../src/core/audit/index.js'
import '../../../support/property-seed.js'
import { NaiveTree } from '../../../support/naive-tree.js'

const sizeMax = 200
const passingMax = 3
const tree = NaiveTree.ofSize(sizeMax)
const other = new NaiveTree(
  Array.from({ length: sizeMax }, (_, i) => Buffer.from(i < 50 ? `entry ${i}` : 'x')),
)

const treeOf = (size: number, of = tree): SizedTree => ({ size: BigInt(size), root: of.root(size) })
const pathOf = (a: number, b: number, of = tree) =>
  proveConsistency(BigInt(Math.min(a, b)), BigInt(Math.max(a, b)), of.read)

function proves(known: TreeByProofs, first: number, second: number): boolean {
  const path = known.prove(BigInt(first), BigInt(second))
  const roots = { firstRoot: tree.root(first), secondRoot: tree.root(second) }
  return (
    path !== null &&
    verifyConsistency({ first: BigInt(first), second: BigInt(second), ...roots, path })
  )
}

await t.test(
  'between all sizes that are kept, the last ones passed through, and the largest',
  (t) => {
    const step = fc.record({ size: fc.integer({ min: 1, max: sizeMax }), isKept: fc.boolean() })
    fc.assert(
      fc.property(fc.array(step, { minLength: 1, maxLength: 14 }), (taken) => {
        let known = new TreeByProofs([], passingMax)
        const living = new TreeByProofs([], passingMax)
        const steps = new Map<bigint, TreeStep>()
        for (const { size, isKept } of taken) {
          const tip = Number(known.tip?.size ?? size)
          const change = known.take(treeOf(size), pathOf(size, tip), isKept)
          if (change === null) return false
          t.strictSame(living.take(treeOf(size), pathOf(size, tip), isKept), change)
          for (const each of change.written) steps.set(each.size, each)
          for (const gone of change.gone) steps.delete(gone)
          const sorted = [...steps.values()].sort((a, b) => Number(a.size - b.size))
          // As after a restart.
          known = new TreeByProofs(sorted, passingMax)
          const sizes = sorted.map((each) => Number(each.size))
          const isWhole = sizes.every((a, i) => sizes.slice(i).every((b) => proves(known, a, b)))
          const isThin = sorted.filter((each) => !each.isKept).length <= passingMax
          if (!isWhole || !isThin) return false
        }
        return taken.every(
          ({ size, isKept }) => !isKept || steps.get(BigInt(size))?.isKept === true,
        )
      }),
    )
    t.end()
  },
)

await t.test('another history is not taken, and changes nothing', (t) => {
  const known = new TreeByProofs([], passingMax)
  t.ok(known.take(treeOf(60), [], true))
  const cases: readonly (readonly [string, SizedTree, readonly Uint8Array[]])[] = [
    ['another tree of the same size', treeOf(60, other), []],
    ['a larger one that has another beginning', treeOf(90, other), pathOf(60, 90, other)],
    ['a smaller one that is no beginning', treeOf(55, other), pathOf(55, 60, other)],
    ['the right tree with the proof of another', treeOf(90), pathOf(60, 90, other)],
    ['the right tree without a proof', treeOf(90), []],
  ]
  for (const [name, told, path] of cases) {
    t.equal(known.take(told, path, true), null, name)
    t.equal(known.tip?.size, 60n)
  }
  t.equal(known.prove(55n, 60n), null)
  t.ok(known.take(treeOf(50, other), pathOf(50, 60), true), 'up to where both are the same')
  t.end()
})
