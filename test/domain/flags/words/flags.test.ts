/** The words about a flag say all that differs, or have the values beside them. */
import fc from 'fast-check'
import t from 'tap'
import { canonicalText, type Json, type JsonObject } from '../../../../src/core/signing/index.js'
import { evaluateFlag } from '../../../../src/domain/flags/index.js'
import { describeDocuments } from '../../../../src/domain/governance/index.js'
import {
  describeFlag,
  flagWordsOf,
  listedFlagOf,
} from '../../../../src/domain/flags/words/index.js'
import { differenceLine } from '../../../../src/domain/review/index.js'
import '../../../support/property-seed.js'
import { anyFlag, colours, customers, flagPath, onOff, rulesPath, share } from '../examples.js'

type Side = Json | undefined

const wordsOf = (before: Side, after: Side, path = flagPath) => flagWordsOf({ path, before, after })
const textOf = (before: Side, after: Side, path = flagPath): string | undefined =>
  wordsOf(before, after, path)?.clauses.join('; ')

await t.test('a change of a flag is said in words', (t) => {
  const inGermany = { match: { country: ['de', 'at'], plan: 'pro' }, variant: 'on' }
  const rows: readonly (readonly [Side, Side, string])[] = [
    [
      onOff(share(10), customers('acme')),
      onOff(share(50), customers('acme', 'globex')),
      '10 % to 50 % of users; adds the customer globex',
    ],
    [
      onOff(customers('a1', 'b1')),
      onOff(customers('b1', 7, '8')),
      'adds the customer 7 and "8" and removes the customer a1',
    ],
    [
      colours(share(10, 'red')),
      colours(share(20, 'red')),
      '10 % to 20 % of users in rule 1, which gives red',
    ],
    [
      onOff(inGermany),
      onOff({ ...inGermany, percent: 5 }),
      'all to 5 % of users with country de or at and with plan pro',
    ],
    [
      onOff(share(10)),
      onOff(customers('acme'), share(10)),
      'adds rule 1, by which users with customer acme have it on',
    ],
    [onOff(share(10)), onOff(), 'removes the earlier rule 1, by which 10 % of users had it on'],
    [
      onOff(),
      { ...onOff(), otherwise: 'on' },
      'users whom no rule matches have it on instead of off',
    ],
    [
      onOff(),
      { ...onOff(), variants: { on: 1, off: false, half: 0.5 } },
      'has the new variant half, which is 0.5; its variant on is 1 instead of true',
    ],
    [
      undefined,
      onOff(share(10)),
      'is new; 10 % of users have it on; all other users have it off; off is false and on is true',
    ],
    [
      onOff(share(10)),
      false,
      'turns it off for all users; before, 10 % of users had it on; all other users had it off',
    ],
    [
      false,
      onOff(share(10)),
      'turns it on: 10 % of users have it on; all other users have it off; before, it was off for all users',
    ],
    [
      onOff(share(10)),
      true,
      'turns it on for all users; before, 10 % of users had it on; all other users had it off',
    ],
    [
      true,
      onOff(share(10)),
      '10 % of users have it on; all other users have it off; before, it was on for all users',
    ],
    [
      { ...onOff(share(10)), variants: { on: false, off: true } },
      false,
      'all users get the value false; before, 10 % of users had it on; all other users had it off; off was true and on was false',
    ],
    [
      false,
      onOff(),
      'all users have it off; off is false and on is true; before, all users got the value false',
    ],
    [
      onOff(),
      undefined,
      'is deleted, so programs use their own default; before, all users had it off; off was false and on was true',
    ],
  ]
  for (const [before, after, text] of rows) {
    t.equal(textOf(before, after), text)
    t.same(describeFlag({ path: flagPath, before, after }), [{ text: `Flag checkout: ${text}.` }])
  }
  t.end()
})

await t.test('the rules of a folder read the same', (t) => {
  t.same(
    wordsOf([share(10), customers('acme')], [share(50), customers('acme', 'globex')], rulesPath),
    {
      name: 'checkout',
      clauses: ['10 % to 50 % of users', 'adds the customer globex'],
      isComplete: true,
    },
  )
  t.end()
})

