/** How files and options of people become values: docs/guides/files.md. */
import fc from 'fast-check'
import { stringify as stringifyProperties } from 'dot-properties'
import t from 'tap'
import { stringify as stringifyYaml } from 'yaml'
import type { SettingsFormat as Format } from '../../../../src/domain/formats/settings/formats.js'
import { parseTyped, parseValues } from '../../../../src/domain/formats/settings/read-values.js'
import {
  ParseError,
  remarksOn,
  valueAt,
  type RawValue,
} from '../../../../src/domain/formats/settings/raw-value.js'
import { compareSettings } from '../../../../src/tasks/file-sync/read/read-settings.js'
import type { EntryView } from '../../../../src/domain/queries/views.js'
import type { Json } from '../../../../src/core/signing/index.js'
import '../../../support/property-seed.js'

const read = (format: Format, text: string, inEffect?: Json): Json =>
  valueAt('/x', parseValues(text, format), inEffect)

/** Texts that a number would not give back. */
const texts = [
  '4.20',
  '0049',
  '31e7',
  '98765432109876543210',
  '0644',
  '0xFF',
  '2_500',
  '1e400',
  '-0',
]

await t.test('what would lose a character as a number stays a text, wherever it stands', (t) => {
  for (const text of texts) {
    t.strictSame(read('env', `a=${text}`), { a: text }, `.env ${text}`)
    t.strictSame(read('properties', `a=${text}`), { a: text }, `.properties ${text}`)
    t.strictSame(read('ini', `a = ${text}`), { a: text }, `INI ${text}`)
    t.strictSame(read('yaml', `a: ${text}`), { a: text }, `YAML ${text}`)
    t.strictSame(valueAt('/x', parseTyped(text)), text, `--set ${text}`)
  }
  t.strictSame(read('yaml', 'a: 72\nb: -0.5\nc: true\nd: "72"\ne:\nf: off\ng: !!str 72'), {
    a: 72,
    b: -0.5,
    c: true,
    d: '72',
    e: null,
    f: 'off',
    g: '72',
  })
  t.strictSame(read('json', '{"a": 1.0, "b": 2e-05, "c": 4.20}'), { a: 1, b: 0.00002, c: 4.2 })
  t.end()
})

await t.test('the type that is in effect is kept', (t) => {
  t.strictSame(read('yaml', 'version: 4.21', { version: '4.20' }), { version: '4.21' })
  t.strictSame(read('env', 'TAG=5120e7', { TAG: 5120888 }), { TAG: '5120e7' }, 'no digit is lost')
  t.strictSame(read('yaml', 'version: 2.30', { version: 2.9 }), { version: '2.30' })
  t.strictSame(read('yaml', 'all: [4.20, 4.21]', { all: ['4.20'] }), { all: ['4.20', '4.21'] })
  t.strictSame(read('env', 'PORT="80"', { PORT: 81 }), { PORT: '80' }, 'but quotes win')
  t.end()
})

const lists: readonly (readonly [name: string, text: string, inEffect: Json, value: Json])[] = [
  [
    'a new item has the types of its own',
    '[{name: retries, value: 3}, {name: version, value: 2}]',
    [{ name: 'version', value: '1.8' }],
    [
      { name: 'retries', value: 3 },
      { name: 'version', value: '2' },
    ],
  ],
  [
    'items change places',
    '[{id: 2, tag: 30}, {id: 1, tag: 40}]',
    [
      { id: 1, tag: 39 },
      { id: 2, tag: '29' },
    ],
    [
      { id: 2, tag: '30' },
      { id: 1, tag: 40 },
    ],
  ],
  [
    'a name that stands there twice tells nothing',
    '[{name: a, value: 3}]',
    [
      { name: 'a', value: '1' },
      { name: 'a', value: 2 },
    ],
    [{ name: 'a', value: 3 }],
  ],
  ['texts and numbers', '[80, 2.5, x]', ['x', 80], [80, 2.5, 'x']],
  ['texts alone', '[2.5, 3]', ['2.4'], ['2.5', '3']],
  [
    'rows of texts',
    '[[a, 2], [b, 3]]',
    [['a', '2']],
    [
      ['a', '2'],
      ['b', '3'],
    ],
  ],
]

