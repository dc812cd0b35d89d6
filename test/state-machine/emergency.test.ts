/** Break glass: fewer people, at once; and then others stand behind it, or it is undone. */
import t from 'tap'
import { LogReplay, restoreMachine } from '../../src/state-machine/index.js'
import { detachedDigest, verifyStrict, type Json } from '../../src/signing/index.js'
import { breakGlass, broken, emergency, operators, why, worldOf } from '../support/state-machine/emergencies.js'
import { day, hour, json, minute, outcome } from '../support/state-machine/harness.js'
import type { ProposeFields } from '../support/state-machine/harness.js'

await t.test('two people on call suffice, and it takes effect at once', (t) => {
  const world = worldOf()
  const { changeId } = world.propose(emergency({ '/prod/a': 2 }))
  t.equal(outcome(world.approve('alice', changeId)), 'SELF_APPROVAL', 'the author alone is one')
  t.equal(outcome(world.approve('carol', changeId)), 'NOT_IN_GROUP')
  t.equal(outcome(world.approve('bob', changeId)), 'ACTIVE')
  t.equal(world.value('/prod/a'), 2)
  t.match(world.change(changeId).activation?.counted, [{ person: 'bob' }])
  t.end()
})

await t.test('what it is refused for', (t) => {
  const world = worldOf()
  const ordinary = { by: 'alice', set: { '/prod/a': 2 }, kind: 'emergency' } as const
  const ops = [{ action: 'put', path: '/prod/a', value: 1 }] as const
  const refused: readonly (readonly [string, ProposeFields, string])[] = [
    ['without a reason', ordinary, 'BODY_INVALID'],
    ['an agent', { ...emergency({ '/prod/a': 2 }, 'agent'), sponsor: 'alice' }, 'BODY_INVALID'],
    [
      'an agent that says what it is',
      {
        ...emergency({ '/prod/a': 2 }, 'agent'),
        sponsor: 'alice',
        provenance: { model: 'm', promptDigest: 'none', tool: 't' },
      },
      'AUTHOR_NOT_ALLOWED',
    ],
    ['who is not on call', emergency({ '/prod/a': 2 }, 'carol'), 'AUTHOR_NOT_ALLOWED'],
    ['a path without such a rule', emergency({ '/other': 2 }), 'AUTHOR_NOT_ALLOWED'],
    ['the system itself', emergency({ '/sys/people/eve': 2 }), 'KIND_MISMATCH'],
    [
      'another way back than to what stood before',
      { ...emergency({ '/prod/a': 2 }), rollback: { plan: 'ops', ops } },
      'BODY_INVALID',
    ],
  ]
  for (const [what, fields, code] of refused) t.equal(outcome(world.propose(fields)), code, what)
  const before = worldOf({}, 5)
  t.equal(outcome(before.propose(emergency({ '/prod/a': 2 }))), 'FEATURE_LEVEL')
  t.end()
})

await t.test('its time runs from the proposal to the effect, approved or not', (t) => {
  const world = worldOf()
  const slow = world.propose(emergency({ '/prod/a': 2 }))
  const manual = world.propose({ ...emergency({ '/prod/b': 2 }), activate: 'manual' })
  world.tick(minute)
  world.tick(hour)
  world.approve('bob', manual.changeId)
  t.equal(world.state(manual.changeId), 'APPROVED')
  world.tick(minute)
  world.tick(hour)
  for (const { changeId } of [slow, manual]) {
    t.match(world.change(changeId), { state: 'EXPIRED', closed: { reason: { message: /`ttl`/ } } })
  }
  t.end()
})

