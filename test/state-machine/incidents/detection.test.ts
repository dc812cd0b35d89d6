/** Detectors fire the way back of a change: how many it takes, and what none of them can do alone. */
import t from 'tap'
import { LogReplay } from '../../../src/state-machine/index.js'
import { detachedDigest, verifyStrict } from '../../../src/signing/index.js'
import { AuditedWorld } from '../../support/state-machine/audit-harness.js'
import { detectors, quorum, signalOf, watched } from '../../support/state-machine/watched-changes.js'
import { exampleAgent, group, minute, outcome, person, second } from '../../support/state-machine/harness.js'
import type { WorldOptions } from '../../support/state-machine/harness.js'

const humans = ['alice', 'bob', 'carol', 'dave']

const detector = (id: string) =>
  person(id, { kind: 'service', node: id.replace('detector', 'node') })

function worldOf(options: WorldOptions = {}, level = 6): AuditedWorld {
  const people = [
    exampleAgent,
    ...humans.map((id) => person(id)),
    ...detectors.map((id) => detector(id)),
    person('nowhere', { kind: 'service' }),
  ]
  const groups = [group('oncall', ['dave']), group('detectors', [...detectors, 'nowhere'])]
  const world = new AuditedWorld({ humans, people, prod: watched, groups, ...options }, level)
  world.tick(minute)
  world.carry({ by: 'alice', set: { '/prod/a': 1 } }, quorum)
  world.tick(minute)
  world.tick(20 * minute)
  return world
}

function bad(world: AuditedWorld): string {
  return world.carry({ by: 'alice', set: { '/prod/a': 2 } }, quorum).changeId
}

await t.test('two nodes that agree take a change back, one does not', async (t) => {
  const world = worldOf()
  const changeId = bad(world)
  t.equal(outcome(world.detect('detector-1', changeId)), 'ACTIVE')
  const again = world.detect('detector-1', changeId, { scorePpm: 1 })
  t.equal(outcome(again), 'REPLAYED', 'it counts already')
  t.equal(world.value('/prod/a'), 2)
  const fired = world.detect('detector-2', changeId)
  t.equal(outcome(fired), 'ROLLED_BACK')
  t.equal(world.value('/prod/a'), 1)
  t.equal(outcome(world.detect('detector-3', changeId)), 'GRANT_USED')
})

await t.test('their words age, and must be about the same signal', async (t) => {
  const twoSignals = { ...watched, bake: { for: '15m', watch: ['errors', 'latency'] } }
  const world = worldOf({ prod: twoSignals })
  const changeId = bad(world)
  world.detect('detector-1', changeId)
  t.equal(outcome(world.detect('detector-2', changeId, { trigger: 'latency' })), 'ACTIVE')
  world.tick(61 * second)
  t.equal(outcome(world.detect('detector-2', changeId)), 'ACTIVE', 'the first word is too old')
  t.equal(outcome(world.detect('detector-1', changeId)), 'ROLLED_BACK', 'and is said again')
})

await t.test('who may not, and what of', async (t) => {
  const world = worldOf()
  const changeId = bad(world)
  t.equal(outcome(world.detect('alice', changeId)), 'KEY_USE')
  t.equal(outcome(world.detect('nowhere', changeId)), 'BODY_INVALID', 'beside no node')
  t.equal(outcome(world.detect('detector-1', changeId, { trigger: 'other' })), 'BODY_INVALID')
  const contentDigest = '00'.repeat(32)
  t.equal(outcome(world.detect('detector-1', changeId, { contentDigest })), 'CONTENT_MISMATCH')
  t.equal(outcome(world.detect('detector-1', 'ee'.repeat(16))), 'UNKNOWN_CHANGE')
  const open = world.propose({ by: 'alice', set: { '/prod/b': 2 } })
  t.equal(outcome(world.detect('detector-1', open.changeId)), 'NOT_ACTIVE')
  world.tick(minute)
  world.tick(16 * minute)
  t.equal(outcome(world.detect('detector-1', changeId)), 'NO_GRANT', 'the bake is over')
  const before = worldOf({}, 5)
  t.equal(outcome(before.detect('detector-1', bad(before))), 'FEATURE_LEVEL')
})

await t.test('a change in stages waits for the level that goes by them', (t) => {
  const stages = [{ share: 10, bake: '5m' }]
  t.equal(outcome(worldOf().propose({ by: 'alice', stages })), 'FEATURE_LEVEL')
  t.end()
})

await t.test('where a signal has several sources, one of them is not enough', async (t) => {
  const world = worldOf()
  const set = { '/sys/signals/errors': signalOf(['east', 'west']) }
  world.carry({ by: 'alice', kind: 'policy', set }, quorum)
  const changeId = bad(world)
  world.detect('detector-1', changeId, { sources: ['east'] })
  const madeUp = { sources: ['east', 'moon'] }
  t.equal(outcome(world.detect('detector-2', changeId, madeUp)), 'ACTIVE')
  t.equal(outcome(world.detect('detector-3', changeId, { sources: ['west'] })), 'ROLLED_BACK')
})

