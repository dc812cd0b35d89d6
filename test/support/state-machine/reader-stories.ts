/** Stories about changes and their readers at feature level 16. Each has its own prefix, so that one log holds all. */
import type { Json } from '../../../src/core/signing/index.js'
import { glass, type Scene } from './authority-stories.js'
import { day, hour, json, minute, outcome, person, rule } from './harness.js'
import { approved, stages, undoable } from './required-rollouts.js'

interface Story {
  readonly name: string
  readonly run: (scene: Scene) => readonly Json[]
  readonly ends: readonly Json[]
}

const lasting = { ...undoable, bake: { for: '1h', overlap: 'allow' } } as const
export const undoableRule = rule('all', ['**'], lasting)
const unstaged = { rollback: { plan: 'none' } } as const
const staged = { stages, rollback: { plan: 'inverse' } } as const
const both = { 'shop/port': 1, 'pay/limit': 2 }
const orderOf = (...names: string[]): Json => ({ order: { '': names } })

const restriction = (scene: Scene, glob: string, name = scene.name) => ({
  kind: 'policy' as const,
  set: { [`/sys/readers/${name}`]: { paths: [scene.at(glob)], people: [], groups: ['operators'] } },
})

/** Returns the code of the refusal, or else what becomes of the approved change. */
function attempt(scene: Scene, fields: Parameters<typeof approved>[1]): string {
  const sent = scene.harness.propose({ by: 'alice', ...fields })
  if (scene.standing(sent.changeId) === 'refused') return outcome(sent)
  for (const by of ['bob', 'carol']) scene.harness.approve(by, sent.changeId)
  return scene.standing(sent.changeId)
}

export const restrict = (scene: Scene, glob = 'pay/**', name = scene.name): string =>
  attempt(scene, restriction(scene, glob, name))

function register(scene: Scene, status: 'active' | 'suspended' | 'removed' = 'active'): string {
  const service = person(scene.name, { kind: 'service', scope: [scene.at('shop/**')], status })
  return attempt(scene, { set: { [`/sys/people/${scene.name}`]: json(service) } })
}

