// @integration
/** Stages that wait for reports of replicas: what a majority of the nodes decides, and what one cannot. */
import t from 'tap'
import {
  limits,
  rolloutPosition,
  replicaReportsTrigger,
  type Reader,
  type Rule,
} from '../../../../src/core/approval/index.js'
import { Proofs } from '../../../../src/client/api/proofs.js'
import { recoveredText } from '../../../../src/domain/incidents/words/index.js'
import { ProvenCursor } from '../../../../src/client/api/proven-cursor.js'
import {
  encodeCanonical,
  verifyStrict,
  type JsonObject,
} from '../../../../src/core/signing/index.js'
import { LogReplay } from '../../../../src/domain/queries/audit/log-replay.js'
import { mayTickMatter } from '../../../../src/domain/queries/deadlines.js'
import { batchesOf, isFor } from '../../../../src/domain/queries/values/watch.js'
import { restoreMachine } from '../../../../src/domain/queries/machine.js'
import { setBack, year } from '../../../support/state-machine/clock-jumps.js'
import { day, hour, json, minute, outcome, second } from '../../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'
import { approved } from '../../../support/state-machine/required-rollouts.js'
import { revoking } from '../../../support/state-machine/safeguards.js'
import {
  reported,
  selecting,
  stages,
  tally,
  tallyCommand,
  withDetectors,
} from '../../../support/state-machine/tallies.js'

const replicas = Array.from({ length: 20 }, (_, n) => `shop-${n}`)

function started(rule: Partial<Rule> = {}) {
  const harness = new ReceiptHarness(withDetectors({ ...reported, ...rule }), 13)
  harness.tick(minute)
  const changeId = approved(harness, { set: { '/prod/a': 2 }, stages })
  harness.tick(second)
  return {
    harness,
    changeId,
    say: (node: number, fields?: JsonObject) => tally(harness, node, changeId, fields),
    having: () => replicas.filter((unit) => harness.machine.reads.get('/prod/a', { unit })),
    stage: () => harness.change(changeId).rollout?.stage,
  }
}

await t.test('a share reaches only the units that a majority selects', async (t) => {
  const { harness, changeId, say, having } = started()
  t.same(having(), [])
  t.equal(outcome(say(3, selecting([], 100_001))), 'BODY_INVALID', 'above the signed share')
  say(3, selecting(['shop-7', 'shop-9'], 100_000))
  t.same(having(), [], 'one node selects nobody')
  say(1, selecting(['shop-1']))
  t.same(having(), [], 'nor do two that disagree')
  say(2, selecting(['shop-1']))
  t.same(having(), ['shop-1'])
  say(1, selecting([], 100_000))
  const below = (replica: string) =>
    replica === 'shop-1' || rolloutPosition(changeId, replica) < 100_000
  t.same(having(), replicas.filter(below), 'a selection only grows')
  t.match(harness.change(changeId).rollout, {
    selections: [{ cutPpm: 0 }, { cutPpm: 100_000, units: ['shop-1'] }],
    tallies: { length: 3 },
  })
})

await t.test('one node cannot use up the selections, and names are bounded', async (t) => {
  const { harness, changeId, say } = started()
  const latest = () => harness.change(changeId).rollout?.selections?.at(-1)
  say(1, selecting([], 100_000))
  for (let cut = 1; cut <= limits.selectionsPerStageMax; cut++) say(3, selecting([], cut))
  t.equal(outcome(say(3, selecting([], 99))), 'QUOTA_EXCEEDED')
  say(2, selecting([], 100_000))
  t.equal(latest()?.cutPpm, 100_000)
  for (const node of [1, 2]) say(node, selecting(replicas.toSorted()))
  t.equal(latest()?.units.length, limits.unitsAddedMax)
})

