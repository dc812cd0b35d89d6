/** What is said about an edit of a flag, against evaluating the flag for many users. */
import fc from 'fast-check'
import t from 'tap'
import type { Json, JsonObject } from '../../../src/core/signing/index.js'
import {
  decidingRuleOf,
  evaluatorOf,
  keepUsers,
  meaningOfWord,
  movesOf,
  readRuled,
  testOf,
  unreachedRulesOf,
  User,
  type Targeted,
} from '../../../src/domain/flags/index.js'
import { casesOf } from '../../support/property-seed.js'
import { flagPath, keeper, rulesPath, share } from './examples.js'

const attributes: Readonly<Record<string, readonly unknown[]>> = {
  country: ['de', 'at', 'DE', 'De', 'fr', undefined],
  email: ['a@acme.com', 'test-a@ACME.com', 'test-b@x.org', 'c@x.org', undefined],
  app: ['1.9.0', '2.0.0', '2.5.0', '3.0.0', undefined],
  staff: [true, undefined],
}
const context = fc.record(
  Object.fromEntries(
    Object.entries(attributes).map(([name, all]) => [name, fc.constantFrom(...all)]),
  ),
)
const contexts = fc
  // eslint-disable-next-line @typescript-eslint/no-deprecated -- `sample` ignores the plugin that replaces `unbiased`.
  .sample(context, { numRuns: 10_000, seed: 1, unbiased: true })
  .map((one, n) => ({ ...one, targetingKey: `user-${n}` }))
const users = contexts.map((one) => new User(one))

const condition = fc
  .tuple(
    fc.constantFrom<JsonObject>(
      { attribute: 'country', is: ['de', 'at'] },
      { attribute: 'country', is: 'de' },
      { attribute: 'country', is: 'de', ignoreCase: true },
      { attribute: 'email', endsWith: '@acme.com', ignoreCase: true },
      { attribute: 'email', startsWith: 'test-' },
      { attribute: 'email', is: 'a@acme.com' },
      { attribute: 'app', version: { atLeast: '2', below: '3' } },
      { attribute: 'app', version: { above: '2' } },
      { attribute: 'email', contains: ['acme', 'x.'] },
      { attribute: 'email', endsWith: '@acme.com' },
      { attribute: 'app', startsWith: '2.5' },
      { attribute: 'staff', is: true },
    ),
    fc.constantFrom(false, false, true),
  )
  .map(([one, not]) => ({ ...one, not }))
const names = ['a', 'b', 'c', 'd', 'e']
const anyRule: fc.Arbitrary<JsonObject> = fc.record(
  {
    variant: fc.constantFrom(...names),
    percent: fc.constantFrom(0, 10, 20, 25, 33.3, 60, 100),
    match: fc.array(condition, { minLength: 1, maxLength: 2 }),
  },
  { requiredKeys: ['variant'], noNullPrototype: true },
)
const splitRule = fc.tuple(anyRule, fc.constantFrom(10, 20, 30))
const anyRules = fc.array(
  fc.oneof(anyRule, {
    weight: 3,
    arbitrary: splitRule.map(([rule, percent]) => ({ ...rule, percent })),
  }),
  { maxLength: 5 },
)

const flagOf = (rules: readonly JsonObject[], all = names): JsonObject => ({
  variants: Object.fromEntries([...all, 'none'].map((name) => [name, name])),
  otherwise: 'none',
  rules,
})
const read = (flag: Json): Targeted => readRuled(flagPath, flag)!.flag!

function variantsOf(flag: Json): readonly string[] {
  const evaluate = evaluatorOf('checkout', flag)
  return users.map(evaluate).map((found) => (found.kind === 'value' ? found.variant! : found.code))
}

function checkMoves(before: JsonObject, after: JsonObject): void {
  const earlier = variantsOf(before)
  const later = variantsOf(after)
  const unnamed = new Set(users.keys())
  for (const { match, outcome } of movesOf(read(before), read(after))!) {
    const tests = match.map(testOf)
    const members = [...users.keys()].filter((n) => tests.every((holds) => holds(users[n]!)))
    for (const { from, to, percent } of outcome) {
      const moved = members.filter((n) => earlier[n] === from && later[n] === to)
      const expected = (members.length * percent) / 100
      const deviation = Math.sqrt(expected * (1 - percent / 100))
      if (Math.abs(moved.length - expected) > (percent === 100 ? 0 : 6 * deviation + 3))
        throw new Error(`${from} to ${to}: ${moved.length} of ${members.length}, not ${percent} %`)
      for (const n of moved) unnamed.delete(n)
    }
  }
  const missed = [...unnamed].find((n) => earlier[n] !== later[n])
  if (missed !== undefined) throw new Error(`Not named: ${JSON.stringify(contexts[missed])}`)
}

