/** Nodes agree on what to do about a sick one: how many it takes, and what none of them can do alone. */
import fc from 'fast-check'
import t from 'tap'
import { isProved } from '../../../src/state-machine/healing/autopilot.js'
import { LogReplay, restoreMachine } from '../../../src/state-machine/index.js'
import { detachedDigest, verifyStrict, type JsonObject } from '../../../src/signing/index.js'
import { casesOf } from '../../support/property-seed.js'
import { autopilot, HealingWorld, quorum } from '../../support/state-machine/healing-harness.js'
import { json, minute, nodeAt, outcome, second } from '../../support/state-machine/harness.js'

await t.test('two nodes that agree isolate a third, one does not', async (t) => {
  const world = new HealingWorld()
  const slow = { symptoms: ['slow-disk'], away: [] }
  t.equal(outcome(world.say('node-1', 'isolate', 'node-3', slow)), 'accepted')
  const again = world.say('node-1', 'isolate', 'node-3', { ...slow, scorePpm: 1 })
  t.equal(outcome(again), 'REPLAYED', 'it counts already')
  t.same(world.isolated, [])
  world.say('node-2', 'isolate', 'node-3', slow)
  t.same(world.isolated, ['node-3'])
  t.equal(outcome(world.say('node-3', 'isolate', 'node-3', slow)), 'TRANSITION_NOT_ALLOWED')
  t.match(world.machine.reads.healing().isolated, [
    { symptoms: ['slow-disk'], by: 'detectors', replaceableAt: undefined },
  ])
  const [latest] = world.machine.reads.history('/sys/cluster/isolated', { limit: 1 })
  t.match(latest, { approvers: ['at-node-1', 'at-node-2'], author: '' })
})

await t.test('the word of the sick node counts, and nobody holds it', async (t) => {
  const world = new HealingWorld()
  world.say('node-2', 'isolate', 'node-3', { away: [] })
  world.say('node-3', 'isolate', 'node-3', { away: [] })
  t.same(world.isolated, ['node-3'])
  world.say('node-3', 'release', 'node-3')
  t.same(world.isolated, ['node-3'], 'nor does it free itself')
  world.say('node-2', 'release', 'node-3')
  t.same(world.isolated, [], 'whatever node-1 says')
})

await t.test('words age, and end with the autopilot that they name', async (t) => {
  const world = new HealingWorld()
  world.say('node-1', 'isolate', 'node-3')
  world.tick(61 * second)
  world.say('node-2', 'isolate', 'node-3')
  t.same(world.isolated, [], 'the first is too old')
  const { changeId = '' } = world.machine.reads.healing().autopilot ?? {}
  world.setAutopilot(autopilot)
  t.equal(outcome(world.say('node-1', 'isolate', 'node-3', { changeId })), 'CONTENT_MISMATCH')
  world.say('node-1', 'isolate', 'node-3')
  t.same(world.isolated, [], 'the other spoke under the old one')
  world.say('node-2', 'isolate', 'node-3')
  t.same(world.isolated, ['node-3'])
})

await t.test('a majority of the voters stays well', async (t) => {
  const world = new HealingWorld()
  const slow = { symptoms: ['slow-disk'], away: [] }
  world.agree('isolate', 'node-3', slow)
  t.equal(outcome(world.say('node-1', 'isolate', 'node-2', slow)), 'NODE_NEEDED')
  world.agree('release', 'node-3')
  const dead = { symptoms: ['slow-disk'], away: ['node-3'] }
  t.equal(outcome(world.say('node-1', 'isolate', 'node-2', dead)), 'NODE_NEEDED')
  const five = new HealingWorld({ voters: 5 })
  five.agree('isolate', 'node-5', slow)
  five.agree('isolate', 'node-4', slow)
  t.same(five.isolated, ['node-4', 'node-5'])
  t.equal(outcome(five.say('node-1', 'isolate', 'node-3', slow)), 'NODE_NEEDED')
  five.agree('isolate', 'standby-1', slow)
  t.equal(five.isolated.length, 3, 'a learner is no voter')
  const less = { '/sys/nodes/node-1': null }
  t.match(five.propose({ by: 'alice', set: less }).result, {
    refusal: { code: 'BODY_INVALID', message: /must leave a majority/ },
  })
})

