import t from 'tap'
import { systemDisk, type BatchOperation } from '../../../src/server/storage/disk.js'

await t.test('a large batch is gathered in several turns, and written as one', async (t) => {
  const db = await systemDisk.openLevel(t.testdir(), { createIfMissing: true })
  const keys = Array.from({ length: 13_000 }, (_, n) => Buffer.from(`key ${n}`))
  const gone = Buffer.from('gone')
  await db.put(gone, gone)
  const puts = keys.map((key): BatchOperation => ({ type: 'put', key, value: key }))
  const written = db.batch([{ type: 'del', key: gone }, ...puts], { sync: true })
  for (let turn = 0; turn < 2; turn += 1) {
    await new Promise(setImmediate)
    t.same([db.getSync(gone), db.getSync(keys[0]!)], [gone, undefined], 'nothing of it shows yet')
  }
  await written
  t.same(
    await db.keys().all(),
    keys.toSorted((a, b) => Buffer.compare(a, b)),
  )
  await db.close()
})
