/** Which plans are careful enough, how the stages of several rules merge, and which edits of them weaken a rule. */
import fc from 'fast-check'
import t from 'tap'
import {
  isPlanAllowed,
  planText,
  requiredPlan,
  type Rule,
  type Stage,
} from '../../../../src/core/approval/index.js'
import { isAsCareful } from '../../../../src/core/approval/rules/required-plan.js'
import { tightensPolicy } from '../../../../src/core/approval/rules/weakening.js'
import { checkShares } from '../../../../src/core/approval/stages.js'
import { policyAsSigned } from '../../../../src/domain/formats/index.js'
import '../../../support/property-seed.js'
import { describe, lines } from '../../../domain/governance/examples.js'

/** `a+b:5` is a stage of two labels for 5 minutes, and `10:5` one of a share. */
const plan = (text: string): readonly Stage[] =>
  text.split(' ').map((word) => {
    const [readers = '', minutes = '5'] = word.split(':')
    const labels = readers.split('+').map((name) => ({ name, value: 'y' }))
    const bake = `${minutes}m`
    return /^\d/.test(readers) ? { share: Number(readers), bake } : { labels, bake }
  })

const ruleOf = (fields: Partial<Rule>): Rule => ({ id: 'r', paths: ['/prod/**'], ...fields })
const rulesOf = (...plans: (readonly Stage[])[]) =>
  plans.map((stages) => ({ rule: ruleOf({ stages }) }))

await t.test('a plan has each required stage, in order, and reaches nobody earlier', async (t) => {
  for (const [given, required, isCareful] of [
    ['1 100', '10 100', true],
    ['1:1 10 50:0 100', '10 100', true],
    ['10:1 50 100', '10 100', false],
    ['10 100:4', '10 100', false],
    ['10 50 100:4', '10 100', false],
    ['10:60 100', '10 50 100', false],
    ['a 10 100', '10 100', false],
    ['a+b a b 100', 'a b 100', true],
    ['b a 100', 'a b 100', false],
    ['a+b 100', 'a 100', false],
    ['1 a 100', 'a 100', false],
  ] as const) {
    t.equal(isAsCareful(plan(given), plan(required)), isCareful, `${given} for ${required}`)
  }
})

await t.test('the stages of several rules merge', async (t) => {
  for (const [a, b, merged] of [
    ['10 50 100', '20:9 100:7', '10:9 50 100:7'],
    ['10 100', 'a 100', 'a 10 100'],
    ['b 100', 'a b:9 100', 'a b:9 100'],
    ['a b 100', 'b:9 a 100', 'a b:9 100'],
    ['1 a 100', 'a 50 100', '1 a 50 100'],
  ] as const) {
    t.same(requiredPlan(rulesOf(plan(a), plan(b)), 'low'), plan(merged), `${a} and ${b}`)
  }
  t.equal(
    planText([{ labels: [{ name: 'a b', value: '\n' }], bake: '1m' }]),
    '"a\\u0020b"="\\u000a":1m',
  )
})

await t.test(
  'property: the merged plan is valid, allowed, and keeps the shares of each rule',
  async (t) => {
    const plans = fc
      .shuffledSubarray(['a', 'b', 'a+b', '1', '10', '50'], { minLength: 1, maxLength: 4 })
      .chain((words) => {
        const shares = words.filter(Number).sort((a, b) => Number(a) - Number(b))
        const rising = words.map((word) => (Number(word) ? shares.shift() : word))
        return fc.tuple(
          ...[...rising, '100'].map((word) => fc.nat(9).map((time) => `${word}:${time}`)),
        )
      })
      .map((words) => plan(words.join(' ')))
    const sharesOf = (stages: readonly Stage[]) => stages.filter((stage) => 'share' in stage)
    fc.assert(
      fc.property(fc.array(plans, { minLength: 1, maxLength: 3 }), (all) => {
        const merged = requiredPlan(rulesOf(...all), 'low') ?? []
        return (
          checkShares(merged, '') === null &&
          isPlanAllowed(merged, rulesOf(...all), 'low') &&
          all.every((one) => isAsCareful(sharesOf(merged), sharesOf(one)))
        )
      }),
      { numRuns: 500 },
    )
    t.pass()
  },
)

await t.test('a looser rollout weakens a rule, and its sentence says so', async (t) => {
  const promote = { from: '/staging/', to: '/prod/', stood: '1h' }
  const document = (fields: Partial<Rule>) => ({ format: 1, rules: [ruleOf(fields)] })
  const tightens = (before: Partial<Rule>, after: Partial<Rule>) =>
    tightensPolicy(document(before), document(after), { open: '72h', use: '8h' })
  const bake = { for: '5m' }
  for (const [loose, tight, sentence] of [
    [{}, { stages: plan('10 100') }, /no longer requires the stages 10%:5m 100%:5m/],
    [{ stages: plan('20 100') }, { stages: plan('10 100') }, /20%:5m 100%:5m instead of 10%/],
    [{ risk: { high: { stages: plan('10 100') } } }, { stages: plan('10 100') }, /no longer/],
    [{ promote: { ...promote, stood: '5m' } }, { promote }, /for 5m instead of 1h/],
    [{}, { promote }, /no longer requires that a value for \/prod\/ has been in force/],
    [{ bake: { ...bake, overlap: 'allow' } }, { bake }, /need not wait/],
  ] as const) {
    t.same([tightens(loose, tight), tightens(tight, loose)], [true, false])
    const marked = lines(describe('/sys/policies/p', document(tight), document(loose)))
    t.match(marked.filter((text) => text.startsWith('[safeguard]')).join(), sentence)
  }
  t.notOk(tightens({}, { stages: plan('a 100') }), 'labels come before the shares of other rules')
  t.notOk(tightens({ bake }, { bake: { ...bake, reports: { from: ['units'] } } }))
})

await t.test('a policy file may write labels as a map, and a share with its sign', async (t) => {
  const written = [{ labels: { canary: true, ring: 1 } }, { share: '10 %' }, { share: 'ten' }]
  const labels = [
    { name: 'canary', value: 'true' },
    { name: 'ring', value: '1' },
  ]
  const signed = [{ labels }, { share: 10 }, { share: 'ten' }]
  const policy = <Stages>(stages: Stages) => ({
    rules: [{ stages, risk: { high: { stages } } }, 7],
  })
  t.strictSame(policyAsSigned(policy(written)), policy(signed))
})
