import t from 'tap'
import { caches, type Cache } from '../../src/base/caches.js'

const a = {}
const b = {}
const c = {}
const kinds: Readonly<Record<string, () => Cache<object, number>>> = {
  byObject: () => caches.byObject(),
  recent: () => caches.recent(2),
  bounded: () => caches.bounded(2),
  untilDeleted: () => caches.untilDeleted(),
}

for (const [kind, make] of Object.entries(kinds)) {
  await t.test(`${kind} misses while the caches are off, and is current afterwards`, async (t) => {
    const cache = make()
    t.strictSame([cache.of(a, () => 1), cache.of(a, () => 2), cache.of(b, () => 3)], [1, 1, 3])
    caches.whileOff(() => {
      t.equal(cache.get(a), undefined)
      t.strictSame([cache.of(a, () => 4), cache.of(a, () => 5)], [4, 5])
      cache.delete(b)
    })
    t.strictSame([cache.get(a), cache.get(b)], [5, undefined])
  })
}

await t.test('a recent cache drops the value that was used longest ago', async (t) => {
  const cache = caches.recent<object, number>(2)
  cache.set(a, 1)
  cache.set(b, 2)
  cache.get(a)
  cache.set(c, 3)
  t.strictSame([cache.get(a), cache.get(b), cache.get(c)], [1, undefined, 3])
})

await t.test('a bounded cache starts again when the sizes of its values fill it', async (t) => {
  const cache = caches.bounded<object, number>(10, (size) => size)
  for (const size of [9, 9, 9]) cache.set(a, size)
  cache.set(b, 1)
  t.strictSame([cache.get(a), cache.get(b)], [9, 1], 'a replaced value no longer counts')
  cache.set(c, 1)
  t.strictSame([cache.get(a), cache.get(b), cache.get(c)], [undefined, undefined, 1])
})

await t.test('a result is remembered for its object alone, unless it was an error', async (t) => {
  let calls = 0
  const once = caches.memoize((_input: object): undefined => {
    calls += 1
    if (calls === 1) throw new Error('not now')
  })
  t.throws(() => once(a))
  for (const each of [a, a, b]) once(each)
  t.equal(calls, 3)
  caches.whileOff(() => once(a))
  t.equal(calls, 4)
})

await t.test('a lazy constant is computed once, or each time without caches', async (t) => {
  let calls = 0
  const constant = caches.lazy(() => (calls += 1))
  t.strictSame([constant(), constant(), caches.whileOff(constant), constant()], [1, 1, 2, 1])
})

await t.test('the caches are on again after an error', async (t) => {
  const fail = (): never => {
    throw new Error('failed')
  }
  t.throws(() => caches.whileOff(fail))
  t.ok(caches.isOn)
})
