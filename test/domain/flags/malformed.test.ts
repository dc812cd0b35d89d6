/** Which values count as malformed flags. */
import t from 'tap'
import type { Json } from '../../../src/core/signing/index.js'
import { findMalformed } from '../../../src/domain/flags/index.js'
import { customers, flagPath, onOff, share } from './examples.js'

type Values = Readonly<Record<string, Json | undefined>>

const whyOf = (value: Json, path = flagPath): string | undefined =>
  findMalformed([path], new Map([[path, value]]))[0]?.why

await t.test('a malformed flag is found', (t) => {
  const rows: readonly (readonly [Json, RegExp])[] = [
    [{ ...onOff(), otherwise: 'of' }, /"otherwise" must name/],
    [{ variants: { on: true } }, /"otherwise" must name/],
    [{ ...onOff(), rule: [] }, /Unknown field "rule"/],
    [{ ...onOff(), rules: {} }, /must be a list/],
    [onOff(share(101)), /from 0 to 100/],
    [onOff(share(1, 'of')), /must name one/],
    [onOff({ percentage: 1, variant: 'on' }), /"percentage"/],
    [{ varients: { on: true }, otherwise: 'on' }, /instead of "varients"/],
    [{ variant: { on: true }, otherwise: 'on' }, /instead of "variant"/],
    [onOff({ match: { id: { in: ['a'] } }, variant: 'on' }), /a plain value/],
    [onOff(customers(['a'])), /a plain value/],
  ]
  for (const [value, why] of rows) t.match(whyOf(value), why)
  t.end()
})

await t.test('a flag of another product is found, also inside a value', (t) => {
  const flags: Readonly<Record<string, Json>> = {
    flagd: { state: 'ENABLED', variants: { on: true } },
    Unleash: { name: 'a', enabled: true, strategies: [{ name: 'default' }] },
    LaunchDarkly: { on: true, variations: [true, false], fallthrough: { variation: 0 } },
    'GO Feature Flag': { variations: { a: true }, defaultRule: { variation: 'a' } },
    Flagsmith: { feature: { name: 'a' }, enabled: true, feature_state_value: null },
    GrowthBook: { defaultValue: false, rules: [{ force: true }] },
    Flipt: { key: 'a', type: 'BOOLEAN_FLAG_TYPE', enabled: true },
    Split: { name: 'a', defaultTreatment: 'off' },
    ConfigCat: { value: true, rolloutRules: [] },
    PostHog: { active: true, filters: { groups: [] } },
    'Azure App Configuration': { enabled: true, conditions: { client_filters: [] } },
  }
  for (const [product, flag] of Object.entries(flags)) {
    t.match(whyOf(flag), `form of ${product},`)
    t.match(whyOf({ items: [flag] }), `form of ${product},`)
  }
  t.end()
})

await t.test('other things may be stored', (t) => {
  const values: readonly Json[] = [
    true,
    ['variants'],
    { otherwise: 'retry', when: 'slow' },
    { enabled: true, strategies: ['retry'] },
    { defaultValue: 5, unit: 's' },
    { variants: { a: { defaultValue: 5 } }, otherwise: 'a' },
    onOff(customers(), customers(7, null, 'a'), customers({ '~sealed': 'a' })),
  ]
  for (const value of values) t.equal(whyOf(value), undefined, JSON.stringify(value))
  for (const path of ['/prod/shop/shirt', '/prod/shop/flags', '/prod/myflags/a'])
    t.equal(whyOf({ variants: ['s', 'm'] }, path), undefined, path)
  t.end()
})

await t.test('a folder is checked as readers join it', (t) => {
  const folder: Values = { 'a/variants/on': true, 'a/variants/off': false, 'a/otherwise': 'off' }
  const rows: readonly (readonly [kept: Values, written: Values, malformed: string[]])[] = [
    [folder, { 'a/rules': [share(10)] }, []],
    [folder, { 'a/rules': [share(10, 'of')] }, ['a']],
    [folder, { 'a/rule': [] }, ['a']],
    [folder, { 'a/~layout': {} }, []],
    [folder, { 'a/variants/x~20y': 1, 'a/otherwise': 'x y' }, []],
    [{ ...folder, 'a/variants/off': undefined }, { 'a/rules': [] }, []],
    [{ ...folder, 'a/otherwise': undefined }, { 'a/rules': [] }, []],
    [{ 'a/variants/on': true }, { b: true }, []],
    [{ 'team/a/variants/on': true }, { 'team/b': true }, []],
    [{}, { 'team/a/variants/on': true, 'team/b': { variants: 1 } }, ['team/a', 'team/b']],
    [{}, { 'a/varaints/on': true, 'a/otherwise': 'on' }, ['a']],
    [{}, { 'a/variants/on': true, 'a/defaultVariant': 'on' }, ['a']],
    [{ 'team/a/enabled': true }, { 'team/a/strategies': [] }, ['team/a']],
  ]
  const under = (name: string): string => `/prod/shop/flags/${name}`
  for (const [kept, written, malformed] of rows) {
    const after = Object.entries({ ...kept, ...written }).map(
      ([name, value]) => [under(name), value] as const,
    )
    const found = findMalformed(Object.keys(written).map(under), new Map(after))
    t.same(
      found.map(({ path }) => path),
      malformed.map(under),
      JSON.stringify(written),
    )
  }
  t.end()
})
