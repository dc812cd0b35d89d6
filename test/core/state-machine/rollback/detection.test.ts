/** Detectors trigger the rollback of a change: how many must agree, and what none can do alone. */
import t from 'tap'
import { LogReplay } from '../../../../src/domain/queries/audit/log-replay.js'
import { detachedDigest, verifyStrict } from '../../../../src/core/signing/index.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import {
  detectors,
  quorum,
  metricOf,
  watched,
} from '../../../support/state-machine/watched-changes.js'
import {
  exampleAgent,
  group,
  minute,
  outcome,
  person,
  second,
} from '../../../support/state-machine/harness.js'
import type { HarnessOptions } from '../../../support/state-machine/harness.js'

const humans = ['alice', 'bob', 'carol', 'dave']

const detector = (id: string) =>
  person(id, { kind: 'service', node: id.replace('detector', 'node') })

function harnessOf(options: HarnessOptions = {}, level = 6): AuditHarness {
  const people = [
    exampleAgent,
    ...humans.map((id) => person(id)),
    ...detectors.map((id) => detector(id)),
    person('nowhere', { kind: 'service' }),
  ]
  const groups = [group('oncall', ['dave']), group('detectors', [...detectors, 'nowhere'])]
  const harness = new AuditHarness({ humans, people, prod: watched, groups, ...options }, level)
  harness.tick(minute)
  harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, quorum)
  harness.tick(minute)
  harness.tick(20 * minute)
  return harness
}

function bad(harness: AuditHarness): string {
  return harness.carry({ by: 'alice', set: { '/prod/a': 2 } }, quorum).changeId
}

await t.test('two nodes that agree take a change back, one does not', async (t) => {
  const harness = harnessOf()
  const changeId = bad(harness)
  t.equal(outcome(harness.detect('detector-1', changeId)), 'ACTIVE')
  const again = harness.detect('detector-1', changeId, { scorePpm: 1 })
  t.equal(outcome(again), 'REPLAYED', 'it counts already')
  t.equal(harness.value('/prod/a'), 2)
  const fired = harness.detect('detector-2', changeId)
  t.equal(outcome(fired), 'ROLLED_BACK')
  t.equal(harness.value('/prod/a'), 1)
  t.equal(outcome(harness.detect('detector-3', changeId)), 'GRANT_USED')
})

await t.test('their words age, and must be about the same signal', async (t) => {
  const twoMetrics = { ...watched, bake: { for: '15m', watch: ['errors', 'latency'] } }
  const harness = harnessOf({ prod: twoMetrics })
  const changeId = bad(harness)
  harness.detect('detector-1', changeId)
  t.equal(outcome(harness.detect('detector-2', changeId, { trigger: 'latency' })), 'ACTIVE')
  harness.tick(61 * second)
  t.equal(outcome(harness.detect('detector-2', changeId)), 'ACTIVE', 'the first word is too old')
  t.equal(outcome(harness.detect('detector-1', changeId)), 'ROLLED_BACK', 'and is said again')
})

await t.test('who may not, and what of', async (t) => {
  const harness = harnessOf()
  const changeId = bad(harness)
  t.equal(outcome(harness.detect('alice', changeId)), 'KEY_USE')
  t.equal(outcome(harness.detect('nowhere', changeId)), 'BODY_INVALID', 'beside no node')
  t.equal(outcome(harness.detect('detector-1', changeId, { trigger: 'other' })), 'BODY_INVALID')
  const contentDigest = '00'.repeat(32)
  t.equal(outcome(harness.detect('detector-1', changeId, { contentDigest })), 'CONTENT_MISMATCH')
  t.equal(outcome(harness.detect('detector-1', 'ee'.repeat(16))), 'UNKNOWN_CHANGE')
  const open = harness.propose({ by: 'alice', set: { '/prod/b': 2 } })
  t.equal(outcome(harness.detect('detector-1', open.changeId)), 'NOT_ACTIVE')
  harness.tick(minute)
  harness.tick(16 * minute)
  t.equal(outcome(harness.detect('detector-1', changeId)), 'NO_GRANT', 'the bake is over')
  const before = harnessOf({}, 5)
  t.equal(outcome(before.detect('detector-1', bad(before))), 'FEATURE_LEVEL')
})

await t.test('a change in stages waits for the level that goes by them', (t) => {
  const stages = [{ share: 10, bake: '5m' }]
  t.equal(outcome(harnessOf().propose({ by: 'alice', stages })), 'FEATURE_LEVEL')
  t.end()
})

await t.test('where a signal has several sources, one of them is not enough', async (t) => {
  const harness = harnessOf()
  const set = { '/sys/signals/errors': metricOf(['east', 'west']) }
  harness.carry({ by: 'alice', kind: 'policy', set }, quorum)
  const changeId = bad(harness)
  harness.detect('detector-1', changeId, { sources: ['east'] })
  const madeUp = { sources: ['east', 'moon'] }
  t.equal(outcome(harness.detect('detector-2', changeId, madeUp)), 'ACTIVE')
  t.equal(outcome(harness.detect('detector-3', changeId, { sources: ['west'] })), 'ROLLED_BACK')
})

