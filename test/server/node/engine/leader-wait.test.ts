import t from 'tap'
import { LeadershipTracker, LeaderWait } from '../../../../src/server/node/engine/leadership.js'
import { term, type Leadership } from '../../../../src/core/raft/index.js'

const leaderless: Leadership = { role: 'follower', term: term(3), leader: null }
const led: Leadership = { role: 'follower', term: term(4), leader: 'node-2' }

/** A record, who waits on it, and a clock that stands until the test lets the time be up. */
function standing(now: Leadership, parkedMax = 10) {
  const leadership = new LeadershipTracker(now)
  const timers = new Set<() => void>()
  const asked = { count: 0 }
  const wait = new LeaderWait({
    leadership,
    parkedMax,
    isStopping: () => false,
    wanted: () => (asked.count += 1),
    clock: {
      after: (_ms, callback) => {
        timers.add(callback)
        return () => timers.delete(callback)
      },
    },
  })
  const isOver = async (held: Promise<void>): Promise<boolean> =>
    Promise.race([
      held.then(() => true),
      new Promise<boolean>((resolve) =>
        setImmediate(() => {
          resolve(false)
        }),
      ),
    ])
  return {
    wait,
    asked,
    timers,
    isOver,
    becomes: (next: Leadership) => leadership.changed(next, () => 1),
    timeIsUp: () => {
      for (const timer of [...timers]) timer()
    },
  }
}

await t.test('while a leader is known nobody is held', async (t) => {
  const { wait, timers } = standing(led)
  await wait.untilKnown()
  t.equal(timers.size, 0)
})

await t.test('held until somebody leads, whoever it is', async (t) => {
  for (const next of [led, { role: 'leader', term: term(4), leader: 'node-1' }] as const) {
    const on = standing(leaderless)
    const held = on.wait.untilKnown()
    t.equal(await on.isOver(held), false)
    on.becomes({ role: 'candidate', term: term(4), leader: null })
    t.equal(await on.isOver(held), false, 'a campaign is no leader yet')
    on.becomes(next)
    t.equal(await on.isOver(held), true)
    t.equal(on.timers.size, 0, 'the timer is gone too')
  }
})

await t.test('held no longer than the time allows', async (t) => {
  const on = standing(leaderless)
  const held = on.wait.untilKnown()
  on.timeIsUp()
  t.equal(await on.isOver(held), true)
})

await t.test('no more are held than may be, and places become free again', async (t) => {
  const on = standing(leaderless, 2)
  const held = [on.wait.untilKnown(), on.wait.untilKnown()]
  t.equal(await on.isOver(on.wait.untilKnown()), true, 'the third is not held')
  on.timeIsUp()
  await Promise.all(held)
  t.equal(await on.isOver(on.wait.untilKnown()), false)
})

await t.test('a follower that is asked wants its leader; a leader does not', async (t) => {
  const on = standing(led)
  await on.wait.untilKnown()
  t.equal(on.asked.count, 1)
  on.becomes({ role: 'leader', term: term(5), leader: 'node-1' })
  await on.wait.untilKnown()
  t.equal(on.asked.count, 1)
})

await t.test('who misses a leader is held until another one leads', async (t) => {
  const on = standing(led)
  const isSilent = (leader: string): boolean => leader === 'node-2'
  const inVain = on.wait.untilOther(isSilent)
  t.equal(on.asked.count, 1)
  t.equal(await on.isOver(inVain), false)
  on.timeIsUp()
  t.equal(await on.isOver(inVain), true)
  const held = on.wait.untilOther(isSilent)
  on.becomes(leaderless)
  t.equal(await on.isOver(held), false)
  on.becomes({ role: 'follower', term: term(5), leader: 'node-3' })
  t.equal(await on.isOver(held), true)
  t.equal(await on.isOver(on.wait.untilOther(isSilent)), true, 'at once, when it is over already')
})