await t.test('a standby takes the place of a dead voter, when its time is over', async (t) => {
  const world = new HealingWorld()
  t.equal(outcome(world.say('node-1', 'replace', 'node-3')), 'TRANSITION_NOT_ALLOWED')
  world.agree('isolate', 'node-3')
  world.tick(second)
  t.match(world.machine.timedPending(), { pending: true })
  t.equal(outcome(world.say('node-1', 'replace', 'node-3')), 'TRANSITION_NOT_ALLOWED', 'too early')
  world.tick(10 * minute)
  const other = { standby: 'standby-2' }
  t.equal(outcome(world.say('node-1', 'replace', 'node-3', other)), 'TRANSITION_NOT_ALLOWED')
  world.say('node-2', 'replace', 'node-3')
  t.same(world.voters, ['node-1', 'node-2', 'node-3'])
  world.say('node-1', 'replace', 'node-3')
  t.same(world.voters, ['node-1', 'node-2', 'standby-1'])
  t.same(world.isolated, [])
  t.same(world.machine.membership().removed, ['node-3'], 'and it will be told so')
  t.match(world.machine.timedPending(), { pending: false })
})

await t.test('a standby that has not caught up waits', async (t) => {
  const world = new HealingWorld()
  world.agree('isolate', 'node-3')
  world.tick(10 * minute)
  world.agree('replace', 'node-3', { caughtUp: 'no' })
  t.same(world.voters, ['node-1', 'node-2', 'node-3'])
  world.say('node-1', 'replace', 'node-3', { caughtUp: 'yes' })
  t.same(world.voters, ['node-1', 'node-2', 'standby-1'], 'the leader has news')
})

await t.test('each standby is used once', async (t) => {
  const world = new HealingWorld()
  world.agree('isolate', 'node-3')
  world.tick(10 * minute)
  world.agree('replace', 'node-3')
  const learner = json(nodeAt('standby-1', 7201, { role: 'learner' }))
  const third = json(nodeAt('node-6', 7106))
  const set = { '/sys/nodes/standby-1': learner, '/sys/nodes/node-6': third }
  world.carry({ by: 'alice', set }, quorum)
  t.same(world.voters, ['node-1', 'node-2', 'node-6'])
  t.same(world.machine.reads.healing().standbys, [])
  world.agree('isolate', 'node-6')
  world.tick(10 * minute)
  t.equal(outcome(world.say('node-1', 'replace', 'node-6')), 'TRANSITION_NOT_ALLOWED')
  world.setAutopilot(autopilot)
  t.same(world.machine.reads.healing().standbys, ['standby-1'], 'until people say so again')
})

await t.test('a node that was only slow is not replaced', async (t) => {
  const world = new HealingWorld()
  world.agree('isolate', 'node-3', { symptoms: ['slow-disk'], away: [] })
  world.tick(20 * minute)
  t.equal(outcome(world.say('node-1', 'replace', 'node-3')), 'TRANSITION_NOT_ALLOWED')
  world.agree('isolate', 'node-3')
  world.tick(9 * minute)
  t.equal(outcome(world.say('node-1', 'replace', 'node-3')), 'TRANSITION_NOT_ALLOWED')
  world.tick(minute)
  world.agree('replace', 'node-3')
  t.equal(world.voters.includes('standby-1'), true, 'it died later')
})

await t.test('who may not, and when', async (t) => {
  const world = new HealingWorld()
  t.equal(outcome(world.say('standby-1', 'isolate', 'node-3')), 'BODY_INVALID', 'beside no voter')
  t.equal(outcome(world.say('node-1', 'isolate', 'moon')), 'BODY_INVALID')
  t.equal(outcome(world.say('node-1', 'release', 'node-3')), 'TRANSITION_NOT_ALLOWED')
  t.equal(outcome(world.say('node-1', 'review', 'node-3')), 'TRANSITION_NOT_ALLOWED')
  const none = new HealingWorld({ autopilot: null })
  t.equal(outcome(none.say('node-1', 'isolate', 'node-3')), 'NO_AUTOPILOT')
  const before = new HealingWorld({ level: 6, autopilot: null })
  t.equal(outcome(before.say('node-1', 'isolate', 'node-3')), 'FEATURE_LEVEL')
  const set = { '/sys/cluster/autopilot': json(autopilot) }
  const early = before.propose({ by: 'alice', set }).result
  t.match(early, { refusal: { code: 'BODY_INVALID', message: /not used at this feature level/ } })
})

