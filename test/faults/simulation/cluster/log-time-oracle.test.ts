/** The bound on log time, held against the real clock of a node around a boot. */
import t from 'tap'
import {
  JumpGuardedClock,
  patienceMsDefault,
} from '../../../../src/server/node/engine/jump-guarded-clock.js'
import { Schedule } from '../schedule.js'
import { LogTimeOracle } from './log-time-oracle.js'
import { MachineClock } from './machine-clock.js'

const minuteMs = 60_000
const tooFar = { message: /^log time is never ahead of what a majority may believe/ }

/** The only voter, just after a power cut. */
function rebooted() {
  const schedule = new Schedule()
  const clock = new MachineClock(schedule, 1, 0, patienceMsDefault)
  const oracle = new LogTimeOracle(() => [{ id: 'n1', clock }])
  clock.boot()
  const start = (): JumpGuardedClock => {
    const clocks = {
      monotonicMs: () => clock.monotonicMs(),
      wallMs: () => clock.wallMs(),
      uptimeMs: () => clock.uptimeMs(),
      after: () => () => undefined,
    }
    const believed = new JumpGuardedClock(clocks, { known: clock.recall() })
    clock.remember(believed.anchor())
    return believed
  }
  const tickTo = (afterMs: number): void => {
    oracle.applied({ name: 'n1', index: 1, beforeMs: 0, afterMs, isSetBack: false }, ['n1'])
  }
  return { schedule, clock, start, tickTo }
}

await t.test('a jump between the boot and the start of the node is accepted', async (t) => {
  const { schedule, clock, start, tickTo } = rebooted()
  schedule.nowMs += 2_000
  clock.set(5 * minuteMs)
  const believed = start()
  t.equal(believed.wallMs(), clock.wallMs(), 'the node has nothing to compare it with')
  t.doesNotThrow(() => tickTo(believed.wallMs()))

  clock.set(60 * minuteMs)
  t.doesNotThrow(() => tickTo(believed.wallMs()))
  t.throws(() => tickTo(clock.wallMs()), tooFar, 'that excuses no later jump')
})

await t.test('a clock that is corrected before the node starts excuses nothing', async (t) => {
  const { clock, start, tickTo } = rebooted()
  clock.set(5 * minuteMs)
  clock.boot()
  const wrongMs = clock.wallMs()
  clock.set(0)
  start()
  t.throws(() => tickTo(wrongMs), tooFar)
})

await t.test('a jump between two processes of one boot is not accepted', async (t) => {
  const { clock, start, tickTo } = rebooted()
  start()
  clock.set(5 * minuteMs)
  const believed = start()
  t.doesNotThrow(() => tickTo(believed.wallMs()))
  t.throws(() => tickTo(clock.wallMs()), tooFar)
})
