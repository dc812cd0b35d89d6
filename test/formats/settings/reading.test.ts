import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { Readable } from 'node:stream'
import t from 'tap'
import type { SettingsFormat } from '../../../src/formats/settings/formats.js'
import { isRawMap, Plain, valueAt, type RawValue } from '../../../src/formats/settings/raw-value.js'
import { parseValues, readValues } from '../../../src/formats/settings/read-values.js'

const read = (format: SettingsFormat, text: string): unknown =>
  valueAt('/a', parseValues(text, format))

/** Shows the order of names, and each bare scalar with its text. */
function spelled(written: RawValue): string {
  if (written instanceof Plain) return `<${written.text}>`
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
