/** Stories about changes that end by themselves, with how each ends. */
import { govern, members, withoutGuard } from './gate-stories.js'
import { day, hour, minute, outcome } from './harness.js'
import { twoStages, usualRule, type RoutineStory } from './routine-scene.js'
import { undoing } from './required-rollouts.js'
import { emergency } from './emergencies.js'
import { glass } from './authority-stories.js'

export const temporaryStories: readonly RoutineStory[] = [
  [
    'the earlier values return, even in a freeze',
    [[2, 1], [1, 1], null],
    (scene) => {
      scene.set({ a: 2, c: 2 }, { lasts: '2h' })
      scene.freeze('**', 'ordinary', 'rollback')
      return [scene.after(hour), scene.after(hour), scene.value('c')]
    },
  ],
  [
    'a later write is not undone, and its rollback skips the ended value',
    [[1, 3], 'ROLLBACK_CONFLICT', 'ROLLED_BACK', [1, 1]],
    (scene) => {
      scene.set({ a: 2, b: 2 }, { lasts: '1h' })
      const later = scene.set({ b: 3 })
      return [
        scene.after(hour),
        scene.propose({ b: 2 }, undoing(scene.harness, later, {})),
        scene.rollBack(later),
        scene.after(1),
      ]
    },
  ],
  [
    'a value that a rollback brings back in time still ends',
    [
      [2, 2],
      [1, 1],
    ],
    (scene) => {
      scene.set({ a: 2, b: 2 }, { lasts: '1h' })
      scene.rollBack(scene.set({ a: 3 }))
      scene.undo(scene.set({ b: 3 }), { b: 2 })
      return [scene.after(1), scene.after(hour)]
    },
  ],
  [
    'a short one on a long one returns to it',
    [
      [2, 1],
      [1, 1],
    ],
    (scene) => {
      scene.set({ a: 2 }, { lasts: '2h' })
      scene.set({ a: 3 }, { lasts: '1h' })
      return [scene.after(hour), scene.after(hour)]
    },
  ],
  [
    'several that are due at one Tick all end',
    [1, 1],
    (scene) => {
      for (const a of [2, 3, 4, 5]) scene.set({ a }, { lasts: '1h' })
      return scene.after(2 * hour)
    },
  ],
  [
    'an extension needs no stages, and ends both',
    [[2, 1], 'ROLLED_BACK', [1, 1]],
    (scene) => {
      scene.rules(usualRule({ stages: twoStages, bake: { for: '9h' } }))
      scene.set({ a: 2 }, { lasts: '2h', stages: twoStages })
      scene.after(hour)
      const extension = scene.set({ a: 2 }, { lasts: '5h' })
      return [
        scene.after(2 * hour),
        outcome(scene.harness.withdraw('dave', extension)),
        scene.after(1),
      ]
    },
  ],
  [
    'a deletion can be extended too',
    [[null, 1], 'STALE', [1, 1]],
    (scene) => {
      scene.set({ a: null }, { lasts: '1h' })
      const { changeId } = scene.harness.propose({ by: 'bob', set: scene.under({ a: 5 }) })
      scene.set({ a: null }, { lasts: '2h' })
      return [scene.after(hour), scene.harness.state(changeId), scene.after(hour)]
    },
  ],
  [
    'the same values without an end stay',
    [2, 1],
    (scene) => {
      scene.set({ a: 2 }, { lasts: '1h' })
      scene.set({ a: 2 })
      return scene.after(day)
    },
  ],
  [
    'it ends early only for those who may roll back',
    ['NO_GRANT', 'ACTIVE', 'ROLLED_BACK'],
    (scene) => {
      scene.rules(
        usualRule({ rollback: { plan: 'inverse', by: [{ count: 2, group: 'operators' }] } }),
      )
      const changeId = scene.set({ a: 2 }, { lasts: '1h' })
      return ['dev', 'alice', 'bob'].map((by) => outcome(scene.harness.withdraw(by, changeId)))
    },
  ],
  [
    'a standing approval can demand an end, which suspends nothing',
    ['NOT_COVERED', 'NOT_COVERED', 'ACTIVE', [1, 1], 'ACTIVE', 'ROLLED_BACK'],
    (scene) => {
      scene.allow({ lasts: '2h' })
      return [
        scene.use({ a: 2 }),
        scene.use({ a: 2 }, { lasts: '3h' }),
        scene.use({ a: 2 }, { lasts: '2h' }),
        scene.after(2 * hour),
        scene.use({ a: 2 }, { lasts: '2h' }),
        outcome(scene.harness.withdraw('dev', scene.last)),
      ]
    },
  ],
  [
    'a choice cannot shorten what a quorum has signed',
    [2, 1],
    (scene) => {
      scene.allow()
      scene.set({ a: 2 }, { lasts: '1d' })
      scene.use({ a: 2 }, { lasts: '1s' })
      return scene.after(hour)
    },
  ],
  [
    'its end gives nobody the value of an unfinished rollout',
    [1, 1],
    (scene) => {
      scene.allow()
      scene.set({ a: 50 }, { stages: twoStages })
      scene.use({ a: 2 }, { lasts: '1s' })
      return scene.after(day)
    },
  ],
  [
    'nor that of an emergency that nobody ratified',
    [
      [1, 1],
      [1, 1],
    ],
    (scene) => {
      scene.allow()
      return [{ a: 50 }, { a: 50, b: 50 }].map((values) => {
        scene.emergency(values)
        scene.use({ a: 2 }, { lasts: '1h' })
        scene.after(10 * minute)
        return scene.after(hour)
      })
    },
  ],
  [
    'the lapse of an emergency skips an ended value',
    [1, 1],
    (scene) => {
      scene.set({ a: 2 }, { lasts: '1m' })
      scene.emergency({ a: 3 })
      return scene.after(10 * minute)
    },
  ],
  [
    'a pause does not prolong it',
    'ROLLED_BACK',
    (scene) => {
      const changeId = scene.set({ a: 2 }, { lasts: '2h', stages: twoStages })
      scene.harness.steer('pause', 'bob', changeId)
      scene.after(2 * hour)
      return scene.harness.state(changeId)
    },
  ],
  [
    'a path stays whose earlier value fails a newer schema',
    ['ROLLBACK_CONFLICT', [1, 2]],
    (scene) => {
      const changeId = scene.set({ a: 2, b: 2 }, { lasts: '1h' })
      scene.document(
        'schemas',
        { paths: [scene.at('b')], schema: { minimum: 2 } },
        { kind: 'schema' },
      )
      return [outcome(scene.harness.withdraw('bob', changeId)), scene.after(hour)]
    },
  ],
  [
    'a lasting change cannot build on it',
    'DEP_NOT_READY',
    (scene) => {
      return scene.standing(
        scene.set({ b: 2 }, { dependsOn: [scene.set({ a: 2 }, { lasts: '1h' })] }),
      )
    },
  ],
  [
    'a membership can be temporary, and its loss cannot',
    ['ACTIVE', [2, 1], 'NOT_COVERED', 'BODY_INVALID'],
    (scene) => {
      govern(scene, members(scene, 'bob'))
      scene.allow({ groups: [scene.name] })
      scene.harness.carry(
        { by: 'alice', set: members(scene, 'bob', 'dev'), lasts: '1d' },
        withoutGuard,
      )
      return [
        scene.use({ a: 2 }),
        scene.after(day),
        scene.use({ a: 3 }),
        outcome(scene.harness.propose({ by: 'alice', set: members(scene), lasts: '1d' })),
      ]
    },
  ],
  [
    'it lasts longer than its stages, and 90 days at most',
    ['BODY_INVALID', 'BODY_INVALID', 'BODY_INVALID', 'OPEN'],
    (scene) => {
      return [
        { lasts: '1h', stages: twoStages },
        { lasts: '0s' },
        { lasts: '90d1s' },
        { lasts: '90d' },
      ].map((fields) => scene.propose({ a: 2 }, fields))
    },
  ],
  [
    'a deletion still ends after another has covered it',
    [
      [null, 1],
      [1, 1],
    ],
    (scene) => {
      scene.set({ a: null }, { lasts: '1h' })
      for (const a of [2, null]) scene.set({ a }, { lasts: '5m' })
      return [scene.after(10 * minute), scene.after(hour)]
    },
  ],
  [
    'no rollout keeps the value of an unratified emergency past its end',
    ['ROLLBACK_CONFLICT', [1, 1]],
    (scene) => {
      scene.rules(usualRule(), { ...usualRule(), ...glass('**') })
      const { changeId } = scene.harness.carry(
        { ...emergency(scene.under({ a: 2, b: 2 })), lasts: '1m' },
        ['bob'],
      )
      scene.set({ a: 3 }, { stages: twoStages })
      return [outcome(scene.harness.withdraw('bob', changeId)), scene.after(2 * hour)]
    },
  ],
  [
    'an emergency lapses over one that has ended',
    [1, 1],
    (scene) => {
      scene.harness.carry({ ...emergency(scene.under({ a: 2, b: 2 })), lasts: '1m' }, ['bob'])
      scene.emergency({ a: 3, c: 3 })
      scene.after(2 * minute)
      return scene.after(hour)
    },
  ],
  [
    'an overdue emergency does not return even for a moment',
    1,
    (scene) => {
      scene.emergency({ a: 2 })
      scene.set({ a: 3 }, { lasts: '1h' })
      for (const ms of [10 * minute, hour]) scene.harness.tick(ms)
      return scene.value('a')
    },
  ],
  [
    'a restriction can gain a name for a while, and lose none',
    ['BODY_INVALID', 'OPEN'],
    (scene) => {
      scene.readers('vault/**', 'nobody')
      return [['dev'], ['dev', 'nobody']].map((people) => {
        const set = {
          [`/sys/readers/${scene.name}`]: { paths: [scene.at('vault/**')], people, groups: [] },
        }
        return outcome(scene.harness.propose({ by: 'alice', kind: 'policy', lasts: '1h', set }))
      })
    },
  ],
]
