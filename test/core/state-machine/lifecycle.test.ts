import t from 'tap'
import {
  StateMachineHarness,
  day,
  hour,
  json,
  minute,
  monday,
  outcome,
  policy,
  rule,
  transitions,
} from '../../support/state-machine/harness.js'
import type { ProposeFields } from '../../support/state-machine/harness.js'

const five = ['alice', 'bob', 'carol', 'dave', 'erin']

/** A change that alice proposed, brought into each state. */
const roads: Readonly<Record<string, (harness: StateMachineHarness) => string>> = {
  OPEN: (harness) => harness.propose({ by: 'alice' }).changeId,
  APPROVED: (harness) => {
    const { changeId } = harness.propose({ by: 'alice', activate: 'manual' })
    harness.approve('bob', changeId)
    harness.approve('carol', changeId)
    return changeId
  },
  ACTIVE: (harness) => harness.carry({ by: 'alice' }, ['bob', 'carol']).changeId,
  REJECTED: (harness) => {
    const { changeId } = harness.propose({ by: 'alice' })
    harness.reject('erin', changeId)
    return changeId
  },
  WITHDRAWN: (harness) => {
    const { changeId } = harness.propose({ by: 'alice' })
    harness.withdraw('alice', changeId)
    return changeId
  },
  EXPIRED: (harness) => {
    const { changeId } = harness.propose({ by: 'alice' })
    harness.tick()
    harness.tick(72 * hour)
    return changeId
  },
  STALE: (harness) => {
    const { changeId } = harness.propose({ by: 'alice' })
    harness.carry({ by: 'bob' }, ['alice', 'carol'])
    return changeId
  },
  VOIDED: (harness) => {
    const { changeId } = harness.propose({ by: 'alice' })
    const suspended = { id: 'alice', kind: 'human', displayName: 'alice', status: 'suspended' }
    harness.carry({ by: 'bob', set: { '/sys/people/alice': suspended } }, ['carol', 'dave'])
    return changeId
  },
}

/** What happens to that change; bob has approved it where it is APPROVED, dave has not. */
const events: Readonly<Record<string, (harness: StateMachineHarness, changeId: string) => string>> =
  {
    revise: (harness, changeId) => outcome(harness.revise(changeId, { by: 'bob' })),
    approve: (harness, changeId) => outcome(harness.approve('dave', changeId)),
    revoke: (harness, changeId) => outcome(harness.revoke('bob', changeId)),
    reject: (harness, changeId) => outcome(harness.reject('bob', changeId)),
    veto: (harness, changeId) => outcome(harness.reject('erin', changeId)),
    withdraw: (harness, changeId) => outcome(harness.withdraw('bob', changeId)),
    activate: (harness, changeId) => outcome(harness.activate('dave', changeId)),
  }

const closed = {
  revise: 'NOT_OPEN',
  approve: 'NOT_OPEN',
  revoke: 'NOT_OPEN',
  reject: 'NOT_OPEN',
  veto: 'NOT_OPEN',
  withdraw: 'NOT_OPEN',
  activate: 'NOT_OPEN',
}

const expected: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  OPEN: {
    revise: 'OPEN',
    approve: 'OPEN',
    revoke: 'TRANSITION_NOT_ALLOWED',
    reject: 'OPEN',
    veto: 'REJECTED',
    withdraw: 'WITHDRAWN',
    activate: 'TRANSITION_NOT_ALLOWED',
  },
  APPROVED: {
    revise: 'OPEN',
    approve: 'APPROVED',
    revoke: 'OPEN',
    reject: 'OPEN',
    veto: 'REJECTED',
    withdraw: 'WITHDRAWN',
    activate: 'ACTIVE',
  },
  ACTIVE: closed,
  REJECTED: closed,
  WITHDRAWN: closed,
  EXPIRED: closed,
  STALE: closed,
  VOIDED: closed,
}

