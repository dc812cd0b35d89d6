import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { pino } from 'pino'
import t from 'tap'
import { ClockWatch } from '../../../../src/server/node/health/clock-watch.js'
import { HealthWatch, LinkWatch } from '../../../../src/server/node/health/health-watch.js'
import { UsualTrips } from '../../../../src/server/node/health/usual-trips.js'
import { VitalsExchange } from '../../../../src/server/node/health/vitals-exchange.js'
import type { PeerHello } from '../../../../src/server/node/ports/index.js'
import { configurationOf, type Event, type RaftStatus } from '../../../../src/core/raft/index.js'
import {
  keepUsualTrips,
  readUsualTrips,
  type UsualTrip,
} from '../../../../src/server/storage/index.js'
import { ManualClock } from '../../../support/manual-clock.js'

const voters = ['a', 'b', 'c']
const log = pino({ level: 'silent' })
const hello = { protocolMax: 2 } as PeerHello
type Disks = Map<string, readonly UsualTrip[]>

/** Starts three nodes on these disks, and runs them for 30 s. `c` leads, and is `tripMs` away from the others. */
function run(disks: Disks, tripMs: number, addressOfC = 'c') {
  const clock = new ManualClock()
  const events: Event[] = []
  const watches = new Map<string, HealthWatch>()
  for (const nodeId of voters) {
    const others = voters.filter((id) => id !== nodeId)
    const status = {
      voters,
      leader: 'c',
      commitIndex: 1,
      configuration: configurationOf(voters),
      peers: others.map((id) => ({ id, matchIndex: 1 })),
    } as unknown as RaftStatus
    const watch = new HealthWatch({
      nodeId,
      clock,
      log,
      raft: { status: () => status },
      disk: { diskMs: () => 3, writeMs: () => 3 },
      clocks: new ClockWatch({ nodeId, clock, log, voters: () => voters }),
      peers: {
        links: () =>
          others.map((id) => ({
            id,
            address: id === 'c' ? addressOfC : id,
            connected: true,
            lastError: null,
            hello,
          })),
        sendFrame: (to, frame) => {
          clock.after([nodeId, to].includes('c') ? tripMs / 2 : 1, () => {
            if (frame.kind === 'vitals') watches.get(to)?.vitalsReceived(nodeId, frame.report)
          })
          return true
        },
      },
      push: (event) => events.push(event),
      isolated: () => [],
      usualTripsBefore: disks.get(nodeId) ?? [],
      keepUsualTrips: (trips) => disks.set(nodeId, trips),
    })
    watches.set(nodeId, watch)
    watch.start()
  }
  clock.pass(30_000)
  const unhealthy = [...watches.values()]
    .flatMap((watch) => watch.all())
    .filter(({ score }) => score > 0)
  return { events, found: [...new Set(unhealthy.map(({ node, why }) => `${node}: ${why}`))] }
}

await t.test('a distant node is healthy, and leaves leadership to the near ones', (t) => {
  const { found, events } = run(new Map(), 400)
  t.same(found, [])
  t.same(events[0], { kind: 'transferLeadership', to: 'a' })
  t.end()
})

await t.test('degraded links are found after all nodes restart, unless the node moved', (t) => {
  const disks: Disks = new Map()
  run(disks, 280)
  const slow = ['c: its round trip to a majority takes 700 ms (usually: 280 ms)']
  t.same(run(disks, 700).found, slow)
  t.same(run(disks, 700).found, slow, 'a second restart')
  t.same(run(new Map(disks).set('c', []), 700).found, [], 'its file was deleted')
  t.same(run(disks, 700, 'overseas').found, [])
  t.end()
})

await t.test('the usual time falls at once, rises slowly, and is seldom written', (t) => {
  let writes = 0
  const trips = new UsualTrips({ keepUsualTrips: () => (writes += 1) })
  const link = { id: 'b', address: 'b' }
  for (const ms of [900, 40]) trips.measured(link, ms)
  for (let second = 0; second < 5400; second += 1) trips.measured(link, 900)
  t.same([trips.to('b'), writes], [55, 3])
  t.end()
})

await t.test('the file gives back only times that peers accept', async (t) => {
  const folder = t.testdir()
  const good = { node: 'b', address: 'b', ms: 1.5 }
  await keepUsualTrips(folder, [good, { ...good, ms: -1 }, { ...good, ms: 1e30 }])
  t.same(await readUsualTrips(folder), [good])
  await writeFile(path.join(folder, 'round-trips.json'), '[{')
  t.same(await readUsualTrips(folder), [])
})

await t.test('an answer to an earlier process is no round trip', (t) => {
  const clock = new ManualClock()
  const trips: number[] = []
  const exchange = new VitalsExchange({
    clock,
    peers: { sendFrame: () => true },
    clockShown: () => undefined,
    tripTook: (_, ms) => trips.push(ms),
  })
  const vitals = { diskMs: 1, pausedMs: 0, links: [] }
  exchange.send(['b'], vitals)
  clock.pass(500)
  for (const heldMs of [4_000, 200]) {
    exchange.received('b', { id: 9, answeredId: 1, heldMs, wallMs: null, vitals })
  }
  t.same(trips, [300])
  t.end()
})

await t.test('the silence of a new link is not negative while the clock runs', (t) => {
  let nowMs = 0
  const links = new LinkWatch(() => (nowMs += 1)).vitals(['b', 'c'])
  t.same(
    links.map(({ silentMs }) => silentMs >= 0),
    [true, true],
  )
  t.end()
})
