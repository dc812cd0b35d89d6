// @integration
/** A restriction or a redaction examines only the changes near it, and finds what a search of all changes finds. */
import fc from 'fast-check'
import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import { positionsPrefixOf } from '../../../src/core/approval/layout-path.js'
import { Readership } from '../../../src/core/approval/readership.js'
import { pathOfChange } from '../../../src/core/approval/redaction.js'
import { findCandidates } from '../../../src/core/state-machine/readers/split-candidates.js'
import { findSplits } from '../../../src/core/state-machine/readers/splits.js'
import { casesOf } from '../../support/property-seed.js'
import type { Scene } from '../../support/state-machine/authority-stories.js'
import { contextOf } from '../../support/state-machine/read-context.js'
import { readerStories } from '../../support/state-machine/reader-stories.js'
import { redactionStories } from '../../support/state-machine/redaction-stories.js'
import { RoutineScene, routineHarness } from '../../support/state-machine/routine-scene.js'
import { stepStories } from '../../support/state-machine/step-stories.js'
import { newScene, step } from './restricted-histories.js'

type Played = Pick<Scene, 'harness' | 'at'>

const open = new Readership([], [])
const restricting = (glob: string): Readership =>
  new Readership([{ paths: [glob], people: [], groups: ['operators'] }], [])

const candidates = (scene: Played, glob: string): readonly string[] =>
  [...atOnce(findCandidates(contextOf(scene).state, [glob], scene.harness.log.length))].sort()

/** Restricts each place, and redacts each change. Returns how many splits it has compared. */
function compareSearches(scene: Played): number {
  const context = contextOf(scene)
  const { writeIndex, changes } = context.state
  const paths = [...writeIndex.writtenBelow(scene.at('').slice(0, -1))]
  const globs = new Set([
    ...paths.flatMap((path) => [path, path.replace(/[^/]*$/, '**'), path.replace(/.$/, '*')]),
    ...['c', 'c/**', '*/x'].map((glob) => scene.at(glob)),
    ...[...changes.ids()].map(pathOfChange),
  ])
  let count = 0
  for (const glob of globs) {
    const near = findSplits(context, open, restricting(glob))
    const all = findSplits(context, open, restricting(glob), ['/**'])
    if (JSON.stringify(near) !== JSON.stringify(all)) throw new Error(`${glob} has other splits`)
    count += all.length
  }
  return count
}

await t.test('changes of other folders are not examined', async (t) => {
  const scene = newScene()
  const both = scene.set({ 'shop/port': 1, 'pay/limit': 1 })
  const overBoth = scene.set({ 'pay/limit': 2 })
  const own = scene.set({ 'shop/port': 2 })
  const layout = scene.set({ '~layout': { order: { '': ['shop'] } }, top: 1 })
  const far = scene.set({ 'mail/host': 1, 'shopping/port': 1 })
  t.same(candidates(scene, scene.at('shop/**')), [both, overBoth, own, layout].sort())
  t.same(candidates(scene, pathOfChange(far)), [far])
})

await t.test('a layout that gives a name its position is examined', async (t) => {
  const scene = new RoutineScene(routineHarness({ level: 19 }), 'shop')
  const path = `${positionsPrefixOf('').slice(1)}pay/~layout`
  const changeId = scene.set({ [path]: { order: { '': ['pay', 'mail'] } } })
  t.same(candidates(scene, scene.at('pay/**')), [changeId])
})

await t.test('of a place with a long history, only the needed changes are examined', async (t) => {
  const scene = newScene()
  const both = scene.set({ a: 0, b: 0 })
  const last = Array.from({ length: 2000 }, (_, n) => scene.set({ a: n + 1 })).at(-1)
  const ofValues = (changeId: string): boolean =>
    scene.harness.change(changeId).paths.includes(scene.at('a'))
  t.same(candidates(scene, scene.at('a')).filter(ofValues), [both, last].sort())
  const splits = findSplits(contextOf(scene), open, restricting(scene.at('a')))
  t.match(splits, [{ changeId: both, paths: [scene.at('b')] }])
})

await t.test(
  'both searches agree after the stories of readers, redactions and steps',
  async (t) => {
    const afterReaders = readerStories.map(({ run }) => {
      const scene = newScene()
      run(scene)
      return compareSearches(scene)
    })
    const afterRoutines = [...redactionStories, ...stepStories].map(([, , play]) => {
      const scene = new RoutineScene(routineHarness({ level: 19 }), 'shop')
      play(scene)
      return compareSearches(scene)
    })
    t.ok(Math.max(...afterReaders) > 0 && Math.max(...afterRoutines) > 0)
  },
)

await t.test('both searches agree in random histories', async (t) => {
  const agree = fc.property(fc.array(step, { minLength: 10, maxLength: 10 }), (steps) => {
    const scene = newScene()
    const ids: string[] = []
    for (const run of steps) {
      run(scene, ids)
      compareSearches(scene)
    }
  })
  t.doesNotThrow(() => fc.assert(agree, { numRuns: casesOf(20) }))
})
