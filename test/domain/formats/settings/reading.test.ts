import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { Readable } from 'node:stream'
import t from 'tap'
import { readConfiguration } from '../../../../src/domain/formats/settings/configuration-file.js'
import type { SettingsFormat } from '../../../../src/domain/formats/settings/formats.js'
import {
  isRawMap,
  PlainValue,
  remarksOn,
  valueAt,
  type RawValue,
} from '../../../../src/domain/formats/settings/raw-value.js'
import { parseValues, readValues } from '../../../../src/domain/formats/settings/read-values.js'

const read = (format: SettingsFormat, text: string): unknown =>
  valueAt('/a', parseValues(text, format))

/** Shows the order of names, and each bare scalar with its text. */
function spelled(written: RawValue): string {
  if (written instanceof PlainValue) return `<${written.text}>`
  if (isRawMap(written)) {
    return `{${[...written].map(([name, item]) => `${name}=${spelled(item)}`).join(' ')}}`
  }
  return Array.isArray(written) ? `[${written.map(spelled).join(' ')}]` : JSON.stringify(written)
}

const piped = (text: string) => ({ stdin: Readable.from([Buffer.from(text)]) })

void t.test('TOML keeps the order of names and the spelling of floats and dates', (t) => {
  const cases: readonly (readonly [string, string])[] = [
    ['10 = 1\n2 = 1.0\n"" = true\n__proto__ = 0xE', '{10=<1> 2=<1.0> =true __proto__=<14>}'],
    ["1.2 = 1_000\n1 . 'a.b' = +5 # \"x = [", '{1={2=<1000> a.b=<5>}}'],
    [
      'a = [1979-05-27 07:32:00.123456Z, 07:32:00]',
      '{a=[<1979-05-27 07:32:00.123456Z> <07:32:00>]}',
    ],
    ['a = [\n  {2 = 1, 1 = [3, {}]}, # b\n  4,\n]\nb = 5', '{a=[{2=<1> 1=[<3> {}]} <4>] b=<5>}'],
    ['[[2]]\nx = 1\n[2.y]\n[[2]]\n[1]\ntrue = false', '{2=[{x=<1> y={}} {}] 1={true=false}}'],
    [
      'a = """\nb = 1 \\\n  "c""""\nd = \'\'\'\\\'\'\'\ne = ""',
      '{a="b = 1 \\"c\\"" d="\\\\" e=""}',
    ],
  ]
  for (const [text, wanted] of cases) t.equal(spelled(parseValues(text, 'toml')), wanted)
  t.strictSame(read('toml', 'a = [1.10, 1e3, -inf, nan, 9007199254740993]'), {
    a: [1.1, 1000, '-inf', 'nan', '9007199254740993'],
  })
  t.throws(() => read('toml', 'a = 1\nb = hunter2'), { line: 2, message: /^invalid value$/ })
  t.throws(() => read('toml', `${'a.'.repeat(40)}a = 1`), /nested deeper/)
  t.end()
})

void t.test('a ConfigMap gives the strings of its data', (t) => {
  const head = 'kind: ConfigMap\nmetadata: {name: a}\n'
  t.strictSame(read('configmap', `${head}data:\n  a: "1"\n  b: |\n    x\n`), { a: '1', b: 'x\n' })
  t.throws(() => read('configmap', `${head}data: {a: 1}`), /data\.a is not a string/)
  t.throws(() => read('configmap', `${head}binaryData: {a: AA==}`), /binaryData/)
  t.throws(() => read('configmap', 'kind: Secret\ndata: {a: b}'), /not a ConfigMap/)
  t.end()
})

void t.test('a text keeps every byte, and other encodings are refused', async (t) => {
  const file = path.join(t.testdir(), 'a.conf')
  for (const text of ['\ufeffa\r\nb', 'a\n', '']) {
    await writeFile(file, text)
    t.equal(await readValues(file, 'text'), text)
  }
  for (const encoding of ['latin1', 'utf16le'] as const) {
    await writeFile(file, 'café', encoding)
    await t.rejects(readValues(file, 'text'), /not UTF-8 text/)
  }
})

void t.test('standard input needs a format and has the limit of a file', async (t) => {
  t.equal(spelled(await readValues('-', 'env', piped('B=1\nA=2'))), '{B=<1> A=<2>}')
  await t.rejects(readValues('-', undefined, piped('A=1')), /needs a format/)
  await t.rejects(readValues('-', 'env', piped('A')), /standard input, line 1/)
  await t.rejects(readValues('-', 'text', piped('a'.repeat(2 ** 20 + 1))), /larger than/)
})

