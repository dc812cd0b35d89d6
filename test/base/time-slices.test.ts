import { setImmediate as settled } from 'node:timers/promises'
import t from 'tap'
import { atOnce, type Steps } from '../../src/base/steps.js'
import { TimeSlices } from '../../src/base/time-slices.js'

/** An event loop that is turned by hand, with a clock that only work moves. */
function loop() {
  const deferred: (() => void)[] = []
  const state = { nowMs: 0, turn: 0 }
  const timeSlices = new TimeSlices(
    (callback) => deferred.push(callback),
    () => state.nowMs,
  )
  const done: { readonly name: string; readonly turn: number }[] = []
  function* work(name: string, count: number, { ms = 0, bytes = 0 }): Steps<string> {
    for (let step = 0; step < count; step += 1) {
      state.nowMs += ms
      done.push({ name, turn: state.turn })
      yield bytes
    }
    return name
  }
  async function drain(): Promise<void> {
    while (deferred.length > 0) {
      state.turn += 1
      for (const callback of deferred.splice(0)) {
        callback()
        await settled()
      }
    }
  }
  const mostInOneTurn = (): number => {
    const counts = new Map<number, number>()
    for (const { turn } of done) counts.set(turn, (counts.get(turn) ?? 0) + 1)
    return Math.max(...counts.values())
  }
  return { timeSlices, work, drain, done, mostInOneTurn }
}

for (const [bound, count, cost, most] of [
  ['time', 50, { ms: 1 }, 5],
  ['bytes', 50, { bytes: 300_000 }, 4],
  ['the number of steps, where no time passes', 10_000, {}, 4095],
] as const) {
  await t.test(`a turn is bounded by ${bound}`, async (t) => {
    const { timeSlices, work, drain, done, mostInOneTurn } = loop()
    const result = timeSlices.run(work('one', count, cost))
    await drain()
    t.equal(await result, 'one')
    t.equal(done.length, count)
    t.equal(mostInOneTurn(), most)
  })
}

await t.test('many long jobs together make no longer turn than one, and take turns', async (t) => {
  const { timeSlices, work, drain, done, mostInOneTurn } = loop()
  const names = Array.from({ length: 20 }, (_, at) => `job ${at}`)
  const results = Promise.all(names.map((name) => timeSlices.run(work(name, 10, { ms: 1 }))))
  await drain()
  t.same(await results, names)
  t.equal(mostInOneTurn(), 5)
  const firstHalf = done.slice(0, done.length / 2 + 5)
  t.same(new Set(firstHalf.map(({ name }) => name)), new Set(names))
})

await t.test('short jobs that waited share one turn', async (t) => {
  const { timeSlices, work, drain, done } = loop()
  timeSlices.isSpent(Infinity)
  const results = Promise.all(['a', 'b', 'c'].map((name) => timeSlices.run(work(name, 1, {}))))
  t.same(done, [])
  await drain()
  await results
  t.same(
    done.map(({ turn }) => turn),
    [1, 1, 1],
  )
})

await t.test('short work does not wait, and the same steps can be taken at once', async (t) => {
  const { timeSlices, work } = loop()
  t.equal(await timeSlices.run(work('short', 3, { ms: 1 })), 'short')
  t.equal(atOnce(work('long', 100, { ms: 1 })), 'long')
})

await t.test('work that spends every turn before the waiters does not starve them', async (t) => {
  const deferred: (() => void)[] = []
  const shared = new TimeSlices(
    (callback) => deferred.push(callback),
    () => 0,
  )
  const mebibyte = 1024 * 1024
  let woken = 0
  for (let waiter = 0; waiter < 3; waiter++) {
    void shared.next().then(() => {
      woken += 1
      shared.isSpent(mebibyte)
    })
  }
  for (let turn = 1; turn <= 3; turn++) {
    shared.isSpent(mebibyte)
    for (const callback of deferred.splice(0)) {
      callback()
      await Promise.resolve()
    }
    t.equal(woken, turn)
  }
})
