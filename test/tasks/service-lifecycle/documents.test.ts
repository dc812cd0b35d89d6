import t from 'tap'
import type { GovernedDocument, ServiceRecord } from '../../../src/core/approval/index.js'
import {
  substituteAll,
  type NameSubstitution,
} from '../../../src/tasks/service-lifecycle/documents.js'
import { NewNames } from '../../../src/tasks/service-lifecycle/new-names.js'
import { refuseLostProtection } from '../../../src/tasks/service-lifecycle/guards.js'
import { leavingOut } from '../../../src/tasks/service-lifecycle/retirement.js'

const record = (name: string, prefix: string): ServiceRecord => ({
  name,
  status: 'active',
  prefixes: [prefix],
  reads: [`${prefix}**`],
})
const records = [
  record('shop', '/prod/shop/'),
  record('shop-staging', '/staging/shop/'),
  record('demo7', '/demo/shop/'),
]
const shop = { name: 'shop', records, folders: records.flatMap(({ prefixes }) => prefixes) }
const names = new NewNames(shop, 'store')

await t.test('only the name of the service is replaced', async (t) => {
  t.strictSame([...names.ids.values()], ['store', 'store-staging', 'store-demo'])
  const moved = {
    '/prod/shop/shop': '/prod/store/shop',
    '/prod/shop/**': '/prod/store/**',
    '/*/shop/URL': '/*/store/URL',
    '/sys/people/shop-staging': '/sys/people/store-staging',
  }
  for (const [from, to] of Object.entries(moved)) t.equal(names.inGlob(from), to)
  for (const other of [
    '/prod/shop-admin/**',
    '/prod/cart/shop',
    '/test/shop/**',
    '/prod/**',
    '/prod/*/shop',
  ])
    t.equal(names.inGlob(other), other)
  for (const bad of ['shop', '../store', 'Store', ''])
    t.throws(() => new NewNames(shop, bad), { code: 'USAGE' })
})

function after(kind: string, value: object, by: NameSubstitution): unknown {
  const [op] = substituteAll([{ kind, name: 'one', value } as GovernedDocument], by)
  return op === undefined ? 'same' : 'value' in op ? op.value : 'deleted'
}

const old = '/prod/shop/a'
const moved = '/prod/store/a'
const cart = '/prod/cart/a'
const choices = (...lists: string[][]): object => ({
  choices: lists.map((paths) => paths.map((path) => ({ path, values: [1] }))),
})
const trialBy = (...by: string[]): object => ({
  rules: [{ paths: ['/prod/**'], ...(by.length > 0 && { checks: [{ name: 'trial', by }] }) }],
})
const calling = (...called: string[]): object => ({
  reads: [],
  calls: called.map((service) => ({ service, timeoutMs: `/prod/${service}/a` })),
})

const cases: readonly (readonly [
  kind: string,
  before: object,
  retired: unknown,
  renamed: unknown,
])[] = [
  ['schema', { paths: [old] }, 'deleted', { paths: [moved] }],
  ['schema', { paths: [old, cart] }, { paths: [cart] }, { paths: [cart, moved] }],
  ['schema', { paths: ['/z', cart] }, 'same', 'same'],
  ['schema', { paths: ['/*/shop/a'] }, 'same', { paths: ['/*/shop/a', '/*/store/a'] }],
  ['group', { members: ['shop', 'sms'] }, { members: ['sms'] }, { members: ['sms', 'store'] }],
  ['person', { kind: 'agent', scope: [old] }, { kind: 'agent' }, { kind: 'agent', scope: [moved] }],
  ['policy', trialBy('shop'), trialBy(), trialBy('store')],
  ['policy', trialBy('cart', 'shop'), trialBy('cart'), trialBy('cart', 'store')],
  ['service', calling('cart', 'shop'), calling('cart'), calling('cart', 'store')],
  ['standing', choices([cart, old]), 'deleted', choices([cart, moved])],
  ['standing', choices([cart], [old]), choices([cart]), choices([cart], [moved])],
  ['freeze', { paths: [old] }, 'same', { paths: [old, moved] }],
  [
    'readers',
    { paths: [old], people: ['bob', 'shop'], groups: [] },
    { paths: [old], people: ['bob'], groups: [] },
    { paths: [old, moved], people: ['bob', 'store'], groups: [] },
  ],
]

