// @integration
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import t, { type Test } from 'tap'
import { readConfiguration } from '../../../src/domain/formats/settings/configuration-file.js'
import { run } from '../terminal.js'

const read = (text: string, file = 'a') =>
  readConfiguration(file, text).settings.map(({ line, name, text: value }) => [line, name, value])

await t.test('one setting a line, as the many formats write it', async (t) => {
  const properties = '# how long\na.b=1\n\n! no\nc : two words\nd=x\\\n  y\ne=\n'
  t.same(read(properties), [
    [2, 'a.b', '1'],
    [5, 'c', 'two words'],
    [6, 'd', 'x y'],
    [8, 'e', ''],
  ])
  t.same(read('top = 1\n[server]\nport = 80 # inside\nname = "a # b"\nlist = [\n  1,\n  2,\n]\n'), [
    [1, 'top', '1'],
    [3, 'server.port', '80'],
    [4, 'server.name', 'a # b'],
    [5, 'server.list', '[ 1, 2, ]'],
  ])
  t.same(read('port 6379\nsave 900 1\nsave 60 100\nskip-networking\n'), [
    [1, 'port', '6379'],
    [2, 'save', '900 1'],
    [3, 'save', '60 100'],
    [4, 'skip-networking', ''],
  ])
  t.same(read('pattern=[a-z\nb=1\n'), [
    [1, 'pattern', '[a-z'],
    [2, 'b', '1'],
  ])
  t.same(readConfiguration('a', 'a=1\n}\n').odd, [{ line: 2, why: 'expected a name with a value' }])
})

await t.test('brackets that nothing closes do not hide a list below them', (t) => {
  t.same(read('a: (x\nb: [1,\n2]\nc: ((\n)\n)\nd = {\ne = 1\n}\n', 'a.cnf'), [
    [1, 'a', '(x'],
    [2, 'b', '[1, 2]'],
    [4, 'c', '(( ) )'],
    [7, 'd', '{'],
    [8, 'e', '1'],
  ])
  t.end()
})

/** Each took minutes while the rest of the file was searched again and again. */
await t.test('a large file is read whatever stays open in it', (t) => {
  const count = 150_000
  for (const file of ['a.properties', 'a.cnf']) {
    t.equal(read('a: (x\n'.repeat(count), file).length, count)
    t.equal(read(`a=${'\\'.repeat(1_000_000)}x`, file).length, 1)
  }
  t.equal(read('<property>'.repeat(100_000), 'a.xml').length, 0)
  t.equal(read(`<property>${'<name>'.repeat(150_000)}</property>`, 'a.xml').length, 0)
  t.end()
})

await t.test('what only YAML would read is a mistake in JSON', (t) => {
  const { odd, settings } = readConfiguration('a.json', '{"port": 80,\n"debug": ture}')
  t.match(odd, [{ line: 2, why: /double quotes/ }])
  t.equal(settings.length, 2)
  t.same(readConfiguration('a.yaml', '{port: 80}').odd, [])
  t.end()
})

await t.test('comments of a setting are what the file says about it', async (t) => {
  const [first, second] = readConfiguration('a', '# old\n\n# yes or no\na=1\nb=2 # two\n').settings
  t.equal(first?.note, 'yes or no')
  t.equal(second?.note, 'two')
})

await t.test('YAML and JSON: nested names, plain lists, values as they are written', async (t) => {
  const yaml =
    'server:\n  mode: 0700\n  hosts: [a, b]\n  on: off\n  ref: &x 5\nother:\n  - port: 1\nsame: *x\n'
  t.same(read(yaml), [
    [2, 'server.mode', '0700'],
    [3, 'server.hosts', 'a,b'],
    [4, 'server.on', 'off'],
    [5, 'server.ref', '5'],
    [7, 'other[0].port', '1'],
    [5, 'same', '5'],
  ])
  t.same(read('{"a": {"b": true}, "c": null}'), [
    [1, 'a.b', 'true'],
    [1, 'c', ''],
  ])
  t.match(readConfiguration('a.yaml', 'a: 1\na: 2\n').odd, [{ line: 2, why: /unique/ }])
})

