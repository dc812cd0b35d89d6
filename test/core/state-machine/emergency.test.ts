/** Break glass: fewer people, at once; and then others stand behind it, or it is undone. */
import t from 'tap'
import { LogReplay } from '../../../src/domain/queries/audit/log-replay.js'
import { restoreMachine } from '../../../src/domain/queries/machine.js'
import { detachedDigest, verifyStrict, type Json } from '../../../src/core/signing/index.js'
import {
  breakGlass,
  activeEmergency,
  emergency,
  operators,
  why,
  harnessOf,
} from '../../support/state-machine/emergencies.js'
import { day, hour, json, minute, outcome } from '../../support/state-machine/harness.js'
import type { ProposeFields } from '../../support/state-machine/harness.js'

await t.test('two people on call suffice, and it takes effect at once', (t) => {
  const harness = harnessOf()
  const { changeId } = harness.propose(emergency({ '/prod/a': 2 }))
  t.equal(outcome(harness.approve('alice', changeId)), 'SELF_APPROVAL', 'the author alone is one')
  t.equal(outcome(harness.approve('carol', changeId)), 'NOT_IN_GROUP')
  t.equal(outcome(harness.approve('bob', changeId)), 'ACTIVE')
  t.equal(harness.value('/prod/a'), 2)
  t.match(harness.change(changeId).activation?.counted, [{ person: 'bob' }])
  t.end()
})

await t.test('what it is refused for', (t) => {
  const harness = harnessOf()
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
  for (const [what, fields, code] of refused) t.equal(outcome(harness.propose(fields)), code, what)
  const before = harnessOf({}, 5)
  t.equal(outcome(before.propose(emergency({ '/prod/a': 2 }))), 'FEATURE_LEVEL')
  t.end()
})