await t.test('with automation off they speak, and nothing follows', async (t) => {
  const world = worldOf()
  world.carry({ by: 'alice', set: { '/sys/cluster/automation': 'off' } }, quorum)
  const changeId = bad(world)
  for (const by of detectors) t.equal(outcome(world.detect(by, changeId)), 'ACTIVE')
  t.equal(outcome(world.askBack('dave', changeId)), 'ROLLED_BACK', 'people still can')
})

await t.test('what cannot go back is frozen, by as many', async (t) => {
  const world = worldOf()
  const changeId = bad(world)
  t.equal(outcome(world.detect('detector-1', changeId, { action: 'freeze' })), 'ACTIVE')
  t.equal(outcome(world.detect('detector-2', changeId)), 'ACTIVE', 'another action')
  t.equal(outcome(world.detect('detector-3', changeId, { action: 'freeze' })), 'ACTIVE')
  const next = world.propose({ by: 'alice', set: { '/prod/b': 2 } })
  for (const by of quorum) world.approve(by, next.changeId)
  t.equal(world.state(next.changeId), 'APPROVED')
  t.match(world.change(next.changeId).explanation.blocked, [{ code: 'FROZEN' }])
  world.tick(31 * minute)
  world.tick(second)
  t.equal(world.state(next.changeId), 'ACTIVE', 'it ends by itself')
})

await t.test('what nodes are told of the changes that stand', (t) => {
  const world = worldOf()
  const changeId = bad(world)
  const told = () => world.machine.reads.live().map((change) => [change.changeId, change.triggers])
  const [first] = told()
  t.same(first?.[1], [], 'the bake of the first one is over')
  t.same(told().slice(1), [[changeId, ['errors']]])
  t.match(world.machine.reads.live()[1], { mayFreeze: true, until: undefined })
  world.tick(second)
  t.match(world.machine.reads.live()[1], { until: world.now + 15 * minute })
  world.askBack('dave', changeId)
  t.equal(told().length, 1, 'it has been taken back')
  t.end()
})

await t.test('people say whether detectors were right, never detectors', (t) => {
  const world = worldOf()
  const record = () => world.machine.reads.blameRecord()
  const next = (): string => {
    world.tick(minute)
    world.tick(20 * minute)
    return bad(world)
  }
  const taken = next()
  for (const by of ['detector-1', 'detector-2']) world.detect(by, taken)
  t.same([world.state(taken), record()], ['ROLLED_BACK', { right: 0, wrong: 0 }])
  const agreed = next()
  world.detect('detector-1', agreed)
  t.same(record(), { right: 0, wrong: 0 }, 'people may still look')
  world.askBack('dave', agreed)
  t.same(record(), { right: 1, wrong: 0 })
  const left = next()
  world.detect('detector-1', left)
  next()
  t.same(record(), { right: 1, wrong: 1 })
  t.end()
})

await t.test('people lift what detectors have frozen, in the bake of the change too', async (t) => {
  const world = worldOf()
  const changeId = bad(world)
  for (const by of ['detector-1', 'detector-2']) world.detect(by, changeId, { action: 'freeze' })
  const path = `/sys/freezes/detected-${changeId}`
  t.not(world.modRevision(path), 0)
  const { changeId: lift } = world.propose({ by: 'alice', set: { [path]: null } })
  const again = () => outcome(world.detect('detector-3', changeId, { action: 'freeze' }))
  t.equal(again(), 'GRANT_USED', 'else the change that lifts it would go stale')
  for (const by of quorum) world.approve(by, lift)
  t.equal(world.state(lift), 'ACTIVE')
  t.equal(again(), 'GRANT_USED', 'people have looked')
  t.equal(world.modRevision(path), 0)
})

await t.test('an auditor comes to the same, from the leaves alone', async (t) => {
  const world = worldOf()
  const changeId = bad(world)
  const evidence = new Map<string, Uint8Array>()
  for (const by of ['detector-1', 'detector-2']) {
    const command = world.detectCommand(by, changeId)
    for (const part of command.detached) evidence.set(detachedDigest(part), part)
    world.apply(command)
  }
  const other = bad(world)
  for (const by of ['detector-1', 'detector-2']) world.detect(by, other, { action: 'freeze' })
  const replay = new LogReplay({
    ...{ genesis: world.genesis, clusterId: world.clusterId, verify: verifyStrict },
    part: (digest) => evidence.get(digest),
  })
  for (const { bytes } of world.leaves) t.equal(replay.take(bytes), null)
  t.same(
    world.fields.flatMap(({ type, actor }) =>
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
  t.equal(world.machine.recomputeDigest(), world.machine.status().stateDigest)
})
