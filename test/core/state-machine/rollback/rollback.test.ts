// @integration
/** The rollback plan that approvers sign with a change: who may use it, when, how often, and what it restores. */
import fc from 'fast-check'
import t from 'tap'
import type { Op, Rule } from '../../../../src/core/approval/index.js'
import { LogReplay } from '../../../../src/domain/queries/audit/log-replay.js'
import { encodeDetached, verifyStrict, type Json } from '../../../../src/core/signing/index.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import {
  day,
  group,
  json,
  keyOf,
  minute,
  outcome,
  person,
  policy,
  rule,
  transitions,
} from '../../../support/state-machine/harness.js'
import type {
  ProposeFields,
  StateMachineHarness,
  HarnessOptions,
} from '../../../support/state-machine/harness.js'
import '../../../support/property-seed.js'

const humans = ['alice', 'bob', 'carol', 'dave', 'erin']
const quorum = ['bob', 'carol']
const baked = {
  bake: { for: '15m', watch: ['errors'] },
  rollback: { plan: 'inverse', by: [{ count: 1, group: 'oncall' }] },
} as const satisfies Partial<Rule>

function harnessOf(options: HarnessOptions = {}, level = 5): AuditHarness {
  const groups = [group('oncall', ['dave', 'erin'])]
  const harness = new AuditHarness({ humans, groups, prod: baked, ...options }, level)
  harness.tick(minute)
  harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, quorum)
  pass(harness)
  return harness
}

/** Every bake is over; it begins with the first Tick after the activation. */
function pass(harness: StateMachineHarness): void {
  harness.tick(minute)
  harness.tick(20 * minute)
}

function change(harness: StateMachineHarness, fields: Partial<ProposeFields> = {}): string {
  return harness.carry({ by: 'alice', set: { '/prod/a': 2 }, ...fields }, quorum).changeId
}

await t.test('one of those who may takes the change back', async (t) => {
  const harness = harnessOf()
  const changeId = change(harness)
  const open = harness.propose({ by: 'carol', set: { '/prod/a': 3 } })
  const taken = harness.askRollback('dave', changeId)
  t.equal(outcome(taken), 'ROLLED_BACK')
  t.equal(harness.value('/prod/a'), 1)
  t.equal(harness.modRevision('/prod/a'), harness.index, 'as a new write')
  t.same(transitions(taken), [
    `${changeId.slice(-4)} ACTIVE->ROLLED_BACK`,
    `${open.changeId.slice(-4)} OPEN->STALE STALE_BASE`,
  ])
  const [batch] = [...harness.machine.writtenSince(harness.index - 1, '/prod/')]
  t.match(batch, { revision: harness.index, changeId, written: [{ path: '/prod/a' }] })
  t.equal(outcome(harness.askRollback('erin', changeId)), 'GRANT_USED')
  const next = harness.propose({ by: 'carol', set: { '/prod/a': 3 } })
  for (const by of ['alice', 'bob']) harness.approve(by, next.changeId)
  t.equal(harness.state(next.changeId), 'ACTIVE', 'its bake is over with it')
})

await t.test('a value from before a schema that it fails is not restored', async (t) => {
  const harness = harnessOf()
  const changeId = change(harness)
  const schema = { paths: ['/prod/a'], schema: { minimum: 2 } }
  harness.carry({ by: 'alice', set: { '/sys/schemas/a': schema } }, quorum)
  t.equal(outcome(harness.askRollback('dave', changeId)), 'SCHEMA_INVALID')
  harness.carry({ by: 'alice', set: { '/sys/schemas/a': null } }, quorum)
  t.equal(outcome(harness.askRollback('dave', changeId)), 'ROLLED_BACK')
})

