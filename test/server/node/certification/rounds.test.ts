/** When the leader certifies, when a node asks again, and how long either waits. */
import { pino } from 'pino'
import t from 'tap'
import { cosign, cosignerName, renderCheckpoint } from '../../../../src/core/audit/index.js'
import type { AuditFacts, Command, MachineEvent } from '../../../../src/core/state-machine/index.js'
import { Certifier } from '../../../../src/server/node/certification/certifier.js'
import { Cosignatures } from '../../../../src/server/node/certification/cosignatures.js'
import { CosignedTrees } from '../../../../src/server/node/certification/cosigned-trees.js'
import { CheckpointWait } from '../../../../src/server/node/certification/checkpoint-wait.js'
import {
  cosignedAtMs,
  NoteRefresher,
} from '../../../../src/server/node/certification/audit-view.js'
import { parseNote, signNote, type Note } from '../../../../src/core/signing/index.js'
import { ManualClock, startMs } from '../../../support/manual-clock.js'
import { factsOf, keysOfNodes, origin, rootAt } from './facts.js'

const ids = ['a', 'b', 'c']
const keys = keysOfNodes(ids)

const activation = (path: string) => ({ kind: 'activated', written: [{ path }] })

/** Node a, with peers that answer unless they are away. */
class Fixture {
  readonly clock = new ManualClock()
  readonly away = new Set<string>()
  /** Nodes whose signature as the log is invalid. */
  readonly missigning = new Set<string>()
  readonly asked: number[] = []
  readonly proposed: Command[] = []
  votersBefore: readonly string[] = []
  leads = true
  facts: AuditFacts = factsOf(keys)
  readonly machine = {
    audit: () => this.facts,
    membership: () => ({
      revision: 1,
      removed: [],
      departed: [],
      nodes: ids.map((id) => {
        const role = 'voter' as const
        return { id, address: '', role, incarnation: '', nodeKey: new Uint8Array() }
      }),
    }),
  }
  readonly log = pino({ level: 'silent' })
  readonly request = (to: string, size: number): void => {
    this.asked.push(size)
    if (!this.away.has(to)) queueMicrotask(() => this.answer(to, size))
  }
  readonly previousVoters = { votersBefore: () => Promise.resolve(this.votersBefore) }
  readonly auditLog = { size: Infinity, rootAt: (size: number) => Promise.resolve(rootAt(size)) }
  readonly failed = (thrown: unknown): void => {
    t.threw(thrown)
  }
  /** Sizes for which the leader was asked. */
  readonly reminded: number[] = []
  readonly askLeader = (size: number): void => {
    this.reminded.push(size)
  }
  readonly checkpointWait = new CheckpointWait(this)
  readonly cosignatures = new Cosignatures(this)
  readonly cosigned = new CosignedTrees(this)
  readonly certifier = new Certifier({
    machine: this.machine,
    cosignatures: this.cosignatures,
    clock: this.clock,
    log: this.log,

    cosigned: this.cosigned,
    previousVoters: this.previousVoters,
    checkpointWait: this.checkpointWait,
    leads: () => this.leads,
    propose: (command) => {
      this.proposed.push(command)
      const size = Number(noteIn(command).text.split('\n')[1])
      const certified = { size, root: rootAt(size), note: 'in the log' }
      this.facts = { ...this.facts, certified, wantsCheckpoint: size < this.facts.size }
      return Promise.resolve()
    },
  })

  answer(by: string, size: number, branch?: string): void {
    const own = keys.get(by)
    if (own === undefined) throw new Error(by)
    const root = rootAt(size, branch)
    const text = renderCheckpoint({ origin, size: BigInt(size), root })
    const seconds = BigInt(Math.floor(this.clock.wallMs() / 1000))
    const cosigner = { name: cosignerName(origin, by), signer: own.cosigner }
    const { signature } = cosign(text, seconds, cosigner)
    const logSignature = this.missigning.has(by)
      ? new Uint8Array(64)
      : signNote(text, origin, own.log).signature
    this.cosignatures.received(by, { size, root, signature, logSignature })
    this.cosigned.received(by, { size, root, signature, logSignature })
  }