await t.test(
  'what one node can put in the log is bounded, and it gets its turn again',
  async (t) => {
    const { harness, changeId, say, having } = started()
    const { machine } = harness
    /** Returns how many of 20 tallies the leader lets into the log. */
    const flood = (node: number, fieldsOf: (n: number) => JsonObject): number =>
      replicas.filter((_replica, n) => {
        const command = tallyCommand(harness, node, changeId, { ...fieldsOf(n), since: n })
        if (machine.check(command, verifyStrict).kind !== 'append') return false
        harness.apply(command)
        return true
      }).length
    const alternating = (node: number) => (n: number) => selecting([`other-${node}-${n % 2}`])
    harness.tick(10 * minute)
    for (const node of [1, 2, 3])
      t.equal(flood(node, alternating(node)), limits.selectsPerWindowMax)
    const next = harness.now + minute
    t.match(say(1, selecting(['shop-1'])).result, {
      refusal: { code: 'QUOTA_EXCEEDED', details: { next } },
    })
    t.match(machine.timedPending(), { pending: true, next }, 'a refused tally brings no Tick')
    harness.tickTo(next)
    t.equal(flood(3, alternating(3)), limits.selectsPerWindowMax)
    for (const node of [1, 2]) say(node, selecting(['shop-1']))
    t.same(having(), ['shop-1'])
    t.equal(
      flood(1, (n) => selecting(n % 2 === 0 ? [] : ['shop-1'])),
      0,
      'they add nobody',
    )
    t.equal(
      flood(3, (n) => ({ selection: { cutPpm: n, units: [] } })),
      1,
      'passes',
    )
    for (const by of ['detector-1', 'detector-2']) {
      harness.detect(by, changeId, { trigger: replicaReportsTrigger })
    }
    t.equal(
      flood(3, () => ({ verdict: 'recovered' })),
      1,
    )
    harness.tick(10 * minute)
    t.equal(
      flood(3, () => ({ verdict: 'recovered' })),
      0,
    )
  },
)

await t.test('a selection waits like a next stage, and says why', async (t) => {
  /** The stage's time is over, so nothing but the hold asks for the Ticks. */
  function check(run: ReturnType<typeof started>, code: string, until: number): void {
    const { harness, changeId, say, having } = run
    const { machine } = harness
    const command = tallyCommand(harness, 1, changeId, selecting(['shop-1']))
    t.match(machine.check(command, verifyStrict), { kind: 'noise', refusal: { code } })
    for (const node of [1, 2]) t.equal(outcome(say(node, selecting(['shop-1']))), code)
    t.same(having(), [])
    t.same(machine.reads.delivered(changeId)?.wants, [])
    t.match(harness.change(changeId).explanation.blocked, [
      { code, details: { next: until } },
      { message: /has reached no unit yet/ },
    ])
    while (harness.now < until) harness.tickTo(machine.timedPending().next ?? Infinity)
    t.equal(harness.now, until)
    t.same(machine.reads.delivered(changeId)?.wants, ['select', 'pass'])
    for (const node of [1, 2]) say(node, selecting(['shop-1']))
    t.same(having(), ['shop-1'])
  }

  const blamed = started()
  blamed.harness.tick(10 * minute)
  blamed.harness.detect('detector-3', blamed.changeId, { trigger: replicaReportsTrigger })
  check(blamed, 'HELD', blamed.harness.now + minute + 1)

  const frozen = started()
  const from = frozen.harness.now + hour
  const until = frozen.harness.now + 2 * hour
  const freeze = { paths: ['/prod/**'], from, until, reason: 'Sale' }
  approved(frozen.harness, { set: { '/sys/freezes/sale': freeze } })
  frozen.harness.tick(10 * minute)
  t.match(frozen.harness.machine.timedPending(), { pending: true, next: from })
  frozen.harness.tickTo(from)
  check(frozen, 'FROZEN', until)

  const closed = started({ windows: [{ days: ['mon', 'tue'], from: '0h', to: '20h' }] })
  const midnight = closed.harness.now - (closed.harness.now % day)
  closed.harness.tick(10 * minute)
  t.match(closed.harness.machine.timedPending(), { pending: true, next: midnight + 20 * hour })
  closed.harness.tickTo(midnight + 20 * hour)
  check(closed, 'OUTSIDE_WINDOW', midnight + day)
})

await t.test('a stage ends with its time and the fresh passes of a majority', async (t) => {
  const { harness, changeId, say, stage } = started()
  const { machine } = harness
  for (const node of [1, 2]) say(node, selecting(['shop-1']))
  for (const node of [1, 2]) say(node)
  harness.tick(second)
  t.equal(stage(), 0, 'its time is not over')
  harness.tick(10 * minute)
  t.equal(stage(), 0, 'the passes are too old')
  t.match(harness.change(changeId), {
    rollout: { state: 'held' },
    explanation: {
      blocked: [{ code: 'HELD', details: { waitsFor: 'reports', have: 0, need: 2 } }],
    },
  })
  t.equal(machine.timedPending().pending, false, 'waiting needs no Ticks')
  const counts = { reached: 0, applied: 0, failed: 0 }
  t.equal(outcome(say(1, { counts })), 'BODY_INVALID', 'no pass without a unit')
  say(1)
  const repeat = tallyCommand(harness, 1, changeId)
  t.match(machine.check(repeat, verifyStrict), { kind: 'noise', refusal: { code: 'REPLAYED' } })
  harness.tick(second)
  t.equal(stage(), 0, 'one node is not enough')
  for (const node of [1, 2]) say(node, selecting(['shop-2']))
  t.same(machine.reads.delivered(changeId)?.wants, ['select', 'pass'])
  say(2)
  t.equal(machine.timedPending().pending, false, 'a new selection outdates the earlier pass')
  say(1)
  t.match(machine.timedPending(), { pending: true, next: machine.logTime + 1 })
  harness.tick(1)
  t.equal(stage(), 1)
  t.equal(outcome(say(3, { stage: 0 })), 'TRANSITION_NOT_ALLOWED')
})

