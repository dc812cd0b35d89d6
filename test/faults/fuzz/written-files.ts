/** Fuzz targets for files that users and their tools write: settings in every format, samples, times and templates. */
import assert from 'node:assert/strict'
import { decodeText } from '../../../src/base/text.js'
import { parseYaml } from '../../../src/domain/formats/documents/read-document.js'
import type { SettingsFormat as Format } from '../../../src/domain/formats/settings/formats.js'
import { parseTyped, parseValues } from '../../../src/domain/formats/settings/read-values.js'
import {
  ParseError,
  remarksOn,
  valueAt,
  type RawValue,
} from '../../../src/domain/formats/settings/raw-value.js'
import { parseTemplate } from '../../../src/daemons/file-agent/template.js'
import { readSeries } from '../../../src/domain/formats/series/read-series.js'
import { parseMoment } from '../../../src/domain/formats/parse-moment.js'
import { canonicalText, type Json } from '../../../src/core/signing/index.js'
import { refusedWith, utf8, type Parser, type Target } from './target.js'

function ofText(
  name: string,
  seeds: readonly string[],
  run: (text: string) => boolean | Promise<boolean>,
): Parser {
  return {
    name,
    seeds: seeds.map(utf8),
    run(input) {
      const decoded = decodeText(input)
      return decoded.kind === 'ok' && run(decoded.text)
    },
  }
}

/** Checks that any accepted value can be signed, and survives a round trip through JSON. */
function values(name: string, seeds: readonly string[], read: (text: string) => RawValue): Parser {
  return ofText(name, seeds, (text) => {
    let written: RawValue
    try {
      written = read(text)
    } catch (thrown) {
      if (thrown instanceof ParseError) return false
      throw thrown
    }
    const value = valueAt('/a', written)
    remarksOn(written, value, '/a')
    const signed = canonicalText(value)
    assert.equal(canonicalText(valueAt('/a', parseValues(signed, 'json'))), signed)
    return true
  })
}

const format = (name: Format, ...seeds: readonly string[]): Parser =>
  values(name, seeds, (text) => parseValues(text, name))

export const settings: Target = [
  format('env', '# c\nexport A=1.10 # c\nB="x\\n\\"y\\""\nC=\'a\nb\'\nD=a#b\nE=\n'),
  format('properties', '! c\na.b = 1\nc\\ d:\\u00e4 \\\n  more\ne\n'),
  format('ini', '; c\ntop=yes\n[db]\nhost = "a;b"\nport: 05432\n'),
  format('json', '// c\n{"a": [1.10, 1e3, null, "\\u00e4"], /* c */ "b": {"c": true},}\n'),
  format(
    'yaml',
    '---\nbase: &b {x: 1.10, y: [no, ~, 0o17]}\nc:\n  <<: *b\n  z: |\n    text\n  s: !!str 1\n  l:\n    - "q"\n',
  ),
  values('typed value', ['7423e12', '{"a":[1,"b"]}', '"quoted"', ' null'], parseTyped),
  ofText('strict YAML', ["rules:\n  - {id: a, count: 2}\nb: 'x'\n", '{"a": [1]}'], (text) => {
    const read = parseYaml(text)
    if (read.kind === 'ok') canonicalText(read.value)
    return read.kind === 'ok'
  }),
]

const exports = [
  'time,value\n2026-03-04T10:00:00Z,1.5\n2026-03-04T10:01:00+01:00,2\n',
  'sep=;\n"Time";"a";"b"\n24.03.2026 10:01;1.234,5 ms;3 %\n24.03.2026 10:00;2,5 s;\n',
  '1772618400000000000\t12 KiB\n1772618460000000000\tNaN\n1772618520000000000\t1e3 B\n',
  'Errors\n\ndate,time,host,value\n03/24/2026,1:00 PM,a,1\n03/24/2026,1:01 PM,b,2\n',
  '{"data":{"result":[{"metric":{"job":"a"},"values":[[1772618400,"1"],[1772618460.5,"2"]]}]}}',
]

export const samples: Target = [
  ofText('series', exports, async (text) => {
    const series = await readSeries('samples', text).catch((thrown: unknown) =>
      refusedWith(thrown, 'INPUT_INVALID'),
    )
    if (series === false) return false
    for (const { at, value } of series.flatMap((one) => one.samples)) {
      assert.ok(Math.abs(value) !== Infinity && !Number.isNaN(new Date(at).getTime()))
    }
    return true
  }),
  ofText('moment', ['2026-03-29T01:30:00Z', '2026-10-24 02:30', '+2h'], (text) => {
    try {
      assert.ok(Number.isSafeInteger(parseMoment(text, 1_772_618_400_000, 'Europe/Berlin')))
      return true
    } catch (thrown) {
      return refusedWith(thrown, 'USAGE', 'INPUT_INVALID')
    }
  }),
]

const configuration = new Map<string, Json>([
  ['/a/n', 1500],
  ['/a/text', 'two\nlines'],
  ['/a/off', false],
  ['/a/list', [{ host: 'x', ports: [1, 2] }, { host: 'y' }]],
  ['/a/deep/map', { k: null, l: { m: 'v' } }],
])

export const templates: Target = [
  ofText(
    'template',
    [
      'n={{ /a/n }} {{ text /a/text }} {{ json /a/ }} {{ /a/none or "x" }} {{ "{{" }}\n',
      '{{ each /a/list }}\n{{ name }} {{ value#host }}\n{{ else }}\nnone\n{{ end }}\n',
      '{{ if /a/off }}on{{ else }}{{ /a/deep/map#l.m }}{{ end }}{{ each /a/ }}{{ json value }}{{ end }}',
    ],
    (text) => {
      try {
        const rendered = parseTemplate(text, 'template').render(configuration)
        if (!text.includes('{')) assert.equal(rendered, text)
        return true
      } catch (thrown) {
        return refusedWith(thrown, 'INPUT_INVALID', 'UNKNOWN_PATH')
      }
    },
  ),
]