await t.test('with automation off they speak, and nothing follows', async (t) => {
  const world = new HealingWorld()
  world.carry({ by: 'alice', set: { '/sys/cluster/automation': 'off' } }, quorum)
  t.equal(outcome(world.agree('isolate', 'node-3')), 'accepted')
  t.same(world.isolated, [])
})

await t.test('an autopilot that is taken away', async (t) => {
  const world = new HealingWorld()
  world.say('node-1', 'isolate', 'node-3')
  world.carry({ by: 'alice', set: { '/sys/cluster/autopilot': null } }, quorum)
  t.equal(outcome(world.say('node-2', 'isolate', 'node-3')), 'NO_AUTOPILOT')
  t.equal(world.machine.reads.healing().autopilot, undefined)
})

await t.test('an autopilot that nobody should set', async (t) => {
  const world = new HealingWorld({ autopilot: null })
  for (const [field, value] of Object.entries({
    by: [{ count: 1, group: 'detectors' }],
    after: '59s',
    safe: ['release'],
    standby: ['standby-1', 'standby-1'],
  })) {
    const set = { '/sys/cluster/autopilot': json({ ...autopilot, [field]: value }) }
    t.match(world.propose({ by: 'alice', set }).result, { kind: 'refused' }, field)
  }
  const people = { ...autopilot, by: [{ count: 2, group: 'operators' }] }
  const set = { '/sys/cluster/autopilot': json(people) }
  t.match(world.propose({ by: 'alice', set }).result, {
    refusal: { message: /operators is no group of detectors/ },
  })
})

await t.test('one failure ends it, until people have looked', async (t) => {
  const world = new HealingWorld()
  const slow = { symptoms: ['slow-disk'], away: [] }
  const experience = () => world.machine.reads.healing().experience
  const once = (result: string): void => {
    world.agree('isolate', 'node-3', slow)
    world.agree('release', 'node-3', { outcome: result })
    world.tick(2 * minute)
  }
  once('worked')
  t.match(experience(), [{ action: 'isolate', symptom: 'slow-disk', worked: 1, failed: 0 }])
  world.agree('isolate', 'node-3', slow)
  world.say('node-1', 'release', 'node-3', { outcome: 'worked' })
  world.say('node-2', 'release', 'node-3', { outcome: 'failed' })
  t.match(experience(), [{ worked: 1, failed: 0 }], 'one of them alone decides nothing')
  world.tick(2 * minute)
  once('failed')
  t.match(experience(), [{ worked: 1, failed: 1 }])
  t.equal(outcome(world.say('node-1', 'isolate', 'node-3', slow)), 'ACTION_HELD')
  t.equal(outcome(world.say('node-1', 'isolate', 'node-3')), 'accepted', 'for another reason')
  world.setAutopilot(autopilot)
  t.equal(outcome(world.say('node-1', 'isolate', 'node-3', slow)), 'accepted')
})

await t.test('what is not called safe has to prove itself first', async (t) => {
  const world = new HealingWorld({ autopilot: { ...autopilot, safe: [] } })
  const slow = { symptoms: ['slow-link'], away: [] }
  const list = (...isolated: readonly JsonObject[]) => ({ '/sys/cluster/isolated': isolated })
  const apart = { node: 'node-3', symptoms: ['slow-link'], reason: 'a new switch' }
  for (let worked = 0; worked < 13; worked += 1) {
    t.match(world.say('node-1', 'isolate', 'node-3', slow).result, {
      refusal: { code: 'ACTION_HELD', details: { symptom: 'slow-link', why: 'unproved' } },
    })
    world.carry({ by: 'alice', set: list(apart) }, quorum)
    world.agree('review', 'node-3')
    world.carry({ by: 'alice', set: list() }, quorum)
    world.tick(2 * minute)
  }
  world.agree('isolate', 'node-3', slow)
  t.same(world.isolated, ['node-3'])
})

