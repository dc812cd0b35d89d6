import t from 'tap'
import { MemoryFiles } from '../../../support/memory-files.js'
import { PowerCutFiles } from '../../../../cluster/testing/harness/power-cut-disk.js'
import { SignedTreeFile } from '../../../../src/server/storage/audit-log/signed-tree-file.js'

const path = '/data/cosigned'
const tree = (size: number) => ({ size, root: Buffer.alloc(32, size) })

await t.test('what is written down is there after a power cut', async (t) => {
  const files = new PowerCutFiles(new MemoryFiles())
  const store = await SignedTreeFile.open(path, files)
  t.equal(store.last('a log'), null)
  for (const size of [1, 5, 6]) {
    await store.replace('a log', tree(size))
    await files.cut(() => 0)
    t.same((await SignedTreeFile.open(path, files)).last('a log'), tree(size))
  }
  t.equal(store.last('another log'), null)
  await t.rejects(store.replace('a log', tree(6)), { name: 'InvariantViolation' })
})

await t.test('whether the state rests on one word stands beside it', async (t) => {
  const files = new PowerCutFiles(new MemoryFiles())
  const store = await SignedTreeFile.open(path, files)
  t.equal(store.reliance, null)
  const reliance = { on: 'node-2', size: 9 }
  await Promise.all([store.rely(reliance), store.replace('a log', tree(5))])
  await files.cut(() => 0)
  const later = await SignedTreeFile.open(path, files)
  t.same([later.reliance, later.last('a log')], [reliance, tree(5)])
  await later.rely(null)
  await files.cut(() => 0)
  const last = await SignedTreeFile.open(path, files)
  t.same([last.reliance, last.last('a log')], [null, tree(5)])
})

await t.test('a torn write leaves the tree before it', async (t) => {
  const files = new MemoryFiles()
  const store = await SignedTreeFile.open(path, files)
  await store.replace('a log', tree(3))
  await store.replace('a log', tree(4))
  const bytes = files.contents.get(path) ?? Buffer.alloc(0)
  bytes[20] = (bytes[20] ?? 0) ^ 1
  t.same((await SignedTreeFile.open(path, files)).last('a log'), tree(3))
  bytes.fill(0)
  t.equal((await SignedTreeFile.open(path, files)).last('a log'), null)
})
