import fc from 'fast-check'
import t from 'tap'
import {
  JumpGuardedClock,
  type ClockJumpEvent,
} from '../../../../src/server/node/engine/jump-guarded-clock.js'
import type { ClockAnchor } from '../../../../src/server/storage/index.js'
import '../../../support/property-seed.js'

const second = 1000
const minute = 60 * second
const hour = 60 * minute
const day = 24 * hour
const year = 365 * day
const startMs = Date.UTC(2030, 0, 1)

/** A machine that has been up for a while when the node starts. */
class Machine {
  trueMs = startMs
  /** The wall clock is wrong by so much. */
  wrongMs = 0
  sleptMs = 0
  readonly news: ClockJumpEvent[] = []
  clock: JumpGuardedClock

  constructor(known: 'nothing' | 'the time') {
    this.clock = this.start(known === 'nothing' ? null : { uptimeMs: hour, timeMs: startMs })
  }

  /** Another process on the same boot. */
  start(known: ClockAnchor | null): JumpGuardedClock {
    const clocks = {
      wallMs: () => this.trueMs + this.wrongMs,
      monotonicMs: () => this.trueMs - startMs - this.sleptMs,
      uptimeMs: () => hour + this.trueMs - startMs,
      after: () => () => undefined,
    }
    this.clock = new JumpGuardedClock(clocks, { known, report: (news) => this.news.push(news) })
    return this.clock
  }

  pass(ms: number): void {
    const end = this.trueMs + ms
    while (this.trueMs < end) {
      this.trueMs = Math.min(end, this.trueMs + second)
      this.clock.sample()
    }
  }

  /** What is believed, as the difference to the true time. */
  get aheadMs(): number {
    return this.clock.wallMs() - this.trueMs
  }

  get told(): readonly string[] {
    return this.news.map(({ kind }) => kind)
  }
}

const jumps: readonly [string, number, number][] = [
  ['half a minute', 30 * second, 30 * second],
  ['five minutes', 5 * minute, 5 * minute],
  ['an hour', hour, hour],
  ['three days', 3 * day, hour],
  ['a year', year, hour],
]
for (const [name, jumpMs, lastsMs] of jumps) {
  await t.test(`${name} ahead: believed once it has lasted, not before`, (t) => {
    const machine = new Machine('the time')
    machine.pass(10 * second)
    machine.wrongMs = jumpMs
    machine.pass(lastsMs - second)
    t.equal(machine.aheadMs, 0)
    t.equal(machine.clock.facts().wallAheadMs, jumpMs)
    t.equal(machine.clock.facts().heldBackSince, startMs + 11 * second)
    machine.pass(3 * second)
    t.equal(machine.aheadMs, jumpMs)
    t.same(machine.clock.facts(), { wallAheadMs: 0, heldBackSince: null })
    t.same(machine.told, ['held back', 'accepted'])
    t.end()
  })

  await t.test(`${name} ahead for a moment: nothing has happened`, (t) => {
    const machine = new Machine('the time')
    for (let round = 0; round < 3; round += 1) {
      machine.wrongMs = jumpMs
      machine.pass(lastsMs / 2)
      t.equal(machine.aheadMs, 0)
      machine.wrongMs = 0
      machine.pass(2 * second)
      t.equal(machine.aheadMs, 0)
    }
    t.same(machine.told.slice(0, 3), ['held back', 'back to normal', 'held back'])
    t.end()
  })
}

await t.test('a few seconds are believed at once, and nobody is told', (t) => {
  const machine = new Machine('the time')
  machine.wrongMs = 9 * second
  t.equal(machine.aheadMs, 9 * second)
  machine.pass(minute)
  machine.wrongMs = 0
  t.equal(machine.aheadMs, 0)
  t.same(machine.told, [])
  t.end()
})

await t.test('a clock that goes back is followed at once, and on its return too', (t) => {
  const machine = new Machine('the time')
  machine.wrongMs = -day
  t.equal(machine.aheadMs, -day)
  machine.pass(10 * minute)
  machine.wrongMs = 0
  t.equal(machine.aheadMs, 0)
  t.same(machine.told, [])
  machine.wrongMs = -day
  machine.pass(2 * hour)
  machine.wrongMs = 0
  t.equal(machine.aheadMs, -day, 'after so long it was taken for right')
  machine.pass(hour + 2 * second)
  t.equal(machine.aheadMs, 0)
  t.end()
})

await t.test('nothing is known of this boot: the wall clock is believed', (t) => {
  const machine = new Machine('the time')
  machine.wrongMs = 3 * day
  machine.start(null)
  t.equal(machine.aheadMs, 3 * day)
  machine.wrongMs = 0
  t.equal(machine.aheadMs, 0, 'and followed when it is set right')
  t.end()
})

