/**
 * Stories in which somebody tries to get more than was approved, with how each ends at feature levels 14 and 15. Each
 * has a prefix and a policy of its own, so that all can be recorded in one log.
 */
import type { Rule } from '../../../src/core/approval/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { AuditHarness } from './audit-harness.js'
import { check } from './checks.js'
import { comment } from './comments.js'
import { emergency } from './emergencies.js'
import {
  day,
  exampleAgent,
  group,
  hour,
  json,
  keyOf,
  minute,
  outcome,
  person,
  policy,
  rule,
  type ProposeFields,
} from './harness.js'
import { approved, everybody, stages, undoable, undoing } from './required-rollouts.js'
import { reported, stood, tally } from './tallies.js'

export function authorityHarness(level: number): AuditHarness {
  const humans = ['alice', 'bob', 'carol', 'dave']
  const detectors = ['detector-1', 'detector-2']
  const harness = new AuditHarness(
    {
      humans,
      people: [
        ...[...humans, 'intern'].map((id) => person(id)),
        { ...exampleAgent, scope: ['/*/app/**', '/*/top/*'] },
        ...['reporter', 'runner'].map((id) => person(id, { kind: 'service' })),
        ...detectors.map((id) =>
          person(id, { kind: 'service', node: id.replace('detector', 'node') }),
        ),
      ],
      keys: [
        ...[...humans, 'intern'].map((id) => keyOf(id)),
        ...['agent', 'reporter'].map((id) => keyOf(id, { uses: ['propose'] })),
        keyOf('runner', { uses: ['check'] }),
        ...detectors.map((id) => keyOf(id, { uses: ['detect'] })),
      ],
      groups: [group('interns', ['intern']), group('detectors', detectors)],
    },
    level,
  )
  harness.tick(minute)
  return harness
}

type Values = Readonly<Record<string, Json>>
type Fields = Omit<ProposeFields, 'by'>

/** A harness seen from under one prefix. Paths and globs are relative to it. */
export class Scene {
  readonly harness: AuditHarness
  readonly name: string

  constructor(harness: AuditHarness, name: string) {
    this.harness = harness
    this.name = name
  }

  at(path: string): string {
    return `/${this.name}/${path}`
  }

  under(values: Values): Values {
    return Object.fromEntries(Object.entries(values).map(([path, value]) => [this.at(path), value]))
  }

  rules(...rules: Rule[]): void {
    const placed = rules.map((one) => ({ ...one, paths: one.paths.map((glob) => this.at(glob)) }))
    this.document('policies', json(policy(...placed)))
  }

  freeze(glob: string, ...stops: string[]): void {
    const from = this.harness.now
    this.document('freezes', {
      paths: [this.at(glob)],
      from,
      until: from + 2 * day,
      stops,
      reason: 'Audit',
    })
  }

  readers(glob: string, ...people: string[]): string {
    return this.document(
      'readers',
      { paths: [this.at(glob)], people, groups: [] },
      { kind: 'policy' },
    )
  }

  document(folder: string, value: Json, fields: Fields = {}): string {
    const set = { [`/sys/${folder}/${this.name}`]: value }
    return this.harness.carry({ by: 'alice', set, ...fields }, ['bob', 'carol']).changeId
  }

  /** Proposes the values, and has two operators approve them. */
  set(values: Values, fields: Fields = {}): string {
    const changeId = approved(this.harness, { set: this.under(values), ...fields })
    this.harness.tick()
    return changeId
  }

  propose(values: Values, fields: Partial<ProposeFields> = {}): string {
    return outcome(this.harness.propose({ by: 'alice', ...fields, set: this.under(values) }))
  }

  emergency(values: Values): string {
    const { changeId } = this.harness.carry(emergency(this.under(values)), ['bob'])
    this.harness.tick()
    return changeId
  }

  undo(changeId: string, values: Values): string {
    return this.set(values, undoing(this.harness, changeId, this.under(values)))
  }

