import t from 'tap'
import {
  editSettings,
  PlainValue,
  type RawValue,
  type SettingsFormat,
} from '../../../../../src/domain/formats/index.js'
import { parseValues } from '../../../../../src/domain/formats/settings/read-values.js'

const read = (text: string, format: SettingsFormat): RawValue =>
  parseValues(text, format, undefined, true)

const edit = (text: string, format: SettingsFormat, wanted: RawValue): string =>
  Buffer.from(editSettings(Buffer.from(text), format, wanted, 'file')).toString()

/** The wanted values are those of `after`, unless they are given as JSON. */
type Row = readonly [title: string, before: string, after: string, wanted?: string]

const tables: Record<SettingsFormat, readonly Row[]> = {
  yaml: [
    [
      'a value keeps its comment and quotes',
      `a:   1  # x\nb: 'p'\nc: "p"\nd: 250m\n`,
      `a:   2  # x\nb: 'it''s'\nc: "q"\nd: 500m\n`,
    ],
    [
      'a string that looks typed gets quotes',
      'a: x\nb: x\nc: x\n',
      'a: "no"\nb: "1.10"\nc: "22:22"\n',
    ],
    ['a bare name and value lose their quotes', '"on": "no"\n', 'on: no\n'],
    ['an empty value is filled', 'a: # x\nb:\n', 'a: 1 # x\nb: 2\n'],
    [
      'a name is added above the comment of the next',
      'a: 1\n\n# c\nc: 3\n',
      'a: 1\nb: 2\n\n# c\nc: 3\n',
    ],
    [
      'new parents are indented as the file is',
      'a:\n    l:\n    - 1\n',
      'a:\n    l:\n    - 1\nb:\n    c:\n    - d: 1\n      e: 2\n',
    ],
    ['a directive stays first', '#cloud-config\n# b\nb: 1\n', '#cloud-config\na: 1\n# b\nb: 1\n'],
    [
      'a removed name leaves the heading',
      '# Heading\n# old: 1\na: 1 # x\nb: 2\n',
      '# Heading\n# old: 1\nb: 2\n',
    ],
    [
      'a moved name takes its comments',
      '# a\na: 1 # x\n\n# b\nb: 2\n\nc: 3\n',
      '# b\nb: 2\n\nc: 3\n\n# a\na: 1 # x\n',
    ],
    [
      'a scalar becomes a mapping',
      'a: 1 # x\nb: {}\n  # c: 1\n',
      'a: # x\n  k: 1\nb:\n  d: 2\n  # c: 1\n',
    ],
    [
      'a mapping becomes a scalar or empty',
      'a: # x\n  # k\n  k: 1\nb:\n- 1\n',
      'a: 1 # x\n  # k\nb: []\n',
    ],
    ['items keep their comments', 'l:\n- a # 1\n- b # 2\n- c # 3\n', 'l:\n- z\n- a # 1\n- c # 3\n'],
    [
      'an edited item is known by its name',
      '- name: a # 1\n  v: 1\n- name: b # 2\n  v: 2\n',
      '- name: b # 2\n  v: 1\n',
    ],
    [
      'equal items keep their comments',
      '- 0 # a\n- 0 # b\n- 0 # c\n',
      '- 0 # a\n- 1 # b\n- 0 # c\n',
    ],
    ['the first name of an item goes', '- a: 1\n  b: 2 # x\n', '- b: 2 # x\n'],
    ['flow style stays', 'a: { b: 1, c: ["x"] } # x\n', 'a: { c: ["x", "z"], d: 2 } # x\n'],
    [
      'block scalars stay',
      'a: | # x\n    p\n    q\nb: >-\n  p q\n  r s\n  t\n',
      'a: | # x\n    p\n    z\nb: >-\n  p q\n  r z\n  t\n',
    ],
    [
      'a block scalar does not swallow a comment',
      'a: |\n  p\nb:\n  # x\n  c: 1\n',
      'a: |\n  p\n# x\n',
    ],
    ['an alias keeps the old value', 'a: &p 1\nb: *p # x\nc: *p\n', 'a: &p 2\nb: 1 # x\nc: *p\n'],
    [
      'a merged value is overridden',
      'a: &a {p: 1, q: 1}\nb:\n  <<: *a\n',
      'a: &a {p: 1, q: 2}\nb:\n  <<: *a\n  q: 1\n',
    ],
    [
      'an alias becomes a merge key',
      'a: &a {p: 1, q: 1}\nb: *a\n',
      'a: &a {p: 1, q: 1}\nb:\n  <<: *a\n  p: 2\n',
    ],
    [
      'a merged name is removed',
      'a: &a {p: 1, q: 1}\nb:\n  <<: *a\n',
      'a: &a {p: 1, q: 1}\nb:\n  q: 1\n',
    ],
    ['an anchor is removed', 'a: &a [1]\nb: *a\n', 'b:\n  - 1\n'],
    ['a line with a tab cannot follow a block scalar', 'a: 1\n\t\nb: 1\n', 'a: |\n  p\n\nb: 1\n'],
    ['a new block scalar ends the last line', 'a: 1', 'a: |\n  p\n'],
    ['an old one does not', 'a: 1\nb: |\n  p', 'a: 2\nb: |\n  p'],
    ['a value after an explicit key is quoted', '? a\n: 1\n', '? a\n: "b:c"\n'],
    ['a list is not merged', 'a: &a {p: 1}\nb: {<<: [*a]}\n', 'a: &a []\nb: {p: 1}\n'],
    [
      'new strings are strings in YAML 1.1 too',
      '- a\n',
      '- a\n- "y"\n- "1_000"\n- "2020-01-02"\n- "2020-01-02 03:04:05"\n- "0o7"\n- "1e3"\n',
    ],
    ['a file of comments is filled', '# x\n', '# x\na: 1\n'],
    ['JSON stays JSON', '{"a": 1} // x\n', '{"a": 1, "b": "c"} // x\n'],
  ],
  json: [
    [
      'a comma goes before the comment',
      '{\n\t"a": 1.50 // x\n}',
      '{\n\t"a": 1.50, // x\n\t"b": {\n\t\t"c": 1\n\t}\n}',
    ],
    [
      'the last comma goes',
      '{\n  "a": 1, // x\n  // old\n  "b": 2\n}',
      '{\n  "a": 1 // x\n  // old\n}',
    ],
    ['a trailing comma stays', '[\n  1,\n]', '[\n  1,\n  2,\n]'],
    [
      'a moved name takes its comments',
      '{\n  /* a\n  */\n  "a": 1, // x\n  "b": 2\n}',
      '{\n  "b": 2,\n  /* a\n  */\n  "a": 1 // x\n}',
    ],
    ['one line stays one line', '{"a":[1,2,3]}', '{"a":[2,3,4],"b":{"c":1}}'],
    ['rows keep their comments', '[1, 2, // x\n 3, 4]', '[1, // x\n 4]'],
    [
      'an object is filled and one emptied',
      '{\n  "a": {},\n  "b": {\n    "c": 1\n  }\n}',
      '{\n  "a": {\n    "c": 1\n  },\n  "b": {}\n}',
    ],
  ],
  toml: [
    [
      'a value keeps its comment and quotes',
      `a = 'p' # x\nb = 1_000\nc = """\np\n"""\n`,
      `a = 'q' # x\nb = 1_000\nc = """\n"q"\n"""\n`,
    ],
    ['a table is added between two', '[a]\n\n# c\n[c]\n', '[a]\n\n[b.x]\nk = 1\n\n# c\n[c]\n'],
    ['a table is removed', '[a]\n\n[b]\nk = 1\n\n[c]\n', '[a]\n\n[c]\n'],
    ['a table moves with its comments', '# a\n[a]\nk = 1\n\n[b]\n', '[b]\n\n# a\n[a]\nk = 1\n'],
    [
      'a value goes before the tables',
      '[a.b]\n',
      'z = 1\n\n[a]\nk = 1\n\n[a.b]\n',
      '{"a": {"b": {}, "k": 1}, "z": 1}',
    ],
    [
      'scattered tables stay where they are',
      '[a.x]\n\n[b]\n\n[a.y]\n',
      '[a.x]\n\n[b]\n\n[a.y]\n\n[a.z]\n',
    ],
    ['dotted keys stay dotted', 'a.x = 1\nb = 2\n', 'a.x = 1\na.y = 2\nb = 2\n'],
    [
      'inline tables stay inline',
      '[d]\na = { v = 1 }\nb = "1" # x\n',
      '[d]\na = { v = 1, w = 2 }\nb = { v = 1 } # x\nc = { v = 3 }\n',
    ],
    [
      'an array of tables is edited',
      '[[t]]\nname = "a"\n\n[[t]] # x\nname = "b"\n',
      '[[t]] # x\nname = "b"\nk = 1\n\n[[t]]\nname = "c"\n',
    ],
    ['a table becomes a value', 'k = 1\n\n[a]\nb = 1\n', 'k = 1\na = 2\n'],
  ],
  env: [
    [
      'export, quotes and comments stay',
      `export A=1 # x\nB='p'\nC="p"\nD= # x\n`,
      `export A=2 # x\nexport N=1\nB='q'\nC="q\nr"\nD=1 # x\n`,
    ],
    ['a number loses its quotes', 'A="1"\n', 'A=2\n'],
    ['a string of digits needs none', 'A=1\nB=1\n', 'A=1\nB=2\n', '{"A": "1", "B": "2"}'],
    ['a shell finds nothing new to run', 'A=p\nB="p"\nC=`p`\n', `A='p; id'\nB='$(id) $X'\nC=id\n`],
    ['an escaped line break stays one', 'A="p\\nq"\n', 'A="p\\nr"\n'],
    ['so do a command and the home folder', 'A=$(id)-p\nB=~/p\n', 'A=$(id)-q\nB=~/q\n'],
    ['a variable stays one', 'A=${H}/p\nB="$H p"\n', 'A=${H}/q\nB="$H q"\n'],
  ],
  'docker-env': [['values have no quotes', '# x\nA=1\n', '# x\nA=p "q" # r\nB=\n']],
  properties: [
    ['separators and letters stay', 'a : 1  \nb = ü\n', 'a : 2\nb = ö\nc\\ d = \\u00f6\n'],
    ['continued lines stay', 'a=p,\\\n  q,\\\n  r\n', 'a=p,\\\n  z,\\\n  r\n'],
    ['a last backslash does not continue into a new line', 'a=p\\\n', 'a=p\\\n\nb=1\n'],
  ],
  ini: [
    ['names are aligned', '[s]\nport    = 1\nskip\n', '[s]\nport    = 2\nid      = 3\nfast\n'],
    [
      'quotes stay, or come if needed',
      `[s]\na='p'\nb=p\n`,
      `[s]\na='q'\nb="p ; q"\n`,
      '{"s": {"a": "q", "b": "p ; q"}}',
    ],
    [
      'a section comes after what is commented out',
      '[s]\na=1\n;b=2\n',
      '[s]\na=1\n;b=2\n\n[t]\nc=3\n',
    ],
    [
      'comments inside a value stay',
      '[s]\na =\n  p\n  # x\n  q\n',
      '[s]\na =\n  z\n  # x\n  q\n  r\n',
    ],
  ],
  configmap: [
    [
      'only the data change',
      'kind: ConfigMap # x\ndata:\n  a: p # y\n',
      'kind: ConfigMap # x\ndata:\n  a: "1" # y\n',
      '{"a": 1}',
    ],
    ['data are added', 'kind: ConfigMap\n', 'kind: ConfigMap\ndata:\n  a: p\n'],
  ],
  text: [['the value is the file', 'a\r\n', '\ufeffb\n']],
}

