/** What `restore prepare` finds in the files of replicas. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { readCaches } from '../../../src/daemons/file-agent/index.js'
import { markSealed } from '../../../src/client/api/secrets/sealed-mark.js'
import { CacheFile, type CachedValues } from '../../../src/client/library/cache-file.js'
import {
  compareWithReaders,
  comparisonLines,
  type HeldValues,
} from '../../../src/tasks/backups/index.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { minute } from '../../support/state-machine/harness.js'

const harness = new ReceiptHarness()
harness.tick(minute)
harness.activated({ '/prod/shop/db': 'old', '/prod/shop/same': 1, '/prod/search/size': 2 })
const upTo = harness.index
const reads: Parameters<typeof compareWithReaders>[0] = {
  ...harness.machine.reads,
  services: () =>
    ['search', 'shop'].map((name) => ({
      name,
      status: 'active',
      prefixes: [`/prod/${name}/`],
      reads: [`/prod/${name}/**`],
    })),
}
const root = t.testdir()
let count = 0

/** Returns what a replica of that service has stored. */
async function cacheOf(
  service: string,
  revision: number,
  values: CachedValues['values'],
  more: Partial<CachedValues> = {},
): Promise<readonly HeldValues[]> {
  const folder = path.join(root, String(++count))
  const file = new CacheFile(folder, [`/prod/${service}/`], { service: [], unit: [] })
  await file.write({ revision, confirmedAt: 0, values, ...more })
  return readCaches(folder)
}

const same = ['/prod/shop/same', { value: 1, revision: upTo - 1 }] as const
const dbOf = (value: string, revision: number) => ['/prod/shop/db', { value, revision }] as const
const compare = (...caches: readonly (readonly HeldValues[])[]) =>
  compareWithReaders(reads, upTo, caches.flat())
const linesOf = (...caches: readonly (readonly HeldValues[])[]): readonly string[] =>
  comparisonLines(compare(...caches)).map((line) => line.trim())

await t.test('it names the newer values of all replicas, and shows no secret', async (t) => {
  const secret = markSealed({ ciphertext: 'Y2lwaGVy', keyReference: 'shop' })
  const newest = await cacheOf('shop', upTo + 9, [
    dbOf('new\u001b[2J', upTo + 9),
    ['/prod/shop/same', { value: 1, revision: upTo + 1 }],
    ['/prod/shop/token', { value: secret, revision: upTo + 2 }],
  ])
  const slower = await cacheOf('shop', upTo + 3, [dbOf('between', upTo + 3), same])
  const behind = await cacheOf('search', upTo - 5, [])
  t.same(linesOf(newest, slower, behind).slice(1, 3), [
    '/prod/shop/db is "new\\u001b[2J", and will be "old"',
    '/prod/shop/token is a secret, and will be unset',
  ])
  t.equal(compare(newest, slower, behind).lostValues?.length, 2)
})

await t.test('it names a deletion, where nothing else explains the gap', async (t) => {
  const deleted = await cacheOf('shop', upTo + 5, [same])
  const earlier = await cacheOf('shop', upTo + 3, [dbOf('between', upTo + 3), same])
  t.equal(linesOf(deleted, earlier)[1], '/prod/shop/db is deleted, and will be "old"')
  const back = await cacheOf('shop', upTo + 7, [dbOf('back', upTo + 7), same])
  t.match(compare(back, deleted).lostValues, [{ held: 'back' }])

  const unknown = [[], ['search', 'shop']]
  const partial = compare(await cacheOf('shop', upTo + 5, [same], { needsListing: true }))
  t.strictSame([partial.lostValues, partial.notCompared], unknown)
  const filterFor = () => ({ sees: () => false })
  const restricted = compareWithReaders({ ...reads, filterFor }, upTo, deleted)
  t.strictSame([restricted.lostValues, restricted.notCompared], unknown)
})

await t.test('it names the services that it has not seen', async (t) => {
  t.match(linesOf(), { length: 2, 0: /^NOT COMPARED {2}search, shop:/ })
  const shop = await cacheOf('shop', upTo - 1, [dbOf('old', upTo - 1), same])
  t.match(linesOf(shop), [
    /none in what was compared/,
    /^compared with/,
    /^NOT COMPARED {2}search:/,
  ])
  const size = ['/prod/search/size', { value: 2, revision: upTo - 1 }] as const
  t.notMatch(linesOf(shop, await cacheOf('search', upTo - 1, [size])).join(), 'NOT COMPARED')
  const leftOver = shop.map((one) => ({ ...one, isFound: true }))
  t.strictSame(compare(leftOver), compare(), 'an old cache that nobody named shows nothing')
})

await t.test("it reads an agent's memory, and refuses what holds no values", async (t) => {
  const folder = t.testdir()
  await t.rejects(readCaches(folder), { code: 'INPUT_INVALID', message: /holds no values/ })
  const file = path.join(folder, 'plan.yaml.memory')
  const memory = {
    of: 'abcd /prod/',
    revision: 7,
    values: { '/prod/db': 'new' },
    taken: {},
    former: [],
  }
  await writeFile(file, JSON.stringify(memory))
  const [held] = await readCaches(file)
  t.same([held?.values.plain(), held?.reads], [[['/prod/db', 'new']], ['/prod/']])
  await writeFile(path.join(folder, 'config-0123456789ab.json'), 'torn\n{}')
  await t.rejects(readCaches(folder), { code: 'INPUT_INVALID', message: /json is damaged/ })
})
