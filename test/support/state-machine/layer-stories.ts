/** Stories about undoing a change that lies beneath switches and temporary changes (feature level 19). */
import type { Json } from '../../../src/core/signing/index.js'
import { hour, minute, outcome } from './harness.js'
import { undoing } from './required-rollouts.js'
import type { RoutineScene } from './routine-scene.js'
import { flag, flagOf, kill, withSwitches } from './step-stories.js'

interface LayerStory {
  readonly title: string
  readonly at18: Json
  readonly at19: Json
  readonly play: (scene: RoutineScene) => Json
}

/** Returns the ids of the switches, which lie on `a` in this order. */
function switched(scene: RoutineScene, ...values: readonly number[]): readonly string[] {
  scene.allow()
  return values.map((a) => {
    scene.use({ a }, { lasts: '1h' })
    return scene.last
  })
}

/** Creates `c` and sets `b`, switches `c`, and then proposes a rollback that leaves `c` out. */
function rollBackBesideSwitch(scene: RoutineScene, { hasGrant }: { hasGrant: boolean }): Json {
  const { harness } = scene
  scene.allowValue('c', 0)
  const created = scene.set({ b: 2, c: 2 }, hasGrant ? {} : { rollback: { plan: 'none' } })
  scene.use({ c: 0 }, { lasts: '1h' })
  const stays = harness.change(created).wayBack?.stays ?? []
  const fields = undoing(harness, created, scene.under({ b: 1 }))
  return [stays.includes(scene.at('c')), outcome(harness.propose(fields))]
}

export const layerStories: readonly LayerStory[] = [
  {
    title: 'an emergency that deletes lapses after the end of a temporary value and deletion',
    at18: [null, 1],
    at19: [1, 1],
    play(scene) {
      scene.emergency({ a: null })
      scene.set({ a: 2 }, { lasts: '15m' })
      scene.set({ a: null }, { lasts: '1h' })
      return scene.after(3 * hour)
    },
  },
  {
    title: 'and after the rollback of a deletion over an ended value',
    at18: [null, 1],
    at19: [1, 1],
    play(scene) {
      scene.emergency({ a: null })
      scene.set({ a: 2 }, { lasts: '1m' })
      const deletion = scene.set({ a: null })
      scene.after(2 * minute)
      scene.rollBack(deletion)
      return scene.after(hour)
    },
  },
  {
    title: 'a switch that went with an earlier one has no rollback, whatever lies beneath them',
    at18: ['ROLLED_BACK', 'ROLLED_BACK', 5],
    at19: ['ROLLED_BACK', 'ROLLBACK_CONFLICT', 3],
    play(scene) {
      const [, , third = '', , last = ''] = switched(scene, 0, 3, 4, 5, 0)
      return [scene.rollBack(third), scene.rollBack(last), scene.value('a')]
    },
  },
  {
    title: 'a proposed rollback leaves a created path to its switch if a rollback was granted',
    at18: [true, 'OPEN'],
    at19: [true, 'OPEN'],
    play: (scene) => rollBackBesideSwitch(scene, { hasGrant: true }),
  },
  {
    title: 'and otherwise signs the deletion',
    at18: [true, 'OPEN'],
    at19: [false, 'BODY_INVALID'],
    play: (scene) => rollBackBesideSwitch(scene, { hasGrant: false }),
  },
  {
    title: 'the edit of a flag is rolled back beneath its kill switch, and no step has its rules',
    at18: ['ROLLBACK_CONFLICT', false, 'NOT_COVERED', 'NOT_COVERED'],
    at19: ['ROLLED_BACK', false, 'NOT_COVERED', 'ACTIVE'],
    play(scene) {
      withSwitches(scene)
      const edit = scene.set({ [flag]: flagOf('globex', 10) })
      kill(scene)
      return [
        scene.rollBack(edit),
        scene.value(flag),
        ...['globex', 'acme'].map((customer) => scene.use({ [flag]: flagOf(customer, 50) })),
      ]
    },
  },
]
