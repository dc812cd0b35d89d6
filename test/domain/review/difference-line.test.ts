import fc from 'fast-check'
import t from 'tap'
import { differenceLine, reviewLimits, type LineWrite } from '../../../src/domain/review/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { approvalOf, imageOf, shopPath, shopRelease, web } from '../../support/shop-release.js'
import '../../support/property-seed.js'

const content = (value: Json | undefined) =>
  value === undefined ? undefined : ({ kind: 'value', value } as const)

function write(path: string, before: Json | undefined, after: Json | undefined): LineWrite {
  return { path, before: content(before), after: content(after) }
}

const lineOf = (...writes: readonly LineWrite[]): string => differenceLine({ writes })

await t.test('a value is named by the end of its path, with the old and the new value', (t) => {
  t.equal(lineOf(write('/prod/pay/timeout_ms', 1500, 2500)), 'timeout_ms 1500 -> 2500')
  t.equal(
    lineOf(write('/a/new', undefined, 'x'), write('/a/old', 1, undefined)),
    '+ new "x", - old',
  )
  t.equal(lineOf(write('/a/n', 5, '5'), write('/a/m', null, false)), 'n 5 -> "5", m null -> false')
  t.equal(lineOf(write('/p/eu/n', 1, 2), write('/p/us/n', 1, 3)), 'eu/n 1 -> 2, us/n 1 -> 3')
  t.equal(lineOf(write('/a/pool', { max: 1, min: 0 }, { max: 2, min: 0 })), 'pool.max 1 -> 2')
  t.end()
})

await t.test('what does not fit is counted', (t) => {
  const writes = ['a', 'b', 'c', 'd'].map((name) => write(`/p/${name}`, 1, 2))
  t.equal(differenceLine({ writes }), 'a 1 -> 2, b 1 -> 2, c 1 -> 2 and 1 more')
  t.equal(differenceLine({ writes: writes.slice(0, 1), count: 256 }), 'a 1 -> 2 and 255 more')
  t.end()
})

await t.test('long values are shown where they differ', (t) => {
  const start = 'x'.repeat(500)
  t.equal(lineOf(write('/p/a', `${start}1`, `${start}2`)), 'a ...xxxxxxxxxx1" -> ...xxxxxxxxxx2"')
  t.end()
})

await t.test('nothing of a sealed value is shown', (t) => {
  const sealed = { kind: 'sealed', ciphertext: 'SECRET', keyReference: 'kms' } as const
  t.equal(lineOf({ path: '/p/token', after: sealed }), '+ token (sealed)')
  t.equal(lineOf({ ...write('/p/token', 'plain', 1), after: sealed }), 'token (sealed)')
  t.end()
})

await t.test('a deployment names its artifact, and a document its sentence', (t) => {
  const [path, approval] = approvalOf('web:1.4')
  t.equal(lineOf(write(path, undefined, approval)), 'deploy registry.example/web:1.4 to prod/shop')
  t.equal(lineOf(write(path, approval, undefined)), 'revoke registry.example/web:1.4 for prod/shop')
  const next = web({ container: { image: imageOf('web:1.4.0') }, spec: { replicas: 12 } })
  t.equal(
    lineOf(write(shopPath, shopRelease([web()]), shopRelease([next]))),
    'deploy registry.example/web:1.4.0 to prod/shop, replicas 10 -> 12',
  )
  const group = (...members: string[]) => ({ name: 'sre', purpose: 'On call', members })
  t.match(lineOf(write('/sys/groups/sre', group('bob'), group('bob', 'eve'))), /^Group sre: .*eve/)
  t.end()
})

await t.test('property: the line is short, and has no character that a terminal obeys', (t) => {
  const text = fc.string({ unit: 'binary', maxLength: 90 })
  const side = fc.oneof(fc.constant(undefined), text, fc.dictionary(text, text, { maxKeys: 4 }))
  const writes = fc.array(fc.tuple(text, side, side), { minLength: 1, maxLength: 5 })
  fc.assert(
    fc.property(writes, (given) => {
      const line = lineOf(...given.map(([name, was, is]) => write(`/p/${name}\u001b`, was, is)))
      return line.length <= reviewLimits.differenceLengthMax && !/[\p{Cc}\p{Cs}\u202e]/u.test(line)
    }),
  )
  t.pass()
  t.end()
})
