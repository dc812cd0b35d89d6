import t from 'tap'
import {
  deliver,
  findUndeliverable,
  type DeliveryReading,
  type Secrets,
} from '../../../../src/domain/formats/settings/deliver.js'
import type { Json } from '../../../../src/core/signing/index.js'

const from = '/p/'
const under = (values: Readonly<Record<string, Json>>) =>
  new Map(Object.entries({ ok: 1, ...values }).map(([name, value]) => [from + name, value]))

const faults: readonly (readonly [
  DeliveryReading['as'],
  Readonly<Record<string, Json>>,
  blamed: string,
])[] = [
  ['environment', { 'db/host': null }, 'db/host'],
  ['environment', { db: { pool: { size: null } } }, 'db'],
  ['environment', { 'gr~C3~BCn': 1 }, 'gr~C3~BCn'],
  ['environment', { 'LD/PRELOAD': 'a' }, 'LD/PRELOAD'],
  ['env', { 'a/b': 1, a_b: 2 }, 'a/b a_b'],
  ['docker-env', { a: 'x\ny' }, 'a'],
  ['toml', { a: [1, null], '~layout': { float: ['/ok'] } }, 'a'],
  ['configmap', { 'a~3Ab': 1 }, 'a~3Ab'],
  ['json', { a: 1, 'a/b': 2 }, 'a'],
]

await t.test('a fault names the paths to blame', async (t) => {
  for (const [as, values, blamed] of faults) {
    const paths = findUndeliverable({ from, as }, under(values))?.blame.paths
    t.strictSame(
      paths,
      blamed.split(' ').map((name) => from + name),
      `${as} ${blamed}`,
    )
  }
})

await t.test('a file has a variable that runs code only if approvers saw its name', async (t) => {
  const secrets: Secrets = new Map(
    ['/p/LD', '/p/JAVA_OPTS'].map((path) => [path, { kind: 'opened' }]),
  )
  const mapping = under({ LD: { PRELOAD: 'x' } })
  for (const as of ['env', 'docker-env'] as const) {
    t.throws(() => deliver({ from, as }, mapping, secrets), {
      message: /LD_PRELOAD/,
      blame: { paths: ['/p/LD'] },
    })
    t.match(deliver({ from, as }, mapping), 'LD_PRELOAD=x')
    t.match(deliver({ from, as }, under({ JAVA_OPTS: 'x' }), secrets), 'JAVA_OPTS=x')
  }
})

await t.test('a binary secret is a whole file, or is refused', async (t) => {
  const bytes = Uint8Array.of(0x30, 0x82, 0xff)
  const secrets: Secrets = new Map([['/p/store', { kind: 'binary', bytes }]])
  const values = under({ store: {} })
  t.equal(deliver({ from: '/p/store', as: 'text' }, values, secrets), bytes)
  t.equal(deliver({ from: '/p/ok', as: 'text' }, values, secrets), '1')
  t.throws(() => deliver({ from, as: 'yaml' }, values, secrets), { message: /not UTF-8/ })
})