const withVeto = {
  humans: five,
  groups: [{ name: 'leads', purpose: 'May stop a change', members: ['erin'] }],
  prod: { veto: [{ count: 1, group: 'leads' }] },
}

await t.test('each event in each state', async (t) => {
  for (const [state, road] of Object.entries(roads)) {
    for (const [event, happen] of Object.entries(events)) {
      const harness = new StateMachineHarness(withVeto)
      const changeId = road(harness)
      t.equal(harness.state(changeId), state, `the road to ${state}`)
      const want = expected[state]?.[event] ?? ''
      const before = harness.machine.status()
      t.equal(happen(harness, changeId), want, `${event} in ${state}`)
      const after = harness.machine.status()
      const refused = want.includes('_')
      t.equal(after.refusals - before.refusals, refused ? 1 : 0, 'a denied attempt is counted')
      t.equal(harness.state(changeId), refused ? state : want, 'and nothing else happens')
      t.equal(after.stateDigest, harness.machine.recomputeDigest())
    }
  }
})

await t.test('a denied attempt is an event of the log', async (t) => {
  const harness = new StateMachineHarness()
  const { changeId } = harness.propose({ by: 'alice' })
  const { events: denied, result } = harness.approve('alice', changeId)
  t.match(result, { kind: 'refused', refusal: { code: 'SELF_APPROVAL' }, repeated: false })
  t.match(denied, [
    { kind: 'refused', person: 'alice', changeId, refusal: { code: 'SELF_APPROVAL' } },
  ])
})

await t.test('a revision', async (t) => {
  await t.test('supersedes the one before, whose approvals no longer count', async (t) => {
    const harness = new StateMachineHarness({ humans: five })
    const { changeId } = harness.propose({ by: 'alice' })
    harness.approve('bob', changeId)
    const second = harness.revise(changeId, {
      by: 'alice',
      set: { '/prod/payments/timeout_ms': 9 },
    })
    t.match(second.events, [{ kind: 'revisionSuperseded', revision: 1 }, { kind: 'proposed' }])
    t.equal(outcome(harness.approve('carol', changeId)), 'OPEN', 'bob counts no more')
    t.equal(outcome(harness.approve('bob', changeId, { revision: 1 })), 'WRONG_REVISION')
    t.equal(outcome(harness.approve('bob', changeId)), 'ACTIVE')
    t.equal(harness.value('/prod/payments/timeout_ms'), 9)
    t.same(
      harness.change(changeId).revisions.map(({ superseded }) => superseded),
      [true, false],
    )
  })
  await t.test('names the digest of the one before and the next number', async (t) => {
    const harness = new StateMachineHarness()
    const { changeId } = harness.propose({ by: 'alice' })
    const revise = (fields: Partial<ProposeFields>): string =>
      outcome(harness.revise(changeId, { by: 'alice', ...fields }))
    t.equal(revise({ previousDigest: '00'.repeat(32) }), 'CONTENT_MISMATCH')
    t.equal(revise({ revision: 3 }), 'WRONG_REVISION')
    t.equal(revise({ kind: 'config', revision: 2 }), 'OPEN')
    t.equal(
      outcome(harness.propose({ by: 'bob', changeId })),
      'WRONG_REVISION',
      'an id is used once',
    )
    const unknown = { by: 'bob', revision: 2, previousDigest: '00'.repeat(32) }
    t.equal(outcome(harness.propose(unknown)), 'UNKNOWN_CHANGE')
  })
  await t.test('makes its author an author of the change', async (t) => {
    const harness = new StateMachineHarness({ humans: five })
    const { changeId } = harness.propose({ by: 'alice' })
    harness.revise(changeId, { by: 'bob' })
    t.equal(outcome(harness.approve('alice', changeId)), 'SELF_APPROVAL')
    t.equal(outcome(harness.approve('bob', changeId)), 'SELF_APPROVAL')
  })
  await t.test('does not move the moment of opening', async (t) => {
    const harness = new StateMachineHarness()
    const { changeId } = harness.propose({ by: 'alice' })
    harness.tick(hour)
    harness.revise(changeId, { by: 'alice' })
    t.equal(harness.change(changeId).openedAt, monday)
  })
})