  rollBack(changeId: string, by = 'alice'): string {
    return outcome(this.harness.askRollback(by, changeId))
  }

  value(path: string): Json {
    return this.harness.value(this.at(path)) ?? null
  }

  /** Returns the first thing that holds the change up, or else its state. */
  standing(changeId: string): string {
    const view = this.harness.machine.reads.change(changeId)
    return view === undefined ? 'refused' : (view.explanation.blocked[0]?.code ?? view.state)
  }
}

const operators = (count: number) => [{ count, group: 'operators' }]
const by = (name: string, count = 1) =>
  ({ rollback: { plan: 'inverse', by: [{ count, group: name }] } }) as const
const withAgents = { propose: { groups: ['operators'], agents: 'sponsored' } } as const
const plain = rule('all', ['**'], withAgents)
const all = rule('all', ['**'], { ...undoable, bake: { for: '15m', overlap: 'allow' } })
const strict = (...paths: string[]): Rule => ({ id: 'strict', paths, need: operators(3) })
export const glass = (...paths: string[]): Rule =>
  rule('glass', paths, {
    kind: 'emergency',
    need: operators(1),
    ttl: '2h',
    ratify: { need: operators(2), within: '5m', else: 'inverse' },
  })
const layout = { order: { '/db': ['b', 'a'] } }
const ownPlan = (path: string): Fields => ({
  rollback: { plan: 'ops', ops: [{ action: 'put', path, value: 3 }] },
})

interface Story {
  readonly name: string
  readonly run: (scene: Scene) => Json
  readonly at14: Json
  readonly at15: Json
}

