import t from 'tap'
import { DiskLatency } from '../../../../src/server/node/engine/disk-latency.js'
import { VitalsExchange } from '../../../../src/server/node/health/vitals-exchange.js'
import { PauseWatch } from '../../../../src/server/node/clock.js'
import { LinkWatch } from '../../../../src/server/node/health/health-watch.js'
import type { ClockSample, Vitals } from '../../../../src/domain/incidents/index.js'
import type { VitalsReport } from '../../../../src/wire/index.js'
import { ManualClock } from '../../../support/manual-clock.js'

const vitals: Vitals = { diskMs: 1, pausedMs: 0, links: [] }

await t.test('two nodes learn the way there and back, and how their clocks differ', (t) => {
  let nowMs = 0
  const trips: [string, number][] = []
  const words: ClockSample[] = []
  const onWay: [string, VitalsReport][] = []
  const create = (self: string, skewMs: number) =>
    new VitalsExchange({
      clock: { monotonicMs: () => nowMs + skewMs, wallMs: () => 5_000_000 + nowMs - skewMs },
      peers: {
        sendFrame: (_to, frame) => {
          if (frame.kind === 'vitals') onWay.push([self, frame.report])
          return true
        },
      },
      tripTook: (peer, ms) => trips.push([peer, ms]),
      clockShown: (_peer, word) => words.push(word),
    })
  // Their clocks have nothing in common.
  const nodes = new Map([
    ['a', create('a', 0)],
    ['b', create('b', 77_000)],
  ])
  const arrive = (at: string) => {
    const next = onWay.shift()
    if (next !== undefined) nodes.get(at)?.received(...next)
  }
  nodes.get('a')?.send(['b'], vitals)
  nowMs = 30
  arrive('b')
  nowMs = 730
  nodes.get('b')?.send(['a'], vitals)
  nowMs = 750
  arrive('a')
  t.same(trips, [['b', 50]])
  t.same(nodes.get('a')?.vitals.get('b'), vitals)
  const own = { monotonicMs: 750, wallMs: 5_000_750 }
  t.same(words, [{ theirWallMs: 5_000_730 - 77_000, own, tripMs: 50 }])
  t.end()
})

await t.test('a disk: the middle of the latest writes, and one that does not come back', (t) => {
  const clock = new ManualClock()
  let writingForMs = 0
  const disk = new DiskLatency(clock, () => writingForMs)
  t.equal(disk.diskMs(), null)
  for (const ms of [2, 900, 3]) disk.wrote(ms)
  t.equal(disk.diskMs(), 3, 'one slow write says nothing')
  writingForMs = 5_000
  t.equal(disk.diskMs(), 5_000)
  writingForMs = 0
  clock.pass(120_000)
  t.equal(disk.diskMs(), null, 'old writes say nothing of today')
  t.end()
})

await t.test('a busy event loop is no slow disk, and does not hide one', (t) => {
  const rows = [
    { name: 'a quick disk behind long turns', turnMs: 80, iterations: 2, writeMs: 160, diskMs: 0 },
    { name: 'both answers miss a turn', turnMs: 80, iterations: 4, writeMs: 320, diskMs: 0 },
    { name: 'a slow disk, never idle', turnMs: 10, iterations: 30, writeMs: 300, diskMs: 260 },
    {
      name: 'a very slow disk behind long turns',
      turnMs: 80,
      iterations: 10,
      writeMs: 800,
      diskMs: 480,
    },
  ]
  for (const { name, turnMs, iterations, writeMs, diskMs } of rows) {
    let writingForMs = writeMs
    const disk = new DiskLatency(new ManualClock(), () => writingForMs)
    for (let turn = 0; turn < iterations; turn += 1) disk.iterationEnded(turnMs)
    t.same([disk.writeMs(), disk.diskMs()], [writeMs, diskMs], `${name}, while writing`)
    disk.wrote(writeMs)
    writingForMs = 0
    for (let turn = 0; turn < 10; turn += 1) disk.iterationEnded(0)
    t.same([disk.writeMs(), disk.diskMs()], [writeMs, diskMs], `${name}, once the load has ended`)
  }
  t.end()
})

await t.test('pauses add up for ten seconds', (t) => {
  let nowMs = 0
  const pauses = new PauseWatch(() => nowMs)
  pauses.paused(400)
  nowMs = 6_000
  pauses.paused(700)
  t.equal(pauses.recentMs(), 1_100)
  nowMs = 11_000
  t.equal(pauses.recentMs(), 700)
  pauses.paused(1_200_000)
  t.equal(pauses.recentMs(), 10_000, 'no more than there was')
  t.end()
})

await t.test('a link: silence, breaks of a minute, and the middle of the round trips', (t) => {
  let nowMs = 0
  const links = new LinkWatch(() => nowMs)
  for (const ms of [4, 800, 5]) links.tripTook('b', ms)
  links.broke('b')
  nowMs = 2_000
  links.received('b')
  links.broke('b')
  nowMs = 3_000
  t.same(links.vitals(['b']), [{ peer: 'b', roundTripMs: 5, silentMs: 1_000, breaks: 2 }])
  nowMs = 61_000
  t.same(links.vitals(['b']), [{ peer: 'b', roundTripMs: null, silentMs: 59_000, breaks: 1 }])
  t.same(links.vitals([]), [])
  t.match(links.vitals(['b']), [{ silentMs: 0 }], 'who comes back begins anew')
  t.end()
})
