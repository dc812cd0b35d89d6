// @integration
/** A file that was printed from the cluster, and edited in one place, differs from it in that place only. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import t from 'tap'
import { layoutValue } from '../../../src/core/approval/index.js'
import { compareSettings, settingsIn } from '../../../src/tasks/file-sync/read/read-settings.js'
import type { Setting } from '../../../src/tasks/file-sync/read/setting.js'
import { shapeSettings, type Shaping } from '../../../src/tasks/file-sync/read/shape-settings.js'
import { opOf, splitImport } from '../../../src/tasks/file-sync/plan/split-import.js'
import { generateIdentity, sealJson } from '../../../src/client/api/index.js'
import {
  fieldPathOf,
  jsonOf,
  makeLayout,
  treeAsParsed,
  valueAt,
  type SettingsFormat,
} from '../../../src/domain/formats/index.js'
import { deliver, findUndeliverable } from '../../../src/domain/formats/settings/deliver.js'
import { parseValues } from '../../../src/domain/formats/settings/read-values.js'
import type { EntryView } from '../../../src/domain/queries/index.js'
import type { Json } from '../../../src/core/signing/index.js'

const formats = [
  'json',
  'yaml',
  'toml',
  'env',
  'docker-env',
  'properties',
  'ini',
  'configmap',
] as const
type Values = ReadonlyMap<string, Json>

const entryOf = (path: string, content: EntryView['content']) =>
  ({ path, content, modRevision: 1 }) as EntryView
const entriesOf = (values: Values) =>
  Array.from(values, ([path, value]) => entryOf(path, { kind: 'value', value }))
const read = (text: string, format: SettingsFormat, levels = Infinity) =>
  settingsIn(parseValues(text, format, undefined, true), 'f', { below: '/s/', levels, format })
const valuesOf = (settings: readonly Setting[]): Map<string, Json> =>
  new Map(settings.map(({ path, value }) => [path, value]))
const print = (values: Values, as: SettingsFormat): string =>
  String(deliver({ from: '/s/', as }, values))
const shaped = (
  text: string,
  format: SettingsFormat,
  active: Record<string, Json>,
  options?: Shaping,
) =>
  Object.fromEntries(
    valuesOf(
      shapeSettings(read(text, format), entriesOf(new Map(Object.entries(active))), options),
    ),
  )

const name = fc.constantFrom('db', 'pool-size', 'a.b', 'x_y', 'on', 'name', 'Zone', 'id')
const scalar = fc.constantFrom(
  '5',
  '"5"',
  '1.0',
  '1.10',
  '"1.10"',
  '-0.25',
  'true',
  '"true"',
  '"no"',
  '""',
  '"a b"',
  '"[1]"',
  '"\\"q\\""',
  '"a\\nb"',
  '"null"',
  'no',
  '007',
  '2026-01-02',
)
const { mapping } = fc.letrec<{ value: string; mapping: string }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    scalar,
    tie('mapping'),
    fc.array(tie('value'), { maxLength: 3 }).map((items) => `[${items.join(', ')}]`),
  ),
  mapping: fc
    .uniqueArray(fc.tuple(name, tie('value')), { maxLength: 4, selector: ([key]) => key })
    .map(
      (members) =>
        `{${members.map(([key, value]) => `${key === 'on' ? key : `"${key}"`}: ${value}`).join(', ')}}`,
    ),
}))

/** Edits the first scalar in a value that no layout has a mark for. */
const edited = (value: Json): Json =>
  JSON.parse(
    JSON.stringify(value).replace(/-0\.25|"a b"|(?<!")true/, (old) =>
      old === 'true' ? 'false' : old === '-0.25' ? '-0.5' : '"c d"',
    ),
  ) as Json

for (const format of formats) {
  await t.test(
    `${format}: one edit of a printed file changes one value, and no layout`,
    async (t) => {
      const property = fc.property(
        mapping,
        fc.integer({ min: 1, max: 4 }),
        fc.nat(),
        (source, levels, pick) => {
          fc.pre(source !== '{}')
          const first = read(source, 'yaml', levels)
          const layout = layoutValue(makeLayout(first, undefined, true))
          const active = valuesOf(first).set('/s/~layout', layout)
          fc.pre(findUndeliverable({ from: '/s/', as: format }, active) === null)
          const { path = '', value = null } = first[pick % first.length] ?? {}
          const wanted = new Map(active).set(path, edited(value))
          const text = print(wanted, format)

          const settings = shapeSettings(read(text, format), entriesOf(active))
          const ops = compareSettings(settings, entriesOf(active)).differences.map(opOf)
          const isEdited = JSON.stringify(value) !== JSON.stringify(edited(value))
          assert.deepEqual(ops, isEdited ? [{ action: 'put', path, value: edited(value) }] : [])
          const stored = settings.map((one) => ({
            ...one,
            value: valueAt(one.path, one.written, active.get(one.path)),
          }))
          assert.deepEqual(layoutValue(makeLayout(stored, undefined, true)), layout)
          if (['env', 'properties', 'configmap'].includes(format))
            assert.deepEqual(
              jsonOf(treeAsParsed(format, '/s/', wanted)),
              jsonOf(parseValues(text, format)),
            )
        },
      )
      t.doesNotThrow(() => {
        fc.assert(property, { seed: 36, numRuns: 150, includeErrorInReport: true })
      })
    },
  )
}

await t.test('new lines join the value that their names continue', async (t) => {
  const active = { '/s/hosts': [{ ip: 'a' }, { ip: 'b' }], '/s/db': { port: 1 }, '/s/log/level': 1 }
  t.strictSame(shaped('hosts[2].ip=c\nhosts[0].ip=a\n', 'properties', active), {
    '/s/hosts': [{ ip: 'a' }, { ip: 'c' }],
  })
  t.strictSame(shaped('db_port=1\ndb_tls=true\nlog_file=x\n', 'env', active), {
    '/s/db': { port: 1, tls: true },
    '/s/log_file': 'x',
  })
  t.strictSame(shaped('db_tls=true\n', 'env', active), { '/s/db_tls': true }, 'but replace none')
  t.throws(() => shaped('hosts[2]=c\nhosts[2].ip=a\n', 'properties', active), /set the same value/)
})

await t.test('a mapping becomes paths with --levels, or if it was empty', async (t) => {
  const entries = entriesOf(new Map([['/s/db', { port: 1 }]]))
  t.same(
    [...valuesOf(shapeSettings(read('db: {port: 1}', 'yaml', 2), entries))],
    [['/s/db/port', 1]],
  )
  t.same(shaped('db: {port: 1}', 'yaml', { '/s/db': {} }), { '/s/db/port': 1 })
})

await t.test('a list or mapping that is sealed whole stays so in every format', async (t) => {
  const { recipient } = await generateIdentity()
  const opened = new Map<string, Json>([
    ['/s/db', { password: 'Zk3-uW8p', user: 'u' }],
    ['/s/up', [{ password: 'Zk3-uW8q' }]],
  ])
  const entries: EntryView[] = []
  for (const [path, value] of opened)
    entries.push(
      entryOf(path, {
        kind: 'sealed',
        ...(await sealJson(path, value, [{ name: 'shop', recipient }])),
      }),
    )
  for (const format of formats) {
    const settings = shapeSettings(read(print(opened, format), format), entries, {
      maySplit: () => true,
    })
    t.strictSame(valuesOf(settings), opened, format)
  }
})

const gap = (part: string): Json => ({ '~sealed': part })
const partsOf = (text: string, list: Json = null, options: Shaping = {}): string[] =>
  Object.keys(shaped(`l: ${text}`, 'yaml', { '/s/l': list }, { maySplit: () => true, ...options }))
    .slice(1)
    .map((path) => fieldPathOf(path).replace('/s/l/~sealed/', ''))

await t.test('a part is named after its item, and never after a secret', async (t) => {
  t.same(partsOf('[{name: DB_PASSWORD, value: Zk3-uW8p}, {name: MODE, value: fast}]'), [
    'DB_PASSWORD/value',
  ])
  t.same(partsOf('[{id: 1, token: Zk3-uW8p}, {token: Zk3-uW8q}]'), ['id-1/token', '1/token'])
  t.same(partsOf('[{name: a, token: Zk3-uW8p}, {name: a, token: Zk3-uW8q}]'), [
    '0/token',
    '1/token',
  ])
  t.same(partsOf('[{id: "db://u:Zk3-uW8p@h", token: Zk3-uW8q}]'), ['0/id', '0/token'])
})

await t.test('the digest of an item does not depend on its secrets', async (t) => {
  const pathsOf = (host: string, token: string): string[] =>
    Object.keys(
      shaped(`l: [{host: ${host}, token: ${token}}]`, 'yaml', {}, { maySplit: () => true }),
    )
  t.same(pathsOf('a', 'Zk3-uW8p'), pathsOf('a', 'Zk3-uW8q'))
  t.notSame(pathsOf('a', 'Zk3-uW8p'), pathsOf('b', 'Zk3-uW8p'))
})

await t.test('a secret that no scanner knows stays sealed when its item moves', async (t) => {
  t.same(partsOf('[{name: b, pin: x}]', [{ name: 'a', pin: gap('a/pin') }]), ['b/pin'])
  t.same(partsOf('[--new, --pin, x]', ['--pin', gap('1')]).at(-1), '2')
  t.same(partsOf('[--fingerprint, x]', ['--pin', gap('1')]), ['1'])
  t.throws(
    () => shaped('l=["--pin","x"\n', 'env', { '/s/l': ['--pin', gap('1')] }),
    /not valid JSON/,
  )
})

await t.test('a list stays whole if asked, approved so, or not allowed to split', async (t) => {
  const text = '[{token: Zk3-uW8p}]'
  t.same(partsOf(text, null, { secret: new Set(['/s/l']) }), [])
  t.same(partsOf(text, null, { alsoSecret: new Set(['/s/l']) }), [])
  t.same(partsOf(text, [{ token: 'Zk3-uW8p' }]), [])
  t.same(partsOf(text, null, { maySplit: () => false }), [])
  const secret = new Set(['/s/l/~sealed/0/pin'])
  t.throws(() => partsOf('[{pin: x}]', null, { secret, maySplit: () => false }), /one by one/)
})

await t.test('a list and its parts are never in different changes', async (t) => {
  const paths = ['/s/a', '/s/l', '/s/l-2', '/s/l/~sealed/0']
  const { batches } = splitImport(
    paths.map((path) => ({ path, modRevision: 1 })),
    2,
  )
  t.same(
    batches.map((batch) => batch.map(({ path }) => path)),
    [['/s/a'], ['/s/l', '/s/l/~sealed/0'], ['/s/l-2']],
  )
})
