import path from 'node:path'
import t from 'tap'
import { detachedDigest } from '../../../../src/core/signing/index.js'
import { DetachedParts } from '../../../../src/server/storage/audit-log/detached-parts.js'
import { systemDisk } from '../../../../src/server/storage/index.js'

await t.test('many large parts are hashed over several turns, and all are kept', async (t) => {
  const store = new DetachedParts(path.join(t.testdir(), 'parts'), systemDisk)
  const parts = Array.from({ length: 7 }, (_, n) => new Uint8Array(1_000_000).fill(n))
  const turns: number[] = []
  let isSameTurn = false
  await store.put(parts, (part) => {
    turns.push(isSameTurn ? (turns.pop() ?? 0) + 1 : 1)
    isSameTurn = true
    process.nextTick(() => (isSameTurn = false))
    return detachedDigest(part)
  })
  t.same(turns, [3, 3, 1])
  for (const part of parts) {
    t.equal(Buffer.compare((await store.get(detachedDigest(part))) ?? new Uint8Array(), part), 0)
  }
  await store.close()
})
