// @integration
/** What a change names for its own rollback becomes active with its approvals, so it is rated with it. */
import fc from 'fast-check'
import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import type { Op } from '../../../src/core/approval/index.js'
import { analysesWith } from '../../../src/server/node/analysis/analyses.js'
import { AnalysisThread } from '../../../src/server/node/analysis/analysis-thread.js'
import { assess, type RiskReport, type Subject } from '../../../src/domain/risk/index.js'
import { encodeDetached, type Json } from '../../../src/core/signing/index.js'
import '../../support/property-seed.js'
import {
  group,
  json,
  minute,
  StateMachineHarness,
  type ProposeFields,
} from '../../support/state-machine/harness.js'

const path = '/prod/mail'
const put = (value: Json, at = path): Op => ({ action: 'put', path: at, value })
const sealed: Op = { action: 'put', path, sealed: { ciphertext: 'AAAA', keyReference: 'vault' } }

function harnessWith(set?: Readonly<Record<string, Json>>): StateMachineHarness {
  const harness = new StateMachineHarness({
    humans: ['alice', 'bob', 'carol', 'dave'],
    genesis: { featureLevel: 5 },
  })
  harness.tick(minute)
  if (set !== undefined) harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  return harness
}

function subjectOf(
  harness: StateMachineHarness,
  ops: Op[],
  plan?: Op[],
  more?: Partial<ProposeFields>,
): Subject {
  const rollback = plan && { rollback: { plan: 'ops', ops: plan } as const }
  const command = harness.proposeCommand({ by: 'alice', ops, ...rollback, ...more })
  const subject = atOnce(harness.machine.reads.proposedSubject(command))
  if (subject === undefined) throw new Error('there is no subject')
  return subject
}

const rated = (subject: Subject): RiskReport => assess(subject, analysesWith([]), 'test')

const inPlan = ({ findings }: RiskReport): string[] =>
  findings
    .filter(({ message }) => message.startsWith('in the rollback plan: '))
    .map(({ ruleId }) => ruleId)

await t.test('each kind of fault is found in a plan, once, and is said to be there', (t) => {
  const now = { skip_tls_verify: false, allow: '10.0.0.0/8', port: 25 }
  const harness = harnessWith({ [path]: now })
  const cases: readonly (readonly [Op, string, string])[] = [
    [put({ ...now, skip_tls_verify: true }), 'security.certificate-off', 'high'],
    [put({ ...now, allow: '0.0.0.0/0' }), 'security.wider-network', 'high'],
    [put({ ...now, password: 'correct horse' }), 'security.secret', 'high'],
    [put({ ...now, port: 99_999 }), 'values.range', 'medium'],
    [{ action: 'delete', path }, 'extent.removes', 'low'],
    [sealed, 'values.sealed', 'high'],
  ]
  const ops = [put({ ...now, port: 587 })]
  t.equal(rated(subjectOf(harness, ops)).tier, 'low')
  for (const [op, ruleId, tier] of cases) {
    const report = rated(subjectOf(harness, ops, [op]))
    t.same([inPlan(report), report.tier], [[ruleId], tier], ruleId)
  }
  t.end()
})

await t.test('the report of a proposed change reads a detached value of its plan', (t) => {
  const harness = harnessWith()
  const { bytes, digest, size } = encodeDetached({ tls: false }, '11'.repeat(16))
  const rollback = {
    plan: 'ops',
    ops: [{ action: 'put', path, detached: { digest, size } }],
  } as const
  const fields = { by: 'alice', ops: [put({ tls: true })], rollback }
  t.equal(atOnce(harness.machine.reads.proposedSubject(harness.proposeCommand(fields))), undefined)
  const { changeId } = harness.propose({ ...fields, detached: [bytes] })
  t.same(inPlan(rated(atOnce(harness.machine.reads.subject(changeId))!)), ['security.tls-off'])
  t.end()
})

await t.test('a plan may restore all that stands, but a part of it is a new state', (t) => {
  const on = '/prod/mail/enabled'
  const tls = '/prod/mail/tls'
  const harness = harnessWith({ [on]: false, [tls]: false })
  const ops = [put(true, on), put(true, tls)]
  t.equal(rated(subjectOf(harness, ops, [put(false, on), put(false, tls)])).tier, 'low')
  t.equal(rated(subjectOf(harness, ops, [put(false, tls)])).tier, 'high')
  t.end()
})

await t.test('a plan for a group is rated by whom it lets in, and whom it leaves', (t) => {
  const harness = harnessWith()
  const members = (...names: string[]) =>
    put(json(group('operators', names)), '/sys/groups/operators')
  const ops = [members('alice', 'bob', 'carol', 'dave', 'agent')]
  const found = inPlan(rated(subjectOf(harness, ops, [members('alice', 'bob', 'carol')])))
  t.ok(found.includes('people.approvals-tight'), found.join())
  t.end()
})

await t.test('a sealed value does not hide the findings about the others', (t) => {
  const report = rated(subjectOf(harnessWith(), [sealed, put({ tls: false }, '/prod/web')]))
  t.same(
    report.findings.map(({ ruleId }) => ruleId),
    ['security.tls-off', 'values.sealed'],
  )
  t.equal(rated(subjectOf(harnessWith(), [sealed, put(1, '/prod/web')])).tier, 'high')
  t.end()
})

await t.test('secrets of known form are looked for in a plan', async (t) => {
  const thread = new AnalysisThread('test')
  t.teardown(() => thread.close())
  // Written in parts, so that nobody who searches this file takes it for one.
  const token = ['xoxb', '123456789012', '123456789012', 'abcdefghijklmnopqrstuvwx'].join('-')
  const report = await thread.assess(subjectOf(harnessWith(), [put('none')], [put(token)]))
  t.same([report.findings.length, inPlan(report)], [1, ['security.secret']])
  t.notMatch(JSON.stringify(report), token)
})

await t.test('a value never scores less in a plan than as a change', (t) => {
  const value = fc.record(
    {
      tls: fc.boolean(),
      port: fc.constantFrom(25, 587, 99_999),
      allow: fc.constantFrom('10.1.0.0/16', '10.0.0.0/8', '0.0.0.0/0'),
    },
    { requiredKeys: [] },
  )
  const now = { tls: true, port: 465, allow: '10.0.0.0/8' }
  const harnesses = [harnessWith(), harnessWith({ [path]: now })]
  fc.assert(
    fc.property(fc.constantFrom(...harnesses), value, value, (harness, first, planned) => {
      const score = (ops: Op[], plan?: Op[]) => rated(subjectOf(harness, ops, plan)).scorePpm
      const both = score([put({ ...first })], [put({ ...planned })])
      return both >= score([put({ ...first })]) && both >= score([put({ ...planned })])
    }),
    { numRuns: 60 },
  )
  t.pass()
  t.end()
})
