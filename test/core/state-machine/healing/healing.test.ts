// @integration
/** Nodes agree on what to do about an unhealthy node: how many must agree, and what none can do alone. */
import fc from 'fast-check'
import t from 'tap'
import { isProved } from '../../../../src/core/state-machine/healing/autopilot.js'
import { LogReplay } from '../../../../src/domain/queries/audit/log-replay.js'
import { restoreMachine } from '../../../../src/domain/queries/machine.js'
import {
  detachedDigest,
  verifyStrict,
  type JsonObject,
} from '../../../../src/core/signing/index.js'
import { casesOf } from '../../../support/property-seed.js'
import {
  autopilot,
  HealingHarness,
  quorum,
} from '../../../support/state-machine/healing-harness.js'
import { json, minute, nodeAt, outcome, second } from '../../../support/state-machine/harness.js'

await t.test('two nodes that agree isolate a third, one does not', async (t) => {
  const harness = new HealingHarness()
  const slow = { symptoms: ['slow-disk'], away: [] }
  t.equal(outcome(harness.say('node-1', 'isolate', 'node-3', slow)), 'accepted')
  const again = harness.say('node-1', 'isolate', 'node-3', { ...slow, scorePpm: 1 })
  t.equal(outcome(again), 'REPLAYED', 'it counts already')
  t.same(harness.isolated, [])
  harness.say('node-2', 'isolate', 'node-3', slow)
  t.same(harness.isolated, ['node-3'])
  t.equal(outcome(harness.say('node-3', 'isolate', 'node-3', slow)), 'TRANSITION_NOT_ALLOWED')
  t.match(harness.machine.reads.healing().isolated, [
    { symptoms: ['slow-disk'], by: 'detectors', replaceableAt: undefined },
  ])
  const [latest] = harness.machine.reads.history('/sys/cluster/isolated', { limit: 1 })
  t.match(latest, { approvers: ['at-node-1', 'at-node-2'], author: '' })
})

await t.test('the word of the sick node counts, and nobody holds it', async (t) => {
  const harness = new HealingHarness()
  harness.say('node-2', 'isolate', 'node-3', { away: [] })
  harness.say('node-3', 'isolate', 'node-3', { away: [] })
  t.same(harness.isolated, ['node-3'])
  harness.say('node-3', 'release', 'node-3')
  t.same(harness.isolated, ['node-3'], 'nor does it free itself')
  harness.say('node-2', 'release', 'node-3')
  t.same(harness.isolated, [], 'whatever node-1 says')
})

await t.test('words age, and end with the autopilot that they name', async (t) => {
  const harness = new HealingHarness()
  harness.say('node-1', 'isolate', 'node-3')
  harness.tick(61 * second)
  harness.say('node-2', 'isolate', 'node-3')
  t.same(harness.isolated, [], 'the first is too old')
  const { changeId = '' } = harness.machine.reads.healing().autopilot ?? {}
  harness.setAutopilot(autopilot)
  t.equal(outcome(harness.say('node-1', 'isolate', 'node-3', { changeId })), 'CONTENT_MISMATCH')
  harness.say('node-1', 'isolate', 'node-3')
  t.same(harness.isolated, [], 'the other spoke under the old one')
  harness.say('node-2', 'isolate', 'node-3')
  t.same(harness.isolated, ['node-3'])
})

await t.test('a majority of the voters stays well', async (t) => {
  const harness = new HealingHarness()
  const slow = { symptoms: ['slow-disk'], away: [] }
  harness.agree('isolate', 'node-3', slow)
  t.equal(outcome(harness.say('node-1', 'isolate', 'node-2', slow)), 'NODE_NEEDED')
  harness.agree('release', 'node-3')
  const dead = { symptoms: ['slow-disk'], away: ['node-3'] }
  t.equal(outcome(harness.say('node-1', 'isolate', 'node-2', dead)), 'NODE_NEEDED')
  const five = new HealingHarness({ voters: 5 })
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
  const harness = new HealingHarness()
  t.equal(outcome(harness.say('node-1', 'replace', 'node-3')), 'TRANSITION_NOT_ALLOWED')
  harness.agree('isolate', 'node-3')
  harness.tick(second)
  t.match(harness.machine.timedPending(), { pending: true })
  t.equal(
    outcome(harness.say('node-1', 'replace', 'node-3')),
    'TRANSITION_NOT_ALLOWED',
    'too early',
  )
  harness.tick(10 * minute)
  const other = { standby: 'standby-2' }
  t.equal(outcome(harness.say('node-1', 'replace', 'node-3', other)), 'TRANSITION_NOT_ALLOWED')
  harness.say('node-2', 'replace', 'node-3')
  t.same(harness.voters, ['node-1', 'node-2', 'node-3'])
  harness.say('node-1', 'replace', 'node-3')
  t.same(harness.voters, ['node-1', 'node-2', 'standby-1'])
  t.same(harness.isolated, [])
  t.same(harness.machine.membership().removed, ['node-3'], 'and it will be told so')
  t.match(harness.machine.timedPending(), { pending: false })
})

