import t, { type Test } from 'tap'
import { CountersignError } from '../../../../src/base/errors.js'
import type { Clock } from '../../../../src/server/node/ports/index.js'
import { Scrub } from '../../../../src/server/node/recovery/scrub.js'
import { logIndex, type LogIndex } from '../../../../src/core/raft/index.js'
import { MemorySnapshotDisk } from '../../../support/memory-stores.js'

const hourMs = 3_600_000

/** Timers that the test lets go off. */
class StepClock implements Clock {
  waiting: { readonly ms: number; readonly callback: () => void }[] = []

  monotonicMs = (): number => 0
  wallMs = (): number => 0

  after(ms: number, callback: () => void): () => void {
    const timer = { ms, callback }
    this.waiting.push(timer)
    return () => {
      this.waiting = this.waiting.filter((other) => other !== timer)
    }
  }

  next(): number {
    const timer = this.waiting.shift()
    timer?.callback()
    return timer?.ms ?? -1
  }

  async untilWaiting(): Promise<void> {
    while (this.waiting.length === 0) await new Promise((resolve) => setImmediate(resolve))
  }
}

interface Setup {
  readonly clock: StepClock
  readonly scrub: Scrub
  readonly asked: number[]
  readonly failures: unknown[]
  /** What was logged as an error, and that leaves were lost. */
  readonly said: string[]
  readonly read: string[]
}

async function setup(
  t: Test,
  options: {
    readonly everyHours?: number
    readonly isUnchecked?: boolean
    /** If not set, the check after the start is over, and has found nothing. */
    readonly isAtStart?: boolean
    readonly records?: () => Iterable<void>
    readonly verify?: (first: LogIndex) => Promise<LogIndex | null>
    readonly leaves?: (rest: () => Promise<void>) => Promise<CountersignError | null>
  },
): Promise<Setup> {
  const clock = new StepClock()
  const said: string[] = []
  const read: string[] = []
  const asked: number[] = []
  const failures: unknown[] = []
  const verify = options.verify ?? (() => Promise.resolve(null))
  let leaves = options.isAtStart === true ? options.leaves : undefined
  const scrub = new Scrub({
    snapshotStore: await new MemorySnapshotDisk('c1'.repeat(32)).open(),
    stateStore: { verify: () => Promise.resolve(void read.push('tables')) },
    machine: { verifyStored: options.records ?? (() => []) },
    isUnchecked: options.isUnchecked ?? false,
    logStore: {
      verify: (first) => {
        asked.push(first)
        return verify(first)
      },
    },
    auditLog: { verify: (rest) => leaves?.(rest) ?? Promise.resolve(null) },
    leavesLost: () => said.push('lost'),
    clock,
    everyHours: options.everyHours ?? 2,
    log: { info: () => undefined, error: () => said.push('error') },
    failed: (thrown) => failures.push(thrown),
  })
  t.teardown(() => scrub.stop())
  scrub.start()
  if (options.isAtStart !== true && options.everyHours !== 0) {
    clock.next()
    await clock.untilWaiting()
    leaves = options.leaves
  }
  return { clock, scrub, asked, failures, said, read }
}

await t.test('the log is read in portions with pauses, and again after the hours', async (t) => {
  const { clock, asked, failures } = await setup(t, {
    verify: (first) => Promise.resolve(first < 129 ? logIndex(first + 64) : null),
  })
  t.equal(clock.next(), 2 * hourMs)
  for (let pause = 0; pause < 2; pause += 1) {
    await clock.untilWaiting()
    t.ok(clock.next() < 1000, 'a pause')
  }
  await clock.untilWaiting()
  t.strictSame(asked, [1, 65, 129])
  t.equal(clock.waiting[0]?.ms, 2 * hourMs, 'the next time')
  t.strictSame(failures, [])
})

await t.test('what a start left unread is read soon, also where the scrub is off', async (t) => {
  const { clock, read, asked } = await setup(t, { everyHours: 0, isUnchecked: true })
  t.ok(clock.next() <= 60_000)
  await new Promise((resolve) => setImmediate(resolve))
  t.strictSame([read, asked, clock.waiting], [['tables'], [], []])
})

await t.test(
  'the records of the state are read with pauses, and damage ends the node',
  async (t) => {
    const damage = new CountersignError('STORE_DAMAGED', 'a record is not what was written')
    const { clock, failures } = await setup(t, {
      *records() {
        for (let record = 0; record < 200; record += 1) yield
        throw damage
      },
    })
    clock.next()
    await clock.untilWaiting()
    t.ok(clock.next() < 1000, 'a pause')
    await new Promise((resolve) => setImmediate(resolve))
    t.strictSame(failures, [damage])
  },
)

await t.test('damage is reported once, and ends the scrub', async (t) => {
  const damage = new CountersignError('STORE_DAMAGED', 'entry 7 does not fit its digest')
  const { clock, scrub, failures } = await setup(t, { verify: () => Promise.reject(damage) })
  clock.next()
  await scrub.stop()
  t.strictSame(failures, [])
  const again = await setup(t, { verify: () => Promise.reject(damage) })
  again.clock.next()
  while (again.failures.length === 0) await new Promise((resolve) => setImmediate(resolve))
  t.strictSame(again.failures, [damage])
  t.equal(again.clock.waiting.length, 0)
})

await t.test('damaged leaves are told, and the node goes on', async (t) => {
  const damage = new CountersignError('TILES_DAMAGED', 'an entry does not give its hash')
  const { clock, failures, said } = await setup(t, {
    leaves: async (rest) => {
      await rest()
      return damage
    },
  })
  clock.next()
  await clock.untilWaiting()
  t.ok(clock.next() < 1000, 'a pause')
  await clock.untilWaiting()
  t.strictSame(said, ['error', 'lost'])
  t.equal(clock.waiting[0]?.ms, 2 * hourMs, 'the next time')
  t.strictSame(failures, [])
})

await t.test('the leaves are read soon after a start, and nothing else', async (t) => {
  const damage = new CountersignError('TILES_DAMAGED', 'a tile does not match the hash above it')
  const { clock, said, read, asked } = await setup(t, {
    isAtStart: true,
    leaves: () => Promise.resolve(damage),
  })
  t.ok(clock.next() <= 60_000)
  await clock.untilWaiting()
  t.strictSame([said, read, asked], [['error', 'lost'], [], []])
  t.equal(clock.waiting[0]?.ms, 2 * hourMs, 'the next time')
})

await t.test('zero hours: never; and a stop does not wait for the pause', async (t) => {
  const never = await setup(t, { everyHours: 0 })
  t.equal(never.clock.waiting.length, 0)
  const { clock, scrub, asked } = await setup(t, { verify: () => Promise.resolve(logIndex(2)) })
  clock.next()
  await clock.untilWaiting()
  await scrub.stop()
  t.strictSame(asked, [1])
})

await t.test('damage that somebody else has read begins a scrub at once', async (t) => {
  for (const everyHours of [2, 0]) {
    const { scrub, asked } = await setup(t, { everyHours })
    scrub.now()
    scrub.now()
    while (asked.length === 0) await new Promise((resolve) => setImmediate(resolve))
    t.strictSame(asked, [1], 'one at a time')
  }
})
