/** What the page's controls learn about a flag. */
import t from 'tap'
import type { JsonObject } from '../../../src/core/signing/index.js'
import {
  decidingRuleOf,
  flagInValue,
  flagKeyOf,
  flagsAmong,
  toggleOf,
  type Targeted,
  type Toggle,
} from '../../../src/domain/flags/index.js'
import { colours, customers, flagPath, onOff, share } from './examples.js'

const read = (flag: JsonObject): Targeted => flagInValue(flagPath, flag)?.flag as Targeted

await t.test('a flag has a toggle only if one variant clearly means off', (t) => {
  const named = (variants: JsonObject): JsonObject => ({ variants, otherwise: 'off' })
  const usual = { off: 'off', on: 'on' }
  const cases: readonly (readonly [JsonObject, Toggle | undefined])[] = [
    [onOff(), { ...usual, isOn: false }],
    [onOff(share(0)), { ...usual, isOn: true }],
    [onOff({ variant: 'off' }, share(50)), { ...usual, isOn: false }],
    [
      { ...onOff(), otherwise: 'on' },
      { ...usual, isOn: true },
    ],
    [named({ off: 'old', a: 'x', b: 'y' }), { off: 'off', on: undefined, isOn: false }],
    [named({ off: true, no: false }), { off: 'no', on: 'off', isOn: true }],
    [colours(share(10, 'red')), undefined],
  ]
  for (const [flag, toggle] of cases)
    t.strictSame(toggleOf(read(flag)), toggle, JSON.stringify(flag))
  t.end()
})

await t.test('the deciding rule is the first that includes the user', (t) => {
  const flag = read(onOff(share(0), customers('acme'), customers('acme', 'globex')))
  const rules = ['acme', 'globex', 'initech'].map((customer) =>
    decidingRuleOf('f', flag, { customer }),
  )
  t.strictSame(rules, [1, 2, undefined])
  t.end()
})

await t.test('a folder is one flag only if it has variants', (t) => {
  const paths = ['a', 'team/b', 'team/c/otherwise', 'team/c/variants/on', 'd/variants', 'variants']
  const flags = flagsAmong(paths.map((path) => `/prod/shop/flags/${path}`))
  t.strictSame([...flags.keys()].map(flagKeyOf), ['a', 'team/b', 'team/c', 'd', 'variants'])
  t.end()
})