await t.test('open counts from the first Tick after the entry', async (t) => {
  const harness = new StateMachineHarness()
  const { changeId } = harness.propose({ by: 'alice' })
  t.equal(harness.change(changeId).openDeadline, undefined)
  harness.tick(10 * day)
  t.equal(harness.state(changeId), 'OPEN', 'a fresh change does not expire after an idle spell')
  t.equal(harness.change(changeId).openDeadline, monday + 10 * day + 72 * hour)
  harness.tickTo(monday + 13 * day - 1)
  t.equal(harness.state(changeId), 'OPEN')
  t.same(transitions(harness.tickTo(monday + 13 * day)), ['0001 OPEN->EXPIRED EXPIRED'])
})

await t.test('the author may shorten open and use, not stretch them', async (t) => {
  const harness = new StateMachineHarness()
  const short = harness.propose({ by: 'alice', set: { '/prod/a': 1 }, open: '1h' })
  const long = harness.propose({ by: 'alice', set: { '/prod/b': 1 }, open: '90h' })
  harness.tick()
  t.equal(harness.change(short.changeId).openDeadline, harness.now + hour)
  t.equal(harness.change(long.changeId).openDeadline, harness.now + 72 * hour)
})

await t.test('use counts from the first moment at which activation is possible', async (t) => {
  const manual = (fields: Partial<ProposeFields>, prod: Parameters<typeof rule>[2] = {}) => {
    const harness = new StateMachineHarness({ prod })
    const { changeId } = harness.propose({ by: 'alice', activate: 'manual', ...fields })
    harness.approve('bob', changeId)
    harness.approve('carol', changeId)
    harness.tick(minute)
    return { harness, changeId }
  }
  await t.test('from the first Tick after APPROVED', async (t) => {
    const { harness, changeId } = manual({})
    t.equal(harness.change(changeId).useDeadline, harness.now + 8 * hour)
    harness.tick(8 * hour)
    t.equal(harness.state(changeId), 'EXPIRED')
  })
  await t.test('across a schedule', async (t) => {
    const { harness, changeId } = manual({ schedule: { notBefore: monday + 2 * day } })
    t.equal(harness.change(changeId).useDeadline, monday + 2 * day + 8 * hour)
    t.equal(outcome(harness.activate('alice', changeId)), 'OUTSIDE_WINDOW')
    harness.tickTo(monday + 2 * day)
    t.equal(outcome(harness.activate('alice', changeId)), 'ACTIVE')
  })
  await t.test('across a weekend between windows', async (t) => {
    const windows = [{ days: ['sat'], from: '8h', to: '15h' }] as const
    const { harness, changeId } = manual({}, { windows })
    const saturday = monday + 5 * day + 8 * hour
    t.equal(harness.change(changeId).useDeadline, saturday + 8 * hour)
    harness.tickTo(saturday - 1)
    t.equal(outcome(harness.activate('alice', changeId)), 'OUTSIDE_WINDOW')
    harness.tickTo(saturday)
    t.equal(outcome(harness.activate('alice', changeId)), 'ACTIVE')
  })
  await t.test('a freeze does not stop it', async (t) => {
    const { harness, changeId } = manual({})
    const { now } = harness
    const freeze = { paths: ['/prod/**'], from: now, until: now + 9 * hour, reason: 'Holiday' }
    harness.carry({ by: 'bob', set: { '/sys/freezes/holiday': freeze } }, ['alice', 'carol'])
    t.equal(outcome(harness.activate('alice', changeId)), 'FROZEN')
    harness.tickTo(now + 8 * hour)
    t.equal(harness.state(changeId), 'EXPIRED')
  })
  await t.test('windows that never meet give no deadline but lifeMax', async (t) => {
    const never = [{ days: ['sun'], from: '1h', to: '2h' }] as const
    const other = policy({
      id: 'other',
      paths: ['/prod/**'],
      windows: [{ days: ['tue'], from: '1h', to: '2h' }],
    })
    const harness = new StateMachineHarness({
      prod: { windows: never },
      policies: [{ name: 'other', document: other }],
    })
    const { changeId } = harness.propose({ by: 'alice' })
    harness.approve('bob', changeId)
    harness.approve('carol', changeId)
    harness.tick()
    t.equal(harness.change(changeId).useDeadline, undefined)
    const { now } = harness
    harness.tickTo(now + 30 * day - 1)
    t.equal(harness.state(changeId), 'APPROVED')
    harness.tickTo(now + 30 * day)
    t.equal(harness.state(changeId), 'EXPIRED')
  })
})