export const readerStories: readonly Story[] = [
  {
    name: 'a change cannot mix readers by its paths, a layout or a revision',
    run(scene) {
      restrict(scene)
      const { changeId } = scene.harness.propose({ by: 'alice', set: scene.under({ 'pay/x': 1 }) })
      const previousDigest = scene.harness.change(changeId).contentDigest
      return [
        scene.propose(both),
        scene.propose({ '~layout': orderOf('shop', 'pay') }),
        scene.propose({ 'shop/port': 1 }, { changeId, revision: 2, previousDigest }),
        scene.standing(scene.set({ 'shop/port': 1, '~layout': orderOf('shop') })),
      ]
    },
    ends: ['READERS_DIFFER', 'READERS_DIFFER', 'READERS_DIFFER', 'ACTIVE'],
  },
  {
    name: 'two documents with the same names are the same readers',
    run: (scene) => [
      restrict(scene),
      restrict(scene, 'shop/**', 'twin'),
      scene.standing(scene.set(both)),
    ],
    ends: ['ACTIVE', 'ACTIVE', 'ACTIVE'],
  },
  {
    name: 'an open change waits once a restriction has come between its paths',
    run(scene) {
      const waiting = scene.set(both, { activate: 'manual' })
      return [restrict(scene), outcome(scene.harness.activate('alice', waiting))]
    },
    ends: ['ACTIVE', 'READERS_DIFFER'],
  },
  {
    name: 'an approved restriction waits until the open values are written again',
    run(scene) {
      const waiting = approved(scene.harness, {
        ...restriction(scene, 'pay/**'),
        activate: 'manual',
      })
      scene.set(both)
      const first = outcome(scene.harness.activate('alice', waiting))
      const rewrite = scene.set({ 'shop/port': 1 })
      scene.harness.activate('alice', waiting)
      scene.rollBack(rewrite)
      return [first, scene.standing(waiting), scene.standing(rewrite)]
    },
    ends: ['SPLITS_CHANGE', 'ACTIVE', 'ROLLED_BACK'],
  },
  {
    name: 'a value is needed while a rollback can bring it back',
    run(scene) {
      scene.set(both)
      scene.set({ 'shop/port': 2 })
      const early = restrict(scene)
      scene.harness.tick(2 * hour)
      return [early, restrict(scene)]
    },
    ends: ['SPLITS_CHANGE', 'ACTIVE'],
  },
  {
    name: 'a value that was brought back needs the change that approved it',
    run(scene) {
      scene.set(both)
      scene.rollBack(scene.set({ 'shop/port': 2 }))
      scene.harness.tick(2 * hour)
      return [restrict(scene)]
    },
    ends: ['SPLITS_CHANGE'],
  },
  {
    name: 'a value is needed while a lapse can bring it back',
    run(scene) {
      scene.rules(undoableRule, glass('**'))
      scene.set(both)
      const emergency = scene.emergency({ 'shop/port': 2 })
      const early = restrict(scene)
      scene.harness.tick(4 * day)
      return [early, scene.harness.state(emergency), restrict(scene)]
    },
    ends: ['SPLITS_CHANGE', 'ROLLED_BACK', 'SPLITS_CHANGE'],
  },
  {
    name: 'a rewrite that trims a layout must reach all units, and is then not undone',
    run(scene) {
      scene.set({ ...both, '~layout': orderOf('shop', 'pay') })
      const rewrite = scene.set({ 'shop/port': 1, '~layout': orderOf('shop') }, staged)
      const early = restrict(scene)
      scene.harness.tick(6 * minute)
      return [early, restrict(scene), scene.rollBack(rewrite)]
    },
    ends: ['SPLITS_CHANGE', 'ACTIVE', 'NO_GRANT'],
  },
  {
    name: 'a scope counts like a restriction, and its service can always be locked out',
    run(scene) {
      restrict(scene, '**')
      scene.set(both)
      const early = register(scene)
      scene.set({ 'shop/port': 1 })
      return [
        early,
        register(scene),
        register(scene, 'suspended'),
        scene.propose(both),
        register(scene, 'removed'),
      ]
    },
    ends: ['SPLITS_CHANGE', 'ACTIVE', 'ACTIVE', 'READERS_DIFFER', 'ACTIVE'],
  },
  {
    name: 'a rollback cannot bring back a restriction that splits a change',
    run(scene) {
      const path = `/sys/readers/${scene.name}`
      const rules = [rule('undo', [path], lasting)]
      attempt(scene, { set: { '/sys/policies/undo': json({ format: 1, rules }) } })
      restrict(scene)
      const lifted = approved(scene.harness, { kind: 'policy', set: { [path]: null } })
      scene.set(both)
      return [scene.rollBack(lifted)]
    },
    ends: ['SPLITS_CHANGE'],
  },
  {
    name: 'only a rewrite skips stages and promotion, and a trimmed layout only promotion',
    run(scene) {
      const layout = { order: { '': ['c', 'pay', 'a'], '/pay': ['y', 'x'] } }
      scene.set({ 'live/a': 1, 'live/pay/x': 1, 'live/~layout': layout })
      const promote = { from: scene.at('test/'), to: scene.at('live/'), stood: '1h' }
      scene.rules(undoableRule, rule('live', ['live/**'], { ...lasting, stages, promote }))
      const trimmed = { 'live/a': 1, 'live/~layout': orderOf('c', 'a') }
      return [
        scene.propose({ 'live/a': 2 }, unstaged),
        scene.propose({ 'live/a': 2 }, staged),
        scene.propose(trimmed, unstaged),
        scene.propose({ ...trimmed, 'live/~layout': orderOf('a', 'c') }, staged),
        scene.propose({ ...trimmed, 'live/~layout': { float: ['/a'] } }, staged),
        scene.standing(scene.set({ 'live/a': 1, 'live/~layout': layout }, unstaged)),
        scene.standing(
          scene.set({ 'live/pay/x': 1, 'live/pay/~layout': orderOf('y', 'x') }, staged),
        ),
        scene.standing(scene.set(trimmed, staged)),
        scene.propose({ 'live/a': 1 }, unstaged),
      ]
    },
    ends: [
      'STAGES_REQUIRED',
      'NOT_PROMOTED',
      'STAGES_REQUIRED',
      'NOT_PROMOTED',
      'NOT_PROMOTED',
      'ACTIVE',
      'ACTIVE',
      'ACTIVE',
      'STAGES_REQUIRED',
    ],
  },
]