await t.test('a standby that has not caught up waits', async (t) => {
  const harness = new HealingHarness()
  harness.agree('isolate', 'node-3')
  harness.tick(10 * minute)
  harness.agree('replace', 'node-3', { caughtUp: 'no' })
  t.same(harness.voters, ['node-1', 'node-2', 'node-3'])
  harness.say('node-1', 'replace', 'node-3', { caughtUp: 'yes' })
  t.same(harness.voters, ['node-1', 'node-2', 'standby-1'], 'the leader has news')
})

await t.test('each standby is used once', async (t) => {
  const harness = new HealingHarness()
  harness.agree('isolate', 'node-3')
  harness.tick(10 * minute)
  harness.agree('replace', 'node-3')
  const learner = json(nodeAt('standby-1', 7201, { role: 'learner' }))
  const third = json(nodeAt('node-6', 7106))
  const set = { '/sys/nodes/standby-1': learner, '/sys/nodes/node-6': third }
  harness.carry({ by: 'alice', set }, quorum)
  t.same(harness.voters, ['node-1', 'node-2', 'node-6'])
  t.same(harness.machine.reads.healing().standbys, [])
  harness.agree('isolate', 'node-6')
  harness.tick(10 * minute)
  t.equal(outcome(harness.say('node-1', 'replace', 'node-6')), 'TRANSITION_NOT_ALLOWED')
  harness.setAutopilot(autopilot)
  t.same(harness.machine.reads.healing().standbys, ['standby-1'], 'until people say so again')
})

await t.test('every learner stands by, the listed ones first, and so does the next', async (t) => {
  const listed = { ...autopilot, standby: ['standby-2'] }
  const harness = new HealingHarness({ level: 19, autopilot: listed })
  const replace = (dead: string, standby: string): string => {
    harness.agree('isolate', dead)
    harness.tick(10 * minute)
    return outcome(harness.agree('replace', dead, { standby }))
  }
  t.same(harness.machine.reads.healing().standbys, ['standby-2', 'standby-1'])
  t.equal(replace('node-3', 'node-2'), 'TRANSITION_NOT_ALLOWED', 'a voter is no standby')
  t.equal(replace('node-3', 'standby-2'), 'accepted')
  t.equal(replace('standby-2', 'standby-1'), 'accepted')
  const next = json(nodeAt('next', 7203, { role: 'learner' }))
  harness.carry({ by: 'alice', set: { '/sys/nodes/next': next } }, quorum)
  t.equal(replace('standby-1', 'next'), 'accepted')
  t.same(harness.voters.toSorted(), ['next', 'node-1', 'node-2'])
})

await t.test('a node that was only slow is not replaced', async (t) => {
  const harness = new HealingHarness()
  harness.agree('isolate', 'node-3', { symptoms: ['slow-disk'], away: [] })
  harness.tick(20 * minute)
  t.equal(outcome(harness.say('node-1', 'replace', 'node-3')), 'TRANSITION_NOT_ALLOWED')
  harness.agree('isolate', 'node-3')
  harness.tick(9 * minute)
  t.equal(outcome(harness.say('node-1', 'replace', 'node-3')), 'TRANSITION_NOT_ALLOWED')
  harness.tick(minute)
  harness.agree('replace', 'node-3')
  t.equal(harness.voters.includes('standby-1'), true, 'it died later')
})

