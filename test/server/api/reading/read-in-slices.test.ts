import { EventEmitter } from 'node:events'
import { setImmediate as nextIteration } from 'node:timers/promises'
import t from 'tap'
import type { Steps } from '../../../../src/base/steps.js'
import { afterEachIteration, arrivals } from '../../../../src/base/time-slices.js'
import { LargeAnswers } from '../../../../src/server/api/reading/large-answers.js'
import {
  heavyReadsMax,
  largeAnswersMax,
} from '../../../../src/server/api/reading/read-in-slices.js'
import {
  readFewAtOnce,
  readInSlices,
  type AnsweredCaller,
} from '../../../../src/server/api/reading/index.js'

const mebibyte = 1024 * 1024

let callers = 0

class TestCaller extends EventEmitter implements AnsweredCaller {
  readonly peer = `host-${callers++}:1`
  #isOver = false
  isOver = (): boolean => this.#isOver
  whenOver = (then: () => void): void => void this.once('over', then)
  disconnect = (): void => {
    this.#isOver = true
    this.emit('over')
  }
}

/** Each read is of the next revision. */
function source() {
  const asked: string[] = []
  const read = <T>(consistency: string, query: (reads: null) => T) =>
    Promise.resolve().then(() => ({ value: query(null), revision: asked.push(consistency) }))
  return { asked, read }
}

await t.test('each mebibyte has a turn of its own, and the leader is asked once', async (t) => {
  const node = source()
  const caller = new TestCaller()
  const done = await readInSlices(node, { consistency: 'linearizable', caller }, function* () {
    yield mebibyte
    yield mebibyte
    return 'all'
  })
  caller.disconnect()
  t.match(done, { value: 'all', firstRevision: 1, revision: 3 })
  t.strictSame(node.asked, ['linearizable', 'local', 'local'])
})

await t.test('nothing more is read for a caller that has gone', async (t) => {
  const caller = new TestCaller()
  let steps = 0
  const reading = readInSlices(source(), { consistency: 'local', caller }, function* () {
    while (steps < 100) {
      if (++steps === 3) caller.disconnect()
      yield mebibyte
    }
  })
  await t.rejects(reading, { code: 'CANCELLED' })
  t.equal(steps, 3)
})

await t.test('only a few heavy reads run at a time, and one that fails makes room', async (t) => {
  const node = source()
  const running = { now: 0, most: 0 }
  const reads = Array.from({ length: 20 }, (_, n) =>
    readFewAtOnce(node, { consistency: 'linearizable', caller: new TestCaller() }, function* () {
      running.most = Math.max(running.most, ++running.now)
      // So many steps take more than one turn.
      for (let step = 0; step < 10_000; step++) yield 0
      running.now -= 1
      if (n % 2 === 0) throw new Error('It fails.')
    }),
  )
  const ended = await Promise.allSettled(reads)
  t.equal(ended.filter(({ status }) => status === 'fulfilled').length, 10)
  t.equal(running.most, heavyReadsMax)
  t.equal(node.asked.filter((how) => how === 'linearizable').length, 20)
})

await t.test('large answers wait until others are taken; small ones do not', async (t) => {
  const read = (caller: AnsweredCaller, bytes: number) =>
    readInSlices(source(), { consistency: 'local', caller }, function* (): Steps<void> {
      yield bytes
    })
  const slow = Array.from({ length: largeAnswersMax }, () => new TestCaller())
  await Promise.all(slow.map((caller) => read(caller, mebibyte)))
  const late = new TestCaller()
  let isAnswered = false
  const waiting = read(late, mebibyte).then(() => (isAnswered = true))
  await read(new TestCaller(), 1000)
  for (let turn = 0; turn < 10; turn++) await nextIteration()
  t.notOk(isAnswered)
  slow[0]?.disconnect()
  t.ok(await waiting)
  for (const caller of [late, ...slow]) caller.disconnect()
})

await t.test('a caller that does not take its answer makes room for one that waits', async (t) => {
  const answers = new LargeAnswers({ total: 1, perHost: 1, perConnection: 1, stallMs: 1 })
  const stalled = new TestCaller()
  t.ok(answers.take(stalled.peer))
  answers.leaveWhenSent(stalled)
  const waiting = answers.wait('other:1')
  while (!stalled.isOver()) await nextIteration()
  await waiting
  t.notOk(answers.take('third:1'), 'its place was given once')
})

await t.test('a connection and a host get only their share of the slots', async (t) => {
  const answers = new LargeAnswers({ total: 4, perHost: 3, perConnection: 2, stallMs: 1 })
  const peers = ['a:1', 'a:1', 'a:1', 'a:2', 'a:3', 'b:1', 'c:1']
  t.strictSame(
    peers.map((peer) => answers.take(peer)),
    [true, true, false, true, false, true, false],
  )
})

await t.test(
  'waiting connections take turns, however much one of them has asked for',
  async (t) => {
    const answers = new LargeAnswers({ total: 1, perHost: 1, perConnection: 1, stallMs: 1 })
    const served: string[] = []
    await Promise.all(
      ['a:1', 'a:1', 'a:1', 'a:1', 'b:1', 'c:1'].map(async (peer) => {
        await answers.wait(peer)
        served.push(peer)
        answers.leave(peer)
      }),
    )
    t.strictSame(served, ['a:1', 'a:1', 'b:1', 'c:1', 'a:1', 'a:1'])
  },
)

await t.test('reads that arrive together do not all begin in one turn', async (t) => {
  let turn = 0
  t.teardown(afterEachIteration(() => (turn += 1)))
  const reads = Array.from({ length: 20 }, async () => {
    const how = { consistency: 'local', caller: new TestCaller() } as const
    const { value } = await readInSlices(source(), how, function* () {
      const began = turn
      arrivals.reads.isSpent(mebibyte)
      yield 0
      return began
    })
    return value
  })
  t.ok(new Set(await Promise.all(reads)).size >= reads.length / 2)
})
