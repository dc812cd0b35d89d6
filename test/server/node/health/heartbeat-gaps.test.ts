import t from 'tap'
import { HeartbeatGaps } from '../../../../src/server/node/health/heartbeat-gaps.js'
import type { Message } from '../../../../src/core/raft/index.js'

const beat = (term: number) => [{ kind: 'heartbeat', term }] as unknown as readonly Message[]
const vote = [{ kind: 'preVote' }] as unknown as readonly Message[]

function watched() {
  let nowMs = 0
  const own = { graceMs: 0 }
  const beats = new HeartbeatGaps(
    () => nowMs,
    () => own.graceMs,
  )
  const hear = (from: string, gapsMs: readonly number[], messages = beat(1)): void => {
    for (const gapMs of gapsMs) {
      nowMs += gapMs
      beats.received(from, messages)
    }
  }
  return { beats, hear, own }
}
const usual = Array.from({ length: 60 }, () => 100)

await t.test('the greatest gap of a leader, once it was followed for a while', (t) => {
  const { beats, hear } = watched()
  hear('a', [100, 100, 100])
  t.equal(beats.gapMs, null)
  hear('a', [...usual, 340, ...usual])
  t.equal(beats.gapMs, 340)
  hear('a', [...Array.from({ length: 1_300 }, () => 100)])
  t.equal(beats.gapMs, 100, 'after two minutes it is forgotten')
  t.end()
})

await t.test('who was given up too soon, and is heard again, had a longer gap', (t) => {
  const { beats, hear } = watched()
  hear('a', usual)
  hear('b', [600, 100])
  hear('a', [200], vote)
  t.equal(beats.gapMs, 900)
  t.end()
})

await t.test('but not who was really gone', (t) => {
  const { beats, hear } = watched()
  hear('a', usual)
  beats.broke('a')
  hear('b', [600, ...usual])
  hear('a', [200], vote)
  t.equal(beats.gapMs, 100)
  t.end()
})

await t.test('a rest that was granted is no gap, but what comes on top is', (t) => {
  const { beats, hear, own } = watched()
  hear('a', usual)
  own.graceMs = 400
  hear('a', [500, 500])
  t.same([beats.gapMs, beats.usualGapMs], [100, 100])
  hear('a', [650])
  t.same([beats.gapMs, beats.usualGapMs], [250, 250])
  t.end()
})

await t.test('the time between two terms of one leader is no gap', (t) => {
  const { beats, hear } = watched()
  hear('a', usual)
  hear('a', [5_000, 100], beat(3))
  t.equal(beats.gapMs, 100)
  t.end()
})

await t.test('leaders that come back are usual from the third in a minute on', (t) => {
  const { beats, hear } = watched()
  hear('a', usual)
  const seen = (['ab', 'ba', 'ab'] as const).map(([old = '', next = ''], at) => {
    hear(next, [400], beat(at + 2))
    hear(old, [50], beat(at + 1))
    hear(next, [50], beat(at + 2))
    return beats.usualGapMs
  })
  t.same(seen, [100, 100, 450])
  t.end()
})

await t.test('a node that has only led does not hold up the replacement of the next', (t) => {
  const { beats, hear } = watched()
  beats.led(5_000)
  hear('a', [100, 100])
  t.same([beats.gapMs, beats.usualGapMs], [null, 100])
  t.end()
})

await t.test('the node that won the election does not go on following the one it replaced', (t) => {
  const { beats, hear } = watched()
  hear('a', usual)
  hear('c', [400], [{ kind: 'voteReply', term: 2 }] as unknown as readonly Message[])
  hear('a', [100])
  t.same([beats.gapMs, beats.usualGapMs], [500, 100])
  t.end()
})
