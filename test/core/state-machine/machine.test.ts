import assert from 'node:assert/strict'
import t from 'tap'
import { featureLevelMax } from '../../../src/core/approval/index.js'
import { createMachine } from '../../../src/domain/queries/machine.js'
import { payloadType, signBody, verifyStrict } from '../../../src/core/signing/index.js'
import type { Json, JsonObject } from '../../../src/core/signing/index.js'
import {
  StateMachineHarness,
  day,
  group,
  hour,
  json,
  keyOf,
  minute,
  monday,
  nodeAt,
  outcome,
  person,
  policy,
  rule,
  signerOf,
  transitions,
} from '../../support/state-machine/harness.js'
import type { HarnessOptions } from '../../support/state-machine/harness.js'

const five = ['alice', 'bob', 'carol', 'dave', 'erin']
const buildsOf = (...levels: readonly (number | null)[]) =>
  levels.map((level, at) => ({ id: `node-${at + 1}`, featureLevelMax: level }))
const provenance = { model: 'm', promptDigest: '00', tool: 'importer' }

await t.test('two keys of one person are one approval', async (t) => {
  const second = signerOf('bob second')
  const keys = [
    ...['alice', 'bob', 'carol'].map((name) => keyOf(name)),
    keyOf('bob second', { person: 'bob' }),
  ]
  const people = ['alice', 'bob', 'carol'].map((name) => person(name))
  const harness = new StateMachineHarness({ people, keys })
  const { changeId } = harness.propose({ by: 'alice' })
  harness.approve('bob', changeId)
  t.equal(outcome(harness.decide('approve', 'bob', changeId, {}, second)), 'OPEN')
  t.equal(harness.change(changeId).approvals, 1)
  t.equal(outcome(harness.approve('carol', changeId)), 'ACTIVE')
})

await t.test('two seats want two persons, and greedy filling does not lose one', async (t) => {
  const options: HarnessOptions = {
    humans: five,
    groups: [
      group('platform', ['bob', 'carol', 'dave', 'erin']),
      group('security', ['bob', 'dave']),
    ],
    prod: {
      need: [
        { count: 1, group: 'platform' },
        { count: 1, group: 'security' },
      ],
    },
  }
  await t.test('one person in both groups fills one seat', async (t) => {
    const harness = new StateMachineHarness(options)
    const { changeId } = harness.propose({ by: 'alice' })
    t.equal(outcome(harness.approve('bob', changeId)), 'OPEN')
    t.equal(
      harness
        .change(changeId)
        .explanation.seats.filter((requiredApproval) => requiredApproval.filledBy).length,
      1,
    )
  })
  for (const order of [
    ['bob', 'carol'],
    ['carol', 'bob'],
  ]) {
    await t.test(`bob holds both, carol one: ${order.join(' then ')}`, async (t) => {
      const harness = new StateMachineHarness(options)
      const { changeId } = harness.carry({ by: 'alice' }, order)
      t.same(
        harness
          .change(changeId)
          .activation?.counted.map(({ person, seats: requiredApprovals }) => [
            person,
            requiredApprovals.map(({ line }) => line),
          ]),
        [
          ['bob', [1]],
          ['carol', [0]],
        ],
        'the recorded matching does not depend on the order of arrival',
      )
    })
  }
})

await t.test('an approver who goes before activation takes the approval along', async (t) => {
  const harness = new StateMachineHarness({ humans: five })
  const { changeId } = harness.propose({ by: 'alice', activate: 'manual' })
  harness.approve('bob', changeId)
  t.equal(outcome(harness.approve('carol', changeId)), 'APPROVED')
  const suspended = json(person('carol', { status: 'suspended' }))
  const out = harness.propose({ by: 'alice', set: { '/sys/people/carol': suspended } })
  harness.approve('dave', out.changeId)
  t.same(transitions(harness.approve('erin', out.changeId)).slice(2), [
    '0001 APPROVED->OPEN NOT_APPROVED',
  ])
  t.equal(outcome(harness.activate('alice', changeId)), 'NOT_APPROVED')
  t.match(
    harness.change(changeId).decisions.find((one) => one.person === 'carol'),
    { counts: false, whyNot: { code: 'PERSON_INACTIVE' } },
  )
  t.equal(outcome(harness.approve('dave', changeId)), 'APPROVED')
})

