/** What is written for each format, and what is refused. round-trip.test.ts asks the formats' own readers. */
import t from 'tap'
import { parse } from 'yaml'
import {
  configMapNameOf,
  quotedFor,
  treeAt,
  variablesOf,
  writeSettings,
  type RawValue,
} from '../../../../src/domain/formats/index.js'
import type { Json } from '../../../../src/core/signing/index.js'

const tree = (value: Json): RawValue => treeAt('/a', [['/a', value]]) ?? null

await t.test('one tree is written in each format', (t) => {
  const settings = tree({ db: { hosts: ['a', 'b'], 'pool-size': 5 }, mode: 'no' })
  for (const [format, expected] of [
    ['yaml', 'db:\n  hosts:\n    - a\n    - b\n  pool-size: 5\nmode: "no"\n'],
    ['toml', 'db.hosts = ["a", "b"]\ndb.pool-size = 5\nmode = "no"\n'],
    ['env', `db_hosts='["a","b"]'\ndb_pool_size=5\nmode=no\n`],
    ['properties', 'db.hosts[0]=a\ndb.hosts[1]=b\ndb.pool-size=5\nmode=no\n'],
    ['ini', 'mode = no\n\n[db]\nhosts = ["a","b"]\npool-size = 5\n'],
  ] as const) {
    t.equal(writeSettings(settings, format), expected, format)
  }
  t.strictSame(parse(writeSettings(settings, 'configmap', { name: configMapNameOf('/a/B_c/') })), {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'b-c' },
    data: { 'db.hosts': '["a","b"]', 'db.pool-size': '5', mode: 'no' },
  })
  t.equal(variablesOf(settings).get('db_hosts'), '["a","b"]')
  t.end()
})

await t.test('YAML 1.1 and 1.2 read the same', (t) => {
  const value = {
    on: ['y', 'Null', '0o7', '1:30', '1e3', 'e3', '2024-01-31', '', '=', 1e-7, 1e21],
    '<<': [['a\n b\n', 'a\n\n', ' a\nb', 'a\r\n']],
    ['k'.repeat(1100)]: { a: null },
  }
  for (const version of ['1.1', '1.2'] as const) {
    t.strictSame(parse(writeSettings(tree(value), 'yaml'), { version }), value, version)
    t.strictSame(parse(quotedFor('yaml', value), { version }), value, `${version}, one line`)
  }
  t.end()
})

await t.test('one value is quoted for a template', (t) => {
  for (const [format, value, expected] of [
    ['env', "Tom's $5", `"Tom's \\$5"`],
    ['env', '2500', `'2500'`],
    ['shell', "Tom's", `'Tom'\\''s'`],
    ['properties', ' é\\ ', '\\ \\u00e9\\\\\\ '],
    ['ini', '5%\n\nb', '5%\n\n    b'],
    ['toml', { a: [1, '\u007f'] }, '{ a = [1, "\\u007f"] }'],
  ] as const) {
    t.equal(quotedFor(format, value), expected, format)
  }
  t.end()
})

await t.test('what a format cannot hold is refused by its place', (t) => {
  for (const [format, value, message] of [
    ['toml', { a: { b: [null] } }, /^"a\/b\[0\]" cannot be written as toml: .* no null/],
    ['toml', [1], /not a mapping/],
    ['env', { a: null }, /no null/],
    ['env', { a: 'x\0' }, /NUL/],
    ['env', { 'a;b': 1 }, /name of a variable/],
    ['env', { '1a': 1 }, /name of a variable/],
    ['env', { a: { b: 1 }, a_b: 2 }, /^"a\/b" and "a_b" both have the name a_b/],
    ['properties', { a: [1], 'a[0]': 2 }, /both have the name/],
    ['ini', { s: { a: ' x' } }, /blanks around a line/],
    ['ini', { s: { a: 'x\n#y' } }, /is a comment/],
    ['ini', { s: { 'a=b': 1 } }, /a name cannot/],
    ['ini', { 's\n': {} }, /name of a section/],
    ['configmap', { 'a b': 1 }, /a key has/],
    ['text', { a: 1 }, /one string/],
  ] as const) {
    t.throws(() => writeSettings(tree(value), format), { code: 'INPUT_INVALID', message })
  }
  t.throws(() => writeSettings(tree({}), 'configmap', { name: 'A' }), /name of a ConfigMap/)
  t.end()
})

await t.test('a mark that does not fit its name or value does nothing', async (t) => {
  const marked = (value: Json, layout: Json): RawValue =>
    treeAt('/a', [
      ['/a', value],
      ['/a/~layout', layout],
    ]) ?? null
  const quotes = { '/a': '"', '/b': '"', '/c': '"', '/d': '"""', '/e': '"' }
  t.equal(
    writeSettings(marked({ a: 'x"y', b: 'x\ny', c: 5, d: 'x"', e: 'x' }, { quotes }), 'ini'),
    'a = x"y\nb = x\n    y\nc = 5\nd = x"\ne = "x"\n',
  )
  const bareNames = ['/a: b', '/on']
  t.equal(writeSettings(marked({ 'a: b': 1, on: 2 }, { bareNames }), 'yaml'), '"a: b": 1\non: 2\n')
})
