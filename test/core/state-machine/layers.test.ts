// @integration
/** Undoing a change that lies beneath switches and temporary changes. Level 18 must keep its results. */
import t from 'tap'
import { layerStories } from '../../support/state-machine/layer-stories.js'
import { routineHarness, RoutineScene } from '../../support/state-machine/routine-scene.js'

const sceneAt = (level: number): RoutineScene => new RoutineScene(routineHarness({ level }), 'shop')

for (const { title, at18, at19, play } of layerStories) {
  await t.test(title, async (t) => {
    t.strictSame(play(sceneAt(19)), at19)
    t.strictSame(play(sceneAt(18)), at18, 'at level 18')
  })
}