await t.test('so does a revoked key, and leaving the group', async (t) => {
  const harness = new StateMachineHarness({
    humans: five,
    groups: [group('payments', ['bob', 'carol', 'dave'])],
  })
  const waiting = (path: string): string => {
    const schedule = { notBefore: monday + day }
    const { changeId } = harness.propose({ by: 'alice', set: { [path]: 1 }, schedule })
    harness.approve('bob', changeId)
    t.equal(outcome(harness.approve('carol', changeId)), 'APPROVED')
    return changeId
  }
  const first = waiting('/prod/a')
  const fewer = json(group('operators', ['alice', 'bob', 'dave', 'erin']))
  harness.carry({ by: 'alice', set: { '/sys/groups/operators': fewer } }, ['bob', 'dave'])
  t.equal(harness.state(first), 'OPEN')
  const all = json(group('operators', five))
  harness.carry({ by: 'alice', set: { '/sys/groups/operators': all } }, ['bob', 'dave'])
  t.equal(harness.state(first), 'APPROVED', 'who is back in the group counts again')
  const { keyId } = signerOf('carol')
  const revoked = json(keyOf('carol', { status: 'revoked' }))
  harness.carry({ by: 'alice', set: { [`/sys/keys/${keyId}`]: revoked } }, ['bob', 'dave'])
  t.equal(harness.state(first), 'OPEN')
  t.equal(outcome(harness.approve('carol', first)), 'KEY_REVOKED')
  harness.tick(day)
  t.equal(harness.state(first), 'OPEN')
})

await t.test('rules tightened after the quorum', async (t) => {
  const harness = new StateMachineHarness({ humans: five })
  const { changeId } = harness.propose({ by: 'alice', activate: 'manual' })
  harness.approve('bob', changeId)
  harness.approve('carol', changeId)
  const tight = policy(rule('prod', ['/prod/**'], { need: [{ count: 3, group: 'operators' }] }))
  const tightening = harness.propose({ by: 'dave', set: { '/sys/policies/prod': json(tight) } })
  harness.approve('bob', tightening.changeId)
  const { rulesDigest } = harness.change(changeId)
  t.same(transitions(harness.approve('carol', tightening.changeId)).slice(2), [
    '0001 APPROVED->OPEN RULES_CHANGED',
  ])
  t.not(harness.change(changeId).rulesDigest, rulesDigest)
  t.match(harness.change(changeId).decisions, [
    { counts: false, whyNot: { code: 'RULES_CHANGED' } },
    { counts: false, whyNot: { code: 'RULES_CHANGED' } },
  ])
  t.equal(outcome(harness.approve('dave', changeId, { rulesDigest })), 'RULES_CHANGED')
  for (const by of ['bob', 'carol', 'dave']) harness.approve(by, changeId)
  t.equal(harness.state(changeId), 'APPROVED')
})

await t.test('a policy edit that leaves the effective rules alone voids nothing', async (t) => {
  const harness = new StateMachineHarness({ humans: five })
  const { changeId } = harness.propose({ by: 'alice' })
  harness.approve('bob', changeId)
  const noted = policy(
    rule('prod', ['/prod/**'], {
      propose: { groups: ['operators'], agents: 'sponsored' },
      note: 'Only the note has changed.',
    }),
  )
  harness.carry({ by: 'dave', set: { '/sys/policies/prod': json(noted) } }, ['bob', 'carol'])
  t.equal(outcome(harness.approve('carol', changeId)), 'ACTIVE')
})