await t.test(
  'neither windows nor the bake of another change hold it; a freeze that says so does',
  (t) => {
    const busy = {
      bake: { for: '1h' },
      windows: [{ days: ['mon'], from: '0h', to: '1h' }],
    } as const
    const world = worldOf({ prod: busy })
    const freeze = (stops: readonly string[]): Json => {
      const [from, until] = [world.machine.logTime, world.machine.logTime + hour]
      return json({ paths: ['/prod/**'], from, until, reason: 'x', stops })
    }
    const other = world.propose({ by: 'alice', set: { '/prod/a': 3 } })
    for (const by of operators) world.approve(by, other.changeId)
    t.match(world.change(other.changeId).explanation.blocked, [{ code: 'OVERLAPS_BAKE' }])
    world.carry({ by: 'alice', set: { '/sys/freezes/f': freeze(['ordinary']) } }, operators)
    broken(world)
    t.equal(world.state(other.changeId), 'STALE')
    world.tick(2 * hour)
    broken(world)
    const hard = { '/sys/freezes/f': freeze(['emergency', 'ordinary']) }
    world.carry({ by: 'alice', set: hard }, operators)
    const { changeId } = world.propose(emergency({ '/prod/a': 4 }))
    t.equal(outcome(world.approve('bob', changeId)), 'APPROVED')
    t.match(world.change(changeId).explanation.blocked, [{ code: 'FROZEN' }])
    t.end()
  },
)

await t.test('ratified in time it stays for good', (t) => {
  const world = worldOf()
  const changeId = broken(world)
  t.equal(outcome(world.decide('ratify', 'alice', changeId)), 'SELF_APPROVAL')
  t.equal(outcome(world.decide('ratify', 'bob', changeId)), 'NOT_IN_GROUP')
  t.equal(
    outcome(world.decide('ratify', 'carol', changeId, { rulesDigest: '00'.repeat(32) })),
    'RULES_CHANGED',
  )
  world.decide('ratify', 'carol', changeId)
  world.decide('ratify', 'carol', changeId)
  t.equal(world.machine.reads.change(changeId)?.review?.state, 'open', 'one person is one')
  world.tick(minute)
  world.tick(23 * hour)
  const last = world.decide('ratify', 'dave', changeId)
  t.match(last.events, [{ kind: 'decided' }, { kind: 'ratified', by: ['carol', 'dave'] }])
  t.equal(outcome(world.decide('ratify', 'erin', changeId)), 'NOTHING_TO_RATIFY')
  world.tick(9 * day)
  t.equal(world.value('/prod/a'), 2)
  t.notOk(world.machine.timedPending().pending)
  t.end()
})

await t.test('only an active emergency can be ratified', (t) => {
  const world = worldOf()
  const open = world.propose(emergency({ '/prod/a': 2 }))
  const plain = world.carry({ by: 'alice', set: { '/prod/b': 1 } }, operators)
  for (const { changeId } of [open, plain]) {
    t.equal(outcome(world.decide('ratify', 'carol', changeId)), 'NOTHING_TO_RATIFY')
  }
  t.equal(outcome(world.decide('ratify', 'carol', 'ee'.repeat(16))), 'UNKNOWN_CHANGE')
  t.end()
})

await t.test('overdue it is undone, exactly', (t) => {
  const world = worldOf()
  const changeId = broken(world, { '/prod/a': 2, '/prod/new': 1 })
  world.decide('ratify', 'carol', changeId)
  // The day begins with the first Tick after the effect.
  t.match(world.machine.timedPending(), { pending: true, startsWait: true })
  world.tick(3 * day)
  t.equal(world.state(changeId), 'ACTIVE')
  t.equal(world.machine.timedPending().next, world.machine.logTime + day)
  world.tick(day - 1)
  t.equal(world.state(changeId), 'ACTIVE')
  world.tick(1)
  t.match(world.change(changeId), {
    state: 'ROLLED_BACK',
    closed: { reason: { code: 'UNRATIFIED' } },
  })
  t.equal(world.value('/prod/a'), 1)
  t.equal(world.machine.reads.get('/prod/new'), undefined)
  t.equal(outcome(world.decide('ratify', 'dave', changeId)), 'NOTHING_TO_RATIFY')
  t.end()
})