const emergencies: readonly Story[] = [
  ...[9, null].map((value): Story => ({
    name: `an emergency that ${value === null ? 'deleted' : 'set'} a value and was undone stays undone`,
    run(scene) {
      scene.rules(all, glass('**'))
      scene.set({ a: 1 })
      const undone = scene.undo(scene.emergency({ a: value }), { a: 1 })
      const proposed = scene.propose({ a: value }, undoing(scene.harness, undone, {}))
      return [proposed, scene.rollBack(undone), scene.value('a')]
    },
    at14: ['OPEN', 'ROLLED_BACK', value],
    at15: ['ROLLBACK_CONFLICT', 'ROLLBACK_CONFLICT', 1],
  })),
  {
    name: 'under distinct: global, a person ratifies for one rule only',
    run(scene) {
      scene.rules(all, glass('a'), { ...glass('b'), id: 'second', distinct: 'global' })
      const { changeId } = scene.harness.carry(emergency(scene.under({ a: 1, b: 1 })), [
        'bob',
        'carol',
      ])
      scene.harness.tick()
      for (const who of ['bob', 'carol']) scene.harness.decide('ratify', who, changeId)
      scene.harness.tick(6 * minute)
      return scene.value('a')
    },
    at14: 1,
    at15: null,
  },
  {
    name: 'under distinct: global, overlapping rules need enough people to ratify both',
    run(scene) {
      const both = policy(glass(scene.at('**')), {
        ...glass(scene.at('b')),
        id: 'second',
        distinct: 'global',
      })
      return outcome(
        scene.harness.propose({
          by: 'alice',
          set: { [`/sys/policies/${scene.name}`]: json(both) },
        }),
      )
    },
    at14: 'OPEN',
    at15: 'POLICY_UNSATISFIABLE',
  },
  {
    name: 'a value that comes back while its emergency is under review lapses with it',
    run(scene) {
      scene.rules(all, glass('**'))
      scene.emergency({ a: 9 })
      scene.rollBack(scene.set({ a: 2 }))
      scene.undo(scene.set({ a: 3 }), { a: 9 })
      const meanwhile = scene.value('a')
      scene.harness.tick(6 * minute)
      return [meanwhile, scene.value('a')]
    },
    at14: [9, 9],
    at15: [9, null],
  },
  {
    name: 'an overdue emergency comes back only once it is ratified',
    run(scene) {
      scene.rules(all, glass('**'))
      const first = scene.emergency({ a: 9 })
      const over = scene.set({ a: 2 })
      scene.harness.tick(6 * minute)
      const early = scene.rollBack(over)
      for (const who of ['bob', 'carol']) scene.harness.decide('ratify', who, first)
      return [early, scene.rollBack(over)]
    },
    at14: ['ROLLED_BACK', 'GRANT_USED'],
    at15: ['ROLLBACK_CONFLICT', 'ROLLED_BACK'],
  },
  {
    name: 'a second emergency does not make the first one last, not even during a freeze',
    run(scene) {
      scene.rules(all, glass('**'))
      scene.set({ a: 1 })
      scene.emergency({ a: 8 })
      scene.emergency({ a: 9 })
      scene.freeze('**', 'ordinary', 'rollback')
      scene.harness.tick(6 * minute)
      scene.harness.tick()
      return scene.value('a')
    },
    at14: 8,
    at15: 1,
  },
  {
    name: 'an emergency over an unfinished rollout lapses to the values from before that',
    run(scene) {
      scene.rules(all, glass('**'))
      scene.set({ a: 1, b: 1 })
      scene.set({ a: 2, b: null, c: 2 }, { stages })
      scene.emergency({ a: 9, b: 9, c: 9 })
      scene.harness.tick(6 * minute)
      return ['a', 'b', 'c'].map((path) => scene.value(path))
    },
    at14: [9, 9, 9],
    at15: [1, 1, null],
  },
  {
    name: 'a value that an undone emergency only repeated can still come back',
    run(scene) {
      scene.rules(all, glass('**'))
      scene.set({ a: 1, b: 1 })
      scene.undo(scene.emergency({ a: 1, b: 9 }), { b: 1 })
      return scene.rollBack(scene.set({ a: 2 }))
    },
    at14: 'ROLLED_BACK',
    at15: 'ROLLED_BACK',
  },
  {
    name: 'the rest of a rollout does not go on after such a lapse',
    run(scene) {
      scene.rules(all, glass('**'))
      const changeId = scene.set({ a: 2, b: 2 }, { stages })
      scene.emergency({ a: 9 })
      scene.harness.tick(6 * minute)
      scene.harness.steer('resume', 'alice', changeId)
      scene.harness.tick()
      return [scene.value('b'), scene.rollBack(changeId)]
    },
    at14: [2, 'ROLLBACK_CONFLICT'],
    at15: [null, 'ROLLED_BACK'],
  },
  {
    name: 'an emergency cannot stop the readers of its open paths',
    run(scene) {
      scene.rules(all, glass('**'))
      scene.readers('vault/**', 'alice', 'bob')
      const writes: Values[] = [
        { a: 1, 'vault/a': 1 },
        { '~layout': layout },
        { 'vault/a': 1 },
        { a: 1 },
      ]
      return writes.map((values) => scene.propose(values, emergency({})))
    },
    at14: ['OPEN', 'OPEN', 'OPEN', 'OPEN'],
    at15: ['BODY_INVALID', 'BODY_INVALID', 'OPEN', 'OPEN'],
  },
  {
    name: 'a partial rollback does not end the review of an emergency',
    run(scene) {
      scene.rules(all, { ...glass('**'), ...undoable })
      const oneWay = [scene.at('b')]
      scene.document(
        'services',
        { name: scene.name, reads: oneWay, oneWay, calls: [] },
        { kind: 'policy' },
      )
      const changeId = scene.emergency({ a: 9, b: 9 })
      return [
        scene.propose({ a: null }, undoing(scene.harness, changeId, {})),
        scene.rollBack(changeId),
      ]
    },
    at14: ['OPEN', 'ROLLED_BACK'],
    at15: ['BODY_INVALID', 'NO_GRANT'],
  },
  {
    name: 'nobody ratifies a path that has lost its emergency rule',
    run(scene) {
      scene.rules(all, glass('**'))
      const changeId = scene.emergency({ a: 9, b: 9 })
      scene.rules(all, glass('a'))
      return outcome(scene.harness.decide('ratify', 'bob', changeId))
    },
    at14: 'ACTIVE',
    at15: 'RULES_CHANGED',
  },
  {
    name: 'a value that rests on an unratified emergency has not stood',
    run(scene) {
      const promote = { from: scene.at('test/'), to: scene.at('live/'), stood: '1m' }
      scene.rules(all, glass('test/**'), { id: 'live', paths: ['live/**'], promote })
      scene.emergency({ 'test/a': 9 })
      scene.rollBack(scene.set({ 'test/a': 2 }))
      scene.harness.tick(2 * minute)
      return scene.standing(scene.set({ 'live/a': 9 }))
    },
    at14: 'ACTIVE',
    at15: 'NOT_PROMOTED',
  },
]

