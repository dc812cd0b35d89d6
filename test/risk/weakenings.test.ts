import t from 'tap'
import type { Rule } from '../../src/approval/index.js'
import { assess, configurationOf, findWeakenings, type Edit, type Subject } from '../../src/risk/index.js'
import { keyOf } from '../approval/example.js'

const line = (count: number, group: string) => ({ count, group })
const rule = { id: 'prod', paths: ['/prod/**'], need: [line(2, 'ops')], veto: [line(2, 'sre')] }
const policy = (fields: object) => ({ format: 1, rules: [{ ...rule, ...fields }] })
const edit = (path: string, before: unknown, after: unknown) => ({ path, before, after }) as Edit
const ofPolicy = (fields: object) => edit('/sys/policies/prod', policy({}), policy(fields))

function reportOn(edits: readonly Edit[], more: Partial<Subject> = {}) {
  const subject = {
    ...{ changeId: '', title: '', author: 'al', now: 0, dependsOn: [], open: [], history: [] },
    ...{ configuration: configurationOf(new Map()), edits, ...more },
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
  const key = keyOf('eve', ['approve'])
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

await t.test('a group that becomes too small for its veto has lost it', async (t) => {
  const approvals = { gaps: [], coolOff: '24h', rules: [rule as Rule] }
  t.same(reportOn([edit('/sys/groups/sre', group('al', 'bo'), group('al'))], { approvals }), [
    'high',
    'rules.veto Group sre: too few are left to veto under the rule prod',
  ])
})

await t.test('a finding does not repeat the values that its sentence introduces', async (t) => {
  const schema = (token: string) => ({ paths: ['/a'], schema: { const: token } })
  t.same(reportOn([edit('/sys/schemas/a', schema('hunter2'), schema('hunter3'))]), [
    'medium',
    'rules.schema Schema a: the value must be exactly (see the diff)',
  ])
})