await t.test('with automation off they speak, and nothing follows', async (t) => {
  const harness = harnessOf()
  harness.carry({ by: 'alice', set: { '/sys/cluster/automation': 'off' } }, quorum)
  const changeId = bad(harness)
  for (const by of detectors) t.equal(outcome(harness.detect(by, changeId)), 'ACTIVE')
  t.equal(outcome(harness.askRollback('dave', changeId)), 'ROLLED_BACK', 'people still can')
})

await t.test('what cannot go back is frozen, by as many', async (t) => {
  const harness = harnessOf()
  const changeId = bad(harness)
  t.equal(outcome(harness.detect('detector-1', changeId, { action: 'freeze' })), 'ACTIVE')
  t.equal(outcome(harness.detect('detector-2', changeId)), 'ACTIVE', 'another action')
  t.equal(outcome(harness.detect('detector-3', changeId, { action: 'freeze' })), 'ACTIVE')
  const next = harness.propose({ by: 'alice', set: { '/prod/b': 2 } })
  for (const by of quorum) harness.approve(by, next.changeId)
  t.equal(harness.state(next.changeId), 'APPROVED')
  t.match(harness.change(next.changeId).explanation.blocked, [{ code: 'FROZEN' }])
  harness.tick(31 * minute)
  harness.tick(second)
  t.equal(harness.state(next.changeId), 'ACTIVE', 'it ends by itself')
})

await t.test('what nodes are told of the changes that stand', (t) => {
  const harness = harnessOf()
  const changeId = bad(harness)
  const told = () =>
    harness.machine.reads.live().map((change) => [change.changeId, change.triggers])
  const [first] = told()
  t.same(first?.[1], [], 'the bake of the first one is over')
  t.same(told().slice(1), [[changeId, ['errors']]])
  t.match(harness.machine.reads.live()[1], { mayFreeze: true, until: undefined })
  harness.tick(second)
  t.match(harness.machine.reads.live()[1], { until: harness.now + 15 * minute })
  harness.askRollback('dave', changeId)
  t.equal(told().length, 1, 'it has been taken back')
  t.end()
})

await t.test('people say whether detectors were right, never detectors', (t) => {
  const harness = harnessOf()
  const record = () => harness.machine.reads.blameRecord()
  const next = (): string => {
    harness.tick(minute)
    harness.tick(20 * minute)
    return bad(harness)
  }
  const taken = next()
  for (const by of ['detector-1', 'detector-2']) harness.detect(by, taken)
  t.same([harness.state(taken), record()], ['ROLLED_BACK', { right: 0, wrong: 0 }])
  const agreed = next()
  harness.detect('detector-1', agreed)
  t.same(record(), { right: 0, wrong: 0 }, 'people may still look')
  harness.askRollback('dave', agreed)
  t.same(record(), { right: 1, wrong: 0 })
  const left = next()
  harness.detect('detector-1', left)
  next()
  t.same(record(), { right: 1, wrong: 1 })
  t.end()
})

await t.test('people lift what detectors have frozen, in the bake of the change too', async (t) => {
  const harness = harnessOf()
  const changeId = bad(harness)
  for (const by of ['detector-1', 'detector-2']) harness.detect(by, changeId, { action: 'freeze' })
  const path = `/sys/freezes/detected-${changeId}`
  t.not(harness.modRevision(path), 0)
  const { changeId: lift } = harness.propose({ by: 'alice', set: { [path]: null } })
  const again = () => outcome(harness.detect('detector-3', changeId, { action: 'freeze' }))
  t.equal(again(), 'GRANT_USED', 'else the change that lifts it would go stale')
  for (const by of quorum) harness.approve(by, lift)
  t.equal(harness.state(lift), 'ACTIVE')
  t.equal(again(), 'GRANT_USED', 'people have looked')
  t.equal(harness.modRevision(path), 0)
})

await t.test('an auditor comes to the same, from the leaves alone', async (t) => {
  const harness = harnessOf()
  const changeId = bad(harness)
  const evidence = new Map<string, Uint8Array>()
  for (const by of ['detector-1', 'detector-2']) {
    const command = harness.detectCommand(by, changeId)
    for (const part of command.detached) evidence.set(detachedDigest(part), part)
    harness.apply(command)
  }
  const other = bad(harness)
  for (const by of ['detector-1', 'detector-2']) harness.detect(by, other, { action: 'freeze' })
  const replay = new LogReplay({
    genesis: harness.genesis,
    clusterId: harness.clusterId,
    verify: verifyStrict,
    part: (digest) => evidence.get(digest),
  })
  for (const { bytes } of harness.leaves) t.equal(replay.take(bytes), null)
  t.same(
    harness.fields.flatMap(({ type, actor }) =>
      /^(de|fr|rol)/.test(type) ? [`${type} ${actor}`] : [],
    ),
    [
      'decided bob',
      'decided carol',
      'decided bob',
      'decided carol',
      'detected detector-1',
      'detected detector-2',
      'rolled_back detector-2',
      'decided bob',
      'decided carol',
      'detected detector-1',
      'detected detector-2',
      'frozen detector-2',
    ],
  )
  t.equal(harness.machine.recomputeDigest(), harness.machine.status().stateDigest)
})