await t.test('a base that moves between approval and window', async (t) => {
  const windows = [{ days: ['tue'], from: '8h', to: '15h' }] as const
  const harness = new StateMachineHarness({
    humans: five,
    policies: [
      { name: 'narrow', document: policy({ id: 'narrow', paths: ['/prod/slow/**'], windows }) },
    ],
  })
  const both = { '/prod/fast': 1, '/prod/slow/x': 1 }
  const { changeId } = harness.propose({ by: 'alice', set: both })
  harness.approve('bob', changeId)
  t.equal(outcome(harness.approve('carol', changeId)), 'APPROVED')
  const fast = harness.propose({ by: 'dave', set: { '/prod/fast': 2 } })
  harness.approve('bob', fast.changeId)
  const last = harness.approve('carol', fast.changeId)
  t.same(transitions(last).at(-1), '0001 APPROVED->STALE STALE_BASE')
  harness.tick(day + 9 * hour)
  t.equal(harness.state(changeId), 'STALE')
  t.equal(harness.value('/prod/fast'), 2)
  t.match(harness.change(changeId).closed, {
    reason: {
      code: 'STALE_BASE',
      details: { paths: [{ path: '/prod/fast', expected: 0, actual: last.events.length && 7 }] },
    },
  })
})

await t.test('an assert that moves, and a base that has moved already', async (t) => {
  const harness = new StateMachineHarness({ humans: five })
  const asserts = [{ path: '/prod/limit', modRevision: 0 }]
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/a': 1 }, asserts })
  harness.carry({ by: 'bob', set: { '/prod/limit': 5 } }, ['carol', 'dave'])
  t.equal(harness.state(changeId), 'STALE')
  t.match(harness.change(changeId).closed?.reason, { code: 'ASSERT_FAILED' })
  t.equal(
    outcome(harness.propose({ by: 'alice', set: { '/prod/a': 1 }, asserts })),
    'ASSERT_FAILED',
  )
  const base = [{ path: '/prod/limit', modRevision: 0 }]
  const late = harness.propose({ by: 'alice', set: { '/prod/limit': 6 }, base })
  t.equal(outcome(late), 'STALE_BASE')
})

await t.test('a yes that comes again after its revoke', async (t) => {
  const harness = new StateMachineHarness()
  const { changeId } = harness.propose({ by: 'alice' })
  const yes = harness.decisionCommand('approve', 'bob', changeId)
  harness.apply(yes)
  harness.revoke('bob', changeId)
  t.match(harness.apply(yes).result, { kind: 'accepted', repeated: true })
  t.equal(harness.change(changeId).approvals, 0)
  t.equal(outcome(harness.approve('carol', changeId)), 'OPEN')
  t.equal(
    outcome(harness.approve('bob', changeId, { seq: 1, notAfter: monday + hour })),
    'REPLAYED',
  )
  t.equal(outcome(harness.approve('bob', changeId, { seq: 2 })), 'REPLAYED')
  harness.tick(day + minute)
  t.match(
    harness.apply(yes).result,
    { repeated: true },
    'also when the replay set has forgotten it',
  )
  t.equal(harness.state(changeId), 'OPEN')
})

await t.test('a signature made for staging means nothing in production', async (t) => {
  const staging = new StateMachineHarness({ genesis: { name: 'staging' } })
  const production = new StateMachineHarness({ genesis: { name: 'production' } })
  const { changeId, command } = staging.propose({ by: 'alice' })
  t.equal(outcome(production.apply(command)), 'WRONG_CLUSTER')
  production.propose({ by: 'alice', changeId })
  const yes = staging.decisionCommand('approve', 'bob', changeId)
  const applied = production.apply(yes)
  t.equal(outcome(applied), 'WRONG_CLUSTER')
  t.match(applied.events, [{ kind: 'noise', accusedTerm: 1 }])
  t.equal(production.change(changeId).decisions.length, 0)
})