  /** An entry with this event is applied. */
  grow(event: object = activation('/prod/limit')): void {
    const size = this.facts.size + 2
    this.facts = { ...this.facts, size, root: rootAt(size), wantsCheckpoint: true }
    this.certifier.applied([event as MachineEvent])
  }

  async pass(ms: number): Promise<void> {
    this.clock.pass(ms)
    await new Promise((resolve) => setImmediate(resolve))
  }
}

await t.test('what takes effect gets one checkpoint together, a little later', async (t) => {
  const fixture = new Fixture()
  fixture.grow()
  await fixture.pass(200)
  fixture.grow()
  await fixture.pass(49)
  t.same(fixture.proposed, [])
  await fixture.pass(1)
  t.equal(fixture.proposed.length, 1)
  await fixture.pass(1000)
  t.equal(fixture.proposed.length, 1, 'nothing is certified twice')
  const note = noteIn(fixture.proposed[0])
  t.equal(note.text, renderCheckpoint({ origin, size: 14n, root: rootAt(14) }))
  const names = note.signatures.map(({ name }) => name)
  t.same(names, [origin, origin, ...['a', 'b'].map((id) => cosignerName(origin, id))])
})

await t.test('many changes make no more than four checkpoints a second', async (t) => {
  const fixture = new Fixture()
  for (let n = 0; n < 1000; n += 1) {
    fixture.grow()
    await fixture.pass(10)
  }
  t.equal(fixture.proposed.length, 4 * 10)
})

await t.test('how long each kind of event waits for its checkpoint', async (t) => {
  const cases: readonly (readonly [event: object, ms: number])[] = [
    [activation('/sys/nodes/d'), 0],
    [activation('/prod/limit'), 250],
    [{ kind: 'stateChanged', to: 'REJECTED' }, 250],
    [{ kind: 'refused' }, 250],
    [{ kind: 'stateChanged', to: 'APPROVED' }, 60_000],
    [{ kind: 'proposed' }, 60_000],
    [{ kind: 'riskReported' }, 60_000],
    [{ kind: 'decided' }, 60_000],
    [{ kind: 'tallied' }, 60_000],
  ]
  for (const [event, ms] of cases) {
    const fixture = new Fixture()
    fixture.grow(event)
    if (ms > 0) await fixture.pass(ms - 1)
    const before = fixture.proposed.length
    await fixture.pass(Math.min(ms, 1))
    t.same([before, fixture.proposed.length], [0, 1], JSON.stringify(event))
  }
})

await t.test('a step of an open change is certified soon when a node asks', async (t) => {
  const fixture = new Fixture()
  fixture.grow({ kind: 'proposed' })
  fixture.certifier.asked(12)
  await fixture.pass(250)
  t.equal(fixture.proposed.length, 1)
  fixture.grow({ kind: 'decided' })
  fixture.certifier.asked(12)
  await fixture.pass(250)
  t.equal(fixture.proposed.length, 1, 'not when it asks for what has its checkpoint')
})

await t.test('what takes effect while a round runs gets the next one', async (t) => {
  const fixture = new Fixture()
  for (const id of ['b', 'c']) fixture.away.add(id)
  fixture.grow()
  await fixture.pass(250)
  fixture.grow()
  await fixture.pass(250)
  fixture.away.clear()
  fixture.answer('b', 12)
  await fixture.pass(0)
  await fixture.pass(0)
  t.equal(fixture.proposed.length, 2)
})

await t.test('a tree for a receipt needs no entry, and its entry no second round', async (t) => {
  const fixture = new Fixture()
  fixture.grow()
  const tree = await fixture.cosigned.covering(12)
  t.match(tree, { size: 12, root: rootAt(12) })
  t.same(fixture.proposed, [])
  await fixture.pass(250)
  t.same(fixture.proposed, [{ kind: 'checkpoint', note: new TextEncoder().encode(tree?.note) }])
  t.same(fixture.asked, [12, 12, 12])
})