const grants: readonly Story[] = [
  {
    name: "one path's rule grants no rollback of another path",
    run(scene) {
      scene.rules(plain, rule('play', ['play/**'], { ...undoable, ...by('interns') }))
      const both = scene.set({ a: 1, 'play/a': 1 })
      return [both, scene.set({ 'play/b': 1 })].map((id) => scene.rollBack(id, 'intern'))
    },
    at14: ['ROLLED_BACK', 'ROLLED_BACK'],
    at15: ['NO_GRANT', 'ROLLED_BACK'],
  },
  {
    name: "neither another path's bake time nor a long last stage extends a grant",
    run(scene) {
      scene.rules(all, { id: 'play', paths: ['play/**'], bake: { for: '7d' } })
      const changes = [
        scene.set({ a: 1, 'play/a': 1 }),
        scene.set({ b: 1 }, { stages: [{ ...everybody, bake: '365d' }] }),
        scene.set({ 'play/b': 1 }),
      ]
      scene.harness.tick(hour)
      return changes.map((id) => scene.rollBack(id))
    },
    at14: ['ROLLED_BACK', 'ROLLED_BACK', 'ROLLED_BACK'],
    at15: ['NO_GRANT', 'NO_GRANT', 'ROLLED_BACK'],
  },
  {
    name: 'a rollout cannot keep a plan of its own open',
    run(scene) {
      scene.rules(all)
      return scene.propose({ a: 1 }, { stages, ...ownPlan(scene.at('a')) })
    },
    at14: 'OPEN',
    at15: 'BODY_INVALID',
  },
  {
    name: 'a deletion that was stopped in its first stage does not reach everybody by a rollback',
    run(scene) {
      scene.rules(all)
      scene.set({ a: 1 })
      return scene.rollBack(scene.undo(scene.set({ a: null }, { stages }), { a: 1 }))
    },
    at14: 'ROLLED_BACK',
    at15: 'ROLLBACK_CONFLICT',
  },
  {
    name: 'a reader who was replaced by another cannot undo that',
    run(scene) {
      scene.document('policies', json(policy({ ...all, paths: [`/sys/readers/${scene.name}`] })))
      scene.readers('**', 'alice')
      const added = scene.rollBack(scene.readers('**', 'alice', 'bob'))
      return [added, scene.rollBack(scene.readers('**', 'dave'))]
    },
    at14: ['ROLLED_BACK', 'ROLLED_BACK'],
    at15: ['ROLLED_BACK', 'NO_GRANT'],
  },
  {
    name: 'a grant follows a stricter policy',
    run(scene) {
      scene.rules(all)
      const first = scene.set({ a: 1 })
      const second = scene.set({ b: 1 })
      scene.rules({ ...all, ...by('operators', 2) })
      const asked = [scene.rollBack(first), scene.rollBack(first, 'bob')]
      scene.rules(plain)
      return [...asked, scene.rollBack(second)]
    },
    at14: ['ROLLED_BACK', 'GRANT_USED', 'ROLLED_BACK'],
    at15: ['ACTIVE', 'ROLLED_BACK', 'NO_GRANT'],
  },
  {
    name: 'an ordinary freeze stops a plan with new values, and one for rollbacks the previous values too',
    run(scene) {
      scene.rules(all)
      const planned = scene.set({ a: 1 }, ownPlan(scene.at('a')))
      const first = scene.set({ b: 1 })
      const second = scene.set({ c: 1 })
      scene.freeze('**', 'ordinary')
      const asked = [scene.rollBack(planned), scene.rollBack(first)]
      scene.freeze('**', 'rollback')
      return [...asked, scene.rollBack(second)]
    },
    at14: ['ROLLED_BACK', 'ROLLED_BACK', 'ROLLED_BACK'],
    at15: ['FROZEN', 'ROLLED_BACK', 'FROZEN'],
  },
  {
    name: 'during such a freeze detectors report, and nothing is written',
    run(scene) {
      scene.rules({
        ...all,
        bake: { for: '15m', watch: ['errors'] },
        rollback: { plan: 'inverse', by: [{ count: 2, group: 'detectors' }, ...operators(1)] },
      })
      const changeId = scene.set({ a: 1 })
      scene.freeze('**', 'rollback')
      return ['detector-1', 'detector-2'].map((who) => outcome(scene.harness.detect(who, changeId)))
    },
    at14: ['ACTIVE', 'ROLLED_BACK'],
    at15: ['ACTIVE', 'ACTIVE'],
  },
  {
    name: 'a stage waits while the change could not be rolled back',
    run(scene) {
      scene.rules(all)
      scene.set({ a: 1 }, { stages })
      scene.set({ b: 1 }, { stages })
      scene.freeze('a', 'rollback')
      scene.rules(all, { id: 'final', paths: ['b'], rollback: { plan: 'none' } })
      scene.harness.tick(hour)
      const held = [scene.value('a'), scene.value('b')]
      scene.rules(all)
      scene.harness.tick(2 * day)
      return [...held, scene.value('a'), scene.value('b')]
    },
    at14: [1, 1, 1, 1],
    at15: [null, null, 1, 1],
  },
]