await t.test('an agent and its sponsor fill no seat', async (t) => {
  const harness = new StateMachineHarness({ humans: ['alice', 'bob', 'carol'] })
  const { changeId } = harness.propose({ by: 'agent', sponsor: 'alice', provenance })
  t.equal(harness.state(changeId), 'OPEN')
  t.equal(outcome(harness.approve('agent', changeId)), 'AGENT_CANNOT_APPROVE')
  t.equal(outcome(harness.approve('alice', changeId)), 'SELF_APPROVAL')
  harness.approve('bob', changeId)
  t.equal(outcome(harness.approve('carol', changeId)), 'ACTIVE')
})

await t.test('the registered sponsor is out, whoever is named', async (t) => {
  const harness = new StateMachineHarness({ humans: five })
  const { changeId } = harness.propose({ by: 'agent', sponsor: 'bob', provenance })
  t.equal(outcome(harness.approve('alice', changeId)), 'SELF_APPROVAL')
  t.equal(outcome(harness.approve('bob', changeId)), 'SELF_APPROVAL')
  const outside = { by: 'agent', sponsor: 'alice', provenance, set: { '/other/x': 1 } }
  t.equal(outcome(harness.propose(outside)), 'AUTHOR_NOT_ALLOWED')
  const governed = {
    by: 'agent',
    sponsor: 'alice',
    provenance,
    set: { '/sys/groups/x': json(group('x', [])) },
  }
  t.equal(outcome(harness.propose(governed)), 'AUTHOR_NOT_ALLOWED')
})

await t.test('a sock puppet registered after the change was opened', async (t) => {
  const harness = new StateMachineHarness({ humans: five, genesis: { coolOff: '24h' } })
  harness.tick(minute)
  const before = harness.propose({ by: 'alice', set: { '/prod/a': 1 } })
  const set = {
    '/sys/people/frank': json(person('frank')),
    [`/sys/keys/${signerOf('frank').keyId}`]: json(harness.newKey('frank')),
    '/sys/groups/operators': json(group('operators', [...five, 'frank'])),
  }
  harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  t.equal(outcome(harness.approve('frank', before.changeId)), 'KEY_PENDING')
  t.equal(outcome(harness.acknowledge('frank')), 'accepted')
  t.equal(outcome(harness.approve('frank', before.changeId)), 'KEY_TOO_NEW')
  harness.tick(minute)
  t.equal(outcome(harness.approve('frank', before.changeId)), 'KEY_TOO_NEW')
  harness.tick(day - 1)
  const early = harness.propose({ by: 'alice', set: { '/prod/b': 1 } })
  t.equal(outcome(harness.approve('frank', early.changeId)), 'KEY_TOO_NEW')
  harness.tick(1)
  const later = harness.propose({ by: 'alice', set: { '/prod/c': 1 } })
  t.equal(outcome(harness.approve('frank', later.changeId)), 'OPEN')
  t.equal(outcome(harness.approve('frank', before.changeId)), 'KEY_TOO_NEW', 'for ever')
  t.equal(outcome(harness.revise(early.changeId, { by: 'alice' })), 'OPEN')
  t.equal(outcome(harness.approve('frank', early.changeId)), 'KEY_TOO_NEW', 'revisions do not help')
})

await t.test('both orders of two conflicting approved changes', async (t) => {
  for (const first of [0, 1] as const) {
    const harness = new StateMachineHarness({ humans: five })
    const ids = [1, 2].map(
      (value) =>
        harness.propose({ by: 'alice', set: { '/prod/x': value }, activate: 'manual' }).changeId,
    )
    for (const changeId of ids) {
      harness.approve('bob', changeId)
      harness.approve('carol', changeId)
    }
    const winner = ids[first] ?? ''
    const loser = ids[1 - first] ?? ''
    t.equal(outcome(harness.activate('dave', winner)), 'ACTIVE')
    t.equal(harness.state(loser), 'STALE')
    t.match(harness.activate('dave', loser).result, {
      refusal: { code: 'NOT_OPEN', details: { state: 'STALE', reason: 'STALE_BASE' } },
    })
    t.equal(harness.value('/prod/x'), first + 1)
  }
})