await t.test('every YAML document of a file is read, and placeholders of templates', async (t) => {
  const documents = 'port: 80\n---\nport: 80800\nsize: {{ size }}\n'
  t.same(read(documents, 'a.yaml'), [
    [1, 'port', '80'],
    [3, 'port', '80800'],
    [4, 'size', '{{ size }}'],
  ])
  const workingDirectory = t.testdir({ 'a.yaml': documents })
  t.match((await run(['check', 'a.yaml'], { workingDirectory })).stderr, /^line 3 {2}port: 80800/m)
})

await t.test('comments behind a value', (t) => {
  t.same(read('a = 1 ; one\nb = 2 // two\nc = http://d\n', 'a.ini'), [
    [1, 'a', '1'],
    [2, 'b', '2'],
    [3, 'c', 'http://d'],
  ])
  t.end()
})

await t.test('XML as Hadoop writes it', async (t) => {
  const xml = `<?xml version="1.0"?>
<configuration>
<!-- <property><name>out</name><value>1</value></property> -->
<property>
  <name>a.b</name>
  <value> x &amp; y </value>
  <description>Two
  lines</description>
</property>
<property><name>c</name></property>
<property><value>1</value></property>
<property><name>d</name>
</configuration>`
  const { settings, odd } = readConfiguration('a', xml)
  t.same(settings, [
    { name: 'a.b', text: 'x & y', line: 6, note: 'Two\n  lines' },
    { name: 'c', text: '', line: 10 },
  ])
  t.same(odd, [
    { line: 11, why: 'a property without a name' },
    { line: 12, why: 'a property that is not closed' },
  ])
})

/** A folder with known-good files and some to check. */
const configurations = (t: Test): string =>
  t.testdir({
    good: {
      'one.conf': 'port 6379\nsync everysec\ntimeout 30\n',
      'two.conf': 'port 6380\nsync always\ntimeout 60\n',
    },
    'usual.conf': 'port 6381\nsync always\ntimeout 45\n',
    'doubtful.conf': 'port 6381\nsync evrysec\ntimeout 45parsecs\n',
    'empty.conf': '# nothing\n',
  })

await t.test('a file is judged beside those that are known to be good', async (t) => {
  const workingDirectory = configurations(t)
  const usual = await run(['check', 'usual.conf', '--valid', 'good'], { workingDirectory })
  t.equal(usual.exit, 0, usual.stderr)
  t.match(usual.stdout, 'nothing found  usual.conf: 3 settings')

  const doubtful = ['check', 'doubtful.conf', '--system', 'queue', '--valid', 'good']
  const said = await run(doubtful, { workingDirectory })
  t.equal(said.exit, 1)
  t.match(
    said.stderr,
    'line 2  sync: evrysec is not a known value of this key\n    Did you mean everysec?',
  )
  t.match(said.stderr, 'VALUES_DOUBTFUL: doubtful.conf (queue): 2 of 3 settings look wrong')

  const { json } = await run([...doubtful, '--json'], { workingDirectory })
  t.match(json.error, {
    code: 'VALUES_DOUBTFUL',
    details: {
      file: 'doubtful.conf',
      system: 'queue',
      settings: 3,
      knownGood: 2,
      findings: [
        { path: 'sync', lines: [2], ruleId: 'values.choice' },
        { path: 'timeout', lines: [3], ruleId: 'values.unit', severity: 'medium' },
      ],
    },
  })
})

await t.test('it says what it could compare, and what a known-good file excuses', async (t) => {
  const workingDirectory = t.testdir({
    good: { 'one.properties': 'server.port=70000\nretries=3\n' },
    'next.properties': 'server.port=70001\nretries=3\n',
    'other.properties': 'colour=blue\n',
  })
  const of = async (line: string) =>
    run(['check', ...line.split(' ')], { workingDirectory }).then(({ exit, stdout }) => {
      t.equal(exit, 0, line)
      return stdout
    })
  const excused = await of('next.properties --valid good')
  t.match(excused, /^notes only {2}next.properties[^]*compared with 1 known-good file: 2 settings/)
  t.match(excused, 'new values, checked only for common mistakes: line 1 (server.port)\n')
  t.match(excused, /server\.port: 70001 is outside the port range\n +Accepted, because/)
  t.match(
    await of('other.properties --valid good'),
    /^nothing found [^]*in no known-good file.*line 1 \(colour\)/,
  )
  t.match(await of('other.properties'), /^nothing found [^]*checked with general rules only/)
})

