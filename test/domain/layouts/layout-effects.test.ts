/** What layouts do to settings, as signers and the risk report are told. */
import fc from 'fast-check'
import t from 'tap'
import { layoutEffects } from '../../../src/domain/layouts/index.js'
import { treeOf, writeSettings } from '../../../src/domain/formats/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import '../../support/property-seed.js'

type Values = Readonly<Record<string, Json>>
type Writes = Readonly<Record<string, Json | undefined>>

const editsOf = (values: Values, writes: Writes) =>
  Object.entries(writes).map(([path, after]) => ({ path, before: values[path], after }))

const effectsOf = (values: Values, writes: Writes) =>
  layoutEffects(editsOf(values, writes), new Map(Object.entries(values)))

const told = (values: Values, writes: Writes): string[] =>
  effectsOf(values, writes).map(
    ({ kind, path, after }) => `${kind} ${path} ${JSON.stringify(after)}`,
  )

const top = (...names: string[]): Json => ({ order: { '': names } })
const app = { '/a/db/ssl': true, '/a/db/zone': '1.10', '/a/b': 1, '/a/c': 2 }

await t.test('a joined name moves a setting, also one that is written later', async (t) => {
  const moved = 'name /a/db/ssl ["a","db/ssl"]'
  t.equal(told(app, { '/a/~layout': top('db/ssl') })[0], moved)
  t.strictSame(told({ '/a/~layout': top('db/ssl') }, { '/a/db/ssl': true }), [moved])
})

await t.test('a name that exists moves when the order gains or loses it', async (t) => {
  const values = { ...app, '/a/~layout': top('db', 'b') }
  t.strictSame(told(values, { '/a/~layout': top('b') }), [
    'reordered /a ["b","c","db"]',
    'idle /a/~layout {"":["b"]}',
  ])
  t.strictSame(told(values, { '/a/~layout': top('c', 'db', 'b') }), ['reordered /a ["c","db","b"]'])
  t.strictSame(told(values, { '/a/~layout': top('db', 'b', 'c') }), [])
  t.strictSame(told(values, { '/a/b': 5 }), [])
  t.strictSame(told(values, { '/a/bb': 5 }), ['inserted /a ["db","b","bb","c"]'])
})

await t.test(
  'a nested layout overrules an outer one until it is deleted or malformed',
  async (t) => {
    const outer = { ...app, '/a/~layout': { bare: ['/db/zone'] } }
    t.strictSame(told(outer, { '/a/db/~layout': {} }), ['bare /a/db/zone false'])
    for (const after of [undefined, 'x']) {
      t.strictSame(told({ ...outer, '/a/db/~layout': {} }, { '/a/db/~layout': after }), [
        'bare /a/db/zone true',
      ])
    }
  },
)

await t.test('a write lands on an unbound mark, and not on one for another text', async (t) => {
  const write = { '/a/db/zone': '2.10' }
  t.strictSame(told({ '/a/~layout': { bare: ['/db/zone'] } }, write), ['bare /a/db/zone true'])
  t.strictSame(told({ '/a/~layout': { bare: ['/db/zone/=1.10'] } }, write), [])
})

await t.test('entries for places that do not exist are shown', async (t) => {
  const layout = { order: { '/n': ['y', 'x'] }, bareNames: ['/on'], quotes: { '/q': "'" } }
  t.strictSame(told(app, { '/a/~layout': layout }), [
    'idle /a/~layout {"/n":["y","x"]}',
    'idle /a/~layout {"/on":true}',
    `idle /a/~layout {"/q":"'"}`,
  ])
})

const settings: Values = {
  '/a/a/a': 'no',
  '/a/a/on': 1,
  '/a/on': [{ a: '1.10', on: 2 }],
  '/on': 'x',
}
const places = ['', '/a', '/on', '/a/a', '/a/on', '/a~1a', '/on/*', '/on/0', '/on/*/a', '/a/=no']
const someOf = (all: string[]) => fc.shuffledSubarray(all, { maxLength: 2 })
const anyLayout: fc.Arbitrary<Json> = fc.record(
  {
    order: fc.dictionary(fc.constantFrom(...places), someOf(['a', 'on', 'a/a', 'a/on', 'a/a/on'])),
    bare: someOf(places),
    float: someOf(places),
    bareNames: someOf(places),
  },
  { requiredKeys: [] },
)
const anyLayouts = fc.dictionary(
  fc.constantFrom('/~layout', '/a/~layout', '/a/a/~layout', '/a/on/~layout'),
  fc.oneof(anyLayout, anyLayout, fc.constant('malformed')),
)

await t.test('there is an effect exactly if some reader gets another file', async (t) => {
  const files = (values: Values): string => {
    const all = Object.entries(values)
    return ['/', '/a/', '/a/a/']
      .flatMap((prefix) => [
        treeOf(prefix, all),
        treeOf(
          prefix,
          all.filter(([path]) => path.startsWith(prefix)),
        ),
      ])
      .concat(
        treeOf(
          '/a/',
          all.filter(([path]) => path.startsWith('/a/on')),
        ),
      )
      .map((tree) => writeSettings(tree, 'yaml'))
      .join()
  }
  const property = fc.property(anyLayouts, anyLayouts, (layouts, writes) => {
    const values = { ...settings, ...layouts }
    const isTold = effectsOf(values, writes).some(({ kind }) => kind !== 'idle')
    return isTold === (files(values) !== files({ ...values, ...writes }))
  })
  t.doesNotThrow(() => fc.assert(property, { numRuns: 3000 }))
})

await t.test('an order that matters only for later names is shown too', async (t) => {
  t.strictSame(told({ '/a/m': 1 }, { '/a/~layout': top('m') }), ['idle /a/~layout {"":["m"]}'])
})