const messages: readonly Story[] = [
  {
    name: 'only those who have a say in a change activate it',
    run(scene) {
      scene.rules(plain)
      const tries = [
        ['agent', 'a'],
        ['reporter', 'b'],
        ['intern', 'c'],
        ['dave', 'd'],
        ['agent', 'app/a'],
      ] as const
      return tries.map(([who, path]) =>
        outcome(scene.harness.activate(who, scene.set({ [path]: 1 }, { activate: 'manual' }))),
      )
    },
    at14: ['ACTIVE', 'ACTIVE', 'ACTIVE', 'ACTIVE', 'ACTIVE'],
    at15: ['AUTHOR_NOT_ALLOWED', 'NOT_IN_GROUP', 'NOT_IN_GROUP', 'ACTIVE', 'ACTIVE'],
  },
  {
    name: 'nobody tries schemas on a value that they may not read',
    run(scene) {
      scene.rules(plain)
      scene.set({ a: 5 })
      const paths = [scene.at('**')]
      scene.readers('**', 'bob')
      const tries = [
        ['dave', 4],
        ['dave', 6],
        ['bob', 6],
      ] as const
      return tries.map(([who, maximum]) =>
        outcome(
          scene.harness.propose({
            by: who,
            set: { '/sys/schemas/guess': { paths, schema: { maximum } } },
          }),
        ),
      )
    },
    at14: ['SCHEMA_INVALID', 'OPEN', 'OPEN'],
    at15: ['NOT_A_READER', 'NOT_A_READER', 'OPEN'],
  },
  {
    name: 'an agent comments only within its scope',
    run(scene) {
      scene.rules(plain)
      return ['a', 'app/a'].map((path) =>
        outcome(comment(scene.harness, 'agent', scene.set({ [path]: 1 }))),
      )
    },
    at14: ['ACTIVE', 'ACTIVE'],
    at15: ['AUTHOR_NOT_ALLOWED', 'ACTIVE'],
  },
]