for (const [format, rows] of Object.entries(tables) as [SettingsFormat, readonly Row[]][]) {
  await t.test(`an edit of ${format} changes no more than it must`, async (t) => {
    for (const [title, before, after, wanted] of rows) {
      t.equal(
        edit(before, format, wanted === undefined ? read(after, format) : read(wanted, 'json')),
        after,
        title,
      )
    }
  })
}

await t.test('the encoding, the line ends and a missing last line break stay', async (t) => {
  const savers: Record<string, (text: string) => Buffer> = {
    'CRLF and a mark': (text) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`),
    CR: (text) => Buffer.from(text.replaceAll('\n', '\r')),
    mixed: (text) => Buffer.from(text.replace(/(a: \d)\n/, '$1\r\n')),
    'UTF-16LE': (text) => Buffer.from(`\ufeff${text}`, 'utf16le'),
    'UTF-16BE': (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
    open: (text) => Buffer.from(text.trimEnd()),
  }
  const before = '# 😀\na: 1\nb: é\n'
  const after = '# 😀\na: 2\nb: é\nc: 3\n'
  for (const [title, save] of Object.entries(savers)) {
    t.same(
      Buffer.from(editSettings(save(before), undefined, read(after, 'yaml'), 'a.yml')),
      save(after),
      title,
    )
  }
})

await t.test('what a format cannot hold is refused by its name, without the value', async (t) => {
  const refused: readonly (readonly [SettingsFormat, string, string])[] = [
    ['toml', '{"a": {"b": ["hunter2", null]}}', 'a/b[1]'],
    ['env', '{"A": ["hunter2"]}', 'A'],
    ['env', '{"A": null}', 'A'],
    ['env', '{"id;A": "hunter2"}', 'id;A'],
    ['docker-env', '{"A": "hunter2\\nB=1"}', 'A'],
    ['properties', '{"a": {"b": "hunter2"}}', 'a'],
    ['ini', '{"s": {"a": "hunter2\\n"}}', 's/a'],
    ['ini', '{"s]": {"a": "hunter2"}}', 's]'],
    ['configmap', '{"a b": "hunter2"}', 'a b'],
  ]
  for (const [format, wanted, name] of refused) {
    const before = format === 'configmap' ? 'kind: ConfigMap\n' : ''
    const error = t.throws(() => edit(before, format, read(wanted, 'json')), {
      code: 'INPUT_INVALID',
    }) as Error
    t.match(error.message, `file: "${name}" cannot be written as ${format}`)
    t.notMatch(error.message + JSON.stringify(error), 'hunter2')
  }
})

await t.test('a result that could not be imported is refused', async (t) => {
  let deep: RawValue = 'x'
  for (let depth = 0; depth < 40; depth++) deep = [deep]
  t.throws(() => edit('{}', 'json', new Map([['deep', deep]])), /the change of "deep"/)
  t.throws(() => edit('', 'env', new Map([['A', 'x'.repeat(1 << 20)]])), /would be larger than/)
  t.throws(() => edit('A=1\nA=2\n', 'env', new Map()), /file, line 2: A appears twice/)
})

await t.test('a mark from another format does not change a value', async (t) => {
  t.equal(edit('a: 1\n', 'yaml', new Map([['a', new PlainValue('2.0', 2)]])), 'a: 2\n')
  t.equal(edit('a = 1\n', 'toml', new Map([['a', new PlainValue('0x10', '0x10')]])), 'a = "0x10"\n')
})