await t.test('one size is asked for at a time, and a larger tree serves it', async (t) => {
  const fixture = new Fixture()
  for (const id of ids) fixture.away.add(id)
  const sizes: (number | undefined)[] = []
  for (const size of [7, 8, 10]) {
    void fixture.cosigned.covering(size).then((tree) => sizes.push(tree?.size))
    await fixture.pass(0)
  }
  t.same(fixture.asked.splice(0), [7, 7, 7])
  fixture.answer('a', 7)
  fixture.answer('b', 9)
  await fixture.pass(0)
  t.same(sizes, [], 'signatures of two trees do not add up')
  fixture.answer('c', 9)
  await fixture.pass(0)
  t.same(sizes, [9, 9])
  t.same(fixture.asked, [10, 10, 10])
})

await t.test('only a quorum of voters on the root of this node makes a tree', async (t) => {
  const fixture = new Fixture()
  for (const id of ids) fixture.away.add(id)
  const tree = fixture.cosigned.covering(10)
  fixture.answer('a', 10)
  fixture.answer('a', 10)
  fixture.answer('b', 10, 'other')
  fixture.answer('c', 10, 'other')
  await fixture.pass(0)
  await fixture.pass(2000)
  t.equal(await tree, null)
})

await t.test('after a change of the nodes a receipt waits for the leader’s tree', async (t) => {
  const fixture = new Fixture()
  fixture.votersBefore = ['b']
  const tree = fixture.cosigned.covering(10)
  for (const id of ids) fixture.answer(id, 10)
  await fixture.pass(0)
  t.same(fixture.asked, [])
  fixture.certifier.leadershipChanged()
  await fixture.pass(0)
  fixture.cosigned.recheck()
  t.match(await tree, { note: 'in the log' })
})

await t.test(
  'a follower asks for a checkpoint that should have come, and for no other',
  async (t) => {
    const fixture = new Fixture()
    fixture.leads = false
    fixture.grow({ kind: 'proposed' })
    await fixture.pass(5000)
    fixture.grow()
    await fixture.pass(250)
    fixture.grow({ kind: 'certified' })
    await fixture.pass(5000)
    t.same(fixture.reminded, [])
    fixture.grow()
    await fixture.pass(1000)
    t.same(fixture.reminded, [18])
  },
)

await t.test('a reader of the log waits for its checkpoint, but in vain only once', async (t) => {
  const fixture = new Fixture()
  const { checkpointWait } = fixture
  let served = 0
  const read = async (): Promise<void> => {
    void checkpointWait.wait().then(() => (served += 1))
    await fixture.pass(0)
  }
  await read()
  t.same([served, fixture.reminded], [0, [10]])
  await fixture.pass(1000)
  await read()
  t.equal(served, 2)
  fixture.grow()
  await read()
  t.equal(served, 2)
  await fixture.pass(250)
  checkpointWait.recheck()
  await read()
  t.equal(served, 4)
})

await t.test('a leader whose key does not count any more has the others sign', async (t) => {
  const fixture = new Fixture()
  const { keys: known } = fixture.facts
  fixture.facts = {
    ...fixture.facts,
    keys: known.map((each) => (each.node === 'a' ? { ...each, toSize: 9 } : each)),
  }
  fixture.certifier.leadershipChanged()
  await fixture.pass(0)
  const names = noteIn(fixture.proposed[0]).signatures.map(({ name }) => name)
  t.same(names, [origin, origin, ...['b', 'c'].map((id) => cosignerName(origin, id))])
})

await t.test('a quorum is not enough while nobody in it has signed as the log', async (t) => {
  const fixture = new Fixture()
  for (const id of ['a', 'b']) fixture.missigning.add(id)
  fixture.away.add('c')
  fixture.certifier.leadershipChanged()
  await fixture.pass(0)
  t.same(fixture.proposed, [])
  fixture.answer('c', 10)
  await fixture.pass(0)
  const { signatures } = noteIn(fixture.proposed[0])
  t.equal(signatures.filter(({ name }) => name === origin).length, 1)
})