await t.test('proved is what helps in 4 of 5 cases, with 95 % certainty', async (t) => {
  // Beta(1 + s, 1 + f) is at most 4/5 as probably as s + f + 1 throws of that chance hit more than s times.
  const isCertain = (worked: number, failed: number): boolean => {
    const throws = BigInt(worked + failed + 1)
    let [ways, sum] = [1n, 0n]
    for (let missed = 0n; missed <= BigInt(failed); missed += 1n) {
      sum += ways * 4n ** (throws - missed)
      ways = (ways * (throws - missed)) / (missed + 1n)
    }
    return 20n * sum < 5n ** throws
  }
  for (let failed = 0; failed < 11; failed += 1) {
    for (let worked = 0; worked < 80; worked += 1) {
      if (isProved({ worked, failed }) === isCertain(worked, failed)) continue
      t.fail(`${worked} successes, ${failed} failures`)
    }
  }
  t.equal(isProved({ worked: 1_000_000, failed: 11 }), false, 'nobody should trust that')
  t.equal(isProved(undefined), false)
})

await t.test('whatever detectors say, a majority of the voters serves', async () => {
  const nodes = fc.constantFrom('node-1', 'node-2', 'node-3', 'node-4', 'node-5')
  const action = fc.constantFrom('isolate', 'isolate', 'release', 'replace')
  const word = fc.record({
    speaker: nodes,
    action,
    node: nodes,
    minutes: fc.constantFrom(0, 0, 10),
  })
  const words = fc.array(word, { minLength: 20, maxLength: 40 })
  fc.assert(
    fc.property(words, (all) => {
      const world = new HealingWorld({ voters: 5 })
      for (const { speaker, action: what, node, minutes } of all) {
        world.say(speaker, what, node, what === 'replace' ? { caughtUp: 'yes' } : {})
        if (minutes > 0) world.tick(minutes * minute)
        const serving = world.voters.filter((id) => !world.isolated.includes(id))
        if (world.voters.length !== 5 || serving.length < 3) return false
      }
      return true
    }),
    { numRuns: casesOf(60) },
  )
})

await t.test('people isolate by a change, and detectors learn from it', async (t) => {
  const world = new HealingWorld()
  const list = (...nodes: readonly string[]) => ({
    '/sys/cluster/isolated': json(
      nodes.map((node) => ({ node, symptoms: ['slow-link'], reason: 'a new switch' })),
    ),
  })
  t.match(world.propose({ by: 'alice', set: list('node-2', 'node-3') }).result, {
    refusal: { message: /must leave a majority/ },
  })
  world.carry({ by: 'alice', set: list('node-3') }, quorum)
  t.match(world.machine.reads.healing().isolated, [{ node: 'node-3', by: 'people' }])
  t.equal(outcome(world.say('node-1', 'release', 'node-3')), 'TRANSITION_NOT_ALLOWED')
  t.equal(
    outcome(world.say('node-1', 'isolate', 'node-3')),
    'TRANSITION_NOT_ALLOWED',
    'switched off',
  )
  world.agree('review', 'node-3')
  t.match(world.machine.reads.healing().experience, [{ symptom: 'slow-link', worked: 1 }])
  t.equal(outcome(world.say('node-3', 'review', 'node-3')), 'TRANSITION_NOT_ALLOWED', 'once')
  world.carry({ by: 'alice', set: list() }, quorum)
  world.agree('isolate', 'node-3', { symptoms: ['slow-link'], away: [] })
  world.carry({ by: 'alice', set: list() }, quorum)
  t.match(world.machine.reads.healing().experience, [{ worked: 1, failed: 1 }], 'people object')
})

await t.test('the log tells it again, and a stored state goes on with it', async (t) => {
  const world = new HealingWorld()
  world.agree('isolate', 'node-3')
  world.tick(10 * minute)
  const { genesis, clusterId } = world
  const restored = restoreMachine(genesis, clusterId, world.records)
  t.same(restored.reads.healing(), world.machine.reads.healing())
  t.equal(restored.recomputeDigest(), world.machine.status().stateDigest)
  world.agree('replace', 'node-3')
  world.agree('review', 'node-3')
  const parts = new Map(
    world.leaves.flatMap((leaf) => leaf.parts.map((part) => [detachedDigest(part), part])),
  )
  const part = (digest: string) => parts.get(digest)
  const replay = new LogReplay({ genesis, clusterId, verify: verifyStrict, part })
  for (const { bytes } of world.leaves) t.equal(replay.take(bytes), null)
  t.equal(replay.machine?.status().stateDigest, world.machine.status().stateDigest)
  const types = world.fields.filter(({ subj }) => subj === 'node/node-3').map(({ type }) => type)
  const word = 'node_judged'
  t.same(types, [word, word, 'isolated', word, word, 'replaced', word, word])
})