const effects: readonly Story[] = [
  {
    name: 'a narrow rule binds other spellings, mappings around its settings, and layouts above them',
    run(scene) {
      scene.rules(plain)
      scene.set({ 'old/db': { port: 1 } })
      scene.rules(plain, strict('*/db/port'))
      const writes: Values[] = [
        { 'a/db.port': 1 },
        { 'b/db': { port: 1 } },
        { 'old/db': null },
        { 'c/~layout': layout },
        { 'd/db': 1 },
      ]
      return writes.map((values) => scene.standing(scene.set(values)))
    },
    at14: ['ACTIVE', 'ACTIVE', 'ACTIVE', 'refused', 'ACTIVE'],
    at15: ['NOT_APPROVED', 'NOT_APPROVED', 'NOT_APPROVED', 'NOT_APPROVED', 'ACTIVE'],
  },
  {
    name: 'a rule that comes after the proposal of a layout binds it',
    run(scene) {
      scene.rules(plain)
      const changeId = scene.set({ '~layout': layout }, { activate: 'manual' })
      scene.rules(plain, strict('db/**'))
      const early = outcome(scene.harness.activate('alice', changeId))
      for (const who of ['bob', 'carol', 'dave']) scene.harness.approve(who, changeId)
      return [early, outcome(scene.harness.activate('alice', changeId))]
    },
    at14: ['ACTIVE', 'NOT_OPEN'],
    at15: ['NOT_APPROVED', 'ACTIVE'],
  },
  {
    name: 'a freeze stops other spellings and layouts, also in a rollback',
    run(scene) {
      scene.rules(all)
      const before = scene.set({ 'a/~layout': layout })
      scene.freeze('*/db/**', 'ordinary', 'rollback')
      const writes: Values[] = [{ 'b/DB_PORT': 1 }, { 'b/~layout': layout }, { 'b/dbx': 1 }]
      return [scene.rollBack(before), ...writes.map((values) => scene.standing(scene.set(values)))]
    },
    at14: ['ROLLED_BACK', 'ACTIVE', 'ACTIVE', 'ACTIVE'],
    at15: ['FROZEN', 'FROZEN', 'FROZEN', 'ACTIVE'],
  },
  {
    name: 'another spelling avoids no stages, promotion, check or restriction of authors',
    run(scene) {
      const promote = { from: scene.at('test/'), to: scene.at('b/'), stood: '1m' }
      scene.rules(
        all,
        { id: 'a', paths: ['a/**'], stages },
        { id: 'b', paths: ['b/**'], promote },
        rule('c', ['c/**'], { propose: { groups: ['interns'] } }),
        { id: 'd', paths: ['d/**'], checks: [{ name: 'lint', by: ['runner'] }] },
      )
      const proposed = ['a.x', 'b.x', 'c.x'].map((path) => scene.propose({ [path]: 1 }))
      return [...proposed, scene.standing(scene.set({ 'd.x': 1 }))]
    },
    at14: ['OPEN', 'OPEN', 'OPEN', 'ACTIVE'],
    at15: ['STAGES_REQUIRED', 'NOT_PROMOTED', 'AUTHOR_NOT_ALLOWED', 'CHECK_PENDING'],
  },
  {
    name: 'an emergency rule or a scope does not extend to what another spelling reaches',
    run(scene) {
      scene.rules(plain, strict('**/port'), glass('top/*'))
      const agent = {
        by: 'agent',
        sponsor: 'alice',
        provenance: { model: 'm', promptDigest: 'p', tool: 't' },
      }
      return [emergency({}), agent].map((fields) => scene.propose({ 'top/db.port': 1 }, fields))
    },
    at14: ['OPEN', 'OPEN'],
    at15: ['AUTHOR_NOT_ALLOWED', 'AUTHOR_NOT_ALLOWED'],
  },
  {
    name: 'a layout above what a check has read outdates its result',
    run(scene) {
      scene.rules(plain, { id: 'a', paths: ['a'], checks: [{ name: 'lint', by: ['runner'] }] })
      const changeId = scene.set({ a: 1 }, { activate: 'manual' })
      check(scene.harness, changeId, 'pass', { name: 'lint', reads: [scene.at('b/db')] })
      scene.set({ 'b/~layout': layout })
      return outcome(scene.harness.activate('alice', changeId))
    },
    at14: 'ACTIVE',
    at15: 'CHECK_PENDING',
  },
  {
    name: 'a stage passes without reports only for those who could approve the change',
    run(scene) {
      const by = [
        { count: 1, group: 'operators' },
        { count: 2, group: 'detectors' },
      ]
      const bake = { for: '15m', reports: { from: ['operators'] } }
      scene.rules({ ...plain, bake, rollback: { plan: 'inverse', by } })
      const changeId = scene.set({ a: 2 }, { stages })
      scene.harness.tick(6 * minute)
      return ['alice', 'bob', 'dave'].map((person) => {
        scene.harness.steer('resume', person, changeId, { withoutReports: 0 })
        scene.harness.tick()
        return scene.value('a')
      })
    },
    at14: [null, null, null],
    at15: [null, null, 2],
  },
  {
    name: 'a plain value cannot pass for a sealed one',
    run(scene) {
      scene.rules(plain)
      return scene.propose({ a: { ciphertext: 'AAAA', keyReference: 'kms/a' } })
    },
    at14: 'OPEN',
    at15: 'SEAL_MISFIT',
  },
]