await t.test('first changes: two to one path, and a new person who approves', async (t) => {
  const harness = new StateMachineHarness()
  harness.carry({ by: 'alice' }, ['bob', 'carol'])
  harness.carry({ by: 'bob', set: { '/prod/payments/timeout_ms': 3000 } }, ['alice', 'carol'])
  t.equal(harness.value('/prod/payments/timeout_ms'), 3000)
  const set = {
    '/sys/people/dave': json(person('dave')),
    [`/sys/keys/${signerOf('dave').keyId}`]: json(harness.newKey('dave')),
    '/sys/groups/operators': json(group('operators', ['alice', 'bob', 'carol', 'dave'])),
  }
  harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  t.equal(outcome(harness.acknowledge('dave')), 'accepted')
  t.equal(outcome(harness.acknowledge('dave')), 'accepted', 'the same bytes again')
  harness.tick(minute)
  harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, ['bob', 'dave'])
  t.equal(outcome(harness.propose({ by: 'dave', set: { '/prod/b': 1 } })), 'OPEN')
})

await t.test('a change is VOIDED when its author or its quorum is gone', async (t) => {
  await t.test('the author is suspended', async (t) => {
    const harness = new StateMachineHarness({ humans: five })
    const { changeId } = harness.propose({ by: 'alice' })
    const suspended = json(person('alice', { status: 'suspended' }))
    harness.carry({ by: 'bob', set: { '/sys/people/alice': suspended } }, ['carol', 'dave'])
    t.match(harness.change(changeId).closed?.reason, { code: 'PERSON_INACTIVE' })
  })
  await t.test('the rules no longer let the author propose there', async (t) => {
    const harness = new StateMachineHarness({
      humans: five,
      groups: [group('few', ['bob', 'carol', 'dave'])],
    })
    const { changeId } = harness.propose({ by: 'alice' })
    const few = json(policy(rule('prod', ['/prod/**'], { propose: { groups: ['few'] } })))
    harness.carry({ by: 'bob', set: { '/sys/policies/prod': few } }, ['carol', 'dave'])
    t.match(harness.change(changeId).closed?.reason, { code: 'AUTHOR_NOT_ALLOWED' })
  })
  await t.test('too few can still approve', async (t) => {
    const harness = new StateMachineHarness({
      humans: five,
      groups: [group('few', ['bob', 'carol', 'dave'])],
    })
    const { changeId } = harness.propose({ by: 'bob' })
    harness.revise(changeId, { by: 'carol' })
    const few = json(policy(rule('prod', ['/prod/**'], { need: [{ count: 2, group: 'few' }] })))
    harness.carry({ by: 'alice', set: { '/sys/policies/prod': few } }, ['bob', 'dave'])
    t.match(harness.change(changeId).closed?.reason, { code: 'POLICY_UNSATISFIABLE' })
  })
})

await t.test('a veto ends the revision; another reject only takes the approval back', async (t) => {
  const options = {
    humans: five,
    groups: [group('leads', ['dave', 'erin'])],
    prod: { veto: [{ count: 2, group: 'leads' }] },
  }
  const harness = new StateMachineHarness(options)
  const { changeId } = harness.propose({ by: 'alice', activate: 'manual' })
  harness.approve('bob', changeId)
  harness.approve('carol', changeId)
  t.equal(outcome(harness.reject('bob', changeId)), 'OPEN')
  t.equal(outcome(harness.approve('bob', changeId)), 'APPROVED', 'a mind may be changed')
  t.equal(outcome(harness.reject('dave', changeId)), 'APPROVED', 'one of two does not stop it')
  t.equal(outcome(harness.reject('erin', changeId)), 'REJECTED')
})

