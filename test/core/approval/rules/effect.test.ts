/** What a write reaches, by a table, and against the real writers of flat files. */
import fc from 'fast-check'
import t from 'tap'
import {
  Effect,
  findMembers,
  findMembersAt,
  pathOfName,
  type Rule,
} from '../../../../src/core/approval/index.js'
import { generateIdentity, sealJson } from '../../../../src/client/api/index.js'
import { treeOf } from '../../../../src/domain/formats/settings/tree.js'
import { variablesOf } from '../../../../src/domain/formats/settings/write/write-env.js'
import type { Json } from '../../../../src/core/signing/index.js'
import { casesOf } from '../../../support/property-seed.js'
import { policy, rule } from '../../../support/state-machine/harness.js'

const sealed = { ciphertext: '' }

function reaches(glob: string, path: string, value: Json, ...rules: Rule[]): boolean {
  const governed = {
    featureLevel: 15,
    policies: () => [{ name: 'one', document: policy(...rules) }],
  }
  return new Effect([path], governed, () => [
    findMembers(value === sealed ? { sealed } : { value }),
  ]).reaches([glob])
}

await t.test('a write reaches what a reader can take it for', async (t) => {
  const rows: readonly (readonly [glob: string, path: string, value: Json, expected: boolean])[] = [
    ['/p/db/**', '/p/db.port', 1, true],
    ['/p/db/**', '/p/DB-PORT', 1, true],
    ['/p/db/**', '/p/db~3Aport', 1, true],
    ['/p/db/**', '/p/dbx', 1, false],
    ['/p/db/**', '/p/my-db', 1, false],
    ['/p/db_port', '/p/db/port', 1, true],
    ['/p/hosts', '/p/hosts~5B0~5D', 1, true],
    ['/p/*_password', '/p/db/main/password', 1, true],
    ['/p/*/password', '/p/read/replica.password', 1, true],
    ['/p/**/password', '/p/a/b_password', 1, true],
    ['/p/**/password', '/p/a/passwords', 1, false],
    ['/p/db/port', '/p/db', { port: 1 }, true],
    ['/p/db_port', '/p/db', { port: 1 }, true],
    ['/p/*_port', '/p/db', { port: 1 }, true],
    ['/p/db/port', '/p/db', 'text', false],
    ['/p/db/port', '/p/db', null, false],
    ['/p/db/port', '/p/db', { host: 1 }, false],
    ['/p/db/port', '/p/db', [], false],
    ['/p/db~5B3~5D.port', '/p/db', [{ port: 1 }], true],
    ['/p/*port', '/p/db', { port: 1 }, true],
    ['/p/*/ssl', '/p/db/replica', { SSL: false }, true],
    ['/p/**/a/b', '/p/x', { 'y a': { b: 1 } }, true],
    ['/p/*/db/**', '/p/shop/flags', { on: 1 }, false],
    ['/p/db_port', '/p/db', sealed, true],
    ['/p/*/db/**', '/p/shop', sealed, true],
    ['/p/*/db/**', '/p/shop/token', sealed, false],
    ['/p/db/port', '/p/DEFAULT/port', 1, true],
    ['/p/shop/db/**', '/p/shop/~layout', {}, true],
    ['/p/shop/db/**', '/~layout', {}, true],
    ['/p/shop', '/p/shop/~layout', {}, true],
    ['/p/shop-admin/**', '/p/shop/~layout', {}, false],
    ['/sys/groups/ops', '/sys/groups/ops-eu', {}, false],
    ['/deployments/shop/**', '/deployments/shop-eu/sha256-00', {}, false],
  ]
  for (const [glob, path, value, expected] of rows) {
    t.equal(reaches(glob, path, value), expected, `${path} = ${JSON.stringify(value)}, ${glob}`)
  }
})

