// @integration
/**
 * Input that once crashed a reader, or took time out of all proportion. The long texts have no assertion on time:
 * read in quadratic time, they would outlast the limit of the test.
 */
import t from 'tap'
import { parseTyped, parseValues } from '../../../src/domain/formats/settings/read-values.js'
import { remarksOn, valueAt } from '../../../src/domain/formats/settings/raw-value.js'
import { parseTemplate } from '../../../src/daemons/file-agent/template.js'
import { readSeries } from '../../../src/domain/formats/series/read-series.js'
import { parseMoment } from '../../../src/domain/formats/parse-moment.js'

const numbers = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, n) => String(n))

await t.test('half of a character is refused with its line, a whole one is read', (t) => {
  const files = [
    ['json', '{\n"a": "TEXT"}'],
    ['json', '{\n"TEXT": 1}'],
    ['yaml', 'b: 1\na: "TEXT"'],
    ['yaml', 'b: 1\n"TEXT": 1'],
    ['properties', 'b=1\na=TEXT'],
    ['properties', 'b=1\nTEXT=1'],
  ] as const
  for (const [format, file] of files) {
    const read = (text: string) => valueAt('/a', parseValues(file.replace('TEXT', text), format))
    t.throws(() => read('\\ud83d'), { message: /half of a character/, line: 2 }, file)
    t.match(JSON.stringify(read('\\ud83d\\ude00')), '😀', file)
  }
  t.end()
})

await t.test('aliases of YAML count towards its depth, and merges do not', (t) => {
  const chain = (link: (before: string) => string): string =>
    ['k: &k0 {a: 1}', ...numbers(40).map((n) => `k${n}: &k${+n + 1} ${link(`*k${n}`)}`)].join('\n')
  t.throws(
    () =>
      parseValues(
        chain((before) => `[${before}]`),
        'yaml',
      ),
    {
      message: 'nested deeper than 32',
      line: 32,
    },
  )
  t.throws(() => parseValues(`a: ${'{<<: '.repeat(40)}{}${'}'.repeat(40)}`, 'yaml'), {
    message: 'nested deeper than 32',
  })
  for (const merge of ['{<<: ALIAS}', '{<<: [ALIAS]}']) {
    const written = parseValues(
      chain((before) => merge.replace('ALIAS', before)),
      'yaml',
    )
    t.match(valueAt('/a', written), { k39: { a: 1 } }, merge)
  }
  t.end()
})

await t.test('a million digits with a letter behind them are a text', (t) => {
  const text = `${'1'.repeat(1_000_000)}x`
  t.same(remarksOn(parseTyped(text), text, '/a'), [])
  t.throws(() => parseMoment(`2${','.repeat(1_000_000)}x`, 0), { message: /too long for a date/ })
  t.end()
})

await t.test('samples that no monitoring system writes are refused', async (t) => {
  const files: readonly (readonly [text: string, message: RegExp])[] = [
    ['1772618400,1e999\n', /line 1: "1e999" is too large/],
    [`1772618400,1${'0'.repeat(400)}\n`, /is too large/],
    [`${'['.repeat(100_000)}${']'.repeat(100_000)}`, /nested too deep/],
    [`time,c${numbers(20_000).join(',c')}\n${'1772618400,1\n'.repeat(20_000)}`, /most rows lack/],
    [
      `[${numbers(20_000)
        .map((n) => `{"c${n}":1}`)
        .join()}]`,
      /most rows lack/,
    ],
    ['{"metric":{"__name__":{"toString":1}}}', /no samples/],
  ]
  for (const [text, message] of files) {
    await t.rejects(readSeries('samples', text), { code: 'INPUT_INVALID', message })
  }
})

await t.test('loops of a template that multiply without end are refused', (t) => {
  const template = parseTemplate('{{ each /a }}'.repeat(30) + '{{ end }}'.repeat(30), 'a.template')
  t.throws(() => template.render(new Map([['/a', numbers(100)]])), {
    code: 'INPUT_INVALID',
    message: /line 1: the loops repeat more than/,
  })
  t.end()
})