void t.test('an error says which format was assumed, and which others fit', async (t) => {
  const file = path.join(t.testdir(), 'config')
  for (const [text, advice] of [
    ['[server]\nhosts = 0.0.0.0:5232\n', /It parses with --format ini\./],
    ['[server]\nport = 80\n', /It parses with --format ini or --format toml\./],
    [
      'server:\n  hosts: [a, b]\n  tls:\n    - a: 1\n    - a: 2\n',
      /It parses with --format ini or --format yaml\./,
    ],
    ['port 80\n', /It parses with --format properties\./],
    ['A=1\nA=2\n', /Name another with --format: json, /],
  ] as const) {
    await writeFile(file, text)
    const next = new RegExp(`has no extension, so it was read as env\\. ${advice.source}`)
    await t.rejects(readValues(file), { code: 'INPUT_INVALID', details: { next } }, text)
  }
  await t.rejects(
    readValues(file, 'env'),
    { code: 'INPUT_INVALID', details: { next: /^docs/ } },
    'it was named',
  )
})

void t.test('INI values continue as in configparser, and a name may stand alone', (t) => {
  const text = '[job:a]\nb =\n  x:1\n# c\n\n  y ; z\n\nskip-it\n[c]\n  d = 1\n  e = 2\n   3\n'
  t.strictSame(read('ini', text), {
    'job:a': { b: '\nx:1\n\ny ; z', 'skip-it': null },
    c: { d: 1, e: '2\n3' },
  })
  t.end()
})

void t.test('what would be misread is refused with its line', (t) => {
  const cases: readonly (readonly [SettingsFormat, string, number, RegExp])[] = [
    ['properties', 'a=1\n#---\nb=2', 2, /second document.*--format text/],
    ['properties', 'a=1\n# b\n!---\n\na=2', 3, /second document/],
    ['yaml', 'a: 1\n---\nb: 2', 3, /second document.*--format text/],
    ['properties', 'a=1\nb=C:\\users', 2, /Java refuses/],
    ['properties', 'a\\u12=1', 1, /Java refuses/],
    ['properties', 'a=1\n\\\n#b=2', 2, /continues nothing/],
    ['ini', '[a]\n!includedir /etc/b', 2, /included files/],
    ['ini', '[a]\nport 80', 2, /expected NAME=value/],
    ['ini', '[a]\nb = c \\\n  d', 2, /disagree/],
  ]
  for (const [format, text, line, message] of cases) {
    t.throws(() => read(format, text), { line, message }, text)
  }
  t.strictSame(read('properties', '#---\na=\\\\u\n#---\n# b\n#---\nb=\\\n#---\nc=\\u00e9\n#---'), {
    a: '\\u',
    b: '#---',
    c: 'é',
  })
  t.end()
})

void t.test('what other programs read differently gets a warning with its name', (t) => {
  const cases: readonly (readonly [SettingsFormat, string, RegExp])[] = [
    ['env', 'A=a\\ b\nC=$D/e', /^1 A has a ` or \\ that[^\n]*$/],
    ['env', 'A=\'$B\'\nC="\\$D"\nE=5$ # $F', /^$/],
    [
      'properties',
      'a=C:\\dir\nb=1 \nc= \nd=\\\\d\\ ',
      /^1 a loses a back.*\n2 b loses the [^\n]*$/,
    ],
    ['ini', '[a]\nb=1\n  c=2\nd=\n  e=3', /^2 the indented lines after b [^\n]*$/],
    ['ini', '[DEFAULT]\na=1\n[b]', /^1 \[DEFAULT\].*\n3 \[b\] is empty/],
  ]
  for (const [format, text, wanted] of cases) {
    const warnings: string[] = []
    parseValues(text, format, (line, why) => warnings.push(`${line} ${why}`))
    t.match(warnings.join('\n'), wanted, text)
  }
  t.end()
})

void t.test('a string that looks like another type gets a remark', (t) => {
  const remarks = (text: string, active?: string): string => {
    const written = parseValues(text, 'env')
    return remarksOn(written, valueAt('/a', written, active && { A: active }), '/a').join()
  }
  t.match(remarks('A=False'), /False is a string here/)
  t.match(remarks('A=0.75', '1.0'), /0\.75 stays a string.*For a number.*--set/)
  for (const digits of ['12345678901234567890', '0.12345678901234567891'])
    t.match(remarks(`A=${digits}`), /kept as a string, because a number would lose digits\.$/)
  t.equal(remarks('A=true', 'yes'), '')
  t.match(remarks('A=true', 'auto'), /true stays a string.*For a boolean/)
  t.equal(remarks('A=0.75') + remarks('A=true') + remarks('A=b', 'c'), '')
  t.end()
})

void t.test('a Hadoop property may be written with attributes', (t) => {
  const text = `<configuration>
<property name="a" value='1 > 0 &amp; b'/>
<property final="true"><name>c</name>
<value>2</value></property>
<property value="3"/><property name="d">`
  t.strictSame(readConfiguration('a.xml', text), {
    settings: [
      { name: 'a', text: '1 > 0 & b', line: 2 },
      { name: 'c', text: '2', line: 4 },
    ],
    odd: [
      { line: 5, why: 'a property without a name' },
      { line: 5, why: 'a property that is not closed' },
    ],
    unread: [],
  })
  t.end()
})
