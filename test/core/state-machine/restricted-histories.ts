/** Random histories of values, layouts, rollbacks and restrictions under one prefix. */
import fc from 'fast-check'
import { authorityHarness, glass, Scene } from '../../support/state-machine/authority-stories.js'
import { emergency } from '../../support/state-machine/emergencies.js'
import { minute } from '../../support/state-machine/harness.js'
import { undoableRule } from '../../support/state-machine/reader-stories.js'
import { approved, stages } from '../../support/state-machine/required-rollouts.js'

export function newScene(): Scene {
  const scene = new Scene(authorityHarness(16), 'app')
  scene.rules(undoableRule, glass('**'))
  return scene
}

export const restriction = (scene: Scene, glob: string | null) => ({
  kind: 'policy' as const,
  set: { '/sys/readers/r': glob && { paths: [scene.at(glob)], people: [], groups: ['operators'] } },
})

type Step = (scene: Scene, ids: string[]) => unknown

const values = fc
  .tuple(
    fc.subarray(['a', 'b', 'c/x'], { minLength: 1 }),
    fc.constantFrom(1, 1, 2, null),
    fc.constantFrom({}, {}, { '~layout': { order: { '': ['c', 'a'] } } }),
  )
  .map(([paths, value, layout]) => ({
    ...Object.fromEntries(paths.map((path) => [path, value])),
    ...layout,
  }))

export const step: fc.Arbitrary<Step> = fc.oneof(
  values.map(
    (set): Step =>
      (scene, ids) =>
        ids.push(scene.set(set)),
  ),
  values.map(
    (set): Step =>
      (scene, ids) =>
        ids.push(scene.set(set, { stages })),
  ),
  values.map(
    (set): Step =>
      (scene, ids) =>
        ids.push(approved(scene.harness, emergency(scene.under(set)))),
  ),
  fc.constantFrom('b', 'c/**', null).map(
    (glob): Step =>
      (scene) =>
        approved(scene.harness, restriction(scene, glob)),
  ),
  fc.constantFrom(3, 6, 70).map(
    (minutes): Step =>
      (scene) =>
        scene.harness.tick(minutes * minute),
  ),
  fc.nat(2).map((back): Step => (scene, ids) => {
    const id = ids.filter((one) => scene.standing(one) === 'ACTIVE').at(-1 - back)
    return id && scene.rollBack(id)
  }),
)
