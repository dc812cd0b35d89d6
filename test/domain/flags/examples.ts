/** Flags for tables and properties. */
import fc from 'fast-check'
import type { Json, JsonObject } from '../../../src/core/signing/index.js'

export const flagPath = '/prod/shop/flags/checkout'
export const rulesPath = `${flagPath}/rules`

export const onOff = (...rules: readonly JsonObject[]): JsonObject => ({
  variants: { on: true, off: false },
  otherwise: 'off',
  rules,
})
export const colours = (...rules: readonly JsonObject[]): JsonObject => ({
  variants: { red: '#f00', green: '#0f0', grey: '#888' },
  otherwise: 'grey',
  rules,
})
export const share = (percent: number, variant = 'on'): JsonObject => ({ percent, variant })
export const keeper = (variant: string): JsonObject => ({
  match: { nobody: [] },
  ...share(0, variant),
})
export const customers = (...customer: readonly Json[]): JsonObject => ({
  match: { customer },
  variant: 'on',
})

const accepted = fc.constantFrom<Json>('de', 'at', 'or', 'de or at', '7', 7, true, null)
const variant = fc.constantFrom('on', 'off', 'x y')
const rule = fc.record(
  {
    variant,
    percent: fc.constantFrom(0, 10, 50, 100),
    match: fc.dictionary(
      fc.constantFrom('country', 'plan'),
      fc.oneof(accepted, fc.array(accepted, { maxLength: 3 })),
      { maxKeys: 2, noNullPrototype: true },
    ),
  },
  { requiredKeys: ['variant'], noNullPrototype: true },
)
const value = fc.constantFrom<Json>(true, false, 'true', { a: 1 })

/** The choices are few, so that two flags are often nearly equal. */
export const anyFlag: fc.Arbitrary<JsonObject> = fc.record(
  {
    variants: fc.record({ on: value, off: value, 'x y': value }, { noNullPrototype: true }),
    otherwise: variant,
    rules: fc.array(rule, { maxLength: 3 }),
  },
  { requiredKeys: ['variants', 'otherwise'], noNullPrototype: true },
)