await t.test('who may not, and when', async (t) => {
  const harness = harnessOf()
  const changeId = change(harness)
  t.equal(outcome(harness.askRollback('bob', changeId)), 'NOT_IN_GROUP')
  t.equal(
    outcome(harness.askRollback('dave', changeId, { contentDigest: '00'.repeat(32) })),
    'CONTENT_MISMATCH',
  )
  t.equal(outcome(harness.askRollback('dave', 'ee'.repeat(16))), 'UNKNOWN_CHANGE')
  const open = harness.propose({ by: 'alice', set: { '/prod/b': 2 } })
  t.equal(outcome(harness.askRollback('dave', open.changeId)), 'NOT_ACTIVE')
  harness.tick(minute)
  harness.tick(14 * minute)
  t.equal(harness.value('/prod/a'), 2)
  harness.tick(minute)
  t.equal(outcome(harness.askRollback('dave', changeId)), 'NO_GRANT', 'the bake is over')
  t.equal(harness.value('/prod/a'), 2)
})

await t.test('the author may shorten it, or want none', async (t) => {
  const harness = harnessOf()
  const short = change(harness, {
    rollback: { plan: 'inverse', until: '5m', triggers: ['latency'] },
  })
  t.match(harness.change(short).wayBack, {
    forMs: 5 * minute,
    triggers: ['errors', 'latency'],
  })
  harness.tick(minute)
  harness.tick(5 * minute)
  t.equal(outcome(harness.askRollback('dave', short)), 'NO_GRANT')
  const none = change(harness, { set: { '/prod/b': 1 }, rollback: { plan: 'none' } })
  t.same(harness.change(none).wayBack?.by, [])
  t.equal(outcome(harness.askRollback('dave', none)), 'NO_GRANT')
})

await t.test('without a rule that gives one, or without a bake, there is none', async (t) => {
  for (const prod of [
    {},
    { ...baked, rollback: { plan: 'none' } },
    { rollback: baked.rollback },
  ] as const) {
    const harness = harnessOf({ prod })
    t.same(harness.change(change(harness)).wayBack?.by, [])
  }
})

await t.test('below level 5 nothing of it exists', async (t) => {
  const harness = harnessOf({}, 4)
  const changeId = change(harness)
  t.same(harness.change(changeId).wayBack?.by, [])
  t.equal(outcome(harness.askRollback('dave', changeId)), 'FEATURE_LEVEL')
})

await t.test('a line of two needs two, and each rule a line', async (t) => {
  const two = {
    ...baked,
    rollback: { plan: 'inverse', by: [{ count: 2, group: 'oncall' }] },
  } as const
  const more = {
    name: 'more',
    document: policy({
      ...rule('more', ['/prod/a'], {
        rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
      }),
    }),
  }
  const harness = harnessOf({ prod: two, policies: [more] })
  const changeId = change(harness)
  t.equal(outcome(harness.askRollback('alice', changeId)), 'ACTIVE')
  t.equal(outcome(harness.askRollback('dave', changeId)), 'ACTIVE')
  t.equal(outcome(harness.askRollback('dave', changeId)), 'ACTIVE', 'one person counts once')
  t.equal(harness.value('/prod/a'), 2)
  const out = { ...person('dave'), status: 'suspended' }
  harness.carry({ by: 'alice', set: { '/sys/people/dave': json(out) } }, quorum)
  t.equal(outcome(harness.askRollback('erin', changeId)), 'ACTIVE', 'who is out does not count')
  harness.carry({ by: 'alice', set: { '/sys/people/dave': json(person('dave')) } }, quorum)
  t.equal(outcome(harness.askRollback('erin', changeId)), 'ROLLED_BACK')
  t.equal(harness.value('/prod/a'), 1)
})

await t.test('the same bytes again have no other effect', async (t) => {
  const harness = harnessOf()
  const changeId = change(harness)
  const command = harness.actionCommand('rollback', 'dave', changeId)
  t.equal(outcome(harness.apply(command)), 'ROLLED_BACK')
  t.match(harness.apply(command).result, { kind: 'accepted', repeated: true, state: 'ROLLED_BACK' })
})

