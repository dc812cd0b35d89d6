/** The contract suite that every state store must pass. */
import type { Test } from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import type { StateReader, StateStore } from '../../../src/server/storage/index.js'

export interface StateDisk {
  open(): Promise<StateStore>
}

export type StateCase = readonly [name: string, run: (t: Test, disk: StateDisk) => Promise<void>]

const digest = (fill: number): string => Buffer.alloc(32, fill).toString('hex')
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)

export const stateStoreCases: readonly StateCase[] = [
  [
    'an empty store has no applied point and no record',
    async (t, disk) => {
      const store = await disk.open()
      t.equal(await store.readApplied(), null)
      t.same(await all(store), [])
      await store.close()
    },
  ],
  [
    'records and applied point come back together',
    async (t, disk) => {
      const store = await disk.open()
      await store.write([{ key: 'a', value: bytes('1') }], { index: 1, term: 1, digest: digest(1) })
      await store.write(
        [
          { key: 'a', value: bytes('2') },
          { key: 'b', value: bytes('') },
        ],
        { index: 5, term: 2, digest: digest(2) },
      )
      await store.close()
      const again = await disk.open()
      t.same(await again.readApplied(), { index: 5, term: 2, digest: digest(2) })
      t.same(await all(again), [
        ['a', '2'],
        ['b', ''],
      ])
      await again.close()
    },
  ],
  [
    'null deletes, and an apply without writes still moves the applied point',
    async (t, disk) => {
      const store = await disk.open()
      await store.write([{ key: 'a', value: bytes('1') }], { index: 1, term: 1, digest: digest(1) })
      await store.write([{ key: 'a', value: null }], { index: 2, term: 1, digest: digest(0) })
      await store.write([], { index: 3, term: 1, digest: digest(0) })
      t.same(await all(store), [])
      t.same(await store.readApplied(), { index: 3, term: 1, digest: digest(0) })
      await store.close()
    },
  ],
  [
    'records come by key in code-unit order, whatever the key',
    async (t, disk) => {
      const keys = ['/b', '/a/long', '/a', '\uffff', '\ud83d\ude00', '/a\u0000', 'é', '']
      const store = await disk.open()
      await store.write(
        keys.map((key) => ({ key, value: bytes(key) })),
        { index: 1, term: 1, digest: digest(1) },
      )
      t.same(
        (await all(store)).map(([key]) => key),
        [...keys].sort((a, b) => (a < b ? -1 : 1)),
      )
      await store.close()
    },
  ],
  [
    'clear throws everything away and the store goes on',
    async (t, disk) => {
      const store = await disk.open()
      await store.write([{ key: 'a', value: bytes('1') }], { index: 1, term: 1, digest: digest(1) })
      await store.clear()
      t.equal(await store.readApplied(), null)
      t.same(await all(store), [])
      await store.write([{ key: 'c', value: bytes('3') }], { index: 1, term: 1, digest: digest(3) })
      t.same(await all(store), [['c', '3']])
      await store.close()
    },
  ],
  [
    'a reader sees each write; derived data is no record',
    async (t, disk) => {
      const store = await disk.open()
      const reader = store.reader()
      await fill(store)
      await store.write(
        [
          { key: '~d', value: bytes('2') },
          { key: 'b', value: null },
        ],
        at(4),
      )
      t.same(read(reader, ['a', 'b', 'c', '~d']), ['1', undefined, undefined, '2'])
      t.same(await all(store), [['a', '1']])
      await store.close()
    },
  ],
  [
    'a reader keeps what was there when the store is cleared and filled again',
    async (t, disk) => {
      const store = await disk.open()
      const before = store.reader()
      await fill(store)
      await store.write([{ key: '~d', value: bytes('1') }], at(4))
      await store.settle(4)
      await store.clear()
      t.equal(await store.readApplied(), null)
      const after = store.reader()
      await store.write(
        [
          { key: 'a', value: bytes('2') },
          { key: 'c', value: bytes('2') },
        ],
        at(9),
      )
      t.same(read(before, ['a', 'b', 'c', '~d']), ['1', '1', undefined, '1'])
      t.same(read(after, ['a', 'b', 'c', '~d']), ['2', undefined, '2', undefined])
      t.notOk(await store.isWhole())
      before.close()
      await store.close()
    },
  ],
  [
    'it is whole once it is settled, over later writes and after reopening',
    async (t, disk) => {
      const store = await disk.open()
      await fill(store)
      t.notOk(await store.isWhole(), 'nothing is settled')
      await store.settle(3)
      t.ok(await store.isWhole())
      await store.write([], at(5))
      await store.write([], at(9))
      await store.close()
      const again = await disk.open()
      t.ok(await again.isWhole())
      await again.write([], at(10))
      await again.settle(9)
      t.ok(await again.isWhole())
      await again.clear()
      await fill(again)
      t.notOk(await again.isWhole(), 'what was settled is thrown away')
      await again.close()
    },
  ],
  [
    'distrust outlives the process, and ends when the store is settled behind a new reader',
    async (t, disk) => {
      const store = await disk.open()
      await fill(store)
      store.distrust(new CountersignError('STORE_DAMAGED', 'A record is wrong.'))
      await store.settle(3)
      t.notOk(await store.isWhole(), 'a snapshot that was under way proves nothing')
      await store.close()
      const again = await disk.open()
      t.notOk(await again.isWhole())
      again.reader().close()
      await again.settle(3)
      t.ok(await again.isWhole())
      await again.close()
    },
  ],
]

const at = (index: number) => ({ index, term: 1, digest: digest(index) })

function read(reader: StateReader, keys: readonly string[]): readonly (string | undefined)[] {
  return keys.map((key) => reader.get(key)).map((value) => value && Buffer.from(value).toString())
}

/** Fills the store as a restore does: in two writes with the same applied point. */
async function fill(store: StateStore): Promise<void> {
  const applied = { index: 3, term: 1, digest: digest(1) }
  await store.write([{ key: 'a', value: bytes('1') }], applied)
  await store.write([{ key: 'b', value: bytes('1') }], applied)
}

async function all(store: StateStore): Promise<readonly (readonly [string, string])[]> {
  const found: (readonly [string, string])[] = []
  for await (const [key, value] of store.readAll()) {
    found.push([key, new TextDecoder().decode(value)])
  }
  return found
}
