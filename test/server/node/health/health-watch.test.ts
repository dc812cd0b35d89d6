import t from 'tap'
import { pino } from 'pino'
import { ClockWatch } from '../../../../src/server/node/health/clock-watch.js'
import { HealthWatch } from '../../../../src/server/node/health/health-watch.js'
import { configurationOf, type Event, type RaftStatus } from '../../../../src/core/raft/index.js'
import { ManualClock } from '../../../support/manual-clock.js'

const voters = ['a', 'b', 'c']
const timing = {
  electionTicksMin: 100,
  electionTicksMax: 200,
  staggerTicks: 2,
  refusalTicksMax: 4,
  restTicks: 50,
  doubtTicks: 0,
  yields: false,
}

/** Node `a`, which follows `b`; `c` does not answer. */
function watched() {
  const clock = new ManualClock()
  const events: Event[] = []
  let diskMs = 3
  let isolated: readonly string[] = []
  const log = pino({ level: 'silent' })
  const watch = new HealthWatch({
    nodeId: 'a',
    clock,
    log,
    clocks: new ClockWatch({ nodeId: 'a', clock, log, voters: () => voters }),
    raft: {
      status: () =>
        ({
          voters,
          leader: 'b',
          peers: [],
          commitIndex: 1,
          timing,
          configuration: configurationOf(voters),
        }) as unknown as RaftStatus,
    },
    peers: {
      links: () => [
        {
          id: 'b',
          address: 'b',
          connected: true,
          lastError: null,
          hello: null,
        },
      ],
      sendFrame: () => true,
    },
    disk: { diskMs: () => diskMs, writeMs: () => diskMs },
    push: (event) => events.push(event),
    isolated: () => isolated,
    pace: {
      tickMs: 10,
      heartbeatTicks: 10,
      ...timing,
      electionTicksFloor: 50,
      electionTicksCeiling: 1000,
    },
  })
  watch.start()
  const symptoms = () => watch.all().map(({ node, symptoms: all }) => `${node} ${all.join()}`)
  return {
    clock,
    watch,
    events,
    symptoms,
    setDisk: (ms: number) => (diskMs = ms),
    isolate: (...nodes: readonly string[]) => (isolated = nodes),
  }
}

await t.test('a node that fares badly lets others go first, while one of them is well', (t) => {
  const { clock, watch, events, setDisk, isolate } = watched()
  const healthy = { diskMs: 3, pausedMs: 0, links: [] }
  const hear = (seconds: number, ofC = healthy): void => {
    for (let id = 1; id <= seconds; id += 1) {
      const told = { id, answeredId: 0, heldMs: 0, wallMs: null }
      watch.vitalsReceived('b', { ...told, vitals: healthy })
      watch.vitalsReceived('c', { ...told, vitals: ofC })
      clock.pass(1_000)
    }
  }
  hear(5)
  t.same(events, [])
  isolate('a')
  hear(1)
  t.match(events.at(-1), { timing: { yields: true } }, 'the cluster has decided so')
  isolate()
  events.length = 0
  setDisk(900)
  hear(5)
  t.match(events.at(-1), { kind: 'retime', timing: { yields: true } })
  t.match(watch.all()[0], { node: 'a', symptoms: ['slow-disk'] })
  hear(5, { ...healthy, pausedMs: 5_000 })
  t.match(events.at(-1), { timing: { yields: false } }, 'only the leader is well, and may be gone')
  t.end()
})