await t.test('a weakening change waits for its delay, counted from the first Tick', async (t) => {
  const harness = new StateMachineHarness({ humans: five, governance: { weakeningDelay: '24h' } })
  const loosened = policy(rule('prod', ['/prod/**'], { open: '90h' }))
  const { changeId } = harness.propose({
    by: 'alice',
    set: { '/sys/policies/prod': json(loosened) },
  })
  harness.approve('bob', changeId)
  t.equal(outcome(harness.approve('carol', changeId)), 'APPROVED')
  harness.tick(2 * day)
  t.equal(harness.state(changeId), 'APPROVED', 'old log time does not shorten the delay')
  harness.tick(day - 1)
  t.equal(harness.state(changeId), 'APPROVED')
  t.same(transitions(harness.tick(1)), ['0001 APPROVED->ACTIVE'])
  t.match(harness.change(changeId).activation, { mode: 'tick', weakening: 'yes' })
})

await t.test('weaken first, push second: the push is judged by the rules of before', async (t) => {
  const harness = new StateMachineHarness({ humans: five, governance: { weakeningDelay: '24h' } })
  const open = policy(
    rule('prod', ['/prod/**'], { need: [{ count: 2, group: 'operators' }], open: '100h' }),
  )
  const weaken = harness.propose({ by: 'alice', set: { '/sys/policies/prod': json(open) } })
  const push = harness.propose({ by: 'alice' })
  harness.approve('bob', push.changeId)
  harness.approve('bob', weaken.changeId)
  harness.approve('carol', weaken.changeId)
  t.equal(harness.state(weaken.changeId), 'APPROVED')
  t.equal(harness.state(push.changeId), 'OPEN')
  harness.tick()
  harness.tick(day)
  t.equal(harness.state(weaken.changeId), 'ACTIVE')
  t.equal(outcome(harness.approve('carol', push.changeId)), 'OPEN', 'approvals of before are void')
})

await t.test('a tightening change has no delay', async (t) => {
  const harness = new StateMachineHarness({ humans: five, governance: { weakeningDelay: '24h' } })
  const tight = policy(
    rule('prod', ['/prod/**'], {
      propose: { groups: ['operators'] },
      need: [{ count: 3, group: 'operators' }],
    }),
  )
  const { changeId } = harness.carry({ by: 'alice', set: { '/sys/policies/prod': json(tight) } }, [
    'bob',
    'carol',
  ])
  t.match(harness.change(changeId).activation, { weakening: 'no', mode: 'auto' })
})

await t.test('a change that depends on another one', async (t) => {
  const harness = new StateMachineHarness({ humans: five })
  const first = harness.propose({ by: 'alice', set: { '/prod/a': 1 } })
  const dependsOn = [first.changeId]
  const second = harness.propose({ by: 'bob', set: { '/prod/b': 1 }, dependsOn })
  harness.approve('carol', second.changeId)
  t.equal(outcome(harness.approve('dave', second.changeId)), 'APPROVED')
  harness.approve('carol', first.changeId)
  t.same(
    transitions(harness.approve('dave', first.changeId)),
    ['0001 OPEN->APPROVED', '0001 APPROVED->ACTIVE', '0002 APPROVED->ACTIVE'],
    'becomes active at the very index at which the first one does',
  )
  const missing = { by: 'alice', set: { '/prod/c': 1 }, dependsOn: ['ff'.repeat(16)] }
  t.equal(outcome(harness.propose(missing)), 'UNKNOWN_CHANGE')
})