await t.test('the steps of a stage ask for no Tick that would move nothing', async (t) => {
  const { harness, say, stage } = started()
  const steps = [1, 2].map((node) => say(node, selecting(['shop-1'])))
  steps.push(harness.tick(5 * minute), say(1), say(2), harness.tick(1))
  t.equal(stage(), 1)
  t.same(
    steps.filter(({ events }) => mayTickMatter(false, events)),
    [],
  )
  t.equal(mayTickMatter(true, steps[0]?.events ?? []), true, 'nor do they cancel one')
})

await t.test('after a majority, only a pass that selects more is taken', async (t) => {
  const { harness, changeId, say } = started()
  const upTo = (cutPpm: number): JsonObject => ({ selection: { cutPpm, units: [] } })
  for (const node of [1, 2]) say(node, selecting(['shop-1']))
  harness.tick(5 * minute)
  say(1, upTo(500_000))
  say(3, upTo(1))
  t.equal(outcome(say(2, upTo(1))), 'TRANSITION_NOT_ALLOWED')
  say(2, upTo(500_000))
  harness.tick(second)
  t.equal(harness.change(changeId).rollout?.selections?.at(-1)?.cutPpm, 500_000)
})

await t.test('a change that depends on it takes effect when its last stage begins', async (t) => {
  const { harness, changeId, say, stage } = started()
  const next = approved(harness, { set: { '/prod/b': 2 }, dependsOn: [changeId] })
  for (const passed of [0, 1]) {
    harness.tick(5 * minute)
    t.same([stage(), harness.state(next)], [passed, 'APPROVED'])
    for (const node of [1, 2]) say(node)
    harness.tick(second)
  }
  t.same([stage(), harness.state(next)], [2, 'ACTIVE'])
  harness.askRollback('alice', changeId)
  t.same([harness.state(changeId), harness.state(next)], ['ROLLED_BACK', 'ACTIVE'])
})

await t.test('tallies count while automation is off, and not during a pause', async (t) => {
  const { harness, changeId, say, having } = started()
  approved(harness, { set: { '/sys/cluster/automation': 'off' } })
  t.equal(harness.value('/sys/cluster/automation'), 'off')
  for (const node of [1, 2]) say(node, selecting(['shop-1']))
  t.same(having(), ['shop-1'])
  harness.steer('pause', 'alice', changeId)
  t.equal(outcome(say(1, selecting(['shop-2']))), 'TRANSITION_NOT_ALLOWED')
  t.same(harness.machine.reads.delivered(changeId)?.wants, [])
})

await t.test(
  'a pass from while log time was ahead does not count once it is set back',
  async (t) => {
    const { harness, changeId, say, stage } = started()
    const right = harness.now
    for (const node of [1, 2]) say(node, selecting(['shop-1']))
    harness.tick(year)
    say(1)
    setBack(harness, right)
    harness.tick(5 * minute)
    say(2)
    harness.tick(second)
    t.equal(stage(), 0)
    t.match(harness.change(changeId).rollout?.tallies, { length: 1, 0: { node: 'node-2' } })
    say(1)
    harness.tick(second)
    t.equal(stage(), 1)
  },
)

await t.test(
  'only the detectors of voters count, and the hold says if they are too few',
  async (t) => {
    const { harness, changeId, say, having } = started()
    say(1, selecting(['shop-1']))
    const revoked = { ...revoking(harness, 'detector-1'), ...revoking(harness, 'detector-3') }
    approved(harness, { set: revoked })
    t.equal(outcome(say(3, selecting(['shop-1']))), 'KEY_REVOKED')
    say(2, selecting(['shop-1']))
    t.same(having(), [])
    t.match(harness.change(changeId).explanation.blocked, [{ message: /the cluster has 1\./ }])
  },
)

