import t from 'tap'
import { tryParseJson } from '../../src/base/parse-json.js'

await t.test('only text that is not JSON gives undefined', (t) => {
  const cases: readonly (readonly [string, unknown])[] = [
    ['{"a":[1]}', { a: [1] }],
    ['null', null],
    ['false', false],
    ['', undefined],
    ['{"a":', undefined],
  ]
  for (const [text, expected] of cases) t.strictSame(tryParseJson(text), expected, text)
  t.end()
})
