import t from 'tap'
import { TimedCore } from '../../../../src/server/node/engine/timed-core.js'
import { logIndex, Raft, term, type Event } from '../../../../src/core/raft/index.js'
import { optionsOf } from '../../../core/raft/group.js'
import { ManualClock } from '../../../support/manual-clock.js'

const heartbeat: Event = {
  kind: 'receive',
  message: {
    kind: 'heartbeat',
    from: 'b',
    to: 'a',
    term: term(1),
    session: 1,
    commit: logIndex(0),
    readToken: 0,
  },
}

/** Follower `a` of `b`, with an election timeout of one second. */
function following(restTicks = 0) {
  const clock = new ManualClock()
  const raft = new Raft(optionsOf('a', ['a', 'b', 'c']))
  const deferred: (() => void)[] = []
  const ticks = { tickMs: 10, heartbeatTicks: 10 }
  let usedMs = 0
  const core = new TimedCore({
    raft,
    clock,
    ticks,
    processorMs: () => usedMs,
    defer: (next) => deferred.push(next),
  })
  const seen = { wakes: 0, stoodMs: 0 }
  const drain = (event: Event): void => {
    core.step(event)
    core.takeOutput()
  }
  core.start({
    due: () => {
      seen.wakes += 1
      drain({ kind: 'tick', ticks: 0 })
    },
    paused: (ms) => (seen.stoodMs += ms),
  })
  drain({ kind: 'retime', timing: { ...raft.status().timing, restTicks, doubtTicks: 30 } })
  drain(heartbeat)
  return {
    clock,
    core,
    seen,
    drain,
    role: () => raft.status().role,
    hear: (times: number, everyMs: number): void => {
      for (let heard = 0; heard < times; heard += 1) {
        clock.pass(everyMs)
        drain(heartbeat)
      }
    },
    /** The event loop keeps turning, and each turn takes `ms`, with this much processor time. */
    work: (turns: number, ms: number, processorMs = 0): void => {
      for (let turn = 0; turn < turns; turn += 1) {
        clock.nowMs += ms
        usedMs += processorMs
        for (const next of deferred.splice(0)) next()
        clock.pass(0)
      }
    },
    /** The process stands still. `waiting` has reached its socket meanwhile. */
    stall: (ms: number, waiting?: Event): void => {
      clock.nowMs += ms
      clock.pass(0)
      if (waiting) drain(waiting)
      while (deferred.length > 0) deferred.shift()?.()
    },
  }
}

await t.test('a follower that hears its leader is never woken, at work or at rest', (t) => {
  const node = following(50)
  node.hear(10, 100)
  node.hear(20, 500)
  t.same(node.seen, { wakes: 0, stoodMs: 0 })
  t.equal(node.role(), 'follower')
  t.end()
})

await t.test('silence is counted from the last word, and ends in a campaign', (t) => {
  const node = following()
  node.hear(3, 100)
  node.clock.pass(990)
  t.equal(node.role(), 'follower')
  node.clock.pass(20)
  t.equal(node.role(), 'preCandidate')
  t.ok(node.seen.wakes <= 10)
  t.end()
})

await t.test('an own pause is told, and is not taken for silence', (t) => {
  const node = following()
  node.stall(5_000)
  t.equal(node.seen.stoodMs, 4_850)
  node.clock.pass(800)
  t.equal(node.role(), 'follower')
  t.end()
})

await t.test('nor while the leader is wanted', (t) => {
  const node = following()
  node.clock.pass(100)
  node.drain({ kind: 'leaderWanted' })
  node.stall(5_000)
  node.clock.pass(150)
  t.equal(node.role(), 'follower')
  node.clock.pass(150)
  t.equal(node.role(), 'preCandidate')
  t.end()
})

await t.test('a word that waited in the socket goes before the deadline', (t) => {
  const node = following()
  node.clock.pass(990)
  node.stall(500, heartbeat)
  node.clock.pass(900)
  t.equal(node.role(), 'follower')
  t.end()
})

await t.test('other events do not put the deadline off, and a stop ends time', (t) => {
  const node = following()
  for (let passed = 0; passed < 1_020; passed += 3) {
    node.clock.pass(3)
    node.drain({ kind: 'peerConnected', peer: 'c' })
  }
  t.equal(node.role(), 'preCandidate')
  node.core.stop()
  const { wakes } = node.seen
  node.clock.pass(10_000)
  t.equal(node.seen.wakes, wakes)
  t.end()
})

await t.test('a busy loop is not paused, unless a single turn is long', (t) => {
  const node = following()
  node.work(20, 35)
  t.ok(node.seen.wakes > 1)
  t.equal(node.seen.stoodMs, 0)
  node.work(6, 200)
  t.ok(node.seen.stoodMs >= 800)
  t.end()
})

await t.test('long turns are pauses only without a processor, or if they are very long', (t) => {
  const pausedMs = (ms: number, processorMs: number): number => {
    const node = following()
    node.work(6, ms, processorMs)
    return node.seen.stoodMs
  }
  t.equal(pausedMs(200, 160), 0, 'heavy readers')
  t.equal(pausedMs(200, 60), 0, 'heavy readers on a shared processor')
  t.ok(pausedMs(200, 20) >= 700, 'a throttled container')
  t.ok(pausedMs(1000, 1000) >= 3000, 'endless garbage collection')
  t.end()
})
