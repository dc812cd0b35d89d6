/** What a review says about the users of a flag. */
import t from 'tap'
import type { Json, JsonObject } from '../../../../src/core/signing/index.js'
import { readRuled } from '../../../../src/domain/flags/index.js'
import { flagEffectsOf, refusalOfRules } from '../../../../src/domain/flags/words/index.js'
import { colours, customers, flagPath, keeper, onOff, rulesPath, share } from '../examples.js'

const said = (before: Json | undefined, after: Json, path = flagPath): string =>
  flagEffectsOf(path, { before, after }).join(' ')

const unknown =
  'Who gets another variant is not known, because the rules are too many or have a secret.'
const test = [share(20, 'red'), share(20, 'green')]
const staff = { match: { staff: true }, ...share(50, 'green') }
const where = (...match: readonly JsonObject[]): JsonObject => ({ match, variant: 'on' })
const app = (version: JsonObject): JsonObject => where({ attribute: 'app', version })

await t.test('it says who gains, who loses and who moves', (t) => {
  const rows: readonly (readonly [Json, Json, string])[] = [
    [onOff(share(10)), onOff(share(50)), '40 % of users gain it.'],
    [onOff(share(0.001)), onOff(), '0.001 % of users lose it.'],
    [
      true,
      onOff(share(25)),
      "75 % of users lose it. All users now need a targeting key, or they get the program's default.",
    ],
    [
      { ...onOff(share(10)), variants: { on: false, off: true } },
      { ...onOff(share(50)), variants: { on: false, off: true } },
      '40 % of users move from off to on.',
    ],
    [
      onOff(where({ attribute: 'email', endsWith: '@a.com' })),
      onOff(where({ attribute: 'email', endsWith: '@a.com', ignoreCase: true })),
      'All users with email ending with "@a.com" (in any case) and without email ending with "@a.com" gain it.',
    ],
    [
      onOff(customers('pro', 'PRO')),
      onOff(where({ attribute: 'customer', is: 'pro', ignoreCase: true })),
      'All users with customer pro (in any case) and without customer pro or PRO gain it.',
    ],
    [onOff(), onOff(customers({ '~sealed': 'a' })), unknown],
    [
      onOff(customers('acme'), share(10)),
      onOff(customers('acme', 'globex'), share(10)),
      '90 % of users with customer globex gain it.',
    ],
    [
      onOff(customers('acme'), share(10)),
      false,
      '10 % of users without customer acme lose it. All users with customer acme lose it.',
    ],
    [
      onOff(app({ atLeast: '2.1' })),
      onOff(app({ atLeast: '2.0' })),
      'All users with app at least version "2.0" and without app at least version "2.1" gain it.',
    ],
    [
      colours(...test),
      colours(keeper('red'), staff, ...test),
      '30 % of users with staff true move from grey to green.',
    ],
    [
      colours(...test),
      colours(...test.toReversed()),
      'Of all users, 20 % move from green to red and 20 % move from red to green. The shares have another order. To keep users in their variants, begin the rules with {"match":{"nobody":[]},"percent":0,"variant":"red"}.',
    ],
    [onOff(share(10)), onOff(share(10), share(0)), 'No user gets another variant.'],
  ]
  for (const [before, after, expected] of rows) t.equal(said(before, after), expected)
  t.equal(
    said([share(10)], [share(30)], rulesPath),
    '20 % of users move from the variant for other users to on.',
  )
  t.end()
})

await t.test('it names the rules that would not do what they say', (t) => {
  const rows: readonly (readonly [Json, string])[] = [
    [
      colours(share(50, 'red'), share(50, 'green'), share(50, 'grey')),
      'For all users, the shares add up to 150 %, so none of them get grey. No user gets a variant by rule 3.',
    ],
    [
      colours(share(60, 'red'), staff),
      'For users with staff true, the shares add up to 110 %, so only 40 % of them get green.',
    ],
    [colours(share(33.33, 'red'), share(33.33, 'green'), share(33.34, 'grey')), ''],
    [colours(share(50, 'red'), share(100, 'green')), ''],
    [colours({ ...share(60, 'red'), match: { staff: false } }, staff), ''],
    [onOff(share(20), share(10)), 'No user gets a variant by rule 2.'],
    [
      onOff(app({ atLeast: '3', below: '2' })),
      'No user with one value per attribute gets a variant by rule 1.',
    ],
    [onOff(where({ attribute: 'role', is: 'a' }, { attribute: 'role', is: 'b' })), ''],
    [onOff(where({ attribute: 'app', is: '>=2.1.0' })), ''],
    [onOff(customers('2.1.0', 'a*b', '<none>', 'wow!')), ''],
    ...['>=2.1.0', '< 18', '^2.1', '2.x', '*@acme.com', '!de'].map((text): [Json, string] => [
      onOff(customers(text)),
      `Rule 1 matches only users whose "customer" is exactly the text "${text}".`,
    ]),
  ]
  for (const [flag, expected] of rows) t.equal(said(undefined, flag), expected)
  t.end()
})

await t.test('an edit may keep a fault that the flag had, but not make it worse', (t) => {
  const isRefused = (before: Json, after: Json): boolean =>
    refusalOfRules(readRuled(flagPath, after)!, readRuled(flagPath, before)) !== undefined
  const at = (percent: number): Json => colours(share(60, 'red'), share(percent, 'green'))
  t.strictSame([isRefused(at(60), at(50)), isRefused(at(60), at(70))], [false, true])
  const admins = customers('admin:*')
  t.notOk(isRefused(onOff(admins, share(50)), onOff(admins, share(0))))
  t.ok(isRefused(onOff(admins), onOff(admins, customers('guest:*'))))
  t.end()
})

await t.test('it runs long lists, and says when rules combine in too many ways', (t) => {
  const many = (count: number, rule: (n: number) => JsonObject): string => {
    const rules = Array.from({ length: count }, (_, n) => rule(n))
    return said(onOff(...rules, share(10)), onOff(...rules, share(20)))
  }
  const all = Array.from({ length: 10_000 }, (_, n) => `c${n}`)
  t.match(
    many(1, () => customers(...all)),
    /^10 % of users without customer c0, .* or 9980 more gain it\.$/,
  )
  t.match(
    many(300, (n) => customers(`c${n}`)),
    /^10 % of users without .* or 280 more gain it\.$/,
  )
  const teams = Array.from({ length: 6 }, (_, n) => where({ attribute: 'id', contains: `t${n}` }))
  t.match(
    said(onOff(...teams), onOff(...teams, where({ attribute: 'id', startsWith: 'a' }))),
    /^All users with id beginning with "a" and without .* gain it\.$/,
  )
  t.equal(
    many(40, (n) => ({ match: { [`a${n}`]: true }, ...share(n + 1) })),
    unknown,
  )
  t.end()
})
