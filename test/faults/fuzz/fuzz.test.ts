// @slow
/** The short run of the fuzz targets: seeded mutations, without coverage to guide them. `npm run fuzz` is the long one. */
import fc from 'fast-check'
import t from 'tap'
import { casesOf } from '../../support/property-seed.js'
import { hostileBytes } from '../../wire/arbitraries.js'
import { utf8 } from './target.js'
import { targets } from './targets.js'

/** What means something in one of the formats. */
const signs = [
  '{',
  '}',
  '[',
  ']',
  '"',
  "'",
  '\\',
  ',',
  ':',
  ';',
  '=',
  '#',
  '\n',
  ' ',
  '-',
  '.',
  '*',
  '&',
  '{{',
  '}}',
  'null',
  '0',
  '1e400',
  '9007199254740993',
  '\\ud800',
  '__proto__',
  '\u00a0',
].map(utf8)

/** A few bytes make room for a sign, or for a piece of a seed. */
function spliced(seed: fc.Arbitrary<Uint8Array>): fc.Arbitrary<Uint8Array> {
  const place = fc.noBias(fc.nat())
  const piece = fc
    .tuple(seed, place, fc.nat(40))
    .map(([bytes, at, length]) => bytes.subarray(at % bytes.length).subarray(0, length))
  const edit = fc.tuple(place, fc.nat(4), fc.oneof(fc.constantFrom(...signs), piece))
  return fc.tuple(seed, fc.array(edit, { minLength: 1, maxLength: 3 })).map(([first, edits]) =>
    edits.reduce((bytes, [where, cut, put]) => {
      const at = where % (bytes.length + 1)
      return Buffer.concat([bytes.subarray(0, at), put, bytes.subarray(at + cut)])
    }, first),
  )
}

for (const [name, load] of Object.entries(targets)) {
  for (const parser of await load()) {
    await t.test(`${name}, ${parser.name}: a result or a refusal for any input`, async (t) => {
      const accepted = await Promise.all(parser.seeds.map(async (seed) => parser.run(seed)))
      t.same([...new Set(accepted)], [true], 'it has seeds, and accepts them')
      const seed = fc.constantFrom(...parser.seeds)
      const property = fc.asyncProperty(
        fc.oneof(hostileBytes(seed), spliced(seed)),
        async (input) => {
          await parser.run(input)
        },
      )
      await t.resolves(fc.assert(property, { numRuns: casesOf(900) }))
    })
  }
}
