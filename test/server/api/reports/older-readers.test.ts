/** Whose word stops which change, and what the review of a raised level names. */
import t from 'tap'
import { atOnce } from '../../../../src/base/steps.js'
import { warnOfLevel } from '../../../../src/server/api/reports/level-warnings.js'
import { OlderReadersCheck } from '../../../../src/server/api/reports/older-readers.js'
import type { Command } from '../../../../src/core/state-machine/index.js'
import type { ReaderFinding } from '../../../../src/domain/queries/index.js'
import { emergency } from '../../../support/state-machine/emergencies.js'
import {
  day,
  json,
  person,
  rule,
  type ProposeFields,
} from '../../../support/state-machine/harness.js'
import { routineHarness, RoutineScene } from '../../../support/state-machine/routine-scene.js'

const quorum = ['bob', 'carol']
const harness = routineHarness()
new RoutineScene(harness, 'shop').allow()
for (const id of ['shop', 'till']) {
  const service = json(person(id, { kind: 'service', scope: [`/${id}/**`] }))
  harness.carry({ by: 'alice', kind: 'identity', set: { [`/sys/people/${id}`]: service } }, quorum)
}

function refusal(reader: Partial<ReaderFinding>, command: Command): string | undefined {
  const readers = [{ kind: 'older', level: 15, host: '127.0.0.1', ...reader }]
  const check = new OlderReadersCheck(
    () => readers,
    harness.machine.reads,
    () => harness.now,
  )
  return atOnce(check.refusalOf(command))?.message
}

function allowing(name: string, path: string): ProposeFields {
  const terms = {
    people: [],
    groups: ['developers'],
    until: harness.now + day,
    perDay: 9,
    stages: 'none',
  }
  return {
    by: 'alice',
    kind: 'policy',
    set: { [`/sys/standing/${name}`]: { ...terms, choices: [[{ path, values: [0] }]] } },
  }
}

const ordinary = { by: 'alice', set: { '/shop/a': 2 } }
const temporary = { ...ordinary, lasts: '1h' }
const security = {
  ...(harness.value('/sys/groups/security') as object),
  members: ['alice', 'bob', 'dave'],
}
const proposals: Readonly<Record<string, ProposeFields>> = {
  ordinary,
  renewal: allowing('shop', '/shop/a'),
  temporary,
  allow: allowing('other', '/shop/b'),
  widen: allowing('shop', '/shop/b'),
  group: { by: 'alice', lasts: '1h', set: { '/sys/groups/security': security } },
  use: { ...ordinary, by: 'dev', standing: 'shop' },
  emergency: { ...emergency(ordinary.set), lasts: '1h' },
  part: { by: 'alice', set: { '/shop/list/~sealed/bank': 1 } },
}

await t.test('the rules accept each of these proposals', async (t) => {
  for (const [name, fields] of Object.entries(proposals))
    t.same(
      harness.machine.reads.preview(harness.proposeCommand(fields)).result,
      { kind: 'accepted' },
      name,
    )
})

const byAnybody = 'temporary allow widen group'
const byKey = `${byAnybody} use emergency part`
const prefix = '/shop/'
const cases: readonly (readonly [string, Partial<ReaderFinding>, string])[] = [
  ['the service', { person: 'shop', prefix }, byKey],
  ['the service, known only by its scope', { person: 'shop' }, byKey],
  ['the service behind an edge with a key', { person: 'shop', prefix, through: 'dave' }, byKey],
  ['an anonymous reader', { prefix }, byAnybody],
  ['an anonymous edge', { isEdge: true }, byAnybody],
  ['the word of an anonymous edge', { person: 'shop', prefix, through: '127.0.0.1' }, byAnybody],
  ['a service outside its scope', { person: 'till', prefix }, byAnybody],
  ['the word of another service', { person: 'shop', prefix, through: 'till' }, byAnybody],
  [
    'an edge that has stopped already',
    { person: 'dave', isEdge: true },
    `${byAnybody} emergency part`,
  ],
  ["a person's watch", { person: 'dev', prefix }, `${byAnybody} emergency part`],
  ['a reader of other paths', { person: 'till', prefix: '/till/' }, 'group'],
  ["a person's command that asks for one receipt", { person: 'alice' }, ''],
]
for (const [who, reader, expected] of cases) {
  await t.test(`${who} stops: ${expected || 'nothing'}`, async (t) => {
    const stopped = Object.entries(proposals).filter(
      ([, fields]) => refusal(reader, harness.proposeCommand(fields)) !== undefined,
    )
    t.equal(stopped.map(([name]) => name).join(' '), expected)
  })
}

await t.test('a reader that appears later stops approvals, but no repeated message', async (t) => {
  const reader = { person: 'shop', prefix }
  const { changeId, command } = harness.propose(temporary)
  t.match(
    refusal(reader, harness.decisionCommand('approve', 'bob', changeId)),
    /^The reader shop at/,
  )
  t.equal(refusal(reader, harness.decisionCommand('reject', 'bob', changeId)), undefined)
  t.equal(refusal(reader, command), undefined)
})

await t.test('somebody who may not propose learns of no reader', async (t) => {
  t.equal(refusal({ prefix }, harness.proposeCommand({ ...temporary, by: 'dev' })), undefined)
})

await t.test('a reader that has stopped blocks no extension, and no second use', async (t) => {
  const scene = new RoutineScene(harness, 'till')
  const reader = { person: 'till', prefix: '/till/' }
  const refused = (fields: ProposeFields) => refusal(reader, harness.proposeCommand(fields))
  const longer = { by: 'alice', set: { '/till/b': 2 }, lasts: '2h' }
  const back = { by: 'dev', set: { '/till/a': 3 }, standing: 'till' }
  scene.allow()
  for (const fields of [longer, back]) t.match(refused(fields), /^The reader till/)
  scene.set({ b: 2 }, { lasts: '1h' })
  scene.use({ a: 0 })
  for (const fields of [longer, back]) {
    t.equal(refused(fields), undefined)
    t.equal(harness.propose(fields).result?.kind, 'accepted')
  }
})

await t.test('the review of a raise to level 16 names the documents that it affects', async (t) => {
  const older = routineHarness({ allowsForms: false, level: 15 })
  const raise = (value: number) => ({ by: 'alice', set: { '/sys/cluster/featureLevel': value } })
  const warnings = (): readonly string[] =>
    atOnce(warnOfLevel(() => older.machine.reads, older.proposeBody(raise(17)).ops))
  t.same(warnings(), [])
  const promote = { from: '/deployments/staging/', to: '/deployments/prod/', stood: '30m' }
  const documents = {
    '/prod/shop/port': 1,
    '/sys/policies/ship': json({
      format: 1,
      rules: [rule('ship', ['/deployments/prod/**'], { promote })],
    }),
    '/sys/schemas/file': { paths: ['/prod/shop'], schema: { type: 'object' } },
    '/sys/schemas/port': { paths: ['/prod/*/port'], schema: { type: 'integer' } },
  }
  for (const [path, value] of Object.entries(documents))
    older.carry({ by: 'alice', set: { [path]: value } }, quorum)
  const bank = { paths: ['/prod/bank/**'], people: [], groups: ['operators'] }
  older.carry({ by: 'alice', kind: 'policy', set: { '/sys/readers/bank': bank } }, quorum)
  t.same(
    warnings()
      .join(' ')
      .match(/\/sys\/\w+\/\w+/g),
    ['/sys/policies/ship', '/sys/schemas/file', '/sys/readers/bank'],
  )
  older.carry(raise(16), quorum)
  t.same(warnings(), [])
})
