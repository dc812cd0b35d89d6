/** What an edge has on its disk: all that belongs together, as it was written, or a refusal. */
import path from 'node:path'
import t from 'tap'
import { EdgeStore, type EdgeRecord } from '../../../src/server/storage/index.js'
import { deferredBytesMax } from '../../../src/server/storage/edge-store.js'
import { systemDisk } from '../../../src/server/storage/disk.js'
import { observedLevel } from '../../support/observed-level.js'

const folder = t.testdir()
const text = (content: string) => new TextEncoder().encode(content)
const put = (key: string, content: string): EdgeRecord => ({ key, content: text(content) })

async function below(store: EdgeStore, prefix: string): Promise<readonly string[]> {
  const found: string[] = []
  for await (const [key, content] of store.below(prefix)) {
    found.push(`${key}=${new TextDecoder().decode(content)}`)
  }
  return found
}

await t.test('what was written is there again, in the order of its keys', async (t) => {
  const directory = path.join(folder, 'made', 'with', 'its', 'parents')
  const first = await EdgeStore.open(directory, 'c1')
  await first.write([put('a/2', 'two'), put('b/1', 'other'), put('a/1', 'one')])
  await first.write([{ key: 'a/2', content: null }, put('a/3', '')])
  await t.rejects(EdgeStore.open(directory, 'c1'), { code: 'STORE_LOCKED' })
  await first.close()
  const again = await EdgeStore.open(directory, 'c1')
  t.same(await below(again, 'a/'), ['a/1=one', 'a/3='])
  t.equal(await again.get('a/2'), null)
  await again.close()
  await t.rejects(EdgeStore.open(directory, 'c2'), { code: 'IDENTITY_MISMATCH' })
})

await t.test('a record that rotted, or stands at another key, is refused', async (t) => {
  const directory = path.join(folder, 'rotten')
  const store = await EdgeStore.open(directory, 'c1')
  await store.write([put('a', 'value'), put('b', 'value')])
  await store.close()
  const level = await systemDisk.openLevel(directory, { createIfMissing: false })
  const stored = await level.get(Buffer.from('a'))
  await level.put(Buffer.from('b'), stored)
  await level.put(
    Buffer.from('a'),
    Buffer.from(stored.toString('latin1').replace('v', 'w'), 'latin1'),
  )
  await level.close()
  const again = await EdgeStore.open(directory, 'c1')
  for (const key of ['a', 'b']) {
    await t.rejects(again.get(key), { code: 'STORE_DAMAGED', details: { key } })
  }
  await t.rejects(below(again, 'a'), { code: 'STORE_DAMAGED' })
  await again.close()
})

await t.test('deferred records are written together, in order, and before a read', async (t) => {
  const directory = path.join(folder, 'deferred')
  const level = observedLevel()
  const store = await EdgeStore.open(directory, 'c1', level.disk)
  level.batches.length = 0
  await store.defer([put('a', 'first'), put('b', 'first')])
  await store.defer([put('a', 'second')])
  t.same(level.batches, [])
  await store.write([put('b', 'second')])
  t.same(level.batches, [['a', 'b', 'a', 'b']])
  await store.defer([put('c', 'listed')])
  t.same(await below(store, 'c'), ['c=listed'])
  await store.defer([put('d', 'read')])
  t.same(await store.get('d'), Buffer.from('read'))

  level.batches.length = 0
  await store.defer([put('large', 'x'.repeat(deferredBytesMax - 1))])
  t.same(level.batches, [])
  await store.defer([put('last byte', 'x')])
  t.same(level.batches, [['large', 'last byte']], 'no more than the limit waits in memory')

  await store.defer([put('a/closed', '')])
  await store.close()
  const again = await EdgeStore.open(directory, 'c1')
  t.same(await below(again, 'a'), ['a=second', 'a/closed='])
  await again.close()
})

await t.test('nothing is written after deferred records that were lost', async (t) => {
  const directory = path.join(folder, 'lost')
  const level = observedLevel()
  const store = await EdgeStore.open(directory, 'c1', level.disk)
  await store.defer([put('a/1', 'lost')])
  level.failNext()
  await Promise.all([
    t.rejects(store.write([put('a/2', 'with it')]), { code: 'STORE_FAILED' }),
    t.rejects(store.write([put('a/3', 'at the same time')]), { code: 'STORE_FAILED' }),
  ])
  await t.rejects(store.write([put('a/4', 'later')]), { code: 'STORE_FAILED' })
  await store.close()
  const again = await EdgeStore.open(directory, 'c1')
  t.same(await below(again, 'a/'), [])
  await again.close()
})
