/** Which rules and keys for checks are accepted, at which feature level, and which edits of them weaken a policy. */
import t from 'tap'
import { limits, type Rule, type RuleCheck } from '../../../../src/core/approval/index.js'
import { AuditHarness, quorum } from '../../../support/state-machine/audit-harness.js'
import {
  approved,
  check,
  checkedHarness,
  nginx,
  withChecks,
} from '../../../support/state-machine/checks.js'
import { breakGlass } from '../../../support/state-machine/emergencies.js'
import {
  json,
  keyOf,
  minute,
  outcome,
  policy,
  rule,
  signerOf,
} from '../../../support/state-machine/harness.js'

const prodWith = (fields: Partial<Rule>) => ({
  '/sys/policies/prod': json(policy(rule('prod', ['/prod/**'], fields))),
})
const by = (...services: readonly string[]) => ({ checks: [{ name: 'nginx', by: services }] })
const many = (length: number): readonly RuleCheck[] =>
  Array.from({ length }, (_, n) => ({ name: `check-${n}`, by: ['runner'] }))

await t.test('a policy is refused if its checks could never apply or pass', (t) => {
  const harness = checkedHarness()
  const rows: readonly (readonly [Partial<Rule>, string])[] = [
    [by('nobody'), 'POLICY_UNSATISFIABLE'],
    [by('runner', 'alice'), 'POLICY_UNSATISFIABLE'],
    [by(), 'BODY_INVALID'],
    [by('runner', 'runner'), 'BODY_INVALID'],
    [by('runner', 'spare', 'stranger', 'analyser'), 'OPEN'],
    [by('runner', 'spare', 'stranger', 'analyser', 'fifth'), 'BODY_INVALID'],
    [{ checks: [] }, 'BODY_INVALID'],
    [{ checks: [...nginx.checks, ...nginx.checks] }, 'BODY_INVALID'],
    [{ checks: many(limits.checksPerRuleMax) }, 'OPEN'],
    [{ checks: many(limits.checksPerRuleMax + 1) }, 'BODY_INVALID'],
    [{ ...nginx, kind: 'rollback' }, 'BODY_INVALID'],
    [{ ...nginx, ...breakGlass.rules[0] }, 'BODY_INVALID'],
    [{ ...nginx, paths: ['/sys/policies/*'] }, 'BODY_INVALID'],
  ]
  for (const [fields, wanted] of rows) {
    const proposed = harness.propose({ by: 'alice', set: prodWith(fields) })
    t.equal(outcome(proposed), wanted, JSON.stringify(fields).slice(0, 80))
  }
  t.end()
})

await t.test('only a service has a key for checks, and that key has no other use', (t) => {
  const harness = checkedHarness()
  const signer = signerOf('another key')
  for (const [owner, uses, wanted] of [
    ['runner', ['check'], 'OPEN'],
    ['runner', ['check', 'detect'], 'BODY_INVALID'],
    ['runner', ['check', 'propose'], 'BODY_INVALID'],
    ['alice', ['check'], 'BODY_INVALID'],
  ] as const) {
    const set = { [`/sys/keys/${signer.keyId}`]: json({ ...harness.newKey(owner, signer), uses }) }
    t.equal(outcome(harness.propose({ by: 'alice', set })), wanted, `${owner}: ${uses.join()}`)
  }
  t.end()
})

await t.test('dropping a check or admitting a further service waits for the delay', (t) => {
  const rows: readonly (readonly [Partial<Rule>, string])[] = [
    [{}, 'APPROVED'],
    [by('runner', 'spare', 'stranger'), 'APPROVED'],
    [by('stranger'), 'APPROVED'],
    [{ checks: many(1) }, 'APPROVED'],
    [by('spare'), 'ACTIVE'],
    [by('spare', 'runner'), 'ACTIVE'],
    [{ checks: [...many(1), ...nginx.checks] }, 'ACTIVE'],
  ]
  const prod = { propose: { groups: ['operators'] }, ...nginx }
  for (const [fields, wanted] of rows) {
    const harness = checkedHarness(prod, { governance: { weakeningDelay: '1h' } })
    t.equal(harness.state(approved(harness, prodWith(fields))), wanted, JSON.stringify(fields))
  }
  t.end()
})

await t.test('below level 12 checks are refused, with the advice to raise the level', (t) => {
  t.throws(() => new AuditHarness(withChecks(), 11), /need feature level 12/)
  const keys = ['alice', 'bob', 'carol', 'dave'].map((id) => keyOf(id))
  const detector = keyOf('runner', { uses: ['detect'] })
  const harness = new AuditHarness(withChecks({}, { keys: [...keys, detector] }), 11)
  harness.tick(minute)
  const key = { [`/sys/keys/${detector.keyId}`]: json({ ...detector, uses: ['check'] }) }
  for (const set of [prodWith(nginx), key]) {
    const { result, command } = harness.propose({ by: 'alice', set })
    const told =
      result?.kind === 'refused' && harness.machine.reads.explained(command, result.refusal)
    t.match(told, { code: 'FEATURE_LEVEL', message: /level 11 is too low/ })
  }
  const { changeId } = harness.propose({ by: 'alice' })
  t.equal(outcome(check(harness, changeId, 'pass')), 'FEATURE_LEVEL')
  for (const set of [{ '/sys/cluster/featureLevel': 12 }, prodWith(nginx), key]) {
    harness.carry({ by: 'alice', set }, quorum)
  }
  t.equal(outcome(check(harness, changeId, 'pass')), 'OPEN')
  t.end()
})
