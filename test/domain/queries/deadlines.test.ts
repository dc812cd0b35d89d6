/** The moments for which a Tick is written: all at which time alters something, and no others. */
import t from 'tap'
import { startRollout, stagedHarness } from '../../support/state-machine/staged-changes.js'
import {
  StateMachineHarness,
  day,
  hour,
  json,
  minute,
  monday,
  person,
  signerOf,
} from '../../support/state-machine/harness.js'

/** Follows the deadlines as a leader does, and gives those that come within this time. */
function ticksWithin(harness: StateMachineHarness, ms: number): readonly number[] {
  const end = harness.now + ms
  const times: number[] = []
  for (;;) {
    const { next } = harness.machine.timedPending()
    if (next === undefined || next > end) return times
    times.push(next)
    harness.tickTo(next)
  }
}

await t.test('an open change needs no Tick before it expires', (t) => {
  const harness = new StateMachineHarness()
  const { changeId } = harness.propose({ by: 'alice' })
  harness.tick(minute)
  t.same(ticksWithin(harness, 30 * day), [monday + minute + 72 * hour])
  t.equal(harness.state(changeId), 'EXPIRED')
  t.end()
})

await t.test('a rollout needs one for each stage', (t) => {
  const harness = stagedHarness()
  startRollout(harness)
  harness.tick()
  const from = harness.now
  t.same(ticksWithin(harness, day), [from + 5 * minute, from + 15 * minute])
  t.end()
})

await t.test('a window that opens or closes over an open change needs one', (t) => {
  const windows = [{ days: ['mon' as const], from: '14h', to: '16h' }]
  const harness = new StateMachineHarness({ prod: { windows } })
  harness.propose({ by: 'alice' })
  harness.tick()
  const midnight = monday - (monday % day)
  t.same(ticksWithin(harness, day), [midnight + 14 * hour, midnight + 16 * hour])
  t.end()
})

await t.test('so does a freeze that begins or ends, also while no change waits', (t) => {
  const harness = new StateMachineHarness()
  const from = monday + 2 * hour
  const until = monday + 9 * hour
  const set = { '/sys/freezes/night': { paths: ['/prod/**'], from, until, reason: 'Night' } }
  harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  t.same(ticksWithin(harness, day), [from, until])
  t.same(harness.machine.timedPending(), { pending: false, startsWait: false }, 'until it is over')
  t.end()
})

await t.test('log time lags by a tenth at most of a wait that an approval may begin', (t) => {
  for (const [coolOff, lagMs] of [
    ['20h', 2 * hour],
    ['10m', 5 * minute],
  ] as const) {
    const harness = new StateMachineHarness({ genesis: { coolOff } })
    const set = {
      '/sys/people/dave': json(person('dave')),
      [`/sys/keys/${signerOf('dave').keyId}`]: json(harness.newKey('dave')),
    }
    harness.propose({ by: 'alice', set })
    harness.tick()
    const from = harness.now
    t.same(ticksWithin(harness, 2 * lagMs), [from + lagMs, from + 2 * lagMs], coolOff)
  }
  t.end()
})
