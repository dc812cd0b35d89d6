// @integration
/** `SETTINGS_SEED` and `EDIT_RUNS` choose other and more edits. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import t from 'tap'
import {
  editSettings,
  jsonOf,
  writeSettings,
  type RawValue,
} from '../../../../../src/domain/formats/index.js'
import { parseValues } from '../../../../../src/domain/formats/settings/read-values.js'
import { editAtRandom } from './random-edits.js'
import { samples } from './samples.js'

const sampling = {
  seed: Number(process.env['SETTINGS_SEED'] ?? 1),
  numRuns: Number(process.env['EDIT_RUNS'] ?? 50),
}

const notesIn = (text: string): readonly string[] => (text.match(/note \d/g) ?? []).toSorted()

const withoutTypes = (tree: RawValue): unknown =>
  JSON.parse(JSON.stringify(jsonOf(tree)), (_, value: unknown) =>
    typeof value === 'number' || typeof value === 'boolean' ? String(value) : value,
  )

for (const [title, format, sample] of samples) {
  const read = (text: string): RawValue => parseValues(text, format, undefined, true)
  const edit = (text: string, wanted: RawValue): string =>
    Buffer.from(editSettings(Buffer.from(text), format, wanted, 'file')).toString()
  const dataOf = ['json', 'yaml', 'toml'].includes(format) ? jsonOf : withoutTypes
  const hasFreeOrder = !['TOML', 'INI', 'YAML with anchors'].includes(title)
  const namesIn = (tree: RawValue): unknown => writeSettings(tree, 'json').match(/^ *"[^"\n]*":/gm)

  await t.test(`any edits of ${title} are read back, and keep the comment lines`, async (t) => {
    const property = fc.property(
      fc.noShrink(fc.infiniteStream(fc.noBias(fc.nat()))),
      fc.context(),
      (numbers, context) => {
        const draw = (bound: number): number => (numbers.next().value as number) % bound
        let text = draw(4) === 0 ? sample.trimEnd() : sample
        for (let round = 0; round < 3; round++) {
          let wanted = read(text)
          assert.equal(edit(text, wanted), text)
          for (let count = draw(6); count >= 0; count--) wanted = editAtRandom(wanted, format, draw)
          context.log(JSON.stringify({ text, wanted: jsonOf(wanted) }))
          text = edit(text, wanted)
          assert.deepEqual(dataOf(read(text)), dataOf(wanted))
          assert.deepEqual(notesIn(text), notesIn(sample))
          if (hasFreeOrder) assert.deepEqual(namesIn(read(text)), namesIn(wanted))
        }
      },
    )
    t.doesNotThrow(() => fc.assert(property, sampling))
  })
}
