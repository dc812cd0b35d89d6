/** What people read of a risk report before they sign. */
import t from 'tap'
import { previewLines, riskJson, riskLines } from '../../../src/cli/present/risk.js'
import { decisionLines } from '../../../src/cli/present/change-sheet.js'
import { needText } from '../../../src/domain/changes/index.js'
import { plainStyle } from '../../../src/cli/terminal-text.js'
import { encodeDetached, type Json } from '../../../src/core/signing/index.js'
import { minute, person, StateMachineHarness } from '../../support/state-machine/harness.js'

const report: Json = {
  tier: 'high',
  scorePpm: 700_000,
  omitted: 2,
  analyser: '0.1.0',
  findings: [
    {
      ruleId: 'a.b',
      severity: 'high',
      path: '/prod/a',
      message: 'Open \u001b[31m',
      advice: 'Close it.',
    },
  ],
  reasons: [{ meaning: 'changes on this path', logOddsMilli: 700 }],
  wayBack: { restores: 1, stays: ['/prod/b'] },
  models: [],
}
const told = [
  '  high /prod/a: Open \\u{1b}[31m (a.b)',
  '    Close it.',
  '  and 2 more',
  '  raises the learned risk: changes on this path',
  '  reversible: 1 path, but not /prod/b',
]

const risk = { high: { need: [{ count: 2, group: 'operators' }] } }
const humans = ['alice', 'bob', 'carol'].map((name) => person(name))
const people = [...humans, person('analyser', { kind: 'service' })]

function proposed(): { readonly harness: StateMachineHarness; readonly changeId: string } {
  const harness = new StateMachineHarness({ people, prod: { risk }, genesis: { featureLevel: 4 } })
  harness.tick(minute)
  return { harness, changeId: harness.propose({ by: 'alice' }).changeId }
}

await t.test('tier, findings with advice, and the rollback', (t) => {
  const { harness, changeId } = proposed()
  t.match(riskLines(harness.change(changeId), plainStyle, 'whole'), [/^Risk: no report yet/])
  t.equal(riskJson(harness.change(changeId)), null)
  const part = encodeDetached(report, '11'.repeat(16))
  const command = harness.riskCommand('analyser', changeId, 'high', { reportDigest: part.digest })
  harness.apply({ ...command, detached: [part.bytes] })
  const change = harness.change(changeId)
  t.same(riskLines(change, plainStyle, 'whole'), ['Risk: high (by analyser)', ...told])
  t.match(riskJson(change), { person: 'analyser', tier: 'high', counts: true, report })
  t.same(previewLines(report, plainStyle, 'whole'), ['Risk: high', ...told])
  t.end()
})

await t.test('a report that came too late is shown as such', (t) => {
  const { harness, changeId } = proposed()
  harness.tick(minute)
  harness.tick(2 * minute)
  harness.report('analyser', changeId, 'low')
  const [head, ...rest] = riskLines(harness.change(changeId), plainStyle, 'whole')
  t.match(
    head,
    /^Risk: no details \(by analyser; it came too late and does not change the required approvals\)$/,
  )
  t.same(rest, ['  the details of the report are not available'])
  t.end()
})

await t.test('a preview says what the rule asks for at this risk, and what otherwise', (t) => {
  const rule = {
    id: 'prod',
    paths: ['/prod/**'],
    need: [{ count: 2, group: 'operators' }],
    risk: {
      high: {
        need: [
          { count: 3, group: 'operators' },
          { count: 1, group: 'security' },
        ],
      },
    },
  }
  const high = '3 of operators (2 at low risk), 1 of security (0 at low risk)'
  t.equal(needText(rule, 'high'), high)
  const low = '2 of operators (3 at high risk), 0 of security (1 at high risk)'
  t.equal(needText(rule, 'low'), low)
  t.equal(needText(rule, undefined), low, 'without a report')
  t.equal(needText({ id: 'a', paths: [], need: rule.need }, 'high'), '2 of operators')
  t.equal(needText({ id: 'a', paths: [] }, 'low'), 'no approvals')
  t.end()
})

await t.test('a signer is shown only the start of the last comment of each person', (t) => {
  const { harness, changeId } = proposed()
  for (const letter of ['a', 'b']) {
    const part = encodeDetached(letter.repeat(4000), '00'.repeat(16))
    const said = harness.decisionCommand('reject', 'bob', changeId, { commentDigest: part.digest })
    harness.apply({ ...said, detached: [part.bytes] })
  }
  const shown = (comments: 'whole' | 'brief'): string =>
    decisionLines(harness.change(changeId), plainStyle, comments).join('\n')
  t.match(shown('whole'), /"a{4000}"[^]*"b{4000}"/)
  t.match(shown('brief'), /"b{300}… \(the rest: countersign show\)"/)
  t.notMatch(shown('brief'), /aaa/)
  t.end()
})

await t.test(
  'an approval from before the report: who has to approve again, and no digests',
  (t) => {
    const { harness, changeId } = proposed()
    harness.approve('bob', changeId)
    harness.report('analyser', changeId, 'high')
    const [line = ''] = decisionLines(harness.change(changeId), plainStyle)
    t.match(line, /bob approves, does not count: .*; bob has to approve again \(RISK_CHANGED\)$/)
    t.notMatch(line, /[0-9a-f]{16}/)
    t.end()
  },
)
