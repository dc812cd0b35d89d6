/** How paths come back as a tree: docs/guides/files.md. */
import t from 'tap'
import { isPath, nameOfSegment, segmentsOfName } from '../../../../src/core/approval/index.js'
import {
  isRawMap,
  PlainValue,
  type RawValue,
} from '../../../../src/domain/formats/settings/raw-value.js'
import { jsonOf, treeAt, treeOf } from '../../../../src/domain/formats/settings/tree.js'
import type { Json } from '../../../../src/core/signing/index.js'

/** Shows order, and which scalars are bare. */
function shown(tree: RawValue | undefined): string {
  if (tree instanceof PlainValue) return tree.text
  if (typeof tree !== 'object' || tree === null) return JSON.stringify(tree)
  if (!isRawMap(tree)) return `[${tree.map(shown).join(', ')}]`
  return `{${[...tree].map(([name, item]) => `${name}: ${shown(item)}`).join(', ')}}`
}

const under = (prefix: string, values: Record<string, Json>): string =>
  shown(treeOf(prefix, Object.entries(values)))

await t.test('a name that a path cannot have is escaped, and comes back', async (t) => {
  for (const [name, segment] of [
    ['port', 'port'],
    ['backup~41', 'backup~41'],
    ['~', '~'],
    ['list[0]', 'list~5B0~5D'],
    ['$schema', '~24schema'],
    ['job:nightly', 'job~3Anightly'],
    ['a b~', 'a~20b~7E'],
    ['größe', 'gr~C3~B6~C3~9Fe'],
    ['/billing/*', '~2Fbilling~2F~2A'],
    ['', '~empty'],
    ['..', '~2E~2E'],
    ['~layout', '~7Elayout'],
  ] as const) {
    t.strictSame(segmentsOfName(name), [segment])
    t.equal(nameOfSegment(segment), name)
  }
  t.strictSame(segmentsOfName('prometheus.io/scrape'), ['prometheus.io', 'scrape'])
})

await t.test('long names get distinct segments, and a layout gives them back', async (t) => {
  const names = ['語'.repeat(40) + 'b', '語'.repeat(40) + 'a', 'x'.repeat(129)]
  const paths = names.map((name) => `/a/${segmentsOfName(name).join('/')}`)
  t.ok(paths.every(isPath))
  const values = paths.map((path) => [path, 1] as const)
  const tree = treeOf('/a/', [...values, ['/a/~layout', { order: { '': names } }]])
  t.strictSame([...tree.keys()], names)
})

await t.test('without a layout, names are nested and sorted', async (t) => {
  const values = { '/a/m/z': 1, '/a/m/__proto__': 'no', '/a/~24s': { b: null, a: [] }, '/ab': 2 }
  t.equal(under('/a/', values), '{$s: {a: [], b: null}, m: {__proto__: "no", z: 1}}')
  t.equal(
    JSON.stringify(jsonOf(treeOf('/a/m/', Object.entries(values)))),
    '{"__proto__":"no","z":1}',
  )
  t.equal(under('/', { '/a': 1 }), '{a: 1}')
})

await t.test('a layout orders, joins and marks, also from above the prefix', async (t) => {
  const values = {
    '/a/~layout': {
      order: { '': ['z', 'x/y', 'x', 'gone'], '/x~1y': ['q', 'p'], '/z/*': ['n', 'm'], '/z/1': [] },
      bare: ['/x', '/b'],
      float: ['/z/*/n'],
    },
    '/a/b': 'a: b',
    '/a/x': 'no',
    '/a/x/y/p': 1,
    '/a/x/y/q': 2,
    '/a/z': [
      { m: 1, n: 2 },
      { m: 1, n: 2.5 },
    ],
  }
  const list = '[{n: 2.0, m: 1}, {m: 1, n: 2.5}]'
  t.equal(under('/a/', values), `{z: ${list}, x/y: {q: 2, p: 1}, x: no, b: "a: b"}`)
  t.equal(under('/a/x/y/', values), '{q: 2, p: 1}')
  t.equal(shown(treeAt('/a/z', Object.entries(values))), list)
  t.equal(treeAt('/a/none', Object.entries(values)), undefined)
})

await t.test('the nearest layout decides, and a malformed one is ignored', async (t) => {
  const values = { '/a/~layout': { order: { '/f': ['c', 'b'] } }, '/a/f': { a: 1, b: 2, c: 3 } }
  const withInner = (layout: Json): string => under('/a/', { ...values, '/a/f/~layout': layout })
  t.equal(withInner({ order: { '': ['b'] } }), '{f: {b: 2, a: 1, c: 3}}')
  for (const bad of [
    7,
    { order: [] },
    { order: { '': ['a', 'a'] } },
    { bare: ['x'] },
    { more: 1 },
  ]) {
    t.equal(withInner(bad), '{f: {c: 3, b: 2, a: 1}}')
  }
})

await t.test('a path that is both a value and a folder is refused', async (t) => {
  t.throws(() => under('/a/', { '/a/x': 1, '/a/x/y': 2 }), /\/a\/x is both a value and a folder/)
})
