/** The reader of reviews against `JSON.parse`. */
import fc from 'fast-check'
import t from 'tap'
import {
  fieldsReadFor,
  imagesIn,
  type ImageFields,
} from '../../../../src/domain/kubernetes/images.js'
import {
  pickJson,
  selectionOf,
  TooManyValues,
} from '../../../../src/daemons/kubernetes/admission/pick-json.js'
import '../../../support/property-seed.js'

const fields: ImageFields = { podSpecs: ['a'], images: ['a.a[].image', 'a.a.a'], optional: false }
const selection = selectionOf(fieldsReadFor(fields))
const pick = (text: string, valuesMax = 10_000): unknown =>
  pickJson(Buffer.from(text), selection, valuesMax)

await t.test('it finds the images that JSON.parse finds, however the text is written', (t) => {
  const space = fc.constantFrom('', '', ' ', '\r\n\t')
  const name = fc.constantFrom(
    'a',
    'a',
    '\\u0061',
    'containers',
    'image',
    'im\\u0061ge',
    'name',
    'b',
  )
  const scalar = fc.constantFrom('null', 'true', '-1e3', '""', '"x"', '"é\\\\"', '"\\"]}"', '"[{,"')
  const { value } = fc.letrec<{ value: string; object: string }>((tie) => ({
    value: fc
      .tuple(
        space,
        fc.oneof(
          { maxDepth: 5 },
          scalar,
          fc.array(tie('value'), { maxLength: 3 }).map((items) => `[${items.join()}]`),
          { weight: 3, arbitrary: tie('object') },
        ),
        space,
      )
      .map((parts) => parts.join('')),
    object: fc
      .array(fc.tuple(space, name, space, tie('value')), { maxLength: 4 })
      .map(
        (members) => `{${members.map(([a, key, b, inner]) => `${a}"${key}"${b}:${inner}`).join()}}`,
      ),
  }))
  const placed = fc.tuple(
    fc.constantFrom('%', '{"a":%}', '{"a":{"containers":[%]}}', '{"a":{"a":[%]}}'),
    value,
  )
  let images = 0
  fc.assert(
    fc.property(placed, ([around, inner]) => {
      const text = around.replace('%', inner)
      const expected = imagesIn(JSON.parse(text), fields)
      images += expected.filter(({ image }) => image !== null).length
      return JSON.stringify(imagesIn(pick(text), fields)) === JSON.stringify(expected)
    }),
    { numRuns: 3000 },
  )
  t.ok(images > 20, 'some of the texts have images')
  t.end()
})

await t.test('a text that is cut off or goes on is refused', (t) => {
  const text = '{"b":[{"c":"\\"}"}],"a":{"containers":[{"image":"x"}]}}'
  for (let length = 0; length < text.length; length++) {
    t.throws(() => pick(text.slice(0, length)), SyntaxError)
  }
  for (const bad of [`${text}1`, '{"a":nul}', '{"b":}', '{"b":1,}', '{b:1}']) {
    t.throws(() => pick(bad), SyntaxError, bad)
  }
  t.end()
})

await t.test('only what is read counts towards the limit', (t) => {
  const deep = '['.repeat(100_000) + ']'.repeat(100_000)
  t.same(pick(`{"b":${deep},"c":[${'{},'.repeat(100_000)}0],"a":1}`, 2), { a: 1 })
  t.ok(pick('{"a":{"containers":[0,0]}}', 5))
  for (const text of [
    '{"a":{"containers":[0,0,0]}}',
    `{${'"a":0,'.repeat(5)}`,
    `{${'"\\n":0,'.repeat(5)}`,
  ]) {
    t.throws(() => pick(text, 5), new TooManyValues(), text)
  }
  t.end()
})
