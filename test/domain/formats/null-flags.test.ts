/** Flags in the variables or the file of a program that has no local port. */
import t from 'tap'
import type { Json } from '../../../src/core/signing/index.js'
import { deliver } from '../../../src/domain/formats/settings/deliver.js'

const variablesOf = (values: Readonly<Record<string, Json>>): object =>
  Object.fromEntries(
    deliver({ as: 'environment', from: '/shop/' }, new Map(Object.entries(values))),
  )

await t.test('a flag or variant that is null is no variable, and stops no program', (t) => {
  const test = { variants: { blue: 'b', disabled: null }, otherwise: 'disabled' }
  t.strictSame(variablesOf({ '/shop/flags/killed': null, '/shop/flags/test': test }), {
    flags_test_otherwise: 'disabled',
    flags_test_variants_blue: 'b',
  })
  t.throws(() => variablesOf({ '/shop/pool': null }), /has no null/)
  t.end()
})

await t.test('the same holds for a file, unless its format has a null', (t) => {
  const test = { variants: { blue: 'b', disabled: null }, otherwise: 'blue' }
  const values = new Map<string, Json>([
    ['/shop/flags/killed', null],
    ['/shop/flags/test', test],
  ])
  for (const as of ['env', 'docker-env', 'toml', 'properties', 'configmap'] as const) {
    const text = String(deliver({ as, from: '/shop/' }, values))
    t.match(text, 'blue', as)
    t.notMatch(text, /killed|disabled/, as)
    t.throws(() => deliver({ as, from: '/shop/' }, new Map([['/shop/pool', null]])), /has no null/)
  }
  for (const as of ['json', 'yaml', 'ini'] as const)
    t.match(deliver({ as, from: '/shop/' }, values), /killed[^]*disabled/, as)
  t.end()
})
