/** Stories about access, lapses and dependent changes, with how each ends at feature levels 15 and 16. */
import type { Person, Rule } from '../../../src/core/approval/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { glass, type Scene } from './authority-stories.js'
import { emergency } from './emergencies.js'
import {
  group,
  hour,
  json,
  minute,
  outcome,
  person,
  policy,
  rule,
  signerOf,
  type ProposeFields,
} from './harness.js'
import { ReceiptHarness } from './receipt-harness.js'

const undoable = {
  bake: { for: '2h', overlap: 'allow' },
  rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
} as const

/** Dave and Erin guard the read restrictions, and one operator can roll anything back. */
export function gateHarness(level: number, guard: Partial<Rule> = {}): ReceiptHarness {
  const privacy = {
    id: 'privacy',
    paths: ['/sys/readers/**'],
    need: [{ count: 1, group: 'privacy' }],
    ...guard,
  }
  const harness = new ReceiptHarness(
    {
      humans: ['alice', 'bob', 'carol', 'dave', 'erin'],
      groups: [group('privacy', ['dave', 'erin'])],
      governance: undoable,
      policies: [{ name: 'privacy', document: policy(privacy) }],
    },
    level,
  )
  harness.tick(minute)
  return harness
}

type Values = Readonly<Record<string, Json>>

/** Proposes documents, and has these people approve them. */
export function govern({ harness }: Scene, set: Values, by = ['bob', 'dave']): string {
  const kind = Object.keys(set).some((path) => /people|keys|groups/.test(path))
    ? 'identity'
    : 'policy'
  const { changeId } = harness.propose({ by: 'alice', kind, set })
  for (const one of by) harness.approve(one, changeId)
  harness.tick()
  return changeId
}

export const withoutGuard = ['bob', 'carol']

export const members = ({ name }: Scene, ...ids: string[]): Values => ({
  [`/sys/groups/${name}`]: json(group(name, ids)),
})

/** Only the scene's group, of which bob is a member, may read `vault/`. */
export function restrict(scene: Scene): string {
  const { name, harness } = scene
  if (harness.value(`/sys/groups/${name}`) === undefined) govern(scene, members(scene, 'bob'))
  return govern(scene, {
    [`/sys/readers/${name}`]: { paths: [scene.at('vault/**')], people: [], groups: [name] },
  })
}

export const service = (scene: Scene, glob: string, fields: Partial<Person> = {}): Values => ({
  [`/sys/people/${scene.name}`]: json(
    person(scene.name, { kind: 'service', scope: [scene.at(glob)], ...fields }),
  ),
})

export const described = ({ name }: Scene, fields: object): Values => ({
  [`/sys/services/${name}`]: json({ name, reads: [], calls: [], ...fields }),
})

const unguarded = (scene: Scene, set: Values): string =>
  scene.harness.state(govern(scene, set, withoutGuard))

export function begin(scene: Scene, glob = '**'): void {
  scene.rules(rule('all', ['**'], undoable), glass(glob))
  scene.set({ a: 1, b: 1, 'db/port': 1 })
}

function valuesAfter(scene: Scene, ms = 6 * minute): Json {
  for (const step of [ms, 1000, 1000]) scene.harness.tick(step)
  return [scene.value('a'), scene.value('b')]
}

const tryEmergency = (scene: Scene, values: Values): string =>
  outcome(scene.harness.propose(emergency(scene.under(values))))

const stages = [
  { share: 10, bake: '1h' },
  { share: 100, bake: '1h' },
]

export const asserting = (scene: Scene, path: string): Omit<ProposeFields, 'by'> => ({
  asserts: [{ path: scene.at(path), modRevision: scene.harness.modRevision(scene.at(path)) }],
})

const requireMinimum = (scene: Scene, minimum: number): string =>
  scene.document('schemas', { paths: [scene.at('b')], schema: { minimum } }, { kind: 'schema' })

type Story = readonly [title: string, at15: Json, at16: Json, play: (scene: Scene) => Json]

