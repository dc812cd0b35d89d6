/** What a word such as `50%` or `off` makes of a flag. */
import fc from 'fast-check'
import t from 'tap'
import type { Json, JsonObject } from '../../../src/core/signing/index.js'
import {
  evaluateFlag,
  flagInFolder,
  flagInValue,
  isStepOf,
  meaningOfWord,
  stepOf,
  type WordMeaning,
} from '../../../src/domain/flags/index.js'
import '../../support/property-seed.js'
import { anyFlag, colours, customers, flagPath, onOff, rulesPath, share } from './examples.js'

function meaningOf(flag: Json, word: string, plain: Json = word): WordMeaning | undefined {
  const stored = flagInValue(flagPath, flag)
  return stored && meaningOfWord(stored, word, plain)
}
const inGermany = (percent: number): JsonObject => ({ ...share(percent), match: { country: 'de' } })

await t.test('a word stands for one value', (t) => {
  const rows: readonly (readonly [Json, string, Json, plain?: Json])[] = [
    [onOff(share(10)), '50%', onOff(share(50))],
    [onOff(share(10)), '0.5 %', onOff(share(0.5))],
    [onOff(inGermany(10)), '50%', onOff(inGermany(50))],
    [onOff(inGermany(10), share(1)), '5%', onOff(inGermany(10), share(5))],
    [onOff(customers('acme')), '0%', onOff(customers('acme'), share(0))],
    [
      { variants: { on: true, off: false }, otherwise: 'on' },
      '5%',
      { ...onOff(share(5, 'off')), otherwise: 'on' },
    ],
    [true, '10%', onOff(share(10))],
    [true, 'off', false],
    [onOff(share(10)), 'false', false, false],
    [colours(share(10, 'red')), 'grey', '#888'],
    [colours(share(10, 'red')), '#00f', '#00f'],
    [{ variants: { 1: 'a', 2: 'b' }, otherwise: '1' }, '2', 'b', 2],
  ]
  for (const [flag, word, value, plain] of rows)
    t.strictSame(meaningOf(flag, word, plain), { kind: 'value', value }, word)
  t.end()
})

await t.test('it never guesses', (t) => {
  const rows: readonly (readonly [Json, string, RegExp, plain?: Json])[] = [
    [onOff(share(10)), '101%', /at most 100/],
    [colours(share(10, 'red'), share(10, 'green')), '50%', /Several rules/],
    [onOff(inGermany(10), { ...inGermany(5), match: { plan: 'pro' } }), '50%', /Several rules/],
    [colours(), '50%', /which variant/],
    [onOff({ variant: 'off' }), '50%', /Rule 1 .* all users/],
    [onOff({ variant: 'off' }, share(10)), '50%', /Rule 1 .* all users/],
    [{ variants: { 1: 2, 2: 1 }, otherwise: '1' }, '2', /meaning of its own/, 2],
    [{ variants: { '5%': 1, b: 2 }, otherwise: 'b' }, '5%', /meaning of its own/],
    [{ variants: { a: onOff(), b: {} }, otherwise: 'b' }, 'a', /for a flag/],
  ]
  for (const [flag, word, why, plain] of rows)
    t.match(meaningOf(flag, word, plain), { kind: 'refused', why }, word)
  t.match(meaningOf(onOff(), 'of'), { kind: 'unfit', next: /a variant: on, off/ })
  t.end()
})

await t.test('other values are no flags for these words', (t) => {
  for (const value of ['10%', 10, null, { variants: {} }, { a: 1 }])
    t.equal(flagInValue(flagPath, value), undefined)
  t.equal(flagInValue('/prod/shop/checkout', true), undefined)
  t.end()
})

await t.test('in a folder, the words write the rules', (t) => {
  const stored = flagInFolder(flagPath, onOff(customers('acme')))
  if (stored === undefined) throw new Error('no flag')
  t.equal(stored.path, rulesPath)
  const rows: readonly (readonly [string, Json, Json])[] = [
    ['10%', '10%', [customers('acme'), share(10)]],
    ['off', 'off', [{ variant: 'off' }]],
    ['false', false, [{ variant: 'off' }]],
  ]
  for (const [word, plain, value] of rows)
    t.strictSame(meaningOfWord(stored, word, plain), { kind: 'value', value })
  t.match(meaningOfWord(stored, '3', 3), { kind: 'refused' })
  t.end()
})

await t.test('a step does not depend on the steps before it', (t) => {
  fc.assert(
    // After 0 %, only a standing approval tells several shares apart.
    fc.property(anyFlag, fc.integer({ min: 1, max: 100 }), fc.nat(100), (flag, one, other) => {
      const first = meaningOf(flag, `${one}%`)
      if (first?.kind !== 'value') return true
      const step = stepOf(flagPath, first.value)
      const [direct, later] = [flag, first.value].map((from) => meaningOf(from, `${other}%`))
      const isSame = JSON.stringify(direct) === JSON.stringify(later)
      return isSame && step !== undefined && isStepOf(step, flag)
    }),
    { numRuns: 500 },
  )
  t.pass()
  t.end()
})

await t.test('a higher step takes the feature from nobody', (t) => {
  const users = Array.from({ length: 300 }, (_, n) => `user-${n}`)
  const reached = ['0%', '10%', '50%', '100%'].map((word) => {
    const meaning = meaningOf(onOff(customers('acme')), word)
    const flag = meaning?.kind === 'value' ? meaning.value : null
    return users.filter((targetingKey) => {
      const found = evaluateFlag('checkout', flag, { targetingKey })
      return found.kind === 'value' && found.value === true
    })
  })
  t.same([reached[0]?.length, reached[3]?.length], [0, 300])
  t.ok(reached[1]?.length && reached[1].every((user) => reached[2]?.includes(user)))
  t.end()
})

await t.test('off is refused for a flag that has no such variant', (t) => {
  const value = { variants: { blue: 'b', disabled: null }, otherwise: 'disabled' }
  t.match(meaningOfWord(flagInValue(flagPath, value)!, 'off', 'off'), {
    kind: 'refused',
    next: /a variant: blue, disabled/,
  })
  t.end()
})
