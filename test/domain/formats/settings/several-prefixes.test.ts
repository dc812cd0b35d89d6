import t from 'tap'
import { deliver, findUndeliverable } from '../../../../src/domain/formats/settings/deliver.js'
import { findClashes } from '../../../../src/domain/formats/settings/several-prefixes.js'
import type { Json } from '../../../../src/core/signing/index.js'

type Names = Readonly<Record<string, Json>>

const own = '/prod/shop/'
const shared = '/prod/shared/'
const reading = { from: own, shared: [shared] }

const valuesOf = (ownNames: Names, sharedNames: Names): ReadonlyMap<string, Json> =>
  new Map([
    ...Object.entries(ownNames).map(([name, value]) => [own + name, value] as const),
    ...Object.entries(sharedNames).map(([name, value]) => [shared + name, value] as const),
    ['/prod/blog/pool', 1],
  ])

void t.test('the values of all prefixes become one environment or file', (t) => {
  const values = valuesOf(
    { pool: 10, 'mail/from': 'shop', tracing: {} },
    { 'mail/host': 'mx', 'tracing/on': true },
  )
  t.strictSame(Object.fromEntries(deliver({ ...reading, as: 'environment' }, values)), {
    mail_from: 'shop',
    mail_host: 'mx',
    pool: '10',
    tracing_on: 'true',
  })
  t.strictSame(JSON.parse(String(deliver({ ...reading, as: 'json' }, values))), {
    mail: { from: 'shop', host: 'mx' },
    pool: 10,
    tracing: { on: true },
  })
  t.end()
})

void t.test(
  'a shared setting outside any section stays outside the sections of an INI file',
  (t) => {
    t.match(
      deliver({ ...reading, as: 'ini' }, valuesOf({ 'db/pool': 10 }, { zone: 'eu' })),
      /^zone ?= ?eu\n/,
    )
    t.end()
  },
)

const clashing: readonly (readonly [string, Names, Names])[] = [
  ['one name', { HOST: 'a' }, { HOST: 'b' }],
  ['two spellings', { MAIL_HOST: 'a' }, { 'mail/host': 'a' }],
  ['a number and its text', { PORT: 25 }, { PORT: '25' }],
  ['a value and a folder', { mail: 'a' }, { 'mail/host': 'b' }],
  ['a mapping and a further member', { mail: { host: 'a' } }, { 'mail/relay': 'b' }],
  ['a value and an empty mapping', { tls: true }, { tls: {} }],
  ['a value and an empty mapping below it', { tls: true }, { 'tls/ca': {} }],
  ['two mappings', { mail: { host: 'a' } }, { mail: { relay: 'b' } }],
  ['a member and its variable', { mail: { host: 'a' } }, { MAIL_HOST: 'b' }],
]
for (const [what, one, other] of clashing) {
  void t.test(`no prefix wins a clash of ${what}`, (t) => {
    for (const values of [valuesOf(one, other), valuesOf(other, one)]) {
      for (const as of ['environment', 'yaml'] as const) {
        const fault = findUndeliverable({ ...reading, as }, values)
        t.match(fault?.message, /one name from two prefixes/)
        t.strictSame(fault?.blame.paths.toSorted(), [...values.keys()].slice(0, 2).sort())
      }
    }
    t.end()
  })
}

void t.test('an exact copy is found, and is delivered once', (t) => {
  const values = valuesOf({ HOSTS: ['a'] }, { HOSTS: ['a'] })
  t.strictSame(
    [...findClashes([own, shared], values)],
    [{ paths: [`${own}HOSTS`, `${shared}HOSTS`], isCopy: true }],
  )
  t.strictSame([...deliver({ ...reading, as: 'environment' }, values)], [['HOSTS', '["a"]']])
  t.end()
})

void t.test('a copy hides no clash, in whatever order the values have come', (t) => {
  const values = [...valuesOf({ HOST: 'a', host: 'b' }, { host: 'b' })]
  const [one, other] = [values, values.toReversed()].map((some) => [
    ...findClashes([own, shared], new Map(some)),
  ])
  t.strictSame(
    one?.map(({ isCopy }) => isCopy),
    [false, true],
  )
  t.strictSame(one, other)
  t.end()
})

void t.test('a shared value that cannot be delivered is blamed by its own path', (t) => {
  const fault = findUndeliverable(
    { ...reading, as: 'environment' },
    valuesOf({ pool: 1 }, { PATH: '/tmp' }),
  )
  t.strictSame(fault?.blame.paths, [`${shared}PATH`])
  t.end()
})
