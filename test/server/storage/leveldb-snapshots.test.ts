// @slow
/** LevelDB 1.20 brings back old values when it compacts under a snapshot (disk.ts). These are our two long reads. */
import { randomBytes } from 'node:crypto'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import type { StateStore } from '../../../src/server/storage/index.js'
import { openLevelStateStore } from '../../../src/server/storage/level-state-store.js'

const keys = Array.from({ length: 40 }, (_, at) => `row/${String(at).padStart(3, '0')}`)
const pointAt = (index: number) => ({ index, term: 1, digest: 'ab'.repeat(32) })
const first = Buffer.from('first')

async function filled(file: string): Promise<StateStore> {
  const store = await openLevelStateStore(file)
  const writes = keys.map((key) => ({ key, value: first }))
  await store.write(writes, pointAt(1))
  return store
}

/** Writes 100 MB over the same rows, a quarter of them at a time. Returns those that were read wrongly. */
async function staleAfterRewriting(store: StateStore): Promise<readonly string[]> {
  const reader = store.reader()
  const latest = new Map<string, Buffer>()
  const stale = new Set<string>()
  for (let round = 0; round < 160; round++) {
    // A row that is left alone for a while is read from the tables, not from memory.
    const writes = keys
      .filter((_, at) => at % 4 === Math.floor(round / 40))
      .map((key) => ({ key, value: randomBytes(65_536) }))
    await store.write(writes, pointAt(2 + round))
    for (const { key, value } of writes) latest.set(key, value)
    for (const [key, value] of latest) if (!value.equals(reader.get(key) ?? first)) stale.add(key)
  }
  reader.close()
  return [...stale]
}

await t.test('while all records are read for a snapshot, readers get the latest', async (t) => {
  const store = await filled(join(t.testdir(), 'state'))
  const view = store.readAll()[Symbol.asyncIterator]()
  await view.next()
  t.same(await staleAfterRewriting(store), [])
  const rest: Uint8Array[] = []
  for await (const [, value] of { [Symbol.asyncIterator]: () => view }) rest.push(value)
  t.same(rest, Array(keys.length - 1).fill(first), 'and the view is as it was opened')
  await store.close()
})

await t.test('while the old state is still read, so do the readers of the new', async (t) => {
  const folder = t.testdir()
  const store = await filled(join(folder, 'state'))
  const old = store.reader()
  await store.clear()
  t.same(await staleAfterRewriting(store), [])
  t.same(new Set(keys.map((key) => String(old.get(key)))), new Set(['first']))
  old.close()
  await store.close()
  t.same(await readdir(folder), ['state'], 'and nothing of the old one is left')
})