await t.test('what a service calls one-way stays, and alone it gives no grant', async (t) => {
  const service = { name: 'shop', reads: ['/prod/**'], oneWay: ['/prod/schema'], calls: [] }
  const harness = harnessOf()
  harness.carry(
    { by: 'alice', set: { '/sys/services/shop': json(service) }, kind: 'policy' },
    quorum,
  )
  const both = change(harness, { set: { '/prod/a': 2, '/prod/schema': 7 } })
  t.same(harness.change(both).wayBack?.stays, ['/prod/schema'])
  t.equal(outcome(harness.askRollback('dave', both)), 'ROLLED_BACK')
  t.same([harness.value('/prod/a'), harness.value('/prod/schema')], [1, 7])
  const ops = ['/prod/a', '/prod/schema'].map(
    (path) => ({ action: 'put', path, value: 0 }) as const,
  )
  const plan = { plan: 'ops', ops } as const
  const named = change(harness, { set: { '/prod/a': 2, '/prod/schema': 8 }, rollback: plan })
  t.equal(outcome(harness.askRollback('dave', named)), 'ROLLED_BACK')
  t.same([harness.value('/prod/a'), harness.value('/prod/schema')], [0, 8], 'named or not')
  const alone = change(harness, { set: { '/prod/schema': 9 } })
  t.same(harness.change(alone).wayBack?.by, [])
})

await t.test('one-way globs are bounded, since each activation meets them all', async (t) => {
  const harness = harnessOf()
  const services = (from: number, count: number) => {
    const named = Array.from({ length: count }, (_, i) => {
      const name = `s-${from + i}`
      const oneWay = Array.from({ length: 64 }, (_, k) => `/prod/${name}/**/${k}`)
      return [`/sys/services/${name}`, json({ name, reads: [], oneWay, calls: [] })] as const
    })
    return { by: 'alice', kind: 'policy', set: Object.fromEntries(named) } as const
  }
  harness.carry(services(10, 15), quorum)
  t.equal(outcome(harness.propose(services(25, 1))), 'TOO_LARGE')
  t.equal(outcome(harness.propose(services(10, 1))), 'OPEN', 'in the place of another')
  const none = json({ name: 'none', reads: [], calls: [] })
  const plain = { kind: 'policy', set: { '/sys/services/none': none } } as const
  t.equal(outcome(harness.propose({ by: 'alice', ...plain })), 'OPEN')
})

await t.test('a plan of its own writes what was signed', async (t) => {
  const harness = harnessOf()
  const ops = [{ action: 'put', path: '/prod/a', value: 'safe' }] as const
  const changeId = change(harness, {
    set: { '/prod/a': 2, '/prod/b': 2 },
    rollback: { plan: 'ops', ops },
  })
  t.equal(outcome(harness.askRollback('dave', changeId)), 'ROLLED_BACK')
  t.same([harness.value('/prod/a'), harness.value('/prod/b')], ['safe', 2])
})

await t.test('a plan that deletes what the change deleted leaves others alone', async (t) => {
  const harness = harnessOf()
  const ops = [{ action: 'delete', path: '/prod/a' }] as const
  const changeId = change(harness, { ops, rollback: { plan: 'ops', ops } })
  const open = harness.propose({ by: 'carol', set: { '/prod/a': 3 } })
  t.equal(outcome(harness.askRollback('dave', changeId)), 'ROLLED_BACK')
  t.equal(harness.state(open.changeId), 'OPEN')
})

await t.test('a policy goes back only to what people can live with', async (t) => {
  const harness = harnessOf({ governance: baked })
  const wider = policy(rule('prod', ['/prod/**', '/test/**']))
  const changeId = change(harness, { set: { '/sys/policies/prod': json(wider) } })
  const before = harness.propose({ by: 'bob', set: { '/test/a': 1 } })
  const taken = harness.askRollback('dave', changeId)
  t.equal(outcome(taken), 'ROLLED_BACK')
  t.equal(harness.state(before.changeId), 'VOIDED', 'judged again by the policy of before')
  const key = keyOf('erin', { status: 'revoked' })
  const revoked = change(harness, { set: { [`/sys/keys/${key.keyId}`]: json(key) } })
  t.not(outcome(harness.askRollback('dave', revoked)), 'ROLLED_BACK', 'a revoked key stays revoked')
  t.equal(harness.state(revoked), 'ACTIVE')
})

