import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import type { Command } from '../../../../src/core/state-machine/index.js'
import { LogClock } from '../../../../src/server/node/engine/log-clock.js'
import { term } from '../../../../src/core/raft/index.js'
import { rawPublicKey, type Envelope, type Signer } from '../../../../src/core/signing/index.js'
import { generateSigner } from '../../../../src/core/signing/key-file.js'
import { ManualClock, startMs } from '../../../support/manual-clock.js'

const ids = ['a', 'b', 'c']
const clusterId = 'c1'.repeat(32)

class Fixture {
  readonly clock = new ManualClock()
  /** The clock of the node under test is ahead of the others by so much. */
  aheadMs = 0
  hasAppliedEarlierTerms = true
  readonly ownClock = {
    monotonicMs: this.clock.monotonicMs,
    wallMs: () => this.clock.wallMs() + this.aheadMs,
    after: this.clock.after,
  }
  readonly machine = {
    logTime: startMs,
    lastTickIndex: 0,
    pending: false,
    next: undefined as number | undefined,
    startsWait: false,
    isUnhurried: false,
    looks: 0,
    raiseAt: undefined as number | undefined,
    timedPending: () => ({
      looks: (this.machine.looks += 1),
      ...(this.machine.isUnhurried && { isUnhurried: true as const }),
      ...(this.machine.raiseAt === undefined ? {} : { raiseAt: this.machine.raiseAt }),
      pending: this.machine.pending,
      startsWait: this.machine.startsWait,
      ...(this.machine.next === undefined ? {} : { next: this.machine.next }),
    }),
    status: () => ({ featureLevel: 1 }),
  }
  readonly requests: { to: string; id: number; lastIndex: number }[] = []
  readonly sent: Envelope[] = []
  readonly ticks: Command[] = []
  readonly distrusted: string[] = []
  readonly signers = new Map<string, Signer>(ids.map((id) => [id, generateSigner()]))
  readonly logClock: LogClock
  /** Whose stamps come at once. */
  answering: readonly string[] = []

  constructor() {
    const nodeKeys = new Map(
      [...this.signers].map(([id, signer]) => [
        id,
        rawPublicKey(signer.publicKeySpki) ?? new Uint8Array(0),
      ]),
    )
    this.logClock = this.clockOf('a', nodeKeys)
    this.#nodeKeys = nodeKeys
  }

  readonly #nodeKeys: ReadonlyMap<string, Uint8Array>

  clockOf(nodeId: string, nodeKeys: ReadonlyMap<string, Uint8Array>): LogClock {
    const signer = this.signers.get(nodeId)
    if (signer === undefined) throw new Error(nodeId)
    return new LogClock({
      clock: nodeId === 'a' ? this.ownClock : this.clock,
      nodeId,
      clusterId,
      signer,
      nodeKeys: () => nodeKeys,
      peers: {
        sendFrame: (to, frame) => {
          if (frame.kind === 'stamp') this.sent.push(frame.envelope)
          if (frame.kind !== 'stampRequest') return true
          const { id, lastIndex } = frame
          this.requests.push({ to, id, lastIndex })
          if (!this.answering.includes(to)) return true
          const envelope = this.stampOf(to)
          this.clock.after(1, () => {
            this.logClock.stampReceived(to, { id, envelope })
          })
          return true
        },
      },
      lastIndex: () => 10,
      isCaughtUp: () => true,
      hasAppliedEarlierTerms: () => this.hasAppliedEarlierTerms,
      machine: this.machine,
      propose: (tick) => this.ticks.push(tick),
      distrustLeader: (why) => this.distrusted.push(why),
    })
  }

  lead(): void {
    this.logClock.leadershipChanged({ role: 'leader', term: term(1), leader: 'a' })
  }

  follow(): void {
    this.logClock.leadershipChanged({ role: 'follower', term: term(1), leader: 'b' })
  }

