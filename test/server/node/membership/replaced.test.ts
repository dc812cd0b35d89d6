/** Nodes of the time before a restore: what makes them end, and what does not. */
import t, { type Test } from 'tap'
import { stateOldCluster, type OldCluster } from '../../../../src/core/approval/index.js'
import { beginEpoch } from '../../../../src/core/state-machine/index.js'
import {
  ReplacedNodes,
  Replacement,
  type Replaced,
} from '../../../../src/server/node/membership/replaced.js'
import { jointToJson, verifyStrict, type Json } from '../../../../src/core/signing/index.js'
import type { RestoreOutcome, RestoreNotice } from '../../../../src/wire/index.js'
import { AuditHarness, quorum } from '../../../support/state-machine/audit-harness.js'
import { ended, planned, restored, signed } from '../../../support/state-machine/restores.js'
import { minute } from '../../../support/state-machine/harness.js'
import { ManualClock } from '../../../support/manual-clock.js'

const quiet = { error: () => undefined, warn: () => undefined }

function olderHarness(): AuditHarness {
  const harness = new AuditHarness({}, 8)
  harness.tick(minute)
  return harness
}

function documentOf(harness: AuditHarness, old: OldCluster | null, by = quorum): Json {
  const reason = old === null ? 'Fire' : stateOldCluster('Fire', old)
  return jointToJson(signed(planned(harness, reason), by))
}

interface Situation {
  readonly old: OldCluster | null
  readonly by?: readonly string[]
  /** The node ran when the restore was written. */
  readonly ran?: true
  readonly knowsLeader?: true
}

function shownTo(t: Test, harness: AuditHarness, { old, by, ran, knowsLeader }: Situation) {
  const clock = new ManualClock()
  const ends: Replaced[] = []
  const replacement = new Replacement({
    machine: harness.machine,
    clock,
    log: quiet,
    startedAt: () => harness.now + (ran ? -1 : 1),
    knowsLeader: () => knowsLeader ?? false,
    end: (why) => ends.push(why),
  })
  const restore = documentOf(harness, old, by && [...by])
  const asked = replacement.shown({ restore, asks: true })
  clock.pass(minute)
  t.equal(ends.length, 0, 'a question does nothing')
  const outcome = replacement.shown({ restore, asks: false })
  t.equal(outcome, asked)
  replacement.shown({ restore, asks: false })
  clock.pass(minute)
  return { outcome, ends }
}

const cases: readonly (readonly [string, Situation, RestoreOutcome])[] = [
  ['it came back alone', { old: 'silent' }, 'ends'],
  ['it came back with a majority', { old: 'silent', knowsLeader: true }, 'ends'],
  ['it was cut off from the others all the time', { old: 'silent', ran: true }, 'ends'],
  ['its cluster never was gone', { old: 'silent', ran: true, knowsLeader: true }, 'lives'],
  ['the same, and people say it is gone', { old: 'gone', ran: true, knowsLeader: true }, 'ends'],
  ['a drill', { old: 'lives' }, 'unproven'],
  ['nobody was asked about the old cluster', { old: null }, 'unproven'],
  ['one person alone has signed', { old: 'gone', by: ['bob'] }, 'unproven'],
  ['nobody known has signed', { old: 'gone', by: ['agent'] }, 'unproven'],
]

for (const [name, situation, expected] of cases) {
  await t.test(`${name}: ${expected}`, (t) => {
    const { outcome, ends } = shownTo(t, olderHarness(), situation)
    t.equal(outcome, expected)
    t.equal(ends.length, expected === 'ends' ? 1 : 0)
    if (expected === 'ends')
      t.match(ends[0], { code: 'EPOCH_ENDED', message: /now runs on restored-1-1 at / })
    t.end()
  })
}

await t.test('a document of the epoch that the node is in, or of no epoch, is none', (t) => {
  const harness = olderHarness()
  const body = planned(harness, stateOldCluster('Fire', 'gone'))
  const restore = signed(body, quorum)
  restored(harness, beginEpoch(ended(harness), restore, verifyStrict))
  t.equal(harness.machine.laterEpoch(jointToJson(restore)), null)
  t.equal(harness.machine.laterEpoch({ payload: 'x' }), null)
  t.equal(harness.machine.laterEpoch(null), null)
  t.end()
})

/** A restored cluster, and what its leader says to the old nodes. */
function leaderOf(old: OldCluster | null, answers: Readonly<Record<string, RestoreOutcome>>) {
  const harness = olderHarness()
  const reason = old === null ? 'Fire' : stateOldCluster('Fire', old)
  const restore = signed(planned(harness, reason), quorum)
  restored(harness, beginEpoch(ended(harness), restore, verifyStrict))
  const said: string[] = []
  const nodes = new ReplacedNodes({
    machine: harness.machine,
    clock: new ManualClock(),
    log: quiet,
    leads: () => true,
    show: ({ id, address }, shown: RestoreNotice) => {
      said.push(`${shown.asks ? 'ask' : 'tell'} ${id} at ${address}`)
      const answer = answers[id]
      return answer === undefined ? Promise.reject(new Error('silent')) : Promise.resolve(answer)
    },
  })
  return { nodes, told: () => said.filter((each) => each.startsWith('tell')), said }
}

await t.test('the leader tells the old nodes that are back, at their last addresses', async (t) => {
  const { nodes, told, said } = leaderOf('silent', { 'node-2': 'ends', 'node-3': 'unproven' })
  await nodes.round()
  t.match(said.slice(0, 3).join(), /ask node-1 at .*:7101,ask node-2 at .*:7102,ask node-3 at /)
  t.match(told(), [/^tell node-2 /])
  t.equal(told().length, 1)
})

await t.test('while one says that its cluster never was gone, nobody is told', async (t) => {
  const { nodes, told } = leaderOf('silent', { 'node-1': 'ends', 'node-2': 'lives' })
  await nodes.round()
  t.same(told(), [], 'also not the one that was just started again')
})

await t.test(
  'in a drill, and after a restore of earlier builds, nobody is even asked',
  async (t) => {
    for (const old of ['lives', null] as const) {
      const { nodes, said } = leaderOf(old, { 'node-1': 'ends' })
      await nodes.round()
      t.same(said, [])
    }
  },
)
