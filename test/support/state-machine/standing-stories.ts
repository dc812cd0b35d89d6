/** Stories about standing approvals, with how each ends. */
import { described, govern, members, withoutGuard } from './gate-stories.js'
import { day, hour, outcome } from './harness.js'
import { asPipeline, twoStages, usualRule, type RoutineStory } from './routine-scene.js'
import { check } from './checks.js'

export const standingStories: readonly RoutineStory[] = [
  [
    'one named person sets a listed value at once',
    ['ACTIVE', 'ACTIVE', 9],
    (scene) => {
      return [scene.allow(), scene.use({ a: 9 }), scene.value('a')]
    },
  ],
  [
    'nothing else is covered',
    ['NOT_COVERED'],
    (scene) => {
      scene.allow()
      return [
        ...new Set([
          ...[10, -1, 1.5, '2', true, [2]].map((a) => scene.use({ a })),
          scene.use({ b: 2 }),
          scene.use({ a: 2, b: 2 }),
          scene.use({ a: null }),
          scene.use({ a: 2 }, { by: 'bob' }),
          scene.use({ a: 2 }, asPipeline),
          scene.use({ a: 2 }, { activate: 'manual' }),
          scene.use({ a: 2 }, { stages: twoStages }),
          scene.use({ a: 2 }, { standing: 'other' }),
        ]),
      ]
    },
  ],
  [
    'a use brings no rollback plan',
    'BODY_INVALID',
    (scene) => {
      scene.allow()
      return scene.use(
        { a: 2 },
        { rollback: { plan: 'ops', ops: [{ action: 'put', path: scene.at('a'), value: 99 }] } },
      )
    },
  ],
  [
    'a range of texts has one spelling for each number',
    ['7'],
    (scene) => {
      scene.allow({ choices: [[{ path: scene.at('a'), min: 0, max: 9, type: 'text' }]] })
      return ['7', '07', ' 7', '7.0', '0x7', '', '-0', 7].filter(
        (a) => scene.use({ a }) === 'ACTIVE',
      )
    },
  ],
  [
    'a choice over several paths is made whole',
    ['NOT_COVERED', 'NOT_COVERED', 'ACTIVE'],
    (scene) => {
      scene.allow({
        choices: ['eu', 'us'].map((region) =>
          ['a', 'b'].map((name) => ({ path: scene.at(name), values: [region] })),
        ),
      })
      return [
        scene.use({ a: 'us' }),
        scene.use({ a: 'us', b: 'eu' }),
        scene.use({ a: 'us', b: 'us' }),
      ]
    },
  ],
  [
    'it needs the quorum of its paths, by any spelling',
    ['OPEN', 'NOT_COVERED', 'OPEN'],
    (scene) => {
      scene.rules(usualRule(), {
        id: 'guard',
        paths: ['a', 'db/host'],
        need: [{ count: 1, group: 'security' }],
      })
      return [scene.allow(), scene.use({ a: 2 }), scene.allowValue('db', { host: 'x' })]
    },
  ],
  [
    'a stricter rule stops it until that quorum renews it',
    ['SUSPENDED', 'ACTIVE', 'ACTIVE'],
    (scene) => {
      scene.allow()
      scene.rules(usualRule(), {
        id: 'guard',
        paths: ['a'],
        need: [{ count: 1, group: 'security' }],
      })
      return [scene.use({ a: 2 }), scene.allow({}, ['bob', 'dave']), scene.use({ a: 2 })]
    },
  ],
  [
    'so does an approver who leaves the group',
    'SUSPENDED',
    (scene) => {
      govern(scene, members(scene, 'bob', 'carol', 'dave'))
      scene.rules(usualRule(), {
        id: 'guard',
        paths: ['a'],
        need: [{ count: 1, group: scene.name }],
      })
      scene.allow()
      govern(scene, members(scene, 'alice', 'dave'))
      return scene.use({ a: 2 })
    },
  ],
  [
    'a use cannot drop a member that a further rule guards',
    'SUSPENDED',
    (scene) => {
      scene.set({ a: { port: 1 } })
      scene.rules(usualRule(), {
        id: 'guard',
        paths: ['a/port'],
        need: [{ count: 1, group: 'security' }],
      })
      scene.allow()
      return scene.use({ a: 2 })
    },
  ],
  [
    'required checks see the choices, and not each use',
    ['SUSPENDED', 'APPROVED', 'BODY_INVALID', 'ACTIVE', 'ACTIVE'],
    (scene) => {
      scene.allow()
      scene.rules(usualRule({ checks: [{ name: 'lint', by: ['runner'] }] }))
      const pass = (fields = {}): string =>
        outcome(check(scene.harness, scene.last, 'pass', { name: 'lint', body: fields }))
      return [
        scene.use({ a: 2 }),
        scene.allow(),
        pass(),
        pass({ choices: 'checked' }),
        scene.use({ a: 2 }),
      ]
    },
  ],
  [
    'it is limited by the day, and expires',
    ['ACTIVE', 'QUOTA_EXCEEDED', 'ACTIVE', 'SUSPENDED', 'BODY_INVALID'],
    (scene) => {
      scene.after(day - (scene.harness.now % day))
      scene.allow({ perDay: 1, until: scene.harness.now + 2 * day })
      const results = [1, 1, day, day].map((ms, a) => {
        scene.after(ms)
        return scene.use({ a })
      })
      return [...results, scene.allow({ until: scene.harness.now + 92 * day })]
    },
  ],
  [
    'a freeze refuses a choice, which does not wait for its end',
    ['FROZEN', [1, 1]],
    (scene) => {
      scene.allow()
      scene.freeze('a', 'ordinary')
      return [scene.use({ a: 2 }), scene.after(3 * day)]
    },
  ],
  [
    'schemas check the choices, and each use again',
    ['SCHEMA_INVALID', 'SCHEMA_INVALID'],
    (scene) => {
      scene.allow()
      scene.document(
        'schemas',
        { paths: [scene.at('a')], schema: { maximum: 5 } },
        { kind: 'schema' },
      )
      return [scene.use({ a: 9 }), scene.allow()]
    },
  ],
  [
    'it reaches no document, deployment, layout or secret',
    ['BODY_INVALID'],
    (scene) => {
      const paths = [
        '/sys/groups/operators',
        '/deployments/prod/release',
        scene.at('~layout'),
        scene.at('a/~sealed/x'),
      ]
      return [
        ...new Set([
          ...paths.map((path) => scene.allow({ choices: [[{ path, values: [1] }]] })),
          scene.allowValue('a', [{ '~sealed': 'x' }]),
        ]),
      ]
    },
  ],
  [
    'nor a path that has become secret',
    ['NOT_COVERED', 'NOT_COVERED'],
    (scene) => {
      scene.allow()
      scene.harness.carry(
        {
          by: 'alice',
          ops: [
            {
              action: 'put',
              path: scene.at('a'),
              sealed: { ciphertext: 'AAAA', keyReference: 'vault' },
            },
          ],
        },
        withoutGuard,
      )
      return [scene.use({ a: 2 }), scene.allow()]
    },
  ],
  [
    'nor one that is one-way, restricted or without a rule',
    ['NOT_COVERED', 'NOT_A_READER', 'AUTHOR_NOT_ALLOWED'],
    (scene) => {
      scene.allow()
      govern(scene, described(scene, { oneWay: [scene.at('a')] }))
      const oneWay = scene.use({ a: 2 })
      scene.readers('**', 'bob')
      return [
        oneWay,
        scene.use({ a: 2 }),
        scene.allow({ choices: [[{ path: '/nowhere', values: [1] }]] }),
      ]
    },
  ],
  [
    'one of those who could veto it suspends it',
    ['NOT_IN_GROUP', 'ACTIVE', 'SUSPENDED', 'ACTIVE', 'ACTIVE'],
    (scene) => {
      scene.rules(usualRule({ veto: [{ count: 2, group: 'operators' }] }))
      scene.set({ a: 2 })
      scene.allow()
      return [
        ...['dev', 'dave'].map((by) => outcome(scene.harness.reject(by, scene.last))),
        scene.use({ a: 1 }),
        scene.allow(),
        scene.use({ a: 1 }),
      ]
    },
  ],
  [
    'a rollback suspends it, except for undoing a later change once',
    ['SUSPENDED', 'SUSPENDED', 'ACTIVE', 'SUSPENDED'],
    (scene) => {
      scene.allow()
      scene.use({ a: 2 })
      scene.rollBack(scene.last)
      const again = scene.use({ a: 2 })
      scene.set({ a: 3 })
      return [again, ...[4, 1, 3].map((a) => scene.use({ a }))]
    },
  ],
  [
    'two nodes suspend it by blaming a change, whose value then stays away',
    ['ACTIVE', 'SUSPENDED'],
    (scene) => {
      scene.allow()
      scene.use({ a: 2 })
      scene.harness.detect('detector-1', scene.last)
      const afterOne = scene.use({ a: 3 })
      for (const by of ['detector-1', 'detector-2']) scene.harness.detect(by, scene.last)
      scene.set({ a: 4 })
      return [afterOne, scene.use({ a: 3 })]
    },
  ],
  [
    'no rollback brings an earlier version of it back',
    'NO_GRANT',
    (scene) => {
      scene.allow()
      scene.allowValue('a', 0)
      return scene.rollBack(scene.last)
    },
  ],
  [
    'a choice does not take the rollback of another change away',
    ['ROLLED_BACK', [1, 1]],
    (scene) => {
      scene.allow()
      const changeId = scene.set({ a: 2, b: 2 })
      scene.use({ a: 3 })
      return [scene.rollBack(changeId), scene.after(1)]
    },
  ],
  [
    'a choice neither waits for a bake nor makes others wait',
    ['ACTIVE', 'ACTIVE'],
    (scene) => {
      scene.rules(usualRule({ bake: { for: '1h' } }))
      scene.allow()
      scene.set({ a: 2 })
      return [scene.use({ a: 3 }), scene.harness.state(scene.set({ a: 4 }))]
    },
  ],
  [
    'a choice overwrites a rollout, and pauses it',
    ['ACTIVE', [0, 1]],
    (scene) => {
      scene.allow()
      scene.set({ a: 2, b: 2 }, { stages: twoStages })
      return [scene.use({ a: 0 }), scene.after(2 * hour)]
    },
  ],
  [
    'required stages are those of the rules',
    ['STAGES_REQUIRED', 'NOT_COVERED', 'ACTIVE', 'OVERLAPS_BAKE', [2, 1]],
    (scene) => {
      scene.rules(usualRule({ stages: twoStages }))
      scene.allow({ stages: 'required' })
      const slow = twoStages.map((stage) => ({ ...stage, bake: '99d' }))
      return [
        scene.use({ a: 2 }),
        scene.use({ a: 2 }, { stages: slow }),
        scene.use({ a: 2 }, { stages: twoStages }),
        scene.use({ a: 3 }, { stages: twoStages }),
        scene.after(hour),
      ]
    },
  ],
  [
    'a named pipeline chooses within its scope',
    ['ACTIVE', 'AUTHOR_NOT_ALLOWED'],
    (scene) => {
      scene.allow({
        people: ['pipeline'],
        choices: ['a', 'b'].map((name) => [{ path: scene.at(name), values: [2] }]),
      })
      return [scene.use({ a: 2 }, asPipeline), scene.use({ b: 2 }, asPipeline)]
    },
  ],
  [
    'a form needs one human who is no author',
    ['OPEN', 'SELF_APPROVAL', 'NOT_IN_GROUP', 'ACTIVE'],
    (scene) => {
      scene.allowImages()
      return [
        scene.use({ 'staging/image': 'shop/web:v2' }, asPipeline),
        ...['alice', 'dev', 'dave'].map((by) => outcome(scene.harness.approve(by, scene.last))),
      ]
    },
  ],
  [
    'a form covers one repository, on low-risk paths',
    ['NOT_COVERED'],
    (scene) => {
      scene.allowImages()
      return [
        ...new Set([
          ...['other/web:v2', 'shop/web:5000/other', 'shop/web:v2\n', 'shop/web:'].map((image) =>
            scene.use({ 'staging/image': image }, asPipeline),
          ),
          scene.use({ 'staging/image': 'shop/web:v2', a: 2 }, asPipeline),
          scene.allowImages('a'),
        ]),
      ]
    },
  ],
  [
    'a suspension holds a use that waits',
    'SUSPENDED',
    (scene) => {
      scene.allowImages()
      const approval = scene.last
      scene.use({ 'staging/image': 'shop/web:v2' }, asPipeline)
      scene.harness.reject('bob', approval)
      scene.harness.approve('dave', scene.last)
      return scene.standing(scene.last)
    },
  ],
  [
    'the stages of a choice wait for the reports of units',
    ['ACTIVE', [1, 1]],
    (scene) => {
      scene.rules(
        usualRule({ stages: twoStages, bake: { for: '1h', reports: { from: ['developers'] } } }),
      )
      scene.allow({ stages: 'required' })
      return [scene.use({ a: 2 }, { stages: twoStages }), scene.after(2 * hour)]
    },
  ],
  [
    'the paths of a choice have the same readers',
    'READERS_DIFFER',
    (scene) => {
      scene.readers('c', 'alice')
      return scene.allow({
        choices: [['a', 'c'].map((name) => ({ path: scene.at(name), values: [2] }))],
      })
    },
  ],
  [
    'a renewal that was signed before a suspension does not lift it',
    ['ACTIVE', 'SUSPENDED'],
    (scene) => {
      scene.allow()
      const approval = scene.last
      scene.allow({}, ['bob'])
      scene.harness.reject('dave', approval)
      return [outcome(scene.harness.approve('carol', scene.last)), scene.use({ a: 2 })]
    },
  ],
  [
    'a choice that alters nothing makes no change stale',
    ['ACTIVE', 'OPEN', 'TRANSITION_NOT_ALLOWED'],
    (scene) => {
      scene.allow()
      return [scene.use({ a: 1 }), scene.propose({ a: 50 }), scene.use({ a: 1 })]
    },
  ],
  [
    'a resumed rollout is not paused again for a value that it has already lost',
    [
      [4, 1],
      [4, 50],
    ],
    (scene) => {
      scene.allow()
      const rollout = scene.set({ a: 50, b: 50 }, { stages: twoStages })
      scene.use({ a: 3 })
      scene.harness.steer('resume', 'alice', rollout)
      scene.use({ a: 4 })
      return [scene.after(1), scene.after(2 * hour)]
    },
  ],
  [
    'a choice does not run ahead of the first values of its service',
    ['OVERLAPS_BAKE', 'ACTIVE'],
    (scene) => {
      scene.allowValue('new/a', 2)
      scene.set({ 'new/a': 1, 'new/b': 1 }, { stages: twoStages })
      const early = scene.use({ 'new/a': 2 })
      scene.after(2 * hour)
      return [early, scene.use({ 'new/a': 2 })]
    },
  ],
]
