import t from 'tap'
import { readPasted } from '../../../src/tasks/file-sync/index.js'

const read = (text: string) => readPasted(text, undefined, '/a/')

await t.test('a text without a name is read in the only format that fits', (t) => {
  for (const [text, format, paths] of [
    ['PORT=1\nexport URL="a: b"\n', 'env', ['/a/PORT', '/a/URL']],
    ['db:\n  port: 1\n', 'yaml', ['/a/db/port']],
    ['{"port": 1}', 'yaml', ['/a/port']],
  ] as const) {
    const pasted = read(text)
    t.same([pasted.format, pasted.settings.map(({ path }) => path)], [format, paths], text)
  }
  t.end()
})

await t.test('any other text is refused', (t) => {
  for (const [text, message] of [
    ['A=1\nA=2\n', /As \.env, the text, line 2/],
    ['a: 1\nb: [\n', /As YAML, the text, line \d/],
    ['A="b: c\n', /As \.env, the text, line 1/],
    ['# nothing\n', /has no names with values/],
    [`A=${'x'.repeat(2 ** 20)}`, /larger than/],
  ] as const) {
    t.throws(() => read(text), { code: 'INPUT_INVALID', message }, text.slice(0, 20))
  }
  t.end()
})
