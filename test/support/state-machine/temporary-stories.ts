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
    'a restriction is never temporary',
    'BODY_INVALID',
    (scene) => {
      scene.readers('vault/**', 'alice')
      const set = { [`/sys/readers/${scene.name}`]: null }
      return outcome(scene.harness.propose({ by: 'alice', kind: 'policy', lasts: '1h', set }))
    },
  ],
  [
    'no choice keeps a schema away',
    'SCHEMA_INVALID',
    (scene) => {
      scene.allow()
      scene.document(
        'schemas',
        { paths: [scene.at('a')], schema: { maximum: 3 } },
        { kind: 'schema' },
      )
      scene.document('schemas', null, { kind: 'schema', lasts: '1h' })
      scene.use({ a: 9 })
      scene.after(hour)
      return scene.use({ a: 8 })
    },
  ],
  [
    'a temporary choice shields no value from a rollback',
    ['ROLLED_BACK', [1, 1]],
    (scene) => {
      scene.allow()
      const bad = scene.set({ a: 99 })
      scene.use({ a: 2 }, { lasts: '4h' })
      return [scene.rollBack(bad), scene.after(day)]
    },
  ],
  [
    'nor from a proposed one',
    ['BODY_INVALID', 'ACTIVE', [1, 1]],
    (scene) => {
      scene.allow()
      const bad = scene.set({ a: 99, b: 99 })
      scene.use({ a: 1 }, { lasts: '2h' })
      return [
        scene.propose({ b: 1 }, undoing(scene.harness, bad, {})),
        scene.harness.state(scene.undo(bad, { a: 1, b: 1 })),
        scene.after(day),
      ]
    },
  ],
  [
    'a lapse undoes no choice, even at the Tick of an end',
    [5, 1],
    (scene) => {
      scene.allow()
      scene.emergency({ a: 5 })
      scene.use({ a: 5 })
      scene.use({ a: 6 }, { lasts: '1m' })
      return scene.after(hour)
    },
  ],
  [
    'pausing a rollout over it does not prolong it',
    [
      [1, 7],
      [1, 1],
    ],
    (scene) => {
      scene.allow()
      scene.set({ b: 7 }, { lasts: '10m' })
      scene.set({ a: 50, b: 50 }, { stages: twoStages })
      scene.use({ a: 1 })
      return [scene.after(1), scene.after(hour)]
    },
  ],
  [
    'an ended value has not earned a way past the stages',
    'STAGES_REQUIRED',
    (scene) => {
      scene.rules(usualRule({ stages: twoStages }))
      scene.allow()
      scene.use({ a: 7 }, { lasts: '1s' })
      scene.after(hour)
      return scene.propose({ a: 7 }, { rollback: { plan: 'none' } })
    },
  ],
  [
    'an unratified extension leaves a ratified emergency in place',
    [5, 1],
    (scene) => {
      const urgent = (lasts: string): string =>
        scene.harness.carry({ ...emergency(scene.under({ a: 5 })), lasts }, ['bob']).changeId
      const first = urgent('1d')
      for (const one of withoutGuard) scene.harness.decide('ratify', one, first)
      urgent('2d')
      scene.after(1)
      return scene.after(hour)
    },
  ],
  [
    'a later change cannot leave half a temporary failover to end alone',
    ['TRANSITION_NOT_ALLOWED', 'ACTIVE', [2, 3]],
    (scene) => {
      scene.allow({ choices: [['a', 'b'].map((name) => ({ path: scene.at(name), values: [2] }))] })
      scene.use({ a: 2, b: 2 }, { lasts: '1h' })
      return [
        scene.propose({ b: 3 }),
        scene.harness.state(scene.set({ a: 2, b: 3 })),
        scene.after(day),
      ]
    },
  ],
]