function promotingPolicy(scene: Scene, more: Partial<Rule['promote']> = {}): Json {
  const promote = { from: scene.at('try/'), to: scene.at('live/'), stood: '1h', ...more }
  return json(
    policy(
      rule('try', [scene.at('try/**')], reported),
      rule('live', [scene.at('live/**')], { promote }),
    ),
  )
}

const promotions: readonly Story[] = [
  {
    name: 'a value stands only while its units are well',
    run(scene) {
      const { harness } = scene
      scene.document('policies', promotingPolicy(scene))
      const source = scene.set({ 'try/a': 1 })
      const changeId = scene.set({ 'live/a': 1 })
      return (['unwell', 'well'] as const).map((replicas) => {
        harness.tick(hour)
        for (const node of [1, 2])
          tally(harness, node, source, stood(harness, source, hour, replicas))
        return harness.state(changeId)
      })
    },
    at14: ['ACTIVE', 'ACTIVE'],
    at15: ['APPROVED', 'ACTIVE'],
  },
  {
    name: 'an excepted value needs no promotion, unless it can pass for a promoted one',
    run(scene) {
      const document = promotingPolicy(scene, { except: [scene.at('live/db')] })
      const set = { [`/sys/policies/${scene.name}`]: document }
      const first = outcome(scene.harness.propose({ by: 'alice', set }))
      if (first !== 'OPEN') return first
      scene.document('policies', document)
      scene.set({ 'try/DB_PORT': 1 })
      return ['main', { port: 2 }].map((value) => scene.propose({ 'live/db': value }))
    },
    at14: 'BODY_INVALID',
    at15: ['OPEN', 'NOT_PROMOTED'],
  },
]

export const authorityStories: readonly Story[] = [
  ...emergencies,
  ...grants,
  ...messages,
  ...effects,
  ...promotions,
]