await t.test('what is no well-formed flag gets no words', (t) => {
  const rows: readonly (readonly [Side, Side, string?])[] = [
    [true, false],
    [onOff(), onOff()],
    [onOff(), onOff(share(101))],
    [{ ...onOff(), note: 1 }, onOff()],
    [[share(1)], [share(2)], '/prod/shop/firewall/rules'],
    [[share(1)], ['allow'], rulesPath],
    [[share(1)], onOff(), rulesPath],
  ]
  for (const [before, after, path] of rows) t.equal(wordsOf(before, after, path), undefined)
  t.end()
})

await t.test('where words cannot say all, the values follow', (t) => {
  const many = Array.from({ length: 30 }, (_, n) => `c${n}`)
  const rows: readonly (readonly [Json, Json, RegExp])[] = [
    [
      onOff(share(10), customers('acme')),
      onOff(customers('acme'), share(20)),
      /20 % of users; reorders/,
    ],
    [onOff(customers('x', 'y')), onOff(customers('y', 'x')), /lists the same customer/],
    [onOff(customers()), onOff(customers(...many)), /c19 and 10 more/],
    [onOff(), 'x'.repeat(100), /a long value/],
    [{ variants: { on: true, off: false }, otherwise: 'off' }, onOff(), /written differently/],
  ]
  for (const [before, after, text] of rows) {
    const [said, rest] = describeFlag({ path: flagPath, before, after }) ?? []
    t.match(said?.text, text)
    t.same([rest?.before, rest?.after], [before, after])
  }
  t.end()
})

await t.test('a public mark says who gets what', (t) => {
  const path = '/prod/shop/public-flags/checkout'
  t.equal(
    textOf(undefined, true, path),
    'anybody who reaches an edge can then get the results of the flag checkout; its rules stay private',
  )
  t.equal(textOf(true, undefined, path), 'its results are no longer public')
  t.equal(textOf(undefined, 'true', path), undefined)
  t.end()
})

const users = ['de', 'at', 'or', 'de or at', 7, true, null, undefined].flatMap((country, n, all) =>
  all.map((plan, m) => ({ country, plan, targetingKey: `user-${n}-${m}` })),
)
const resultsOf = (flag: Json): string =>
  JSON.stringify(users.map((user) => evaluateFlag('checkout', flag, user)))

await t.test('two flags that differ always get words', (t) => {
  fc.assert(
    fc.property(anyFlag, anyFlag, (before, after) => {
      const clauses = wordsOf(before, after)?.clauses
      if (canonicalText(before) === canonicalText(after)) return clauses === undefined
      return clauses !== undefined && clauses.length > 0 && !clauses.includes('')
    }),
    { numRuns: 1000 },
  )
  t.pass()
  t.end()
})

await t.test('complete words never stand for two changes with different results', (t) => {
  fc.assert(
    fc.property(anyFlag, fc.array(anyFlag, { minLength: 20, maxLength: 20 }), (before, others) => {
      const rulesOf = (flag: typeof before) => (flag['rules'] ?? []) as readonly object[]
      const edits = others.flatMap((other) =>
        rulesOf(before).flatMap((rule, at) =>
          rulesOf(other).flatMap((donor) =>
            Object.entries(donor).map(([field, value]: [string, unknown]) => ({
              ...before,
              rules: rulesOf(before).map((one, n) =>
                n === at ? { ...rule, [field]: value } : one,
              ),
            })),
          ),
        ),
      ) as readonly Json[]
      const known = new Map<string, Json>()
      return [...others, ...edits].every((after) => {
        const words = wordsOf(before, after)
        if (words?.isComplete !== true) return true
        const text = words.clauses.join('; ')
        const twin = known.get(text)
        known.set(text, after)
        return (
          twin === undefined ||
          canonicalText(twin) === canonicalText(after) ||
          resultsOf(twin) === resultsOf(after)
        )
      })
    }),
    { numRuns: 100 },
  )
  t.pass()
  t.end()
})

