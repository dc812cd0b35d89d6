import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import {
  assess,
  configurationOf,
  findWeakenings,
  type RiskEdit,
  type Subject,
} from '../../../src/domain/risk/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import {
  group as groupOf,
  StateMachineHarness,
  keyOf,
  person as personOf,
} from '../../support/state-machine/harness.js'

const line = (count: number, group: string) => ({ count, group })
const rule = { id: 'prod', paths: ['/prod/**'], need: [line(2, 'ops')], veto: [line(2, 'sre')] }
const policy = (fields: object) => ({ format: 1, rules: [{ ...rule, ...fields }] })
const edit = (path: string, before: unknown, after: unknown) =>
  ({ path, before, after }) as RiskEdit
const ofPolicy = (fields: object) => edit('/sys/policies/prod', policy({}), policy(fields))

function reportOn(edits: readonly RiskEdit[], more: Partial<Subject> = {}) {
  const subject = {
    changeId: '',
    title: '',
    author: 'al',
    now: 0,
    dependsOn: [],
    open: [],
    history: [],
    configuration: configurationOf(new Map()),
    edits,
    ...more,
  }
  const { tier, findings } = assess(subject, { find: [findWeakenings] }, 'test')
  return [tier, ...findings.map(({ ruleId, message }) => `${ruleId} ${message}`)]
}

await t.test('a weakening is a finding, and a tightening is none', async (t) => {
  t.same(reportOn([ofPolicy({ need: [line(1, 'ops')] })]), [
    'high',
    'rules.approvals Rule prod: needs 1 approval from ops instead of 2',
  ])
  t.same(reportOn([ofPolicy({ need: [line(3, 'ops')], veto: [line(1, 'sre')] })]), ['low'])
})

await t.test('a rollback plan cannot bring in a weakening', async (t) => {
  const plan = { edits: [ofPolicy({ veto: [line(9, 'sre')] })] }
  t.same(reportOn([ofPolicy({ note: 'Tidy' })], { plan }), [
    'high',
    'rules.veto in the rollback plan: Rule prod: a veto takes 9 rejections from sre instead of 2',
  ])
})

const group = (...members: readonly string[]) => ({ name: 'sre', purpose: '', members })

await t.test('a new person or key is medium, and a removal is low', async (t) => {
  const key = keyOf('eve')
  const path = `/sys/keys/${key.keyId}`
  const person = { id: 'eve', kind: 'human', displayName: 'Eve', status: 'active' }
  const added = [
    edit('/sys/people/eve', undefined, person),
    edit(path, undefined, key),
    edit('/sys/groups/sre', group('al'), group('al', 'eve')),
  ]
  t.equal(reportOn(added)[0], 'medium')
  const removed = [
    edit('/sys/people/eve', person, { ...person, status: 'removed' }),
    edit(path, key, { ...key, status: 'revoked' }),
    edit('/sys/groups/sre', group('al', 'eve'), group('al')),
  ]
  t.same(reportOn(removed), ['low'])
})

await t.test('a veto or a rollback can be lost without an edit of its policy', async (t) => {
  const rollback = { plan: 'inverse', by: [{ count: 3, group: 'security' }] } as const
  const harness = new StateMachineHarness({
    humans: ['alice', 'bob', 'carol', 'dave', 'erin', 'fred'],
    groups: [groupOf('security', ['dave', 'erin', 'fred'])],
    prod: { veto: [{ count: 2, group: 'security' }], rollback },
  })
  const found = (set: Readonly<Record<string, unknown>>): readonly string[] => {
    const { changeId } = harness.propose({ by: 'alice', set: set as Record<string, Json> })
    return findWeakenings(atOnce(harness.machine.reads.subject(changeId))!).map(
      ({ severity, message }) => `${severity} ${message}`,
    )
  }
  const noRollback = 'high Rule prod: too few of security are left to roll back'
  t.same(found({ '/sys/groups/security': groupOf('security', ['dave', 'erin']) }), [
    'medium Rule prod: fred can no longer veto for security',
    noRollback,
  ])
  const key = { ...keyOf('erin'), status: 'revoked' }
  const suspended = personOf('dave', { status: 'suspended' })
  t.same(found({ '/sys/people/dave': suspended, [`/sys/keys/${key.keyId}`]: key }), [
    'high Rule prod: too few of security are left to veto',
    noRollback,
  ])
  const beside = (glob: string, group: string) => {
    const by = [{ count: 1, group }]
    const rules = [{ id: 'other', paths: [glob], rollback: { plan: 'inverse', by } }]
    const all = found({ '/sys/policies/other': { format: 1, rules } })
    return all.filter((one) => one.startsWith('high'))
  }
  t.same(beside('/prod/a/**', 'operators'), [
    'high Rule prod: 3 from security can no longer roll back alone where the rule other applies too',
  ])
  t.same([beside('/prod/a/**', 'security'), beside('/else/**', 'operators')], [[], []])
})

await t.test('a service cannot quietly claim the signal of another', async (t) => {
  const service = (name: string) => ({ name, reads: [], calls: [], signals: ['errors'] })
  const configuration = configurationOf(new Map([['/sys/services/shop', service('shop')]]))
  const edits = [edit('/sys/services/other', undefined, service('other'))]
  t.same(reportOn(edits), ['low'])
  t.match(reportOn(edits, { configuration }), ['medium', /^rules.monitoring .* another service/])
})

await t.test('a finding does not repeat the values that its sentence introduces', async (t) => {
  const schema = (token: string) => ({ paths: ['/a'], schema: { const: token } })
  t.same(reportOn([edit('/sys/schemas/a', schema('hunter2'), schema('hunter3'))]), [
    'medium',
    'rules.schema Schema a: the value must be exactly (see the diff)',
  ])
})