  /** The stamp that node `id` gives now. */
  stampOf(id: string, lastIndex = 0): Envelope {
    this.clockOf(id, this.#nodeKeys).stampRequested('a', { id: 1, lastIndex })
    const stamp = this.sent.pop()
    if (stamp === undefined) throw new Error(`${id} gave no stamp`)
    return stamp
  }

  applyTick(): void {
    this.machine.lastTickIndex += 1
    this.machine.logTime = this.clock.wallMs()
    this.logClock.entryApplied([{ kind: 'timeAdvanced', ms: this.machine.logTime }])
    this.logClock.applied()
  }

  applyCommand(): void {
    this.logClock.entryApplied([{ kind: 'resumed', changeId: 'ab'.repeat(16), by: ['bob'] }])
    this.logClock.applied()
  }

  /** Lets time pass and answers every round. Gives the times of the Ticks. */
  ticksWithin(ms: number, stepMs = 100): readonly number[] {
    const times: number[] = []
    for (let passed = 0; passed < ms; passed += stepMs) {
      this.clock.pass(stepMs)
      const request = this.requests.splice(0).pop()
      if (request === undefined) continue
      times.push(this.clock.nowMs)
      this.logClock.stampReceived('b', { id: request.id, envelope: this.stampOf('b') })
      this.applyTick()
    }
    return times
  }
}

await t.test('nothing timed pending: no Tick, however long', (t) => {
  const at = new Fixture()
  at.lead()
  at.clock.pass(3_600_000)
  t.same(at.requests, [])
  t.end()
})

await t.test('a start that waits brings a Tick within a second', (t) => {
  const at = new Fixture()
  at.lead()
  at.machine.pending = true
  at.logClock.applied()
  at.clock.pass(1)
  at.logClock.stampReceived('b', { id: 1, envelope: at.stampOf('b') })
  at.applyTick()
  const rounds = () => new Set(at.requests.map(({ id }) => id)).size
  t.equal(rounds(), 1)
  at.clock.pass(2000)
  t.equal(rounds(), 1, 'without one, the ten seconds hold')
  at.machine.startsWait = true
  at.logClock.applied()
  at.clock.pass(1)
  t.equal(rounds(), 2)
  t.end()
})

await t.test(
  'a command after an idle spell waits for a round, and a Tick goes before it',
  async (t) => {
    const at = new Fixture()
    at.lead()
    at.clock.pass(60_000)
    let isReady = false
    const waiting = at.logClock.beforeCommand().then(() => (isReady = true))
    t.same(
      at.requests.map(({ to }) => to),
      ['b', 'c'],
    )
    await Promise.resolve()
    t.notOk(isReady)
    const id = at.requests[0]?.id ?? 0
    at.logClock.stampReceived('b', { id, envelope: at.stampOf('b') })
    t.match(at.ticks, [{ kind: 'tick' }])
    t.equal(at.ticks[0]?.kind === 'tick' && at.ticks[0].stamps.length, 2, 'exactly a majority')
    await waiting
    at.logClock.stampReceived('c', { id, envelope: at.stampOf('c') })
    t.equal(at.ticks.length, 1, 'the third stamp is not needed')
    await at.logClock.beforeCommand()
    t.equal(at.requests.length, 2, 'no second round while the Tick is on its way')
  },
)

await t.test('without answers a command waits three seconds, the next ones a round', async (t) => {
  const at = new Fixture()
  at.lead()
  at.clock.pass(60_000)
  for (const expectedMs of [3000, 500]) {
    const state = { isReady: false }
    void at.logClock.beforeCommand().then(() => (state.isReady = true))
    const fromMs = at.clock.nowMs
    while (!state.isReady) {
      at.clock.pass(100)
      await turn()
    }
    t.equal(at.clock.nowMs - fromMs, expectedMs)
  }
  t.same(at.ticks, [])
})

await t.test('a new leader asks for stamps only after the Tick that it inherited', async (t) => {
  const at = new Fixture()
  at.machine.pending = true
  at.hasAppliedEarlierTerms = false
  at.clock.pass(60_000)
  at.lead()
  const waiting = at.logClock.beforeCommand()
  at.clock.pass(5000)
  t.same(at.requests, [])
  Object.assign(at.machine, { lastTickIndex: 7, logTime: startMs + 1000 })
  at.hasAppliedEarlierTerms = true
  at.logClock.applied()
  await turn()
  t.match(at.requests, [{ lastIndex: 7 }, { lastIndex: 7 }])
  at.logClock.stampReceived('b', { id: 1, envelope: at.stampOf('b') })
  await waiting
  t.equal(at.ticks.length, 1)
})

await t.test('fresh log time, or no leadership: a command goes at once', async (t) => {
  const at = new Fixture()
  await at.logClock.beforeCommand()
  at.lead()
  at.clock.pass(9_000)
  await at.logClock.beforeCommand()
  t.same(at.requests, [])
})

await t.test('waiting brings one Tick for a new leader and one at the deadline', (t) => {
  const at = new Fixture()
  Object.assign(at.machine, { pending: true, next: startMs + 3_000_300 })
  at.lead()
  t.same(at.ticksWithin(3_600_000), [100, 3_000_300])
  t.end()
})

await t.test('one Tick follows a command that may have cleared the way for something', (t) => {
  const at = new Fixture()
  at.machine.pending = true
  at.lead()
  at.ticksWithin(1000)
  at.applyCommand()
  t.same(at.ticksWithin(600_000), [10_000])
  at.logClock.entryApplied([{ kind: 'certified', size: 1, root: '', note: '' }])
  at.logClock.applied()
  t.same(at.ticksWithin(600_000), [], 'a checkpoint is no such command')
  at.machine.isUnhurried = true
  at.applyCommand()
  t.same(at.ticksWithin(600_000), [], 'and what only waits for people needs none')
  t.end()
})

await t.test('a far deadline is met when the clock is set forward', (t) => {
  const at = new Fixture()
  const dayMs = 24 * 3_600_000
  Object.assign(at.machine, { pending: true, next: startMs + 40 * dayMs })
  at.lead()
  at.ticksWithin(60_000)
  at.clock.skewMs = 40 * dayMs
  t.equal(at.ticksWithin(6000).length, 1)
  t.end()
})

await t.test('a follower expects a Tick at the deadline, and none before', (t) => {
  const at = new Fixture()
  at.answering = ['c']
  Object.assign(at.machine, { pending: true, next: startMs + 3_600_000 })
  at.follow()
  at.clock.pass(3_620_000)
  t.same([at.requests, at.distrusted], [[], []])
  at.clock.pass(20_000)
  t.equal(at.distrusted.length, 1)
  t.end()
})

await t.test('a deadline that has passed only by its own clock is no reason for it', (t) => {
  const at = new Fixture()
  at.answering = ['b', 'c']
  Object.assign(at.machine, { pending: true, next: startMs + 3_600_000 })
  at.aheadMs = 24 * 3_600_000
  at.follow()
  at.clock.pass(600_000)
  t.ok(at.requests.length > 0, 'it asked the others')
  t.same(at.distrusted, [])
  t.end()
})

await t.test('changes that only wait for people get their start within twenty seconds', (t) => {
  const at = new Fixture()
  Object.assign(at.machine, { pending: true, startsWait: true, isUnhurried: true })
  at.lead()
  const rounds: number[] = []
  for (let ms = 0; ms < 70_000; ms += 100) {
    at.clock.pass(100)
    const request = at.requests.splice(0).pop()
    if (request === undefined) continue
    rounds.push(at.clock.nowMs)
    // The third round gets no answer.
    if (rounds.length === 3) continue
    at.logClock.stampReceived('b', { id: request.id, envelope: at.stampOf('b') })
    at.applyTick()
  }
  t.same(rounds, [100, 20_000, 40_000, 43_000, 63_000], 'never thirty seconds without one')
  t.end()
})

await t.test('many batches share one look at what is pending, and the last is seen', (t) => {
  const at = new Fixture()
  at.lead()
  at.machine.looks = 0
  for (let batch = 0; batch < 100; batch += 1) {
    at.logClock.applied()
    at.clock.pass(1)
  }
  t.equal(at.machine.looks, 1)
  Object.assign(at.machine, { pending: true, startsWait: true })
  at.logClock.applied()
  at.clock.pass(100)
  t.equal(at.requests.length, 2)
  t.end()
})

await t.test('stamps that would be refused are not used', (t) => {
  const at = new Fixture()
  at.machine.pending = true
  at.lead()
  at.clock.pass(1)
  const id = at.requests[0]?.id ?? 0
  const good = at.stampOf('b')
  at.logClock.stampReceived('c', { id, envelope: good })
  at.logClock.stampReceived('b', { id: id + 1, envelope: good })
  at.logClock.stampReceived('b', { id, envelope: { ...good, signature: new Uint8Array(64) } })
  at.clock.skewMs = -60_000
  const late = at.stampOf('b')
  at.clock.skewMs = 0
  at.logClock.stampReceived('b', { id, envelope: late })
  t.same(at.ticks, [])
  at.logClock.stampReceived('b', { id, envelope: good })
  t.equal(at.ticks.length, 1)
  t.end()
})

await t.test('a node whose log has not reached the last Tick gives no stamp', (t) => {
  const at = new Fixture()
  at.logClock.stampRequested('b', { id: 1, lastIndex: 11 })
  t.same(at.sent, [])
  at.logClock.stampRequested('b', { id: 1, lastIndex: 10 })
  t.equal(at.sent.length, 1)
  t.end()
})

await t.test('a follower distrusts a leader that sends no Tick for 30 s while one is due', (t) => {
  const at = new Fixture()
  at.answering = ['c']
  at.follow()
  at.clock.pass(120_000)
  t.same(at.distrusted, [], 'idle log time is no fault')
  Object.assign(at.machine, { pending: true, startsWait: true })
  at.logClock.applied()
  at.follow()
  at.clock.pass(25_000)
  t.same(at.distrusted, [])
  at.clock.pass(20_000)
  t.equal(at.distrusted.length, 1)
  t.end()
})

await t.test('nor while the leader may have to hold back a raise of the feature level', (t) => {
  const at = new Fixture()
  at.answering = ['c']
  Object.assign(at.machine, { pending: true, startsWait: true })
  at.machine.raiseAt = startMs + 60_000
  at.follow()
  at.clock.pass(50_000)
  t.equal(at.distrusted.length, 1, 'before its start that is no excuse')
  at.clock.pass(120_000)
  t.equal(at.distrusted.length, 1)
  t.end()
})

await t.test('Ticks that hold time back do not help, honest ones do', (t) => {
  const stalling = new Fixture()
  const honest = new Fixture()
  for (const at of [stalling, honest]) {
    at.answering = ['c']
    Object.assign(at.machine, { pending: true, startsWait: true })
    at.follow()
    for (let round = 0; round < 12; round += 1) {
      at.clock.pass(10_000)
      if (at === honest) at.applyTick()
      else {
        at.machine.lastTickIndex += 1
        at.machine.logTime += 1
        at.logClock.applied()
      }
    }
  }
  t.ok(stalling.distrusted.length >= 1)
  t.same(honest.distrusted, [])
  t.end()
})

await t.test('a follower whose own clock is wrong trusts its leader', (t) => {
  const at = new Fixture()
  Object.assign(at.machine, { pending: true, startsWait: true })
  at.answering = ['b', 'c']
  at.follow()
  for (let round = 0; round < 12; round += 1) {
    at.clock.pass(10_000)
    at.applyTick()
    // The others give their stamps by the right time.
    at.aheadMs = 24 * 3_600_000
  }
  t.ok(at.requests.length > 0, 'it asked them')
  t.same(at.distrusted, [])
  t.end()
})

await t.test(
  'nobody is distrusted while log time is ahead of the clocks: none could do better',
  (t) => {
    const at = new Fixture()
    Object.assign(at.machine, { pending: true, startsWait: true })
    at.machine.logTime = startMs + 24 * 3_600_000
    at.answering = ['b', 'c']
    at.follow()
    at.clock.pass(600_000)
    t.same(at.distrusted, [])
    t.end()
  },
)