await t.test(
  'from level 16 on, a layout reaches the other spellings of what it marks',
  async (t) => {
    const rows: readonly (readonly [
      glob: string,
      folder: string,
      value: Json,
      expected: boolean,
    ])[] = [
      ['/p/db.port', '/p/db', { float: ['/port'] }, true],
      ['/p/DB_PORT', '/p/db', { float: ['/port/=1'] }, true],
      ['/p/db.port', '/p/db', { quotes: { '/port': '"' } }, true],
      ['/p/db.port', '/p/db', { float: ['/weight'] }, false],
      ['/p/db.port', '/p/db', { float: '/port' }, false],
      ['/p/shop-admin/**', '/p/shop', { float: ['/admin/share'] }, true],
      [
        '/p/shop-admin/**',
        '/p/shop',
        { order: { '': ['share', 'admin'] }, float: ['/share'] },
        false,
      ],
      ['/p/shop-admin/**', '/p/shop', { float: ['/limits/admin'] }, false],
      ['/p/shop-admin/**', '/p/shop', { quotes: { '/mail/site_admin': '"' } }, false],
      ['/p/db.pool.size', '/p/db', { float: ['/pool/share', '/size'] }, false],
      ['/p/db.*', '/p/db', { float: ['/port'] }, true],
      ['/p/db.hosts.1.weight', '/p/db', { float: ['/hosts/*/weight'] }, true],
      ['/p/db.hosts.1.name', '/p/db', { float: ['/hosts/*/weight'] }, false],
      ['/p/shop-order/**', '/p/shop', { order: { '': ['b', 'a'] } }, false],
    ]
    for (const [glob, folder, value, expected] of rows) {
      const reachesAt = (featureLevel: number): boolean =>
        new Effect([`${folder}/~layout`], { featureLevel, policies: () => [] }, (path) =>
          findMembersAt(path, { value }),
        ).reaches([glob])
      t.same([15, 16].map(reachesAt), [false, expected], `${JSON.stringify(value)}, ${glob}`)
    }
  },
)

await t.test('a sealed mapping reaches all that a plain one could', async (t) => {
  const { recipient } = await generateIdentity()
  const path = '/p/db/replica'
  const governed = { featureLevel: 15, policies: () => [] }
  for (const value of [{ ssl: false }, 'a password']) {
    const content = await sealJson(path, value, [{ name: 'shop', recipient }])
    for (const form of [content, { sealed: content }]) {
      const effect = new Effect([path], governed, () => [findMembers(form)])
      t.equal(effect.reaches(['/p/*/ssl']), reaches('/p/*/ssl', path, value))
    }
  }
})

await t.test('a folder with a rule of its own is free only of globs that name less', async (t) => {
  const own = rule('own', ['/p/shop-admin/**'])
  const path = '/p/shop-admin/db.port'
  t.notOk(reaches('/p/shop/**', path, 1, own))
  t.notOk(reaches('/p/shop/**', path, { shop: 1 }, own))
  t.ok(reaches('/p/shop/**', path, 1, { id: 'adds', paths: own.paths }))
  t.ok(reaches('/p/shop/**', path, 1, { ...own, kind: 'emergency' }))
  t.ok(reaches('/p/shop/admin/**', path, 1, own))
  t.ok(reaches('/p/*/db/**', path, 1, own))
})

await t.test('two writes that give one variable reach the path of each other', async (t) => {
  const joint = fc.constantFrom('/', '.', '-', '_', ':', ' ', 'member')
  const spelling = fc.tuple(joint, joint, joint).map((joints) => {
    const text = joints.reduce((all, each, at) => `${all}${each}w${at}`, 'first')
    const [outer = '', ...inner] = text.split('member')
    const value = inner.reduceRight<Json>((member, name) => ({ [name]: member }), 1)
    return [
      outer.split('/').reduce((folder, name) => pathOfName(folder, name), '/p'),
      value,
    ] as const
  })
  const holds = fc.property(spelling, spelling, (one, other) => {
    const [a, b] = [one, other].map((write) => [...variablesOf(treeOf('/p/', [write]))].join())
    return a === b && reaches(one[0], ...other)
  })
  t.doesNotThrow(() => {
    fc.assert(holds, { numRuns: casesOf(2000) })
  })
})

await t.test(
  'from level 16 on, a part reaches the rules for the members of its list',
  async (t) => {
    const reaches = (glob: string, featureLevel = 16): boolean =>
      new Effect(['/a/peers/~sealed/bank/pin'], { featureLevel, policies: () => [] }).reaches([
        glob,
      ])
    for (const glob of ['/a/peers', '/a/peers/0/pin', '/a/PEERS_0_PIN']) t.ok(reaches(glob), glob)
    t.notOk(reaches('/a/other/**'))
    t.notOk(reaches('/a/peers/0/pin', 15))
  },
)

await t.test('the rules of a policy are gone through once, for all permissions', async (t) => {
  let reads = 0
  const counted = {
    ...rule('db', []),
    get paths(): readonly string[] {
      reads += 1
      return ['/p/db/port']
    },
  }
  const policies = [{ name: 'one', document: policy(counted) }]
  const outside = (): readonly string[] =>
    new Effect(['/q/a'], { featureLevel: 15, policies: () => policies }).pathsOutside([])
  t.strictSame([outside(), outside(), reads], [['/q/a'], ['/q/a'], 1])
})
