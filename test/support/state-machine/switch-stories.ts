/** Stories about switches during trouble (feature level 17), with how each ends. */
import { day, hour, minute, outcome } from './harness.js'
import { twoStages, usualRule, type RoutineScene, type RoutineStory } from './routine-scene.js'
import { undoing } from './required-rollouts.js'

function blame({ harness }: RoutineScene, changeId: string, action = 'rollback'): void {
  for (const by of ['detector-1', 'detector-2']) harness.detect(by, changeId, { action })
}

const byDetectors = usualRule({
  rollback: {
    plan: 'inverse',
    by: [
      { count: 2, group: 'detectors' },
      { count: 1, group: 'operators' },
    ],
    freeze: '12h',
  },
})

/** Allows the choices, and returns an ordinary change that sets `a` and `b` to 50. */
function badChange(scene: RoutineScene): string {
  scene.allow()
  return scene.set({ a: 50, b: 50 })
}

export const switchStories: readonly RoutineStory[] = [
  [
    'the rollback of another change leaves a switch in force',
    ['ROLLED_BACK', 'ACTIVE'],
    (scene) => [scene.rollBack(badChange(scene)), scene.use({ a: 0 })],
  ],
  [
    'so does the lapse of an emergency',
    [[1, 1], 'ACTIVE'],
    (scene) => {
      scene.allow()
      scene.emergency({ a: 50 })
      return [scene.after(3 * day), scene.use({ a: 0 })]
    },
  ],
  [
    'so does an incident, even one that is blamed on its own use',
    ['ACTIVE', 'ACTIVE'],
    (scene) => {
      blame(scene, badChange(scene))
      const first = scene.use({ a: 0 })
      blame(scene, scene.last)
      return [first, scene.use({ a: 3 })]
    },
  ],
  [
    'the rollback of its own use suspends it, and undoes a repetition too',
    ['ROLLED_BACK', 'SUSPENDED', 1],
    (scene) => {
      scene.allow()
      scene.use({ a: 9 })
      const harmful = scene.last
      scene.use({ a: 9 })
      return [scene.rollBack(harmful), scene.use({ a: 9 }), scene.value('a')]
    },
  ],
  [
    'the rollback of a use suspends no other approval of its path',
    ['ROLLED_BACK', 'ACTIVE'],
    (scene) => {
      const { harness, name } = scene
      scene.allow()
      const set = { [`/sys/standing/${name}-too`]: harness.value(`/sys/standing/${name}`) ?? null }
      harness.carry({ by: 'alice', kind: 'policy', set }, ['bob', 'carol'])
      scene.use({ a: 9 })
      return [scene.rollBack(scene.last), scene.use({ a: 0 }, { standing: `${name}-too` })]
    },
  ],
  [
    'a freeze by detectors stops no choice, and one by people does',
    ['FROZEN', 'ACTIVE', 'FROZEN'],
    (scene) => {
      scene.rules(byDetectors)
      blame(scene, badChange(scene), 'freeze')
      const during = [scene.standing(scene.set({ b: 2 })), scene.use({ a: 0 })]
      scene.freeze('a', 'ordinary')
      return [...during, scene.use({ a: 3 })]
    },
  ],
  [
    'nor does it stop the stages of a choice',
    ['FROZEN', 'ACTIVE', [0, 50]],
    (scene) => {
      scene.rules(byDetectors)
      const bad = badChange(scene)
      scene.rules({ ...byDetectors, stages: twoStages })
      scene.allow({ stages: 'required' })
      blame(scene, bad, 'freeze')
      return [
        scene.standing(scene.set({ b: 2 }, { stages: twoStages })),
        scene.use({ a: 0 }, { stages: twoStages }),
        scene.after(2 * hour),
      ]
    },
  ],
  [
    'a freeze by people cannot pose as one by detectors',
    'FROZEN',
    (scene) => {
      const { harness } = scene
      const changeId = 'ab'.repeat(16)
      const freeze = {
        paths: [scene.at('a')],
        from: harness.now,
        until: harness.now + day,
        reason: 'Audit',
      }
      scene.allow()
      harness.carry(
        { by: 'alice', changeId, set: { [`/sys/freezes/detected-${changeId}`]: freeze } },
        ['bob', 'carol'],
      )
      return scene.use({ a: 0 })
    },
  ],
  [
    'the rollback of another change does not turn a switch back, and its value stays away',
    [
      [0, 1],
      [1, 1],
    ],
    (scene) => {
      const bad = badChange(scene)
      scene.use({ a: 0 })
      scene.rollBack(bad)
      const switched = scene.after(1)
      scene.rollBack(scene.last)
      return [switched, scene.after(1)]
    },
  ],
  [
    'a temporary switch outlasts an automatic rollback, also the second time and when extended',
    [
      [0, 1],
      [1, 1],
    ],
    (scene) => {
      scene.rules(byDetectors)
      const bad = badChange(scene)
      scene.use({ a: 0 }, { lasts: '1m' })
      scene.after(minute)
      for (const lasts of ['1m', '1h']) scene.use({ a: 0 }, { lasts })
      blame(scene, bad)
      return [scene.after(2 * minute), scene.after(hour)]
    },
  ],
  [
    'a change that lies wholly under a temporary switch is rolled back for after its end',
    ['ROLLED_BACK', 0, [1, 1]],
    (scene) => {
      scene.allow()
      const bad = scene.set({ a: 50 })
      scene.use({ a: 0 }, { lasts: '1h' })
      return [scene.rollBack(bad), scene.value('a'), scene.after(hour)]
    },
  ],
  [
    'a switch that has ended is not spared',
    ['ROLLED_BACK', [1, 1]],
    (scene) => {
      const bad = badChange(scene)
      scene.use({ a: 0 }, { lasts: '1h' })
      scene.after(hour)
      return [scene.rollBack(bad), scene.after(1)]
    },
  ],
  [
    'a proposed rollback can leave a switch out, and none brings the undone value back',
    [[0, 1], 'ROLLBACK_CONFLICT'],
    (scene) => {
      const { harness } = scene
      const bad = badChange(scene)
      scene.use({ a: 0 })
      scene.undo(bad, { b: 1 })
      return [
        scene.after(1),
        outcome(harness.propose(undoing(harness, scene.last, { [scene.at('a')]: 50 }))),
      ]
    },
  ],
  [
    'a rollback plan that a quorum has signed overwrites a choice',
    ['ACTIVE', 'ROLLED_BACK', 20],
    (scene) => {
      scene.allow()
      const ops = ['a', 'b'].map(
        (name) => ({ action: 'put', path: scene.at(name), value: 20 }) as const,
      )
      const bad = scene.set({ a: 50, b: 50 }, { rollback: { plan: 'ops', ops } })
      return [scene.use({ a: 0 }), scene.rollBack(bad), scene.value('a')]
    },
  ],
]
