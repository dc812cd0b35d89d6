/** A value that a proposed rollback restores may still end, so no lasting change is built on it. */
import t from 'tap'
import { asserting } from '../../support/state-machine/gate-stories.js'
import { routineHarness } from '../../support/state-machine/routine-scene.js'
import { TrialScene } from '../../support/state-machine/trial-stories.js'

function buildOnRestored(write: (scene: TrialScene) => string) {
  const scene = new TrialScene(routineHarness({ allowsForms: false, level: 16 }), 'restored')
  const first = write(scene)
  scene.undo(scene.emergency({ a: 3 }), { a: 2 })
  return { scene, first, dependent: scene.set({ b: 2 }, asserting(scene, 'a')) }
}

await t.test('a change waits until the restored emergency is ratified', async (t) => {
  const { scene, first, dependent } = buildOnRestored((one) => one.emergency({ a: 2 }))
  t.same([scene.value('a'), scene.standing(dependent)], [2, 'DEP_NOT_READY'])
  for (const person of ['bob', 'carol']) scene.harness.decide('ratify', person, first)
  t.equal(scene.standing(dependent), 'ACTIVE')
})

await t.test('it does not build on a restored temporary value', async (t) => {
  const { scene, dependent } = buildOnRestored((one) => one.set({ a: 2 }, { lasts: '1h' }))
  t.same([scene.value('a'), scene.standing(dependent)], [2, 'DEP_NOT_READY'])
})

await t.test('it builds on a restored ordinary value at once', async (t) => {
  const { scene, dependent } = buildOnRestored((one) => one.set({ a: 2 }))
  t.same([scene.value('a'), scene.standing(dependent)], [2, 'ACTIVE'])
})
