/** Replicas and relays whose clocks jump, and a node that refuses untimely and replayed reports. */
import t, { type Test } from 'tap'
import { CountersignError } from '../../../../src/base/errors.js'
import { unlessRefused } from '../../../../src/base/failures.js'
import { atOnce } from '../../../../src/base/steps.js'
import { Reporter } from '../../../../src/client/replica/index.js'
import { realClock } from '../../../../src/client/replica/time.js'
import { decodeReport, type ReportBody } from '../../../../src/core/approval/index.js'
import type { Envelope } from '../../../../src/core/signing/index.js'
import { ReportRelay } from '../../../../src/server/api/replicas/index.js'
import { Listening } from '../../../../src/server/api/replicas/reports/listening.js'
import { signerOf } from '../../../support/state-machine/harness.js'

const yearMs = 365 * 24 * 3_600_000
const key = { clusterId: 'ab'.repeat(32), person: 'bob', signer: signerOf('bob') }
const reads = ['/prod/']

/** Each field is how far that wall clock is ahead. */
interface Clocks {
  readonly own: number
  readonly node?: number
}

class World {
  trueMs = 50 * yearMs
  clocks: Clocks
  readonly signed: ReportBody[] = []
  readonly taken: ReportBody[] = []
  readonly node: Listening
  readonly steadyMs: () => number
  readonly wallMs = (): number => this.trueMs + this.clocks.own

  constructor(first: Clocks) {
    this.clocks = first
    this.steadyMs = () => this.trueMs + first.own
    this.node = new Listening(() => this.trueMs + (this.clocks.node ?? 0), {})
  }

  readonly send = (envelope: Envelope): Promise<void> => {
    const { body } = unlessRefused(decodeReport(envelope))
    const serverTimeMs = this.node.now()
    const outcome = this.node.registry.take(body, serverTimeMs)
    this.signed.push(body)
    if (outcome === 'taken') return Promise.resolve(void this.taken.push(body))
    const code = outcome === 'untimely' ? 'REPORT_UNTIMELY' : 'REPORT_REPLAYED'
    return Promise.reject(new CountersignError(code, outcome, { details: { serverTimeMs } }))
  }
}

/** Returns a function that sends one report of a replica that has failed from its start. */
function replicaIn(world: World): () => Promise<void> {
  const reporter = new Reporter({
    client: {
      report: async (report) => ('envelope' in report ? world.send(report.envelope) : undefined),
    },
    reader: { unit: 'web-1' },
    reads,
    key,
    everyMs: undefined,
    health: undefined,
    hide: (why) => Promise.resolve(why),
    refused: () => undefined,
    clock: { ...realClock, now: world.steadyMs, wallMs: world.wallMs },
  })
  reporter.set({
    revision: 1,
    problem: { kind: 'failing', revision: 1, why: 'down', since: world.steadyMs() },
  })
  return () => reporter.stop({ hasLeft: false })
}

function relayIn(world: World): () => Promise<void> {
  const relay = new ReportRelay({
    clusterId: () => key.clusterId,
    signer: () => ({ person: key.person, key: key.signer }),
    clock: world,
    steadyMs: world.steadyMs,
    send: world.send,
  })
  return () => {
    relay.plain({ everyMs: 2000, units: [{ unit: 'web-1', reads, revision: 1 }] }, null)
    return relay.tick()
  }
}

async function expectHeard(
  t: Test,
  senderIn: typeof relayIn,
  story: readonly [Clocks, ...Clocks[]],
): Promise<World> {
  const world = new World(story[0])
  const report = senderIn(world)
  for (const clocks of story) {
    world.clocks = clocks
    world.trueMs += 2000
    atOnce(world.node.registry.advance(world.node.now()))
    await report()
  }
  t.equal(world.taken.length, story.length, JSON.stringify(story))
  const replays = world.taken.map((body) => world.node.registry.take(body, world.node.now()))
  t.notOk(replays.includes('taken'), 'no report counts twice')
  return world
}

const right = { own: 0 }

for (const [name, senderIn] of Object.entries({ replica: replicaIn, relay: relayIn })) {
  await t.test(`every report of a ${name} arrives`, async (t) => {
    for (const own of [30_000, 90_000, 2 * yearMs].flatMap((ms) => [ms, -ms])) {
      await expectHeard(t, senderIn, [right, { own }, { own }, right])
      await expectHeard(t, senderIn, [right, { own, node: own }, right, right])
    }
    await expectHeard(t, senderIn, [{ own: yearMs }, { own: yearMs }, right])
  })

  await t.test(`a ${name} signs nothing for a time that only the node claims`, async (t) => {
    const world = new World({ own: -yearMs })
    const report = senderIn(world)
    await report()
    t.same(
      world.signed.map(({ at }) => at),
      [world.wallMs()],
    )
    world.clocks = right
    world.trueMs += 2000
    await report()
    t.equal(world.taken.length, 1, 'it is heard once its clock is set')
  })
}

await t.test('a jump does not change how long a replica has failed', async (t) => {
  const { taken } = await expectHeard(t, replicaIn, [{ own: yearMs }, right, { own: -yearMs }])
  t.same(
    taken.map(({ units }) => units[0]?.problem?.forMs),
    [2000, 4000, 6000],
  )
  t.capture(Date, 'now', () => 0)
  t.ok(realClock.now() > yearMs, 'the real clock ignores the jump too')
})