await t.test('a clock that is set soon after the machine was started is believed', (t) => {
  let wallMs = startMs
  let uptimeMs = 20 * second
  const clocks = { wallMs: () => wallMs, monotonicMs: () => uptimeMs, uptimeMs: () => uptimeMs }
  const options = { known: null, settlesWithinMs: 3 * minute }
  const clock = new JumpGuardedClock({ ...clocks, after: () => () => undefined }, options)
  const pass = (ms: number, jumpMs: number): void => {
    uptimeMs += ms
    wallMs += ms + jumpMs
    clock.sample()
  }
  pass(minute, 5 * hour)
  t.equal(clock.wallMs(), wallMs, 'the time service has come')
  pass(2 * minute, 5 * hour)
  t.equal(wallMs - clock.wallMs(), 5 * hour, 'later it is held back')
  t.end()
})

await t.test('a process that starts while the clock is ahead knows what was believed', (t) => {
  const machine = new Machine('nothing')
  machine.pass(minute)
  const known = machine.clock.anchor()
  machine.wrongMs = 3 * day
  for (let life = 0; life < 5; life += 1) {
    machine.trueMs += 10 * minute
    machine.start(known)
    t.equal(machine.aheadMs, 0)
    machine.pass(10 * minute)
    t.equal(machine.aheadMs, 0)
  }
  t.end()
})

await t.test('a machine that slept has its time at once', (t) => {
  const machine = new Machine('the time')
  machine.pass(minute)
  machine.trueMs += 8 * hour
  machine.sleptMs += 8 * hour
  t.equal(machine.aheadMs, 0)
  t.same(machine.told, [])
  t.end()
})

await t.test('a process that stood still has not seen a jump last', (t) => {
  const machine = new Machine('the time')
  machine.wrongMs = day
  machine.pass(10 * second)
  machine.trueMs += 5 * hour
  machine.clock.sample()
  t.equal(machine.aheadMs, 0)
  t.end()
})

await t.test('what a majority attests is believed, no further than the own wall clock', (t) => {
  const machine = new Machine('the time')
  const attested = (ms: number): void => {
    machine.clock.attested(machine.trueMs + ms)
  }
  attested(day)
  t.equal(machine.aheadMs, 0, 'a clock that is not held back needs nobody')
  machine.wrongMs = 3 * day
  machine.pass(second)
  attested(4 * day)
  t.equal(machine.aheadMs, 0)
  attested(-day)
  t.equal(machine.aheadMs, 0)
  attested(2 * day)
  t.equal(machine.aheadMs, 2 * day)
  attested(3 * day)
  t.equal(machine.aheadMs, 3 * day)
  t.same(machine.told, ['held back', 'accepted'])
  t.end()
})

const anyClock = fc.array(
  fc.record({
    wrongMs: fc.oneof(
      fc.constant(0),
      fc.integer({ min: -year, max: year }),
      fc.integer({ min: -2 * minute, max: 2 * minute }),
    ),
    lastsMs: fc.integer({ min: 0, max: 10 * minute }),
    restarts: fc.boolean(),
  }),
  { maxLength: 12 },
)

await t.test(
  'in an hour, time is ahead by no more than the clock was wrong for, and a little',
  (t) => {
    fc.assert(
      fc.property(anyClock, (phases) => {
        const machine = new Machine('the time')
        let wrongForMs = 0
        for (const { wrongMs, lastsMs, restarts } of phases) {
          machine.wrongMs = wrongMs
          if (restarts) machine.start(machine.clock.anchor())
          if (wrongMs !== 0) wrongForMs += lastsMs
          if (wrongForMs > 50 * minute) return
          machine.pass(lastsMs)
          const { aheadMs } = machine
          if (aheadMs > Math.max(0, wrongMs)) throw new Error('ahead of the wall clock')
          if (aheadMs > wrongForMs + 11 * second) throw new Error(`ahead by ${aheadMs}`)
        }
      }),
      { numRuns: 200 },
    )
    t.end()
  },
)

await t.test('a clock that stays right is believed in the end, whatever was before', (t) => {
  fc.assert(
    fc.property(anyClock, (phases) => {
      const machine = new Machine('the time')
      for (const { wrongMs, lastsMs } of phases) {
        machine.wrongMs = wrongMs
        machine.pass(lastsMs)
      }
      machine.wrongMs = 0
      machine.pass(2 * hour + minute)
      if (machine.aheadMs !== 0) throw new Error(`off by ${machine.aheadMs}`)
    }),
    { numRuns: 50 },
  )
  t.end()
})