await t.test('items of a list take no type from their place', (t) => {
  for (const [name, text, inEffect, value] of lists) {
    t.strictSame(read('yaml', text, inEffect), value, name)
  }
  t.end()
})

await t.test('a text in effect is no drift when the file has it without quotes', (t) => {
  const written = parseValues('a: 80\nb: 4.21', 'yaml') as ReadonlyMap<string, RawValue>
  const settings = [...written].map(([name, item]) => ({
    path: `/${name}`,
    file: 'a.yaml',
    written: item,
    value: valueAt(`/${name}`, item),
    prefix: '/',
    names: [name],
    spellings: [],
    isTyped: true,
  }))
  const entry = (path: string, value: Json): EntryView => ({
    path,
    content: { kind: 'value', value },
    createRevision: 1,
    modRevision: 1,
    changeId: '',
  })
  const { differences, same } = compareSettings(settings, [entry('/a', '80'), entry('/b', 4.2)])
  t.equal(same, 1)
  t.match(differences, [{ path: '/b', after: { value: 4.21 } }])
  t.end()
})

await t.test('documents below /sys/ have the numbers of their format', (t) => {
  t.strictSame(valueAt('/sys/schemas/a', parseValues('maximum: 1.50', 'yaml')), { maximum: 1.5 })
  t.end()
})

await t.test('what may be meant otherwise gets a remark', (t) => {
  const remarks = (text: string): readonly string[] => {
    const written = parseValues(text, 'yaml')
    return remarksOn(written, valueAt('/x', written), '/x')
  }
  t.match(remarks('a: on\nb: [4.20]\nc: "no"\nd: text\ne: 10.0.0.1\nf: 5'), [
    /^\/x\.a: on is a string here/,
    /^\/x\.b\[0\]: 4\.20 is kept as a string.* write 4\.2\.$/,
  ])
  t.equal(remarks('a: on\nb: [4.20]\nc: "no"\nd: text\ne: 10.0.0.1\nf: 5').length, 2)
  t.end()
})

const forms: readonly (readonly [format: Format, text: string, value: Json])[] = [
  [
    'env',
    "export A=p#1 # why\n \t\nB='x # y'\nC= # none\nD=a=b",
    { A: 'p#1', B: 'x # y', C: '', D: 'a=b' },
  ],
  [
    'env',
    'A="{\\"b\\": \\"\\\\d\\"}\\n"\nB="two\nlines" # c\nC=3',
    { A: '{"b": "\\d"}\n', B: 'two\nlines', C: 3 },
  ],
  [
    'env',
    `A=--a="b c" # it's "d"\nB=don't # why\nC='D:\\logs\\'`,
    { A: '--a="b c"', B: "don't", C: 'D:\\logs\\' },
  ],
  [
    'properties',
    'a.b: C:\\\\x\\\\\nlist=a,\\\n  b  \n! no\nc',
    { 'a.b': 'C:\\x\\', list: 'a,b', c: '' },
  ],
  [
    'ini',
    'a=1\n; no\n[s t]\nb c = "x ; y"\n[u]\na: 2',
    { a: 1, 's t': { 'b c': 'x ; y' }, u: { a: 2 } },
  ],
  ['json', '// all\n{"a": [1, 2,], /* b */ "c": "//x",}', { a: [1, 2], c: '//x' }],
  [
    'yaml',
    '--- # c\nall: &all {a: 1, b: 2}\nx: {<<: *all, b: 3}\ny: *all\n---\n',
    {
      all: { a: 1, b: 2 },
      x: { a: 1, b: 3 },
      y: { a: 1, b: 2 },
    },
  ],
  [
    'yaml',
    'a: {"<<": 1}\n80: b\nurl: http://c:80',
    { a: { '<<': 1 }, '80': 'b', url: 'http://c:80' },
  ],
]

await t.test('formats as their programs read them', (t) => {
  for (const [format, text, value] of forms) t.strictSame(read(format, text), value, text)
  t.end()
})

