/** White space in receipts: it is there for people, and changes nothing. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import t from 'tap'
import { dense } from '../../../../src/core/audit/receipt/receipt.js'
import { spaced } from '../../../../src/core/audit/receipt/render.js'
import { LastCheck } from '../../../../src/core/audit/receipt/last-check.js'
import { canonicalText, type Json } from '../../../../src/core/signing/index.js'
import '../../../support/property-seed.js'

const text = fc.string({ unit: fc.constantFrom(...'a19 "\\\n\t{}[]:,é'.split('')) })
const { json } = fc.letrec<{ json: Json }>((tie) => ({
  json: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(text, fc.integer(), fc.constantFrom(null, true, 0.5)),
    fc.array(tie('json'), { maxLength: 4 }),
    fc.dictionary(text, tie('json'), { maxKeys: 4 }),
  ),
}))

await t.test('without its white space a receipt is canonical JSON', (t) => {
  const isCanonical = fc.property(json, (value) => {
    assert.equal(dense(spaced(value)), canonicalText(value))
  })
  t.doesNotThrow(() => fc.assert(isCanonical))
  t.equal(
    spaced({ b: [1, {}], 9: [], 10: 'x y' }),
    '{\n  "10": "x y",\n  "9": [],\n  "b": [\n    1,\n    {}\n  ]\n}\n',
  )
  t.end()
})

await t.test('a string keeps its white space, also a long one and one without an end', (t) => {
  t.equal(dense('[ "a \\" b" ,\r\n"c \\'), '["a \\" b","c \\')
  const escapes = `"${'\\" '.repeat(1_400_000)}"`
  t.ok(dense(` ${escapes} `) === escapes)
  t.end()
})

await t.test('a check is skipped only for the same reader and the same text', (t) => {
  const last = new LastCheck<object, number>()
  const one = {}
  const other = {}
  let checks = 0
  const outcomes = [
    last.of(one, 'a', () => (checks += 1)),
    last.of(one, 'a', () => (checks += 1)),
    last.of(other, 'a', () => (checks += 1)),
    last.of(one, 'b', () => (checks += 1)),
  ]
  t.same(outcomes, [1, 1, 2, 3])
  t.end()
})
