/** Files as people paste and repeat them, and as Docker reads them. */
import t from 'tap'
import { parseYaml } from '../../../../src/domain/formats/documents/read-document.js'
import {
  readConfiguration,
  readManifest,
  readSeries,
  valueAt,
  writeSettings,
  type SettingsFormat,
} from '../../../../src/domain/formats/index.js'
import { parseValues } from '../../../../src/domain/formats/settings/read-values.js'

type Samples = readonly (readonly [SettingsFormat, string])[]
const read = (format: SettingsFormat, text: string) => valueAt('/a', parseValues(text, format))
const fence = '```'
const configMap = 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\ndata:\n  a: b'

await t.test('a fence is named in every format, wherever it stands', async (t) => {
  const samples: Samples = [
    ['env', 'A=1'],
    ['docker-env', 'A=1'],
    ['properties', 'a=1'],
    ['ini', '[s]\na=1'],
    ['toml', 'a = 1'],
    ['json', '{"a": 1}'],
    ['yaml', 'a: 1'],
    ['configmap', configMap],
  ]
  const message = /code fence of Markdown/
  for (const [format, text] of samples) {
    for (const [pasted, line] of [
      [`${fence}${format}\n${text}\n${fence}\n`, 1],
      [`\n~~~\n${text}\n~~~`, 2],
      [`Here is the file:\n\n${fence}\n${text}\n${fence}\nGood luck!`, 3],
      [`${text}\n${fence}\n`, text.split('\n').length + 1],
    ] as const) {
      t.throws(() => read(format, pasted), { message, line }, `${format}, line ${line}`)
      t.match(
        readConfiguration(`a.${format}`, pasted).odd,
        [{ why: message, line }],
        `check ${format}, line ${line}`,
      )
      if (format !== 'configmap') continue
      t.match(parseYaml(pasted), { message, line })
      t.throws(() => readManifest({ file: 'a', text: pasted }), message)
    }
  }
  await t.rejects(readSeries('a.csv', `${fence}\nt,v\n1,2\n${fence}`), message)
})

await t.test('a special space is named at the line where it does harm', async (t) => {
  const samples: Samples = [
    ['json', '{"a": "1_kg",\n_"b": 1,\n"c": "2_kg"}'],
    ['toml', 'a = "1_kg"\nb_= 1'],
    ['yaml', 'a: "1_kg"\nb:_1\nc: 2'],
    ['yaml', 'a:\n__b: 1'],
    ['properties', 'a=1_kg\nb_=_1'],
    ['ini', '[s]\nserver_role = 1'],
  ]
  for (const [format, text] of samples) {
    t.throws(
      () => read(format, text.replaceAll('_', '\u00a0')),
      { message: /no-break space \(U\+00A0\)/, line: 2 },
      text,
    )
  }
  t.throws(() => read('env', 'A\u200b=1'), /zero-width space \(U\+200B\)/)
  t.throws(
    () => readManifest({ file: 'a', text: configMap.replace('  ', '\u00a0\u00a0') }),
    /line 4: a no-break/,
  )
})

await t.test('inside a string both stay, and are not blamed for another mistake', async (t) => {
  const help = `${fence}\nB=1\u00a0kg\n${fence}`
  t.same(read('env', `A='\n${help}\n'`), { A: `\n${help}\n` })
  t.throws(() => read('env', `A='\n${help}\n'\nA=2`), /appears twice/)
  t.throws(() => read('json', '{"a": "1\u00a0kg", b}'), /need double quotes/)
})

await t.test('two sections of one name are never merged', async (t) => {
  const samples: Samples = [
    ['ini', '[Peer]\na=1\n[ Peer ]\nb=2'],
    ['ini', '[Peer]\n[Other]\n[Peer]\nb=2'],
    ['toml', '[Peer]\na=1\n[Peer]\nb=2'],
    ['yaml', 'Peer:\n  a: 1\nPeer:\n  b: 2'],
    ['json', '{\n"Peer": {"a": 1},\n"Peer": {"b": 2}}'],
  ]
  for (const [format, text] of samples)
    t.throws(() => read(format, text), { message: /twice|redefine/, line: 3 }, format)
})

await t.test('docker-env has no quotes, and refuses what a line cannot hold', async (t) => {
  const write = (value: string) => writeSettings(new Map([['A', value]]), 'docker-env')
  for (const value of ['', ' two words ', `"it's" # $HOME \\`, 'x'.repeat(65_533)]) {
    t.equal(write(value), `A=${value}\n`)
    t.same(read('docker-env', write(value)), { A: value })
  }
  for (const value of ['a\nB=1', 'a\r', 'a\0', 'é'.repeat(32_767)])
    t.throws(() => write(value), /"A" cannot be written/)
})
