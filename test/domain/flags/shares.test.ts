/** Whom the shares of a flag take: as many as they say, and as far as possible always the same ones. */
import fc from 'fast-check'
import t from 'tap'
import { evaluateFlag } from '../../../src/domain/flags/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import '../../support/property-seed.js'

const readers = Array.from({ length: 2000 }, (_, n) => `user-${n}`)
const names = ['a', 'b', 'c', 'd', 'e']

const flagOf = (rules: readonly Json[]): Json => ({
  variants: Object.fromEntries([...names, 'none'].map((name) => [name, name])),
  otherwise: 'none',
  rules,
})
const splitBy = (shares: readonly number[]): Json =>
  flagOf(shares.map((percent, n) => ({ percent, variant: names[n] ?? '' })))

function variantOf(flag: Json, targetingKey: string, context: object = {}): string {
  const found = evaluateFlag('checkout', flag, { ...context, targetingKey })
  return found.kind === 'value' ? String(found.variant) : found.code
}

const all = (flag: Json, context: object = {}): readonly string[] =>
  readers.map((reader) => variantOf(flag, reader, context))
const percentOf = (given: readonly string[], variant: string): number =>
  (100 * given.filter((each) => each === variant).length) / given.length

await t.test('each variant gets its share', (t) => {
  const splits = [
    [33, 33],
    [50, 50],
    [10, 20, 30],
    [25, 25, 25, 25],
    [20, 20, 20, 20, 20],
    [0, 40],
  ]
  for (const shares of splits) {
    const given = all(splitBy(shares))
    for (const [n, percent] of shares.entries()) {
      const got = percentOf(given, names[n] ?? '')
      t.ok(Math.abs(got - percent) < 4, `${shares.join('/')}: ${names[n] ?? ''} has ${got} %`)
    }
  }
  t.end()
})

await t.test('two shares that grow take nobody from each other', (t) => {
  const share = fc.integer({ min: 0, max: 50 })
  fc.assert(
    fc.property(share, share, share, share, (a, b, moreA, moreB) => {
      const before = all(splitBy([Math.min(a, moreA), Math.min(b, moreB)]))
      const after = all(splitBy([Math.max(a, moreA), Math.max(b, moreB)]))
      return before.every((variant, n) => variant === 'none' || variant === after[n])
    }),
    { numRuns: 15 },
  )
  t.end()
})

await t.test('of more shares that grow, few readers change sides', (t) => {
  const before = all(splitBy([10, 10, 10, 10]))
  const after = all(splitBy([20, 20, 20, 20]))
  const moved = before.filter((variant, n) => variant !== 'none' && variant !== after[n])
  t.ok(moved.length < 0.08 * readers.length, `${moved.length} of ${readers.length}`)
  t.end()
})

await t.test('a variant keeps its readers whomever another rule matches', (t) => {
  const flag = flagOf([
    { match: { country: 'de' }, percent: 50, variant: 'a' },
    { percent: 10, variant: 'a' },
    { percent: 30, variant: 'b' },
  ])
  const german = all(flag, { country: 'de' })
  const other = all(flag, { country: 'fr' })
  t.ok(other.every((variant, n) => variant === 'none' || variant === german[n]))
  t.ok(Math.abs(percentOf(german, 'a') - 50) < 4, 'the larger share counts, not the sum')
  t.ok(Math.abs(percentOf(other, 'a') - 10) < 4)
  t.end()
})

await t.test('a share of nobody or everybody needs no targeting key', (t) => {
  const flag = (percent: number) => flagOf([{ percent, variant: 'a' }])
  t.match(evaluateFlag('checkout', flag(0), {}), { variant: 'none', reason: 'DEFAULT' })
  t.match(evaluateFlag('checkout', flag(100), {}), { variant: 'a', reason: 'TARGETING_MATCH' })
  t.match(evaluateFlag('checkout', flag(1), {}), { code: 'TARGETING_KEY_MISSING' })
  t.end()
})

// Services in other languages and of other versions have to agree with these.
await t.test('who has which variant never changes', (t) => {
  const one = splitBy([40])
  const four = splitBy([20, 20, 20, 20])
  const some = readers.slice(0, 12)
  t.equal(
    some.map((reader) => variantOf(one, reader)).join(' '),
    'none a a none a a none a none a none a',
  )
  t.equal(
    some.map((reader) => variantOf(four, reader)).join(' '),
    'd a none none a d b c none a d d',
  )
  t.end()
})