await t.test('who may not, and when', async (t) => {
  const harness = new HealingHarness()
  t.equal(outcome(harness.say('standby-1', 'isolate', 'node-3')), 'BODY_INVALID', 'beside no voter')
  t.equal(outcome(harness.say('node-1', 'isolate', 'moon')), 'BODY_INVALID')
  t.equal(outcome(harness.say('node-1', 'release', 'node-3')), 'TRANSITION_NOT_ALLOWED')
  t.equal(outcome(harness.say('node-1', 'review', 'node-3')), 'TRANSITION_NOT_ALLOWED')
  const none = new HealingHarness({ autopilot: null })
  t.equal(outcome(none.say('node-1', 'isolate', 'node-3')), 'NO_AUTOPILOT')
  const before = new HealingHarness({ level: 6, autopilot: null })
  t.equal(outcome(before.say('node-1', 'isolate', 'node-3')), 'FEATURE_LEVEL')
  const set = { '/sys/cluster/autopilot': json(autopilot) }
  const early = before.propose({ by: 'alice', set }).result
  t.match(early, { refusal: { code: 'BODY_INVALID', message: /not used at this feature level/ } })
})

await t.test('with automation off they speak, and nothing follows', async (t) => {
  const harness = new HealingHarness()
  harness.carry({ by: 'alice', set: { '/sys/cluster/automation': 'off' } }, quorum)
  t.equal(outcome(harness.agree('isolate', 'node-3')), 'accepted')
  t.same(harness.isolated, [])
})

await t.test('an autopilot that is taken away', async (t) => {
  const harness = new HealingHarness()
  harness.say('node-1', 'isolate', 'node-3')
  harness.carry({ by: 'alice', set: { '/sys/cluster/autopilot': null } }, quorum)
  t.equal(outcome(harness.say('node-2', 'isolate', 'node-3')), 'NO_AUTOPILOT')
  t.equal(harness.machine.reads.healing().autopilot, undefined)
})

await t.test('an autopilot that nobody should set', async (t) => {
  const harness = new HealingHarness({ autopilot: null })
  for (const [field, value] of Object.entries({
    by: [{ count: 1, group: 'detectors' }],
    after: '59s',
    safe: ['release'],
    standby: ['standby-1', 'standby-1'],
  })) {
    const set = { '/sys/cluster/autopilot': json({ ...autopilot, [field]: value }) }
    t.match(harness.propose({ by: 'alice', set }).result, { kind: 'refused' }, field)
  }
  const people = { ...autopilot, by: [{ count: 2, group: 'operators' }] }
  const set = { '/sys/cluster/autopilot': json(people) }
  t.match(harness.propose({ by: 'alice', set }).result, {
    refusal: { message: /operators is no group of detectors/ },
  })
})

await t.test('one failure ends it, until people have looked', async (t) => {
  const harness = new HealingHarness()
  const slow = { symptoms: ['slow-disk'], away: [] }
  const experience = () => harness.machine.reads.healing().experience
  const once = (result: string): void => {
    harness.agree('isolate', 'node-3', slow)
    harness.agree('release', 'node-3', { outcome: result })
    harness.tick(2 * minute)
  }
  once('worked')
  t.match(experience(), [{ action: 'isolate', symptom: 'slow-disk', worked: 1, failed: 0 }])
  harness.agree('isolate', 'node-3', slow)
  harness.say('node-1', 'release', 'node-3', { outcome: 'worked' })
  harness.say('node-2', 'release', 'node-3', { outcome: 'failed' })
  t.match(experience(), [{ worked: 1, failed: 0 }], 'one of them alone decides nothing')
  harness.tick(2 * minute)
  once('failed')
  t.match(experience(), [{ worked: 1, failed: 1 }])
  t.equal(outcome(harness.say('node-1', 'isolate', 'node-3', slow)), 'ACTION_HELD')
  t.equal(outcome(harness.say('node-1', 'isolate', 'node-3')), 'accepted', 'for another reason')
  harness.setAutopilot(autopilot)
  t.equal(outcome(harness.say('node-1', 'isolate', 'node-3', slow)), 'accepted')
})

