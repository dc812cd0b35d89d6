/** `check` must see the values that `import` would propose. */
import t from 'tap'
import { readConfiguration } from '../../../../src/domain/formats/settings/configuration-file.js'
import {
  isRawMap,
  PlainValue,
  type RawValue,
} from '../../../../src/domain/formats/settings/raw-value.js'
import { formatOf } from '../../../../src/domain/formats/settings/formats.js'
import { parseValues } from '../../../../src/domain/formats/settings/read-values.js'

type Pair = readonly [name: string, text: string]

/** Flattens an imported value to the dotted names that `check` uses. */
function pairsOf(value: RawValue, name = ''): readonly Pair[] {
  if (isRawMap(value)) {
    return [...value].flatMap(([key, item]) => pairsOf(item, name === '' ? key : `${name}.${key}`))
  }
  if (value instanceof PlainValue) return [[name, value.text]]
  if (typeof value !== 'object') return [[name, String(value)]]
  const items = (value ?? []).flatMap((item) => pairsOf(item))
  return [[name, items.map(([, text]) => text).join(',')]]
}

const sorted = (pairs: readonly Pair[]): readonly string[] =>
  pairs.map((pair) => JSON.stringify(pair)).sort()

const files: readonly (readonly [file: string, text: string])[] = [
  ['comment.properties', 'color=a #b\nlist=a ;b\n'],
  ['quotes.properties', 'name="x"\n'],
  ['escapes.properties', 'path=C\\:\\\\tmp\nmy\\ key=\\u00e9\n'],
  ['continued.properties', 'hosts=a,\\\n    b\n'],
  ['brackets.properties', 'a: [1,\nb: 2]\n'],
  ['separators.properties', 'a=1\nb=2\nserver role=main\n'],
  ['semicolon.env', 'A=x ;y\nB=1 // 2\n'],
  ['escapes.env', 'A="x\\ny"\nB=`c`\n'],
  ['.env.production', 'KEY="one\ntwo"\nexport  PORT = 80 # http\n'],
  ['no-extension', 'A="say \\"hi\\""\n'],
  ['section.ini', '[db] ; main\nport = 5432\n'],
  ['values.ini', 'password = """a #b"""\nurl = a // b\n@name = 1\n'],
  ['keys.yaml', '007: a\n1.10: b\n'],
  ['quoted-merge.yaml', '"<<": {a: 1}\n'],
  ['merges.yaml', 'a: &a {x: 1}\nb: &b {x: 2, y: 3}\nc:\n  <<: [*a, *b]\n  y: 4\n'],
  ['alias-key.yaml', 'a: &name port\n*name : 80\n'],
  ['plain.yaml', 'mode: 0700\nhosts: [a, b]\nempty:\ntext: "a #b"\n'],
  ['plain.json', '{"a": {"b": 1.10, "c": [1, "x"]}, // note\n "d": null,}'],
]

for (const [file, text] of files) {
  await t.test(`check and import read the same values from ${file}`, (t) => {
    const imported = pairsOf(parseValues(text, formatOf(file) ?? 'env'))
    const { settings, odd } = readConfiguration(file, text)
    t.same(sorted(settings.map(({ name, text: value }) => [name, value])), sorted(imported))
    t.same(odd, [])
    t.end()
  })
}

await t.test('check keeps the line and the comments of a setting', (t) => {
  t.same(readConfiguration('a.env', '# old\n\n# in ms\nA=1 # at most 9\nB="2" # two\n').settings, [
    { name: 'A', text: '1', line: 4, note: 'in ms at most 9' },
    { name: 'B', text: '2', line: 5, note: 'two' },
  ])
  t.end()
})