await t.test('policies and people are judged before they are in force', async (t) => {
  const harness = new StateMachineHarness()
  const propose = (set: JsonObject): string => outcome(harness.propose({ by: 'alice', set }))
  const prod = (fields: Parameters<typeof rule>[2]): JsonObject => ({
    '/sys/policies/prod': json(policy(rule('prod', ['/prod/**'], fields))),
  })
  t.equal(propose(prod({ need: [{ count: 1, group: 'operators' }] })), 'POLICY_BELOW_FLOOR')
  t.equal(propose(prod({ need: [{ count: 3, group: 'operators' }] })), 'POLICY_UNSATISFIABLE')
  const two = json(group('operators', ['alice', 'bob']))
  t.equal(propose({ '/sys/groups/operators': two }), 'WOULD_STRAND_QUORUM')
  const suspended = json(person('carol', { status: 'suspended' }))
  t.equal(propose({ '/sys/people/carol': suspended }), 'WOULD_STRAND_QUORUM')
  t.equal(propose({ '/sys/people/carol': 'carol' }), 'BODY_INVALID')
  t.equal(propose({ '/sys/people/carol': null }), 'BODY_INVALID', 'people are never deleted')
  t.equal(propose({ '/sys/policies/governance': null }), 'POLICY_UNSATISFIABLE')
  t.equal(propose({ '/sys/cluster/featureLevel': 1 }), 'BODY_INVALID', 'the level only rises')
  const proofless = json(keyOf('frank', { person: 'alice' }))
  t.equal(propose({ [`/sys/keys/${signerOf('frank').keyId}`]: proofless }), 'BODY_INVALID')
})

await t.test('people say from where on the audit log keeps what its leaves say', async (t) => {
  const nodes = [1, 2, 3].map((n) => nodeAt(`node-${n}`, 7100 + n))
  const harness = new StateMachineHarness({ genesis: { featureLevel: 3, nodes } })
  const path = '/sys/cluster/auditFrom'
  const refused = (value: Json): string =>
    outcome(harness.propose({ by: 'alice', set: { [path]: value } }))
  t.equal(refused(1), 'BODY_INVALID', 'nothing is certified yet')
  for (let at = 0; at < 10; at += 1) harness.propose({ by: 'alice', set: { '/prod/a': at } })
  harness.apply(harness.checkpointCommand())
  const certified = harness.machine.audit()?.certified?.size ?? 0
  t.equal(refused(certified), 'BODY_INVALID', 'the last certified leaf stays')
  for (const value of [0, -1, 1.5, '5', 2 ** 50]) t.equal(refused(value), 'BODY_INVALID')
  t.equal(harness.machine.retention().from, 0)
  const lower = harness.propose({ by: 'alice', set: { [path]: 4 } })
  harness.carry({ by: 'alice', set: { [path]: 5 } }, ['bob', 'carol'])
  t.equal(harness.machine.retention().from, 5)
  for (const by of ['bob', 'carol']) harness.approve(by, lower.changeId)
  t.equal(harness.machine.retention().from, 5, 'it never falls')
  t.equal(refused(null), 'BODY_INVALID', 'nor goes')
  t.equal(refused(5), 'BODY_INVALID')
  t.equal(refused(4), 'BODY_INVALID')
})

await t.test('what was satisfiable when proposed is judged again at activation', async (t) => {
  const four = ['alice', 'bob', 'carol', 'dave']
  const harness = new StateMachineHarness({ humans: four })
  const without = (gone: string): string =>
    harness.propose({
      by: 'alice',
      set: { [`/sys/people/${gone}`]: json(person(gone, { status: 'suspended' })) },
    }).changeId
  const first = without('carol')
  const second = without('dave')
  for (const by of ['bob', 'carol']) harness.approve(by, second)
  t.equal(harness.state(second), 'ACTIVE')
  for (const by of ['bob', 'carol']) harness.approve(by, first)
  t.equal(harness.state(first), 'APPROVED')
  t.match(harness.change(first).explanation.blocked, [{ code: 'WOULD_STRAND_QUORUM' }])
})