await t.test('what is not called safe has to prove itself first', async (t) => {
  const harness = new HealingHarness({ autopilot: { ...autopilot, safe: [] } })
  const slow = { symptoms: ['slow-link'], away: [] }
  const list = (...isolated: readonly JsonObject[]) => ({ '/sys/cluster/isolated': isolated })
  const apart = { node: 'node-3', symptoms: ['slow-link'], reason: 'a new switch' }
  for (let worked = 0; worked < 13; worked += 1) {
    t.match(harness.say('node-1', 'isolate', 'node-3', slow).result, {
      refusal: { code: 'ACTION_HELD', details: { symptom: 'slow-link', why: 'unproved' } },
    })
    harness.carry({ by: 'alice', set: list(apart) }, quorum)
    harness.agree('review', 'node-3')
    harness.carry({ by: 'alice', set: list() }, quorum)
    harness.tick(2 * minute)
  }
  harness.agree('isolate', 'node-3', slow)
  t.same(harness.isolated, ['node-3'])
})

await t.test('proved is what helps in 4 of 5 cases, with 95 % certainty', async (t) => {
  // Beta(1 + s, 1 + f) is at most 4/5 as probably as s + f + 1 throws of that chance hit more than s times.
  const isCertain = (worked: number, failed: number): boolean => {
    const throws = BigInt(worked + failed + 1)
    let ways = 1n
    let sum = 0n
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
      const harness = new HealingHarness({ voters: 5 })
      for (const { speaker, action: what, node, minutes } of all) {
        harness.say(speaker, what, node, what === 'replace' ? { caughtUp: 'yes' } : {})
        if (minutes > 0) harness.tick(minutes * minute)
        const serving = harness.voters.filter((id) => !harness.isolated.includes(id))
        if (harness.voters.length !== 5 || serving.length < 3) return false
      }
      return true
    }),
    { numRuns: casesOf(60) },
  )
})

await t.test('people isolate by a change, and detectors learn from it', async (t) => {
  const harness = new HealingHarness()
  const list = (...nodes: readonly string[]) => ({
    '/sys/cluster/isolated': json(
      nodes.map((node) => ({ node, symptoms: ['slow-link'], reason: 'a new switch' })),
    ),
  })
  t.match(harness.propose({ by: 'alice', set: list('node-2', 'node-3') }).result, {
    refusal: { message: /must leave a majority/ },
  })
  harness.carry({ by: 'alice', set: list('node-3') }, quorum)
  t.match(harness.machine.reads.healing().isolated, [{ node: 'node-3', by: 'people' }])
  t.equal(outcome(harness.say('node-1', 'release', 'node-3')), 'TRANSITION_NOT_ALLOWED')
  t.equal(
    outcome(harness.say('node-1', 'isolate', 'node-3')),
    'TRANSITION_NOT_ALLOWED',
    'switched off',
  )
  harness.agree('review', 'node-3')
  t.match(harness.machine.reads.healing().experience, [{ symptom: 'slow-link', worked: 1 }])
  t.equal(outcome(harness.say('node-3', 'review', 'node-3')), 'TRANSITION_NOT_ALLOWED', 'once')
  harness.carry({ by: 'alice', set: list() }, quorum)
  harness.agree('isolate', 'node-3', { symptoms: ['slow-link'], away: [] })
  harness.carry({ by: 'alice', set: list() }, quorum)
  t.match(harness.machine.reads.healing().experience, [{ worked: 1, failed: 1 }], 'people object')
})

await t.test('the log tells it again, and a stored state goes on with it', async (t) => {
  const harness = new HealingHarness()
  harness.agree('isolate', 'node-3')
  harness.tick(10 * minute)
  const { genesis, clusterId } = harness
  const restored = restoreMachine(genesis, clusterId, harness.records)
  t.same(restored.reads.healing(), harness.machine.reads.healing())
  t.equal(restored.recomputeDigest(), harness.machine.status().stateDigest)
  harness.agree('replace', 'node-3')
  harness.agree('review', 'node-3')
  const parts = new Map(
    harness.leaves.flatMap((leaf) => leaf.parts.map((part) => [detachedDigest(part), part])),
  )
  const part = (digest: string) => parts.get(digest)
  const replay = new LogReplay({ genesis, clusterId, verify: verifyStrict, part })
  for (const { bytes } of harness.leaves) t.equal(replay.take(bytes), null)
  t.equal(replay.machine?.status().stateDigest, harness.machine.status().stateDigest)
  const types = harness.fields.filter(({ subj }) => subj === 'node/node-3').map(({ type }) => type)
  const word = 'node_judged'
  t.same(types, [word, word, 'isolated', word, word, 'replaced', word, word])
})
