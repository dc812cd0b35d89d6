/** The record index against a plain map, with pages of a few keys and hardly any cache. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import t from 'tap'
import {
  RecordIndex,
  type RecordIndexTop,
} from '../../../../src/core/state-machine/state/record-index.js'
import {
  RecordReader,
  type Unsaved,
} from '../../../../src/core/state-machine/state/record-reader.js'
import { casesOf } from '../../../support/property-seed.js'

class Pages {
  readonly stored = new Map<string, Uint8Array>()
  reads = 0

  open(top: RecordIndexTop | null): RecordIndex {
    const get = (key: string) => (this.reads++, this.stored.get(key))
    const recordReader = new RecordReader(
      { get, damaged: () => undefined, close: () => undefined },
      0,
    )
    return new RecordIndex(recordReader, top, 4)
  }

  write({ writes, saved }: Unsaved): void {
    for (const { key, value } of writes) {
      if (value === null) this.stored.delete(key)
      else this.stored.set(key, value)
    }
    saved()
  }
}

const key = fc.string({ unit: fc.constantFrom('a', 'b', 'c'), maxLength: 4 })
const what = fc.constantFrom('set', 'set', 'set', 'set', 'delete', 'clear', 'take', 'write', 'open')

await t.test('it holds what a map holds, in order, whenever it is saved or opened', (t) => {
  const steps = fc.array(fc.tuple(what, key, key), { maxLength: 200, size: 'max' })
  fc.assert(
    fc.property(steps, (all) => {
      const pages = new Pages()
      const model = new Map<string, string>()
      const onTheirWay: Unsaved[] = []
      let recordIndex = pages.open(null)
      for (const [what, key, other] of all) {
        if (what === 'set') {
          recordIndex.set(key, other)
          model.set(key, other)
        } else if (what === 'delete' || (what === 'clear' && key.length > 0)) {
          const gone = what === 'delete' ? [{ key }] : recordIndex.ascending(key.slice(0, 2))
          for (const each of gone) {
            recordIndex.delete(each.key)
            model.delete(each.key)
          }
        }
        if (what === 'take' || what === 'open') onTheirWay.push(recordIndex.unsaved())
        if (what === 'write' || what === 'open')
          for (const one of onTheirWay.splice(0)) pages.write(one)
        if (what === 'open') recordIndex = pages.open(recordIndex.top)

        const prefix = key.slice(0, key.length % 3)
        const listed = [...model]
          .filter(([each]) => each.startsWith(prefix))
          .sort(([a], [b]) => (a < b ? -1 : 1))
          .map(([key, value]) => ({ key, value }))
        assert.equal(recordIndex.get(other), model.get(other))
        assert.deepEqual(recordIndex.first(prefix), listed)
        assert.deepEqual(recordIndex.last(prefix, 3), listed.slice(-3).reverse())
        assert.deepEqual(
          [...recordIndex.ascending(prefix, other)],
          listed.filter(({ key }) => key >= other),
        )
        assert.deepEqual(
          [...recordIndex.descending(prefix, other)],
          listed.filter(({ key }) => key < other).reverse(),
        )
      }
    }),
    { numRuns: casesOf(90) },
  )
  t.end()
})

function filled(): { pages: Pages; recordIndex: RecordIndex; keys: readonly string[] } {
  const pages = new Pages()
  const recordIndex = pages.open(null)
  const keys = Array.from({ length: 500 }, (_, n) => String((n * 7919) % 1000))
  for (const each of keys) recordIndex.set(each, 'first')
  pages.write(recordIndex.unsaved())
  return { pages, recordIndex, keys }
}

await t.test('a lookup reads one way down, a change writes one, and empty pages go', (t) => {
  const { pages, recordIndex: before, keys } = filled()
  pages.reads = 0
  const recordIndex = pages.open(before.top)
  t.equal(recordIndex.get('0'), 'first')
  const depth = pages.reads
  t.ok(depth < 8 && pages.stored.size > 150)
  recordIndex.set('0', 'second')
  const one = recordIndex.unsaved()
  t.equal(one.writes.length, depth)
  pages.write(one)
  for (const each of keys) recordIndex.delete(each)
  pages.write(recordIndex.unsaved())
  t.equal(pages.stored.size, 1)
  t.end()
})

await t.test('an older version of a page is damage', (t) => {
  const { pages, recordIndex } = filled()
  const older = new Map(pages.stored)
  recordIndex.set('0', 'second')
  const changed = recordIndex.unsaved()
  for (const { key } of changed.writes) {
    pages.write(changed)
    pages.stored.set(key, older.get(key)!)
    t.throws(() => pages.open(recordIndex.top).get('0'), { code: 'STORE_DAMAGED' }, key)
  }
  t.end()
})