await t.test('with a later write it stands, and the alarm too until somebody acts', (t) => {
  const world = worldOf()
  const first = broken(world)
  const second = broken(world, { '/prod/b': 2 })
  world.carry({ by: 'alice', set: { '/prod/a': 3 } }, operators)
  world.carry({ by: 'alice', set: { '/prod/b': 3 } }, operators)
  world.tick(minute)
  const { events } = world.tick(day)
  t.match(events.slice(1), [
    { kind: 'unratified', changeId: first, refusal: { code: 'UNRATIFIED' } },
    { kind: 'unratified', changeId: second },
  ])
  t.equal(world.value('/prod/a'), 3)
  t.match(world.change(first).review, { state: 'overdue', why: /Written since: \/prod\/a/ })
  t.same(world.tick(day).events.length, 1, 'it is said once')
  for (const by of ['carol', 'dave']) world.decide('ratify', by, first)
  t.equal(world.change(first).review?.state, 'ratified')
  t.equal(world.change(second).review?.state, 'overdue')
  t.end()
})

await t.test(
  'several that end at one Tick go in the order of their ids, before activations',
  (t) => {
    const world = worldOf()
    const below = broken(world)
    const above = broken(world, { '/prod/a': 3 })
    world.tick(minute)
    const notBefore = world.machine.logTime + day
    const waiting = world.propose({ by: 'alice', set: { '/prod/a': 4 }, schedule: { notBefore } })
    for (const by of operators) world.approve(by, waiting.changeId)
    world.tick(day)
    t.same(
      [below, above, waiting.changeId].map((id) => world.state(id)),
      ['ACTIVE', 'ROLLED_BACK', 'STALE'],
    )
    t.equal(world.value('/prod/a'), 2)
    t.end()
  },
)

await t.test('a rule that too few people could ratify under is refused', (t) => {
  const [rule] = breakGlass.rules
  const ratify = { need: [{ count: 1, group: 'leads' }], within: '24h', else: 'inverse' }
  const set = { '/sys/policies/break-glass': json({ format: 1, rules: [{ ...rule, ratify }] }) }
  t.equal(outcome(worldOf().propose({ by: 'alice', set })), 'POLICY_BELOW_FLOOR')
  t.equal(outcome(worldOf({}, 5).propose({ by: 'alice', set })), 'OPEN', 'as it was before')
  t.end()
})

await t.test('an auditor comes to the same from the leaves alone, and so does a restart', (t) => {
  const world = worldOf()
  const [kept, undone, stuck] = ['/prod/a', '/prod/b', '/prod/c'].map((path) =>
    broken(world, { [path]: 2 }),
  )
  for (const by of ['carol', 'dave']) world.decide('ratify', by, kept ?? '')
  world.carry({ by: 'alice', set: { '/prod/c': 3 } }, operators)
  world.tick(minute)
  world.tick(day)
  const replay = new LogReplay({
    ...{ genesis: world.genesis, clusterId: world.clusterId, verify: verifyStrict },
    part: (digest) => (digest === detachedDigest(why.bytes) ? why.bytes : undefined),
  })
  for (const { bytes } of world.leaves) t.equal(replay.take(bytes), null)
  t.equal(replay.unjudged, null)
  const told = world.fields.flatMap(({ type, subj }) =>
    /^(un)?ratified|^rolled/.test(type) ? [`${type} ${subj}`] : [],
  )
  t.same(told, [
    `ratified change/${String(kept)}`,
    `rolled_back change/${String(undone)}`,
    `unratified change/${String(stuck)}`,
  ])
  const restored = restoreMachine(world.genesis, world.clusterId, world.records)
  t.equal(restored.recomputeDigest(), world.machine.status().stateDigest)
  t.same(restored.status().unratified, world.machine.status().unratified)
  t.end()
})