await t.test('documents lose the service or follow it, and keep all else', async (t) => {
  for (const [kind, before, retired, renamed] of cases) {
    const found = [leavingOut(shop), names.substitution].map((by) => after(kind, before, by))
    t.strictSame(found, [retired, renamed], `${kind} ${JSON.stringify(before)}`)
  }
})

await t.test('a rename does not escape a rule or a restriction', async (t) => {
  const renaming = (kind: string, value: object) => () =>
    refuseLostProtection(
      { entries: [], lowRisk: [], documents: [{ kind, name: 'one', value } as GovernedDocument] },
      names,
    )
  const lost = { paths: ['/prod/sh*/**'] }
  t.throws(renaming('policy', { rules: [lost] }), /would not cover \/prod\/store\//)
  t.throws(renaming('readers', lost), /would not cover \/prod\/store\//)
  for (const glob of ['/prod/shop/**', '/*/shop/**', '/prod/**'])
    t.doesNotThrow(renaming('readers', { paths: [glob] }), glob)
})

await t.test('documents are extended to the new name, and only once', async (t) => {
  const posting = (...posters: string[]): object => ({ sources: [{ posters }] })
  for (const [kind, before, extended] of [
    ['policy', trialBy('shop'), trialBy('shop', 'store')],
    ['standing', choices([cart, old]), choices([cart, old], [cart, moved])],
    ['standing', { forms: [{ path: old }] }, { forms: [{ path: old }, { path: moved }] }],
    ['signal', posting('shop'), posting('shop', 'store')],
    ['service', calling('shop'), calling('store')],
  ] as const) {
    t.strictSame(
      [before, extended].map((value) => after(kind, value, names.both)),
      [extended, 'same'],
    )
  }
})

await t.test('a rename is refused where no extension guards the new name', async (t) => {
  const renaming =
    (documents: Record<string, object>, lowRisk: string[] = []) =>
    () => {
      const all = Object.entries(documents).map(([key, value]) => {
        const [kind, name = 'one'] = key.split(' ')
        return { kind, name, value } as GovernedDocument
      })
      refuseLostProtection({ entries: [], lowRisk, documents: all }, names)
    }
  const ruled = (rule: object) => ({ policy: { rules: [{ paths: ['/prod/**'], ...rule }] } })
  const person = { id: 'shop', kind: 'service', scope: ['/prod/shop/**'] }
  t.throws(renaming({}, ['/prod/st*/**']), /is a low-risk path/)
  for (const [documents, why] of [
    [{ schema: { paths: ['/prod/sh*/LATER'] } }, /would not cover/],
    [{ freeze: { paths: ['/prod/sh*/**'] } }, /would not cover/],
    [{ service: { oneWay: ['/prod/sh*/DB'] } }, /would not cover/],
    [ruled({ paths: ['/sys/people/sh*'] }), /would not cover/],
    [ruled({ kind: 'emergency', paths: ['/prod/st*/**'] }), /rule for emergencies/],
    [ruled({ promote: { from: '/staging/shop/', to: '/prod/shop/' } }), /only one folder/],
    [{ 'freeze detected-1': { paths: [old] } }, /after an incident/],
    [{ schema: { paths: ['/prod'], schema: { properties: { shop: {} } } } }, /a larger file/],
    [{ 'person cart': { ...person, scope: ['/prod/store/**'] } }, /cart reads/],
    [
      { 'person shop': person, policy: trialBy('shop'), standing: choices([old]) },
      /requires a trial/,
    ],
  ] as const)
    t.throws(renaming(documents), why)
})
