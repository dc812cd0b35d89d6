/** What a person types as JSON is taken exactly, or refused. */
import fc from 'fast-check'
import t from 'tap'
import { readTypedJson } from '../../../src/client/api/typed-json.js'
import '../../support/property-seed.js'

await t.test('nothing is rounded or dropped in silence', (t) => {
  for (const [text, why] of [
    ['9007199254740993', /cannot be stored exactly/],
    ['[0.10000000000000000001]', /cannot be stored exactly/],
    ['{"a": 1e999}', /cannot be stored exactly/],
    ['{"a": 1, "b": {"a": 2}, "\\u0061": 3}', /appears twice/],
    ['{"a": 1,}', /not valid JSON/],
    ['blue', /choose Text/],
    ['', /choose Text/],
  ] as const) {
    t.match(readTypedJson(text), { kind: 'refused', why }, text)
  }
  t.end()
})

await t.test('what only looks like that is taken', (t) => {
  for (const text of [
    '"9007199254740993"',
    '[{"a": 1}, {"a": 2}]',
    '{"a": "\\"a\\": }", "b": "a"}',
    '-2.50e3',
  ]) {
    t.strictSame(readTypedJson(text), { kind: 'ok', value: JSON.parse(text) as unknown }, text)
  }
  const json = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      fc.integer(),
      fc.string(),
      fc.array(tie('value')),
      fc.dictionary(fc.string(), tie('value')),
    ),
  })).value
  fc.assert(
    fc.property(json, (value) => readTypedJson(JSON.stringify(value, null, 2)).kind === 'ok'),
  )
  t.end()
})