await t.test('each reader gets it once: live, after a restart, and with proof', async (t) => {
  const { harness, changeId, say } = started()
  const applied = [1, 2].map((node) => say(node, selecting(['shop-1'])))
  applied.push(...[1, 2].map((node) => say(node, selecting(['shop-2']))))
  for (const replica of ['shop-3', 'shop-4']) {
    harness.tick(5 * minute)
    for (const node of [1, 2]) say(node, { selection: { cutPpm: 0, units: [replica] } })
    applied.push(harness.tick(second))
  }
  harness.certify()
  const live = applied.flatMap(({ events }) => batchesOf(events))
  const { genesis, clusterId, machine } = harness
  const restarted = restoreMachine(genesis, clusterId, machine.records())
  const proofs = new Proofs({ genesis: encodeCanonical(json(genesis)) })
  const receipt = await harness.receiptBytes(changeId)
  const readers: (Reader | undefined)[] = [
    ...replicas.slice(1, 4).map((unit) => ({ unit })),
    undefined,
  ]
  t.equal(live.length, readers.length)
  for (const [step, batch] of live.entries()) {
    const reader = readers[step]
    t.same(
      live.filter((one) => isFor(one, reader)),
      [batch],
    )
    t.same([...restarted.writtenSince(0, '/prod/', reader)], [batch])
    t.same([...restarted.writtenSince(batch.revision - 1, '/prod/', reader)], [batch])
    t.same([...restarted.writtenSince(batch.revision, '/prod/', reader)], [])
    const cursor = new ProvenCursor(0, '/prod/', proofs)
    t.equal(cursor.takes({ kind: 'batch', more: false, ...batch, receipt }), true)
  }
  const replay = new LogReplay({ genesis, clusterId, verify: verifyStrict, part: () => undefined })
  t.same(
    harness.leaves.flatMap(({ bytes }) => replay.take(bytes) ?? []),
    [],
  )
})

await t.test('failed units roll it back, and the incident lasts until they recover', async (t) => {
  const { harness, changeId, say, having } = started()
  for (const node of [1, 2]) say(node, selecting(['shop-1']))
  t.equal(outcome(say(1, { verdict: 'recovered' })), 'TRANSITION_NOT_ALLOWED')
  // Log time stands still while the detectors' clocks go on.
  const from = harness.now + second
  for (const by of ['detector-1', 'detector-2']) {
    harness.detect(by, changeId, { trigger: replicaReportsTrigger, from, to: from + 2000 })
  }
  t.same(having(), [])
  const incident = () => harness.machine.reads.incident(changeId)
  t.match(incident(), { timeToDetectMs: 2000, timeToRestoreMs: 2000, awaitsRecovery: true })
  say(3, { verdict: 'recovered', since: from + 60 * minute })
  t.equal(incident()?.recoveredAt, undefined, 'one node does not end it')
  for (const node of [1, 2]) say(node, { verdict: 'recovered', since: from + 2700 })
  t.match(incident(), { recoveredAt: from + 2700, timeToRecoverMs: 2700 }, 'nor sets its time')
  t.equal(incident()?.awaitsRecovery, undefined)
  harness.certify()
  const proofs = new Proofs({ genesis: encodeCanonical(json(harness.genesis)) })
  const index = harness.machine.reads.delivered(changeId)?.rollback?.index
  t.type(index, 'number')
  t.equal(proofs.open(await harness.receiptBytes(changeId)).takenBack?.index, index)
})

await t.test('a rollback by one person claims only the times that were measured', async (t) => {
  function incidentAfter(fields: JsonObject, restoreMs?: number) {
    const { harness, changeId, say } = started()
    for (const node of [1, 2]) say(node, selecting(['shop-1']))
    harness.tick(2 * minute)
    harness.askRollback('alice', changeId)
    for (const node of [1, 2])
      say(node, { verdict: 'recovered', since: harness.now + 700, ...fields })
    const incident = harness.machine.reads.incident(changeId)
    const { state, timeToRestoreMs, awaitsRecovery } = incident ?? {}
    t.same([state, timeToRestoreMs, awaitsRecovery], ['rolled-back', restoreMs, undefined])
    return { rolledBackAt: harness.now, text: incident && recoveredText(incident) }
  }
  const { rolledBackAt, text } = incidentAfter({})
  t.match(text, /^after 2m.*, counted from the activation$/)
  t.equal(incidentAfter({ harmedAt: rolledBackAt - 2000 }, 2000).text, 'after 2.7s')
  t.equal(incidentAfter({ counts: { reached: 0, applied: 0, failed: 0 } }).text, undefined)
})