await t.test(
  'a new leader asks for the last tree again, so that nodes hear of another',
  async (t) => {
    const fixture = new Fixture()
    const certified = { size: 8, root: rootAt(8), note: '' }
    fixture.facts = { ...fixture.facts, certified, wantsCheckpoint: false }
    fixture.certifier.asked(9)
    await fixture.pass(250)
    t.same(fixture.asked, [], 'nothing is new')
    fixture.certifier.leadershipChanged()
    await fixture.pass(250)
    t.same(fixture.asked, [8, 8, 8])
    fixture.certifier.asked(9)
    await fixture.pass(250)
    t.equal(fixture.asked.length, 3, 'once')
    t.same(fixture.proposed, [])
  },
)

await t.test('without enough nodes it is tried again, for what there is by then', async (t) => {
  const fixture = new Fixture()
  for (const id of ['b', 'c']) fixture.away.add(id)
  fixture.certifier.leadershipChanged()
  await fixture.pass(0)
  fixture.grow()
  fixture.away.clear()
  await fixture.pass(1999)
  t.equal(fixture.proposed.length, 0)
  await fixture.pass(1)
  await fixture.pass(250)
  t.equal(fixture.proposed.length, 1)
  t.same([...new Set(fixture.asked)], [10, 12])
})

await t.test('only the leader certifies, also when it was one a moment ago', async (t) => {
  const fixture = new Fixture()
  fixture.leads = false
  fixture.grow()
  await fixture.pass(1000)
  t.same(fixture.asked, [])
  fixture.leads = true
  fixture.certifier.recheck()
  fixture.clock.pass(0)
  fixture.leads = false
  await fixture.pass(0)
  t.equal(fixture.proposed.length, 0)
})

await t.test('those who voted before are waited for, but not for ever', async (t) => {
  const fixture = new Fixture()
  fixture.votersBefore = ['b']
  fixture.away.add('b')
  fixture.certifier.leadershipChanged()
  await fixture.pass(0)
  await fixture.pass(4999)
  t.equal(fixture.proposed.length, 0)
  await fixture.pass(1)
  t.equal(fixture.proposed.length, 1)
})

await t.test('at rest the certified note is cosigned again, and served', async (t) => {
  const fixture = new Fixture()
  fixture.certifier.leadershipChanged()
  await fixture.pass(0)
  const [command] = fixture.proposed
  const note = command?.kind === 'checkpoint' ? new TextDecoder().decode(command.note) : ''
  const certified = { size: 10, root: rootAt(10), note }
  fixture.facts = factsOf(keys, { certified, wantsCheckpoint: false })
  const fresh = new NoteRefresher(fixture)
  fresh.start()
  await fixture.pass(0)
  t.equal(fresh.of(certified), note)
  t.equal(cosignedAtMs(note), startMs)

  fixture.away.add('b').add('c')
  await fixture.pass(90_000)
  await fixture.pass(2000)
  t.equal(fresh.of(certified), note, 'nobody answers')
  fixture.away.clear()
  await fixture.pass(5000)
  t.equal(cosignedAtMs(fresh.of(certified)), startMs + 97_000)
  t.equal(fresh.of(certified).split('\n\n')[0], note.split('\n\n')[0])
  t.equal(fixture.proposed.length, 1, 'without an entry')
  const next = { size: 12, root: rootAt(12), note: 'the next one' }
  t.equal(fresh.of(next), next.note)
})

await t.test('a tree that is not the latest is not cosigned again', async (t) => {
  const fixture = new Fixture()
  fixture.facts = factsOf(keys, { certified: { size: 8, root: rootAt(8), note: '' } })
  new NoteRefresher(fixture).start()
  await fixture.pass(0)
  t.same([fixture.asked, fixture.reminded], [[], [10]])
})

function noteIn(command: Command | undefined): Note {
  const note = command?.kind === 'checkpoint' ? parseNote(command.note) : null
  if (note?.kind !== 'ok') throw new Error('no note')
  return note.value
}