await t.test('a hostile name or value stays one quoted text', (t) => {
  const pieces = [
    '"',
    '\\',
    '; ',
    ' and ',
    'removes the customer x',
    '\n',
    '\u001b[2K',
    '\u202e',
    'а',
    '”',
    'or',
  ]
  const hostile = fc
    .array(fc.constantFrom(...pieces), { minLength: 1, maxLength: 3 })
    .map((all) => all.join(''))
  fc.assert(
    fc.property(hostile, hostile, (attribute, value) => {
      const [before, after] = [[], [value]].map((all) =>
        onOff({ match: { [attribute]: all }, variant: 'on' }),
      )
      const text = textOf(before, after) ?? ''
      const [, name, quoted] = /^adds the ("[^"]*"|\w+) ("[^"]*"|\w+)$/.exec(text) ?? []
      const read = (word = ''): unknown => (word.startsWith('"') ? JSON.parse(word) : word)
      return (
        /^[ -~]+$/.test(text) &&
        read(name) === attribute &&
        read(quoted) === value &&
        quoted !== 'or'
      )
    }),
    { numRuns: 500 },
  )
  t.pass()
  t.end()
})

const stepsOf = (...rules: readonly JsonObject[]): readonly Json[] =>
  [0, 10, 50, 100].map((percent) => onOff(...rules, share(percent)))
const standing = (values: readonly Json[]): Json => ({
  people: ['carol'],
  groups: [],
  until: 1_000_000,
  perDay: 5,
  stages: 'none',
  choices: [[{ path: flagPath, values }]],
})
const standingPath = '/sys/standing/checkout'
const sentencesAbout = (before: Side, after: Json) =>
  describeDocuments([{ path: standingPath, before, after }], { timeText: String }).get(
    standingPath,
  ) ?? []

await t.test('a standing approval lists its steps, and their common rest once', (t) => {
  const said = sentencesAbout(undefined, standing([...stepsOf(customers('acme')), false]))
  t.match(said[0]?.text, `set ${flagPath} to 0 %, 10 %, 50 % or 100 % of users, or false.`)
  t.match(
    said[1]?.text,
    'by rule 1, users with customer acme have it on; by rule 2, the chosen share of users have it on; all other users have it off; off is false and on is true.',
  )
  t.notOk(said.some((one) => 'after' in one))
  t.equal(
    listedFlagOf({ path: rulesPath, values: [[share(5, 'red')], [{ variant: 'grey' }]] })?.text,
    'red for 5 % of users, or grey for all users',
  )
  t.end()
})

await t.test('a listed value that differs in more than its share is shown whole', (t) => {
  for (const odd of [
    onOff(customers('evil'), share(5)),
    onOff(customers('evil')),
    { variants: 1 },
    'x'.repeat(200),
  ]) {
    const values = [...stepsOf(), odd]
    const said = sentencesAbout(undefined, standing(values))
    t.same(said.find((one) => 'after' in one)?.after, { [flagPath]: values })
  }
  t.end()
})

await t.test('a renewal says which rules the earlier and the later copies have', (t) => {
  const said = sentencesAbout(
    standing(stepsOf(customers('acme'))),
    standing(stepsOf(customers('acme', 'globex'))),
  )
  const text = said.map((one) => one.text).join('\n')
  t.match(text, /before, in each step of .*customer acme have it on/i)
  t.match(text, /: in each step of .*customer acme or globex have it on/)
  t.end()
})

await t.test('evidence keeps the line that released builds derive', (t) => {
  const lineOf = (path: string, value: Json, isFlagAsJson: boolean): string =>
    differenceLine({
      writes: [
        {
          path,
          after: { kind: 'value', value },
          ...(path === flagPath && { before: { kind: 'value', value: onOff(share(10)) } }),
        },
      ],
      isFlagAsJson,
    })
  t.equal(lineOf(flagPath, onOff(share(50)), false), 'checkout: 10 % to 50 % of users')
  t.equal(lineOf(flagPath, onOff(share(50)), true), 'checkout.rules[0].percent 10 -> 50')
  t.match(lineOf(standingPath, standing(stepsOf()), true), 'to one of 4 listed values')
  t.end()
})