await t.test('a plan of its own does not loosen rules without their delay', async (t) => {
  const harness = harnessOf({ governance: { ...baked, weakeningDelay: '1h' } })
  const path = '/sys/policies/prod'
  const asking = (count: number) =>
    json(policy(rule('prod', ['/prod/**'], { ...baked, need: [{ count, group: 'operators' }] })))
  const plan = (count: number) => ({
    set: { [path]: asking(3) },
    rollback: { plan: 'ops', ops: [{ action: 'put', path, value: asking(count) }] } as const,
  })
  const open = harness.propose({ by: 'alice', ...plan(1) })
  t.match(harness.change(open.changeId).wayBack, { state: 'none', why: 'delay' })
  const changeId = change(harness, plan(1))
  t.equal(outcome(harness.askRollback('dave', changeId)), 'NO_GRANT')
  t.same(harness.value(path), asking(3))
})

await t.test(
  'a change of kind rollback takes another one back with approvals of its own',
  async (t) => {
    const harness = harnessOf()
    const changeId = change(harness)
    const { contentDigest } = harness.change(changeId)
    const target = { changeId, contentDigest }
    const back = (fields: Partial<ProposeFields> = {}) =>
      harness.propose({ by: 'alice', kind: 'rollback', target, set: { '/prod/a': 1 }, ...fields })
    t.equal(outcome(back({ set: { '/prod/a': 7 } })), 'BODY_INVALID')
    t.equal(outcome(back({ set: { '/prod/a': 1, '/prod/b': 1 } })), 'BODY_INVALID')
    t.equal(
      outcome(back({ target: { ...target, contentDigest: '00'.repeat(32) } })),
      'CONTENT_MISMATCH',
    )
    const { changeId: id } = back()
    for (const by of quorum) harness.approve(by, id)
    t.same(
      [harness.state(id), harness.state(changeId)],
      ['ACTIVE', 'ROLLED_BACK'],
      'in the bake of its target',
    )
    t.equal(harness.value('/prod/a'), 1)
    t.equal(outcome(harness.askRollback('dave', changeId)), 'GRANT_USED')
    t.equal(outcome(back()), 'GRANT_USED')
  },
)

await t.test('a value that no schema lets in any more does not come back', async (t) => {
  const harness = harnessOf()
  const changeId = change(harness)
  const schema = { paths: ['/prod/a'], schema: { type: 'integer', minimum: 2 } }
  harness.carry({ by: 'alice', kind: 'schema', set: { '/sys/schemas/a': json(schema) } }, quorum)
  t.equal(outcome(harness.askRollback('dave', changeId)), 'SCHEMA_INVALID')
  t.equal(harness.value('/prod/a'), 2)
})

await t.test('a later write is in the way, and is taken back first', async (t) => {
  const harness = harnessOf()
  const [first, second] = [2, 3].map((value) => {
    pass(harness)
    return change(harness, { set: { '/prod/a': value } })
  }) as [string, string]
  const back = (changeId: string, value: number) => {
    const target = { changeId, contentDigest: harness.change(changeId).contentDigest }
    return harness.propose({ by: 'alice', kind: 'rollback', target, set: { '/prod/a': value } })
  }
  t.match(back(first, 1).result, {
    refusal: { code: 'ROLLBACK_CONFLICT', details: { paths: [{ path: '/prod/a', by: second }] } },
  })
  t.same(harness.change(first).wayBack?.first, [second])
  t.equal(outcome(harness.askRollback('dave', second)), 'ROLLED_BACK')
  t.equal(outcome(back(first, 1)), 'OPEN')
})

