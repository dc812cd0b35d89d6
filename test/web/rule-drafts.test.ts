/** The fields of the targeting editor. */
import fc from 'fast-check'
import t from 'tap'
import type { JsonObject } from '../../src/core/signing/index.js'
import { flagInValue, readRuled } from '../../src/domain/flags/index.js'
import {
  comparisons,
  noCondition,
  type ConditionDraft,
} from '../../src/web/flags/condition-drafts.js'
import { flagDraftOf, flagValueOf } from '../../src/web/flags/flag-draft.js'
import {
  draftsOf,
  newRule,
  problemOf,
  ruleOf,
  type RuleDraft,
} from '../../src/web/flags/rule-drafts.js'
import { anyFlag, customers, flagPath, onOff } from '../domain/flags/examples.js'

const draftsIn = (flag: JsonObject): readonly RuleDraft[] =>
  draftsOf(readRuled(flagPath, flag) ?? { rules: [], written: [] })

const row = (attribute: string, label: string, values: string): ConditionDraft => ({
  ...noCondition,
  attribute,
  comparison: comparisons.find((one) => one.label === label)!,
  values,
})

await t.test('rules that nobody edits are written as they were', (t) => {
  const flags = fc.sample(anyFlag, { numRuns: 500, seed: 1 })
  t.strictSame(
    flags.map((flag) => draftsIn(flag).map(ruleOf)),
    flags.map((flag) => flag['rules'] ?? []),
  )
  t.end()
})

await t.test('variants that nobody edits are written as they were', (t) => {
  const variants = { off: false, '': '1', n: 1e21, 'a\u202e': 'b\n\u202e', list: [null], no: null }
  const flag = { ...onOff(), variants }
  t.strictSame(flagValueOf(flagDraftOf(flagInValue(flagPath, flag)!)), flag)
  t.end()
})

await t.test('a rule is kept if a field would change one of its values', (t) => {
  for (const value of ['a,b', ' a', '', 'a\nb', '\u202ea', null])
    t.ok(draftsIn(onOff(customers(value)))[0]?.kept, JSON.stringify(value))
  t.ok(draftsIn(onOff(customers()))[0]?.kept, 'an empty list')
  t.notOk(draftsIn(onOff(customers('Müller AG', 7, true)))[0]?.kept)
  t.end()
})

await t.test('an edited list keeps the types of its earlier values', (t) => {
  const conditions = [
    { ...noCondition, attribute: 'customer', values: '7, 8,, acme ,7', written: [7] },
  ]
  t.strictSame(ruleOf(newRule('on', conditions)), customers(7, '8', 'acme'))
  t.end()
})

await t.test('other comparisons are stored as a list, and come back as the same rows', (t) => {
  const rows = [
    { ...row('email', 'does not end with', '@acme.com'), ignoreCase: true },
    row('age', 'number is at least', '18'),
    row('account', 'number is below', '812345678901234567'),
    row('app', 'version is above', '2.10'),
  ]
  const rule = ruleOf(newRule('on', rows))
  t.strictSame(rule['match'], [
    { attribute: 'email', not: true, endsWith: ['@acme.com'], ignoreCase: true },
    { attribute: 'age', number: { atLeast: 18 } },
    { attribute: 'account', number: { below: '812345678901234567' } },
    { attribute: 'app', version: { above: '2.10' } },
  ])
  t.has(draftsIn(onOff(rule))[0]?.conditions, rows)
  const outside = [{ attribute: 'age', not: true, number: { atLeast: 18, below: 65 } }]
  t.ok(draftsIn(onOff({ match: outside, variant: 'on' }))[0]?.kept, 'no rows say "not between"')
  t.end()
})

await t.test('what cannot be stored is a problem', (t) => {
  const plan = row('plan', 'is one of', 'pro')
  const cases: readonly (readonly [Partial<RuleDraft>, RegExp])[] = [
    [{ conditions: [{ ...plan, attribute: ' ' }] }, /Name the attribute/],
    [{ conditions: [plan, plan] }, /once/],
    [{ conditions: [{ ...plan, values: ' , ' }] }, /at least one/],
    [{ conditions: [row('app', 'is one of', '>=2.1.0')] }, /Choose another comparison/],
    [{ conditions: [row('app', 'version is below', 'new')] }, /For app, a bound must be a version/],
    [{ conditions: [row('since', 'date is from', '1.3.2026')] }, /must be a date/],
    [{ percent: '101' }, /0 to 100/],
    [{ percent: 'half' }, /0 to 100/],
    [{ percent: '%' }, /0 to 100/],
    [{ conditions: [noCondition] }, /Name the attribute/],
    [{ conditions: [{ ...noCondition, values: 'pro' }], percent: '5' }, /Name the attribute/],
  ]
  for (const [fields, problem] of cases)
    t.match(problemOf({ ...newRule('on', []), ...fields }), problem)
  t.equal(problemOf({ ...newRule('on', [plan]), percent: '0.5' }), undefined)
  t.end()
})

await t.test('a percentage may have its sign, and a blank condition is left out', (t) => {
  const plan = row('plan', 'is one of', 'pro')
  const cases: readonly (readonly [Partial<RuleDraft>, JsonObject])[] = [
    [{ percent: '10%' }, { percent: 10 }],
    [{ percent: ' 0.5 % ', conditions: [noCondition] }, { percent: 0.5 }],
    [{ conditions: [noCondition, plan] }, { match: { plan: ['pro'] } }],
  ]
  for (const [fields, rule] of cases) {
    const draft = { ...newRule('on', []), ...fields }
    t.strictSame([problemOf(draft), ruleOf(draft)], [undefined, { ...rule, variant: 'on' }])
  }
  t.end()
})