export const gateStories: readonly Story[] = [
  [
    'a scope over restricted values needs the rule for readers',
    'ACTIVE',
    'OPEN',
    (scene) => {
      restrict(scene)
      return unguarded(scene, service(scene, '**'))
    },
  ],
  [
    'so does a new member of a group of readers',
    'ACTIVE',
    'OPEN',
    (scene) => {
      restrict(scene)
      return unguarded(scene, members(scene, 'alice', 'bob'))
    },
  ],
  [
    'so does a further key of a reader',
    'ACTIVE',
    'OPEN',
    (scene) => {
      restrict(scene)
      const key = scene.harness.newKey('bob', signerOf(scene.name))
      return unguarded(scene, { [`/sys/keys/${key.keyId}`]: json(key) })
    },
  ],
  [
    'a suspension is no way round it',
    ['ACTIVE', 'ACTIVE'],
    ['ACTIVE', 'OPEN'],
    (scene) => {
      restrict(scene)
      return [service(scene, '**', { status: 'suspended' }), service(scene, '**')].map((set) =>
        unguarded(scene, set),
      )
    },
  ],
  [
    'a restriction also binds a change that waits already',
    'ACTIVE',
    'OPEN',
    (scene) => {
      const waiting = govern(scene, service(scene, '**'), ['bob'])
      restrict(scene)
      scene.harness.approve('carol', waiting)
      return scene.harness.state(waiting)
    },
  ],
  [
    'taking access away, or a scope beside the restriction, asks nobody more',
    ['ACTIVE', 'ACTIVE'],
    ['ACTIVE', 'ACTIVE'],
    (scene) => {
      restrict(scene)
      return [members(scene), service(scene, 'open/**')].map((set) => unguarded(scene, set))
    },
  ],
  [
    'one person does not give a scope back',
    'ROLLED_BACK',
    'NO_GRANT',
    (scene) => {
      govern(scene, service(scene, '**'))
      return scene.rollBack(govern(scene, service(scene, 'open/**')))
    },
  ],
  [
    'one person can take a wider scope back',
    'ROLLED_BACK',
    'ROLLED_BACK',
    (scene) => {
      restrict(scene)
      govern(scene, service(scene, 'open/**'))
      return scene.rollBack(govern(scene, service(scene, '**')))
    },
  ],
  [
    'a rollback plan lets nobody past a restriction',
    'ROLLED_BACK',
    'NO_GRANT',
    (scene) => {
      restrict(scene)
      const ops = [
        {
          action: 'put',
          path: `/sys/groups/${scene.name}`,
          value: json(group(scene.name, ['alice', 'bob'])),
        },
      ] as const
      const fields = {
        by: 'alice',
        set: members(scene, 'bob'),
        rollback: { plan: 'ops', ops },
      } as const
      return scene.rollBack(scene.harness.carry(fields, withoutGuard).changeId)
    },
  ],
  [
    'nobody undoes a policy alone',
    ['ROLLED_BACK', 'GRANT_USED'],
    ['ACTIVE', 'ROLLED_BACK'],
    (scene) => {
      const changeId = scene.document('policies', json(policy(rule('all', [scene.at('**')]))))
      return withoutGuard.map((one) => scene.rollBack(changeId, one))
    },
  ],
  [
    'a later write keeps only its own path from lapsing',
    [2, 3],
    [1, 3],
    (scene) => {
      begin(scene)
      scene.emergency({ a: 2, b: 2 })
      scene.set({ b: 3 })
      return valuesAfter(scene)
    },
  ],
  [
    'a second emergency over one path lapses with the first',
    [2, 3],
    [1, null],
    (scene) => {
      begin(scene)
      scene.set({ b: null })
      scene.emergency({ a: 2, b: 2 })
      scene.harness.tick(3 * minute)
      scene.emergency({ b: 3 })
      return valuesAfter(scene, 3 * minute)
    },
  ],
  [
    'no rollback uncovers an emergency that lies on a lapsed one',
    'ROLLED_BACK',
    'ROLLBACK_CONFLICT',
    (scene) => {
      begin(scene)
      scene.emergency({ a: 2, b: 2 })
      scene.harness.tick(3 * minute)
      scene.emergency({ b: 3 })
      const later = scene.set({ b: 4 })
      valuesAfter(scene, 3 * minute)
      return scene.rollBack(later)
    },
  ],
  [
    'a schema from before the emergency keeps nothing',
    [9, 9],
    [1, 1],
    (scene) => {
      begin(scene)
      scene.set({ b: 2 }, { stages })
      requireMinimum(scene, 2)
      scene.emergency({ a: 9, b: 9 })
      return valuesAfter(scene)
    },
  ],
  [
    'nor does a rollout that cannot be aborted',
    [2, 2],
    [1, 2],
    (scene) => {
      begin(scene)
      scene.emergency({ a: 2, b: 2 })
      scene.set({ b: 3 }, { stages })
      requireMinimum(scene, 3)
      return valuesAfter(scene)
    },
  ],
  [
    'an emergency adds no namesake of a setting above its folder',
    'OPEN',
    'AUTHOR_NOT_ALLOWED',
    (scene) => {
      begin(scene, 'db/**')
      scene.set({ DB_HOST: 1 })
      return tryEmergency(scene, { 'db/host': 2 })
    },
  ],
  [
    'a paused rollout over one path does not keep the others',
    'ACTIVE',
    'ROLLED_BACK',
    (scene) => {
      begin(scene)
      const changeId = scene.emergency({ a: 2, b: 2 })
      scene.harness.steer('pause', 'alice', scene.set({ b: 3 }, { stages }))
      valuesAfter(scene)
      return scene.harness.state(changeId)
    },
  ],
  [
    'a rollout over all its paths goes on',
    [3, 1],
    [3, 1],
    (scene) => {
      begin(scene)
      scene.emergency({ a: 2 })
      scene.set({ a: 3 }, { stages })
      valuesAfter(scene)
      return valuesAfter(scene, hour)
    },
  ],
  [
    'unless somebody pauses it after the deadline',
    [2, 1],
    [1, 1],
    (scene) => {
      begin(scene)
      scene.emergency({ a: 2 })
      const fix = scene.set({ a: 3 }, { stages })
      valuesAfter(scene)
      scene.harness.steer('pause', 'alice', fix)
      return valuesAfter(scene)
    },
  ],
  [
    'a path that became one-way stays alone',
    [2, 2],
    [1, 2],
    (scene) => {
      begin(scene)
      scene.emergency({ a: 2, b: 2 })
      govern(scene, described(scene, { oneWay: [scene.at('b')] }))
      return valuesAfter(scene)
    },
  ],
  [
    'so does one whose old value fails a new schema',
    [2, 2],
    [1, 2],
    (scene) => {
      begin(scene)
      scene.emergency({ a: 2, b: 2 })
      requireMinimum(scene, 2)
      return valuesAfter(scene)
    },
  ],
  [
    'a one-way path goes alone, with the usual minimum',
    ['OPEN', 'ACTIVE', 'NOT_OPEN'],
    ['BODY_INVALID', 'OPEN', 'ACTIVE'],
    (scene) => {
      begin(scene)
      govern(scene, described(scene, { oneWay: [scene.at('b')] }))
      const mixed = tryEmergency(scene, { a: 2, b: 1 })
      const { changeId } = scene.harness.propose(emergency(scene.under({ b: 2 })))
      return [mixed, ...withoutGuard.map((one) => outcome(scene.harness.approve(one, changeId)))]
    },
  ],
  [
    'an emergency stays within its rule, by any spelling',
    ['OPEN'],
    ['AUTHOR_NOT_ALLOWED'],
    (scene) => {
      begin(scene, '*')
      const tries: Values[] = [
        { '~layout': { order: { '/db': ['port'] } } },
        { DB_PORT: 2 },
        { db: { port: 2 } },
      ]
      return [...new Set(tries.map((values) => tryEmergency(scene, values)))]
    },
  ],
  [
    'a similar name does not stop an emergency',
    'OPEN',
    'OPEN',
    (scene) => {
      begin(scene, '*')
      return tryEmergency(scene, { DB_PORTAL: 2, a: { port: 2 } })
    },
  ],
  [
    'a dependent change is rolled back first',
    ['ROLLED_BACK', 'ROLLED_BACK', 'GRANT_USED'],
    ['DEPENDED_ON', 'ROLLED_BACK', 'ROLLED_BACK'],
    (scene) => {
      begin(scene)
      const first = scene.set({ a: 2 })
      const second = scene.set({ b: 2 }, { dependsOn: [first] })
      return [first, second, first].map((id) => scene.rollBack(id))
    },
  ],
  [
    'an assert counts too, even under a later write',
    'ROLLED_BACK',
    'DEPENDED_ON',
    (scene) => {
      begin(scene)
      const first = scene.set({ a: 2 })
      scene.set({ b: 2 }, asserting(scene, 'a'))
      scene.set({ b: 3 })
      return scene.rollBack(first)
    },
  ],
  [
    'so does a ratified emergency',
    'ROLLED_BACK',
    'DEPENDED_ON',
    (scene) => {
      begin(scene)
      const first = scene.set({ a: 2 })
      const { changeId } = scene.harness.carry(
        { ...emergency(scene.under({ b: 2 })), ...asserting(scene, 'a') },
        ['bob'],
      )
      for (const one of withoutGuard) scene.harness.decide('ratify', one, changeId)
      return scene.rollBack(first)
    },
  ],
  [
    'an emergency holds up no rollback',
    'ROLLED_BACK',
    'ROLLED_BACK',
    (scene) => {
      begin(scene)
      const first = scene.set({ a: 2 })
      scene.harness.carry({ ...emergency(scene.under({ b: 2 })), dependsOn: [first] }, ['bob'])
      return scene.rollBack(first)
    },
  ],
  [
    'a change waits for the ratification of what it asserts',
    [2, 2],
    [1, 2],
    (scene) => {
      begin(scene)
      const first = scene.emergency({ a: 2 })
      scene.set({ b: 2 }, asserting(scene, 'a'))
      const before = scene.value('b')
      for (const one of withoutGuard) scene.harness.decide('ratify', one, first)
      return [before, scene.value('b')]
    },
  ],
  [
    'and for its last stage',
    [2, [2, 2]],
    [1, [2, 2]],
    (scene) => {
      begin(scene)
      scene.set({ a: 2 }, { stages })
      scene.set({ b: 2 }, asserting(scene, 'a'))
      return [scene.value('b'), valuesAfter(scene, hour)]
    },
  ],
]