const refused: readonly (readonly [Format, text: string, line: number | undefined, why: RegExp])[] =
  [
    ['env', 'A=1\nB', 2, /expected NAME=value/],
    ['env', 'A=1\n\nA=2', 3, /A appears twice, first in line 1/],
    ['env', 'A=1\nB="x\nC=2', 2, /not closed/],
    ['env', 'A="b"c"', 1, /after the closing/],
    ['env', 'A=b\\\nC=1', 1, /put the whole value in '/],
    ['env', 'A=1\nB=--title="x #y"', 2, /'\.\.\.'/],
    ['env', "A=--title='x #y'", 1, /"\.\.\."/],
    ['env', 'A=--title="x #y', 1, /'\.\.\.'/],
    ['env', 'A=D:\\logs\\', 1, /'\.\.\.'/],
    ['env', "A='it's'", 1, /"\.\.\."/],
    ['properties', 'a=1\nb=\\\n2\na=3', 4, /twice/],
    ['ini', 'a=1\nb=2 ; two', 2, /comment/],
    ['ini', 'a=1\n[a]\nb=1', 3, /section/],
    ['json', '{\n"a": 1,\n"a": 2}', 3, /twice/],
    ['json', '{\n"a": 1\n"b": 2}', 3, /./],
    ['json', '{\n"on": ture}', 2, /^a word without quotes\. .*double quotes/],
    ['json', '{"all": x,y}', 1, /'x'.*double quotes/],
    ['json', 'a: 1', 1, /'a'.*double quotes/],
    ['yaml', 'a: 1\nb: 1\na: 2', 3, /unique/],
    ['yaml', 'a: 1\nb: {all: x,y}', 2, /comma in quotes/],
    ['yaml', 'a: 1\nb: *c', 2, /alias \*c/],
    ['yaml', 'a: &a\n  - *a', 2, /alias \*a/],
    ['yaml', 'a: 1\n---\nb: 2', 3, /second document/],
    ['yaml', 'a:\n  b:1\n  c:2', 2, /space is missing after "b:"/],
    ['yaml', 'a:\n  b:\u00a01', 2, /a no-break space/],
    ['yaml', 'a: {b: 1, // c\n d: 1}', 1, /comment/],
    ['yaml', 'a: !vault b', 1, /!vault/],
    ['yaml', `a: ${'['.repeat(5000)}`, undefined, /deeper/],
    ['json', '['.repeat(50_000), undefined, /deeper/],
  ]

await t.test('what cannot be told is refused with its line', (t) => {
  for (const [format, text, line, why] of refused) {
    try {
      t.fail(`${text} is read as ${JSON.stringify(read(format, text))}`)
    } catch (error) {
      if (!(error instanceof ParseError)) throw error
      t.match(error.message, why, text.slice(0, 40))
      t.equal(error.line, line, text.slice(0, 40))
    }
  }
  t.end()
})

await t.test('aliases cannot make much of little', (t) => {
  const level = (at: number): string => `a${at}: &a${at} `
  const tenTimes = (at: number): string =>
    `${level(at)}[${Array.from({ length: 10 }, () => `*a${at - 1}`).join(', ')}]`
  const text = [`${level(0)}x`, ...Array.from({ length: 12 }, (_, at) => tenTimes(at + 1))]
  t.throws(() => parseValues(text.join('\n'), 'yaml'), /aliases expand/)
  t.end()
})

const name = fc.stringMatching(/^[A-Za-z_]\w{0,8}$/)
const texts10 = fc.dictionary(name, fc.string({ unit: 'binary', maxLength: 12 }), {
  noNullPrototype: true,
})
const quoteEnv = (text: string): string => `"${text.replace(/["\\$`]/g, '\\$&')}"`

await t.test('property: what is written is read back the same', (t) => {
  const isSame = (format: Format, text: string, value: Json): void => {
    t.strictSame(read(format, text), value)
  }
  fc.assert(
    fc.property(texts10, (value) => {
      const env = Object.entries(value).map(([key, text]) => `${key}=${quoteEnv(text)}`)
      isSame('env', env.join('\n'), value)
      isSame('json', JSON.stringify(value), value)
      isSame('yaml', stringifyYaml(value), value)
    }),
    { numRuns: 100 },
  )
  fc.assert(
    fc.property(fc.dictionary(name, fc.stringMatching(/^[a-zé\\:=#! ]*[a-z]$/)), (value) => {
      isSame('properties', stringifyProperties(value), { ...value })
    }),
    { numRuns: 100 },
  )
  t.end()
})