await t.test('a chain of dependencies falls in one Tick, in any order of ids', async (t) => {
  const harness = new StateMachineHarness({ humans: five })
  const ids = ['03', '01', '02'].map((end) => end.padStart(32, '0'))
  const schedule = { notBefore: monday + hour }
  ids.forEach((changeId, i) => {
    const dependsOn = i === 0 ? {} : { dependsOn: ids.slice(i - 1, i) }
    const set = { [`/prod/${i}`]: 1 }
    harness.propose({ by: 'alice', changeId, set, schedule, ...dependsOn })
  })
  for (const changeId of [...ids].reverse()) {
    harness.approve('bob', changeId)
    t.equal(outcome(harness.approve('carol', changeId)), 'APPROVED')
  }
  t.same(transitions(harness.tick(hour)), [
    '0003 APPROVED->ACTIVE',
    '0001 APPROVED->ACTIVE',
    '0002 APPROVED->ACTIVE',
  ])
})

await t.test('a bake keeps overlapping changes back', async (t) => {
  const harness = new StateMachineHarness({ humans: five, prod: { bake: { for: '15m' } } })
  harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, ['bob', 'carol'])
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/a': 2 } })
  harness.approve('bob', changeId)
  t.equal(outcome(harness.approve('carol', changeId)), 'APPROVED')
  t.match(harness.change(changeId).explanation.blocked, [{ code: 'OVERLAPS_BAKE' }])
  harness.carry({ by: 'alice', set: { '/prod/b': 1 } }, ['bob', 'carol'])
  harness.tick(hour)
  t.equal(harness.state(changeId), 'APPROVED', 'the bake runs from the first Tick')
  harness.tick(15 * minute)
  t.equal(harness.state(changeId), 'ACTIVE')
})

await t.test('a rule with risk waits for the timeout and then asks the top tier', async (t) => {
  const harness = new StateMachineHarness({
    humans: five,
    prod: { risk: { high: { need: [{ count: 3, group: 'operators' }] } } },
  })
  const { changeId } = harness.propose({ by: 'alice' })
  harness.approve('bob', changeId)
  t.equal(outcome(harness.approve('carol', changeId)), 'OPEN', 'two are enough for low only')
  t.equal(outcome(harness.approve('dave', changeId)), 'APPROVED')
  harness.tick()
  harness.tick(2 * minute - 1)
  t.equal(harness.state(changeId), 'APPROVED')
  harness.tick(1)
  t.match(harness.change(changeId).activation, { tier: 'high', riskDigest: 'none', mode: 'tick' })
})

await t.test('a freeze stops ordinary changes, but no change of a freeze', async (t) => {
  const harness = new StateMachineHarness({ humans: five })
  const freeze = {
    paths: ['/prod/**', '/sys/**'],
    from: monday,
    until: monday + 4 * hour,
    reason: 'Holiday',
  }
  const set = { '/sys/freezes/holiday': freeze }
  harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  const { changeId } = harness.propose({ by: 'alice' })
  harness.approve('bob', changeId)
  t.equal(outcome(harness.approve('carol', changeId)), 'APPROVED')
  harness.tick(minute)
  t.match(harness.change(changeId).explanation.next, { at: monday + 4 * hour, what: 'activates' })
  const lift = harness.propose({ by: 'alice', set: { '/sys/freezes/holiday': null } })
  harness.approve('bob', lift.changeId)
  t.same(
    transitions(harness.approve('carol', lift.changeId)).slice(1),
    ['0003 APPROVED->ACTIVE', '0002 APPROVED->ACTIVE'],
    'lifting it lets the other one through at once',
  )
})