await t.test('the moves between two flags are those of 10,000 users', (t) => {
  fc.assert(
    fc.property(anyRules, anyRules, fc.boolean(), (one, other, isEdit) =>
      checkMoves(flagOf(one), flagOf(isEdit ? [...other.slice(0, 1), ...one.slice(1)] : other)),
    ),
    { numRuns: casesOf(30) },
  )
  t.end()
})

await t.test('a rule that is said to take nobody decides for nobody', (t) => {
  fc.assert(
    fc.property(anyRules, (rules) => {
      const flag = read(flagOf(rules))
      const unreached = new Set<number | undefined>(unreachedRulesOf(flag.rules))
      const some = unreached.size === 0 ? [] : contexts.slice(0, 300)
      return some.every((one) => !unreached.has(decidingRuleOf('checkout', flag, one)))
    }),
    { numRuns: casesOf(100) },
  )
  t.end()
})

await t.test('an edit keeps the order of the shares, with as few rules as possible', (t) => {
  const staff = { match: { staff: true }, ...share(50, 'b') }
  const of = (...variants: readonly string[]): JsonObject[] => variants.map((one) => share(20, one))
  const rows: readonly (readonly [string, JsonObject[], JsonObject[], front: string])[] = [
    ['a rule for the staff', of('a', 'b'), [staff, ...of('a', 'b')], 'a'],
    ['the first is removed', of('a', 'b'), of('b'), 'a'],
    ['they are swapped', of('a', 'b'), of('b', 'a'), 'a'],
    ['a new one is first', of('a', 'b'), of('c', 'a', 'b'), 'a b'],
    ['a new one replaces the first', of('a', 'b'), of('b', 'c'), 'c'],
    ['the last is removed', of('a', 'b'), of('a'), ''],
    ['a new one is last', of('a'), of('a', 'b'), ''],
    ['nobody had the variant', [share(0, 'a')], of('b', 'a'), ''],
    ['a share of all takes the rest', of('a'), [share(50, 'b'), share(100, 'a')], ''],
  ]
  for (const [name, before, after, front] of rows) {
    const added = front.split(' ').flatMap((one) => (one === '' ? [] : [keeper(one)]))
    const kept = keepUsers(flagPath, flagOf(before), flagOf(after))
    t.strictSame(kept, flagOf([...added, ...after]), name)
    t.strictSame(keepUsers(rulesPath, before, after), [...added, ...after], 'also in a folder')
    t.equal(keepUsers(flagPath, flagOf(before), kept), kept, 'once is enough')
  }
  const deleted = keepUsers(flagPath, flagOf(of('a', 'b')), flagOf(of('b'), ['b']))
  t.strictSame(deleted, flagOf([keeper('none'), ...of('b')], ['b']), 'a deleted variant')
  t.end()
})

await t.test('a percentage never means a rule that keeps a place', (t) => {
  const pro = { match: { plan: 'pro' }, ...share(10, 'b') }
  const value = keepUsers(flagPath, flagOf([share(20, 'a'), pro]), flagOf([pro]))
  t.strictSame(meaningOfWord({ path: flagPath, value, flag: read(value) }, '25%', '25%'), {
    kind: 'value',
    value: flagOf([keeper('a'), { ...pro, percent: 25 }]),
  })
  t.end()
})

await t.test('whatever the order of the rules, the same shares have the same users', (t) => {
  const shuffled = fc.shuffledSubarray(names, { minLength: names.length })
  fc.assert(
    fc.property(shuffled, shuffled, (one, other) => {
      const before = flagOf(one.map((name) => share(15, name)))
      const after = keepUsers(flagPath, before, flagOf(other.map((name) => share(15, name))))
      return movesOf(read(before), read(after))?.length === 0
    }),
  )
  t.end()
})
