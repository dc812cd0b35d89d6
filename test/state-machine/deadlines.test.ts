/** The moments for which a Tick is written: all at which time alters something, and no others. */
import t from 'tap'
import { goingOut, stagedWorld } from '../support/state-machine/staged-changes.js'
import { World, day, hour, json, minute, monday, person, signerOf } from '../support/state-machine/harness.js'

/** Follows the deadlines as a leader does, and gives those that come within this time. */
function ticksWithin(world: World, ms: number): readonly number[] {
  const end = world.now + ms
  const times: number[] = []
  for (;;) {
    const { next } = world.machine.timedPending()
    if (next === undefined || next > end) return times
    times.push(next)
    world.tickTo(next)
  }
}

await t.test('an open change needs no Tick before it expires', (t) => {
  const world = new World()
  const { changeId } = world.propose({ by: 'alice' })
  world.tick(minute)
  t.same(ticksWithin(world, 30 * day), [monday + minute + 72 * hour])
  t.equal(world.state(changeId), 'EXPIRED')
  t.end()
})

await t.test('a rollout needs one for each stage', (t) => {
  const world = stagedWorld()
  goingOut(world)
  world.tick()
  const from = world.now
  t.same(ticksWithin(world, day), [from + 5 * minute, from + 15 * minute])
  t.end()
})

await t.test('a window that opens or closes over an open change needs one', (t) => {
  const windows = [{ days: ['mon' as const], from: '14h', to: '16h' }]
  const world = new World({ prod: { windows } })
  world.propose({ by: 'alice' })
  world.tick()
  const midnight = monday - (monday % day)
  t.same(ticksWithin(world, day), [midnight + 14 * hour, midnight + 16 * hour])
  t.end()
})

await t.test('so does a freeze that begins or ends, but only while a change waits', (t) => {
  const world = new World()
  const [from, until] = [monday + 2 * hour, monday + 9 * hour]
  const set = { '/sys/freezes/night': { paths: ['/prod/**'], from, until, reason: 'Night' } }
  world.carry({ by: 'alice', set }, ['bob', 'carol'])
  t.same(world.machine.timedPending(), { pending: false, startsWait: false })
  world.propose({ by: 'alice' })
  world.tick()
  t.same(ticksWithin(world, day), [from, until])
  t.end()
})

await t.test('log time lags by a tenth at most of a wait that an approval may begin', (t) => {
  for (const [coolOff, lagMs] of [
    ['20h', 2 * hour],
    ['10m', 5 * minute],
  ] as const) {
    const world = new World({ genesis: { coolOff } })
    const set = {
      '/sys/people/dave': json(person('dave')),
      [`/sys/keys/${signerOf('dave').keyId}`]: json(world.newKey('dave')),
    }
    world.propose({ by: 'alice', set })
    world.tick()
    const from = world.now
    t.same(ticksWithin(world, 2 * lagMs), [from + lagMs, from + 2 * lagMs], coolOff)
  }
  t.end()
})