await t.test('it does not raise the feature level past the build of a member', async (t) => {
  const harness = harnessOf({ governance: baked })
  const freeze = { paths: ['/sys/cluster/**'], from: 0, until: harness.now + day, reason: 'x' }
  const changeId = change(harness, { set: { '/sys/freezes/f': freeze } })
  const raise = harness.propose({ by: 'alice', set: { '/sys/cluster/featureLevel': 6 } })
  for (const by of quorum) harness.approve(by, raise.changeId)
  t.equal(harness.state(raise.changeId), 'APPROVED')
  const command = harness.actionCommand('rollback', 'dave', changeId)
  const answerTo = (featureLevelMax: number) =>
    harness.machine.check(command, verifyStrict, [{ id: 'node-1', featureLevelMax }])
  t.match(answerTo(5), { kind: 'noise', refusal: { code: 'LEVEL_UNSUPPORTED' } })
  t.equal(answerTo(6).kind, 'append')
  harness.apply(command)
  t.equal(harness.state(raise.changeId), 'ACTIVE')
})

await t.test('rules of kind rollback judge it where one matches', async (t) => {
  const quick = rule('quick', ['/prod/**'], { kind: 'rollback' })
  const windows = [{ days: ['sun'], from: '0h', to: '1h' }] as const
  const harness = harnessOf({ policies: [{ name: 'quick', document: policy(quick) }] })
  const changeId = change(harness)
  const closed = policy(rule('prod', ['/prod/**'], { windows }))
  harness.carry({ by: 'alice', set: { '/sys/policies/prod': json(closed) } }, quorum)
  const target = { changeId, contentDigest: harness.change(changeId).contentDigest }
  const back = harness.propose({ by: 'alice', kind: 'rollback', target, set: { '/prod/a': 1 } })
  for (const by of ['dave', 'erin']) harness.approve(by, back.changeId)
  t.equal(harness.state(changeId), 'ROLLED_BACK', 'it waits for no window')
})

await t.test(
  'whatever a change does, its way back restores exactly what stood there',
  async (t) => {
    const paths = ['/prod/a', '/prod/b', '/prod/c'] as const
    const value = fc.option(fc.oneof(fc.integer(), fc.string(), fc.constant([{ x: 'é' }])), {
      nil: null,
    })
    const values = fc.record(Object.fromEntries(paths.map((path) => [path, value])))
    fc.assert(
      fc.property(values, values, fc.boolean(), (before, after, isDetached) => {
        const harness = harnessOf()
        const write = (wanted: Readonly<Record<string, Json>>): string | undefined => {
          const detached: Uint8Array[] = []
          const ops = Object.entries(wanted).flatMap(([path, one]): readonly Op[] => {
            if (one === null)
              return harness.modRevision(path) === 0 ? [] : [{ action: 'delete', path }]
            if (!isDetached) return [{ action: 'put', path, value: one }]
            const { bytes, digest, size } = encodeDetached(one, harness.newChangeId())
            detached.push(bytes)
            return [{ action: 'put', path, detached: { digest, size } }]
          })
          if (ops.length === 0) return undefined
          return harness.carry({ by: 'alice', ops, detached }, quorum).changeId
        }
        const look = () => paths.map((path) => harness.machine.reads.get(path)?.content ?? null)
        write(before)
        harness.tick(minute)
        harness.tick(20 * minute)
        const stood = look()
        const changeId = write(after)
        if (changeId === undefined) return
        t.equal(outcome(harness.askRollback('erin', changeId)), 'ROLLED_BACK')
        t.same(look(), stood)
      }),
      { numRuns: 25 },
    )
  },
)

await t.test('an auditor comes to the same, from the leaves alone', async (t) => {
  const harness = harnessOf()
  const changeId = change(harness)
  harness.askRollback('bob', changeId)
  harness.askRollback('dave', changeId)
  const replay = new LogReplay({
    genesis: harness.genesis,
    clusterId: harness.clusterId,
    verify: verifyStrict,
    part: () => undefined,
  })
  for (const { bytes } of harness.leaves) t.equal(replay.take(bytes), null)
  const leaf = harness.fields.find(({ type }) => type === 'rolled_back')
  t.match(leaf, {
    actor: 'dave',
    subj: `change/${changeId}`,
    body: { written: [{ path: '/prod/a' }] },
  })
  t.equal(harness.machine.recomputeDigest(), harness.machine.status().stateDigest)
})