const partlyRead: readonly (readonly [file: string, text: string, unread: string])[] = [
  ['a.conf', 'user web;\nmail {\n  listen 25;\n}\n', 'the inside of blocks, at lines 2-4 (mail)'],
  ['b.conf', 'zone "a" { type master; };\n', 'the inside of blocks, at line 1 (zone)'],
  ['c.conf', 'port 80\ninclude more.conf\n', 'included files, at line 2 (include)'],
  ['a.toml', 'db = { port = 1 }\n', 'the inside of blocks, at line 1 (db)'],
  ['b.toml', 'a = [\n  1,\n]\n', 'values of several lines, at lines 1-3 (a)'],
  ['a.cnf', '[db]\nport = 1\n!includedir /etc/db\n', 'included files, at line 3'],
  ['a.env', 'A=\'{"port": 1}\'\n', 'the inside of blocks, at line 1 (A)'],
  ['a.json', '{"a": "b 1\\nc 2"}', 'values of several lines, at line 1 (a)'],
  ['a.yaml', 'a: |\n  b 1\n  c 2\n', 'values of several lines, at line 1 (a)'],
  ['b.yaml', 'a: 1\nb: *lost\n', 'aliases whose anchor was not found, at line 2'],
  ['c.yaml', 'a: {{ size }}\n', 'placeholders, at line 1 (a)'],
  ['d.yaml', 'a: !include b.yaml\n', 'the meaning of tags, at line 1'],
  ['e.yaml', 'a: 1\n<<: 2\n', 'merged values, at line 2'],
  [
    'a.xml',
    '<configuration>\n<property><name>a</name></property>\n<pool>\n</pool>\n</configuration>',
    'XML outside <property>, at lines 3-4',
  ],
]

await t.test('what was not read is named in every format, and is no failure', async (t) => {
  const files = Object.fromEntries(partlyRead.map(([file, text]) => [file, text]))
  const workingDirectory = t.testdir({ ...files, good: files })
  const check = (...words: string[]) =>
    run(['check', ...words, '--valid', 'good'], { workingDirectory })
  for (const [file, , unread] of partlyRead) {
    const { exit, stdout } = await check(file)
    t.equal(exit, 0, file)
    t.match(stdout, /^partly read [^]*Only the program itself can tell whether it starts/)
    t.same(stdout.match(/(?<=not read: ).*/g), [unread])
  }
  t.strictSame((await check('a.conf', '--json')).json.result, {
    file: 'a.conf',
    system: null,
    settings: 2,
    knownGood: partlyRead.length,
    compared: 1,
    findings: [],
  })
})

await t.test('a failure also says what was not read, and blames no setting for that', async (t) => {
  const workingDirectory = t.testdir({ 'a.conf': 'mail {\n  listen 25;\n}\n}\n' })
  const { exit, stderr } = await run(['check', 'a.conf'], { workingDirectory })
  t.equal(exit, 1)
  t.match(stderr, /not read: .* lines 1-3 [^]*a\.conf: 1 line could not be read\./)
})

await t.test('the label of the system changes no verdict', async (t) => {
  const workingDirectory = configurations(t)
  const of = async (system: string) => {
    const argv = ['check', 'doubtful.conf', '--system', system, '--valid', 'good', '--json']
    return (await run(argv, { workingDirectory })).json.error.details['findings']
  }
  t.same(await of('redis'), await of('anything'))
})

await t.test('a judged file is no example for itself', async (t) => {
  const workingDirectory = configurations(t)
  writeFileSync(path.join(workingDirectory, 'good', 'bad.conf'), 'port 99999\n')
  const { exit } = await run(['check', 'good/bad.conf', '--valid', 'good'], { workingDirectory })
  t.equal(exit, 1)
})

await t.test('what cannot be judged is an input error', async (t) => {
  const workingDirectory = configurations(t)
  for (const argv of [
    ['check'],
    ['check', 'absent.conf'],
    ['check', 'empty.conf'],
    ['check', 'usual.conf', '--valid', 'absent'],
    ['check', 'usual.conf', '--valid', 'good/one.conf'],
  ]) {
    const ran = await run(argv, { workingDirectory })
    t.equal(ran.exit, 2, argv.join(' '))
  }
})