await t.test(
  'several transitions in one Tick: expiries first, then by index of APPROVED',
  async (t) => {
    const harness = new StateMachineHarness({ humans: five })
    const schedule = { notBefore: monday + 72 * hour + minute }
    const late = { set: { '/prod/x': 2 }, schedule }
    const early = { set: { '/prod/x': 1 }, schedule }
    const expiring = harness.propose({ by: 'alice', set: { '/prod/z': 1 } })
    const b = harness.propose({ by: 'alice', ...late })
    const a = harness.propose({ by: 'alice', ...early })
    harness.approve('bob', a.changeId)
    harness.approve('carol', a.changeId)
    harness.approve('bob', b.changeId)
    harness.approve('carol', b.changeId)
    harness.tick(minute)
    t.same(transitions(harness.tick(72 * hour)), [
      `${expiring.changeId.slice(-4)} OPEN->EXPIRED EXPIRED`,
      '0003 APPROVED->ACTIVE',
      '0002 APPROVED->STALE STALE_BASE',
    ])
  },
)

await t.test('an agent has a quota of open changes and of proposals a day', async (t) => {
  const harness = new StateMachineHarness()
  const provenance = { model: 'm', promptDigest: '00', tool: 'importer' }
  const one = (i: number) =>
    harness.propose({
      by: 'agent',
      sponsor: 'alice',
      provenance,
      set: { [`/prod/p${i}`]: 1 },
    })
  const ids = [1, 2, 3, 4, 5].map((i) => one(i).changeId)
  t.equal(outcome(one(6)), 'QUOTA_EXCEEDED')
  for (const id of ids) harness.withdraw('agent', id)
  for (let i = 6; i <= 20; i++) {
    const { changeId } = one(i)
    t.equal(harness.state(changeId), 'OPEN')
    harness.withdraw('agent', changeId)
  }
  t.match(one(21).result, { refusal: { code: 'QUOTA_EXCEEDED', details: { next: monday + day } } })
  harness.tick(day)
  t.equal(outcome(one(22)), 'OPEN')
  const bare = harness.propose({ by: 'agent', sponsor: 'alice', set: { '/prod/q': 1 } })
  t.match(bare.result, { refusal: { code: 'BODY_INVALID', details: { field: 'provenance' } } })
})

await t.test("an agent withdraws its own change and nobody else's", async (t) => {
  const harness = new StateMachineHarness()
  const provenance = { model: 'm', promptDigest: '00', tool: 'importer' }
  const set = { '/prod/p': 1 }
  const own = harness.propose({ by: 'agent', sponsor: 'alice', provenance, set })
  const theirs = harness.propose({ by: 'alice', set: { '/prod/q': 1 } })
  t.equal(outcome(harness.withdraw('agent', theirs.changeId)), 'NOT_IN_GROUP')
  t.equal(harness.state(theirs.changeId), 'OPEN')
  t.equal(outcome(harness.withdraw('agent', own.changeId)), 'WITHDRAWN')
})

await t.test('limits of open changes and revisions', async (t) => {
  const limits = { openChanges: 3, openChangesPerPerson: 2, revisionsPerChange: 2 }
  const harness = new StateMachineHarness({ genesis: { limits } })
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/a': 1 } })
  harness.propose({ by: 'alice', set: { '/prod/b': 1 } })
  t.equal(outcome(harness.propose({ by: 'alice', set: { '/prod/c': 1 } })), 'QUOTA_EXCEEDED')
  harness.propose({ by: 'bob', set: { '/prod/d': 1 } })
  t.equal(outcome(harness.propose({ by: 'carol', set: { '/prod/e': 1 } })), 'QUOTA_EXCEEDED')
  t.equal(outcome(harness.revise(changeId, { by: 'alice' })), 'OPEN')
  t.equal(outcome(harness.revise(changeId, { by: 'alice' })), 'QUOTA_EXCEEDED')
})