await t.test('its time runs from the proposal to the effect, approved or not', (t) => {
  const harness = harnessOf()
  const slow = harness.propose(emergency({ '/prod/a': 2 }))
  const manual = harness.propose({ ...emergency({ '/prod/b': 2 }), activate: 'manual' })
  harness.tick(minute)
  harness.tick(hour)
  harness.approve('bob', manual.changeId)
  t.equal(harness.state(manual.changeId), 'APPROVED')
  harness.tick(minute)
  harness.tick(hour)
  for (const { changeId } of [slow, manual]) {
    t.match(harness.change(changeId), {
      state: 'EXPIRED',
      closed: { reason: { message: /`ttl`/ } },
    })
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
    const harness = harnessOf({ prod: busy })
    const freeze = (stops: readonly string[]): Json => {
      const from = harness.machine.logTime
      const until = harness.machine.logTime + hour
      return json({ paths: ['/prod/**'], from, until, reason: 'x', stops })
    }
    const other = harness.propose({ by: 'alice', set: { '/prod/a': 3 } })
    for (const by of operators) harness.approve(by, other.changeId)
    t.match(harness.change(other.changeId).explanation.blocked, [{ code: 'OVERLAPS_BAKE' }])
    harness.carry({ by: 'alice', set: { '/sys/freezes/f': freeze(['ordinary']) } }, operators)
    activeEmergency(harness)
    t.equal(harness.state(other.changeId), 'STALE')
    harness.tick(2 * hour)
    activeEmergency(harness)
    const hard = { '/sys/freezes/f': freeze(['emergency', 'ordinary']) }
    harness.carry({ by: 'alice', set: hard }, operators)
    const { changeId } = harness.propose(emergency({ '/prod/a': 4 }))
    t.equal(outcome(harness.approve('bob', changeId)), 'APPROVED')
    t.match(harness.change(changeId).explanation.blocked, [{ code: 'FROZEN' }])
    t.end()
  },
)

await t.test('ratified in time it stays for good', (t) => {
  const harness = harnessOf()
  const changeId = activeEmergency(harness)
  t.equal(outcome(harness.decide('ratify', 'alice', changeId)), 'SELF_APPROVAL')
  t.equal(outcome(harness.decide('ratify', 'bob', changeId)), 'NOT_IN_GROUP')
  t.equal(
    outcome(harness.decide('ratify', 'carol', changeId, { rulesDigest: '00'.repeat(32) })),
    'RULES_CHANGED',
  )
  harness.decide('ratify', 'carol', changeId)
  harness.decide('ratify', 'carol', changeId)
  t.equal(harness.machine.reads.change(changeId)?.review?.state, 'open', 'one person is one')
  harness.tick(minute)
  harness.tick(23 * hour)
  const last = harness.decide('ratify', 'dave', changeId)
  t.match(last.events, [{ kind: 'decided' }, { kind: 'ratified', by: ['carol', 'dave'] }])
  t.equal(outcome(harness.decide('ratify', 'erin', changeId)), 'NOTHING_TO_RATIFY')
  harness.tick(9 * day)
  t.equal(harness.value('/prod/a'), 2)
  t.notOk(harness.machine.timedPending().pending)
  t.end()
})

await t.test('only an active emergency can be ratified', (t) => {
  const harness = harnessOf()
  const open = harness.propose(emergency({ '/prod/a': 2 }))
  const plain = harness.carry({ by: 'alice', set: { '/prod/b': 1 } }, operators)
  for (const { changeId } of [open, plain]) {
    t.equal(outcome(harness.decide('ratify', 'carol', changeId)), 'NOTHING_TO_RATIFY')
  }
  t.equal(outcome(harness.decide('ratify', 'carol', 'ee'.repeat(16))), 'UNKNOWN_CHANGE')
  t.end()
})

await t.test('overdue it is undone, exactly', (t) => {
  const harness = harnessOf()
  const changeId = activeEmergency(harness, { '/prod/a': 2, '/prod/new': 1 })
  harness.decide('ratify', 'carol', changeId)
  // The day begins with the first Tick after the effect.
  t.match(harness.machine.timedPending(), { pending: true, startsWait: true })
  harness.tick(3 * day)
  t.equal(harness.state(changeId), 'ACTIVE')
  t.equal(harness.machine.timedPending().next, harness.machine.logTime + day)
  harness.tick(day - 1)
  t.equal(harness.state(changeId), 'ACTIVE')
  harness.tick(1)
  t.match(harness.change(changeId), {
    state: 'ROLLED_BACK',
    closed: { reason: { code: 'UNRATIFIED' } },
  })
  t.equal(harness.value('/prod/a'), 1)
  t.equal(harness.machine.reads.get('/prod/new'), undefined)
  t.equal(outcome(harness.decide('ratify', 'dave', changeId)), 'NOTHING_TO_RATIFY')
  t.end()
})

await t.test('with a later write it stands, and the alarm too until somebody acts', (t) => {
  const harness = harnessOf()
  const first = activeEmergency(harness)
  const second = activeEmergency(harness, { '/prod/b': 2 })
  harness.carry({ by: 'alice', set: { '/prod/a': 3 } }, operators)
  harness.carry({ by: 'alice', set: { '/prod/b': 3 } }, operators)
  harness.tick(minute)
  const { events } = harness.tick(day)
  t.match(events.slice(1), [
    { kind: 'unratified', changeId: first, refusal: { code: 'UNRATIFIED' } },
    { kind: 'unratified', changeId: second },
  ])
  t.equal(harness.value('/prod/a'), 3)
  t.match(harness.change(first).review, { state: 'overdue', why: /Written since: \/prod\/a/ })
  t.same(harness.tick(day).events.length, 1, 'it is said once')
  for (const by of ['carol', 'dave']) harness.decide('ratify', by, first)
  t.equal(harness.change(first).review?.state, 'ratified')
  t.equal(harness.change(second).review?.state, 'overdue')
  t.end()
})

await t.test(
  'several that end at one Tick go in the order of their ids, before activations',
  (t) => {
    const harness = harnessOf()
    const below = activeEmergency(harness)
    const above = activeEmergency(harness, { '/prod/a': 3 })
    harness.tick(minute)
    const notBefore = harness.machine.logTime + day
    const waiting = harness.propose({ by: 'alice', set: { '/prod/a': 4 }, schedule: { notBefore } })
    for (const by of operators) harness.approve(by, waiting.changeId)
    harness.tick(day)
    t.same(
      [below, above, waiting.changeId].map((id) => harness.state(id)),
      ['ACTIVE', 'ROLLED_BACK', 'STALE'],
    )
    t.equal(harness.value('/prod/a'), 2)
    t.end()
  },
)

await t.test('a rule that too few people could ratify under is refused', (t) => {
  const [rule] = breakGlass.rules
  const ratify = { need: [{ count: 1, group: 'leads' }], within: '24h', else: 'inverse' }
  const set = { '/sys/policies/break-glass': json({ format: 1, rules: [{ ...rule, ratify }] }) }
  t.equal(outcome(harnessOf().propose({ by: 'alice', set })), 'POLICY_BELOW_FLOOR')
  t.equal(outcome(harnessOf({}, 5).propose({ by: 'alice', set })), 'OPEN', 'as it was before')
  t.end()
})

await t.test('an auditor comes to the same from the leaves alone, and so does a restart', (t) => {
  const harness = harnessOf()
  const [kept, undone, stuck] = ['/prod/a', '/prod/b', '/prod/c'].map((path) =>
    activeEmergency(harness, { [path]: 2 }),
  )
  for (const by of ['carol', 'dave']) harness.decide('ratify', by, kept ?? '')
  harness.carry({ by: 'alice', set: { '/prod/c': 3 } }, operators)
  harness.tick(minute)
  harness.tick(day)
  const replay = new LogReplay({
    genesis: harness.genesis,
    clusterId: harness.clusterId,
    verify: verifyStrict,
    part: (digest) => (digest === detachedDigest(why.bytes) ? why.bytes : undefined),
  })
  for (const { bytes } of harness.leaves) t.equal(replay.take(bytes), null)
  t.equal(replay.unchecked, null)
  const told = harness.fields.flatMap(({ type, subj }) =>
    /^(un)?ratified|^rolled/.test(type) ? [`${type} ${subj}`] : [],
  )
  t.same(told, [
    `ratified change/${String(kept)}`,
    `rolled_back change/${String(undone)}`,
    `unratified change/${String(stuck)}`,
  ])
  const restored = restoreMachine(harness.genesis, harness.clusterId, harness.records)
  t.equal(restored.recomputeDigest(), harness.machine.status().stateDigest)
  t.same(restored.status().unratified, harness.machine.status().unratified)
  t.end()
})