await t.test('a key is replaced in one change', async (t) => {
  const harness = new StateMachineHarness()
  const { keyId } = signerOf('carol')
  const fresh = signerOf('carol second')
  const set = {
    [`/sys/keys/${keyId}`]: json(keyOf('carol', { status: 'revoked' })),
    [`/sys/keys/${fresh.keyId}`]: json(harness.newKey('carol', fresh)),
  }
  harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  const { changeId } = harness.propose({ by: 'alice' })
  t.equal(harness.state(changeId), 'none', 'before its first Tick the new key counts for nothing')
  t.equal(outcome(harness.acknowledge('carol', fresh)), 'accepted')
  harness.tick()
  const later = harness.propose({ by: 'alice' })
  harness.approve('bob', later.changeId)
  t.equal(outcome(harness.decide('approve', 'carol', later.changeId, {}, fresh)), 'ACTIVE')
})

await t.test('the feature level', async (t) => {
  await t.test('is not let into the log above what the build knows', async (t) => {
    const harness = new StateMachineHarness()
    const command = harness.proposeCommand({
      by: 'alice',
      set: { '/sys/cluster/featureLevel': featureLevelMax + 1 },
    })
    t.match(
      harness.machine.check(command, () => true),
      {
        kind: 'noise',
        refusal: { code: 'LEVEL_UNSUPPORTED' },
      },
    )
  })
  await t.test('is not proposed before the build of every member knows it', async (t) => {
    const harness = new StateMachineHarness()
    const command = harness.proposeCommand({ by: 'alice', set: { '/sys/cluster/featureLevel': 2 } })
    const answerTo = (...levels: (number | null)[]) =>
      harness.machine.check(command, verifyStrict, buildsOf(...levels))
    t.equal(answerTo(2, 2, 2).kind, 'append')
    const answer = answerTo(2, 1, null)
    t.match(answer, { kind: 'noise', refusal: { code: 'LEVEL_UNSUPPORTED' } })
    if (answer.kind === 'noise') {
      t.match(answer.refusal.message, /node-2 supports up to 1; node-3 has not answered/)
      t.match(answer.refusal.details, {
        level: 2,
        behind: [{ id: 'node-2' }, { id: 'node-3', featureLevelMax: null }],
      })
    }
    const other = harness.proposeCommand({ by: 'alice', set: { '/prod/x': 1 } })
    t.equal(
      harness.machine.check(other, verifyStrict, buildsOf(1, null)).kind,
      'append',
      'nothing else waits for builds',
    )
    const unread = { [Symbol.iterator]: (): never => assert.fail('The builds were read.') }
    t.equal(harness.machine.check(other, verifyStrict, unread).kind, 'append')
  })
  await t.test('is asked about again before each approval of it', async (t) => {
    const harness = new StateMachineHarness()
    harness.tick()
    const { changeId } = harness.propose({ by: 'alice', set: { '/sys/cluster/featureLevel': 2 } })
    const approval = harness.decisionCommand('approve', 'bob', changeId)
    t.equal(harness.machine.check(approval, verifyStrict, buildsOf(2, 2)).kind, 'append')
    t.match(
      harness.machine.check(approval, verifyStrict, buildsOf(2, null)),
      { kind: 'noise', refusal: { code: 'LEVEL_UNSUPPORTED' } },
      'a member that went down with an unknown build meanwhile',
    )
    const reject = harness.decisionCommand('reject', 'bob', changeId)
    t.equal(harness.machine.check(reject, verifyStrict, buildsOf(2, null)).kind, 'append')
    const other = harness.propose({ by: 'alice', set: { '/prod/x': 1 } })
    const beside = harness.decisionCommand('approve', 'bob', other.changeId)
    t.equal(harness.machine.check(beside, verifyStrict, buildsOf(2, null)).kind, 'append')
  })
  await t.test('is asked about again before the Tick that brings its start', async (t) => {
    const harness = new StateMachineHarness()
    harness.tick()
    const schedule = { notBefore: harness.now + 10_000 }
    const set = { '/sys/cluster/featureLevel': 2 }
    const { changeId } = harness.propose({ by: 'alice', set, schedule })
    for (const by of ['bob', 'carol']) harness.approve(by, changeId)
    t.equal(harness.machine.timedPending().raiseAt, harness.machine.logTime, 'not known yet')
    harness.tick()
    const answerTo = (...levels: (number | null)[]) =>
      harness.machine.check(harness.tickCommand(), verifyStrict, buildsOf(...levels))
    harness.now += 8000
    t.equal(answerTo(2, 1).kind, 'append', 'time goes on until then')
    t.equal(harness.machine.timedPending().raiseAt, schedule.notBefore)
    harness.now += 1000
    t.match(answerTo(2, 1), { kind: 'noise', refusal: { code: 'LEVEL_UNSUPPORTED' } })
    t.equal(answerTo(2, 2).kind, 'append')
    t.equal(harness.machine.status().featureLevel, 1, 'to ask has no effect')
  })
  await t.test(
    'stops the node when it is committed all the same, and leaves no trace',
    async (t) => {
      const harness = new StateMachineHarness()
      const { changeId } = harness.propose({
        by: 'alice',
        set: { '/sys/cluster/featureLevel': featureLevelMax + 1 },
      })
      harness.approve('bob', changeId)
      const { stateDigest } = harness.machine.status()
      t.throws(() => harness.approve('carol', changeId), { code: 'VERSION_UNKNOWN' })
      t.equal(harness.machine.status().stateDigest, stateDigest)
      t.equal(harness.machine.recomputeDigest(), stateDigest)
    },
  )
  await t.test('refuses what comes later', async (t) => {
    const harness = new StateMachineHarness()
    const refused = (fields: Parameters<StateMachineHarness['propose']>[0]): string =>
      outcome(harness.propose(fields))
    t.equal(refused({ by: 'alice', kind: 'emergency' }), 'FEATURE_LEVEL')
    t.equal(refused({ by: 'alice', set: { '/sys/signals/x': 1 }, kind: 'policy' }), 'FEATURE_LEVEL')
    t.equal(
      refused({ by: 'alice', set: { '/sys/nodes/node-4': 1 }, kind: 'node' }),
      'FEATURE_LEVEL',
    )
    t.equal(refused({ by: 'alice', stages: [] }), 'FEATURE_LEVEL')
    const signer = signerOf('alice')
    const risk = signBody(payloadType('risk'), { v: 1 }, signer)
    t.equal(outcome(harness.submit(risk)), 'FEATURE_LEVEL')
  })
})

await t.test('entries come in order, each once', async (t) => {
  const harness = new StateMachineHarness()
  t.throws(() => harness.machine.skip(5, 1), /out of order/)
  t.throws(() => createMachine(harness.genesis, harness.clusterId).skip(2, 1), /out of order/)
})

await t.test('the body of a checked proposal is not decoded again', (t) => {
  const harness = new StateMachineHarness()
  const { machine } = harness
  const command = harness.proposeCommand({ by: 'alice', set: { '/prod/x': 1 } })
  machine.check(command, verifyStrict)
  t.match(machine.proposalIn(command), { ops: [{ path: '/prod/x', value: 1 }] })
  t.equal(machine.proposalIn(command), machine.proposalIn(command))
  t.equal(machine.proposalIn(harness.tickCommand()), null)
  t.end()
})
