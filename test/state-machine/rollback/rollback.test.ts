/** The way back that approvers sign with a change: who may use it, when, how often, and what it restores. */
import fc from 'fast-check'
import t from 'tap'
import type { Op, Rule } from '../../../src/approval/index.js'
import { LogReplay } from '../../../src/state-machine/index.js'
import { encodeDetached, verifyStrict, type Json } from '../../../src/signing/index.js'
import { AuditedWorld } from '../../support/state-machine/audit-harness.js'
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
} from '../../support/state-machine/harness.js'
import type { ProposeFields, World, WorldOptions } from '../../support/state-machine/harness.js'
import '../../support/property-seed.js'

const humans = ['alice', 'bob', 'carol', 'dave', 'erin']
const quorum = ['bob', 'carol']
const baked = {
  bake: { for: '15m', watch: ['errors'] },
  rollback: { plan: 'inverse', by: [{ count: 1, group: 'oncall' }] },
} as const satisfies Partial<Rule>

function worldOf(options: WorldOptions = {}, level = 5): AuditedWorld {
  const groups = [group('oncall', ['dave', 'erin'])]
  const world = new AuditedWorld({ humans, groups, prod: baked, ...options }, level)
  world.tick(minute)
  world.carry({ by: 'alice', set: { '/prod/a': 1 } }, quorum)
  pass(world)
  return world
}

/** Every bake is over; it begins with the first Tick after the activation. */
function pass(world: World): void {
  world.tick(minute)
  world.tick(20 * minute)
}

function change(world: World, fields: Partial<ProposeFields> = {}): string {
  return world.carry({ by: 'alice', set: { '/prod/a': 2 }, ...fields }, quorum).changeId
}

await t.test('one of those who may takes the change back', async (t) => {
  const world = worldOf()
  const changeId = change(world)
  const open = world.propose({ by: 'carol', set: { '/prod/a': 3 } })
  const taken = world.askBack('dave', changeId)
  t.equal(outcome(taken), 'ROLLED_BACK')
  t.equal(world.value('/prod/a'), 1)
  t.equal(world.modRevision('/prod/a'), world.index, 'as a new write')
  t.same(transitions(taken), [
    `${changeId.slice(-4)} ACTIVE->ROLLED_BACK`,
    `${open.changeId.slice(-4)} OPEN->STALE STALE_BASE`,
  ])
  const [batch] = [...world.machine.writtenSince(world.index - 1, '/prod/')]
  t.match(batch, { revision: world.index, changeId, written: [{ path: '/prod/a' }] })
  t.equal(outcome(world.askBack('erin', changeId)), 'GRANT_USED')
  const next = world.propose({ by: 'carol', set: { '/prod/a': 3 } })
  for (const by of ['alice', 'bob']) world.approve(by, next.changeId)
  t.equal(world.state(next.changeId), 'ACTIVE', 'its bake is over with it')
})

await t.test('a value from before a schema that it fails is not restored', async (t) => {
  const world = worldOf()
  const changeId = change(world)
  const schema = { paths: ['/prod/a'], schema: { minimum: 2 } }
  world.carry({ by: 'alice', set: { '/sys/schemas/a': schema } }, quorum)
  t.equal(outcome(world.askBack('dave', changeId)), 'SCHEMA_INVALID')
  world.carry({ by: 'alice', set: { '/sys/schemas/a': null } }, quorum)
  t.equal(outcome(world.askBack('dave', changeId)), 'ROLLED_BACK')
})

await t.test('who may not, and when', async (t) => {
  const world = worldOf()
  const changeId = change(world)
  t.equal(outcome(world.askBack('bob', changeId)), 'NOT_IN_GROUP')
  t.equal(
    outcome(world.askBack('dave', changeId, { contentDigest: '00'.repeat(32) })),
    'CONTENT_MISMATCH',
  )
  t.equal(outcome(world.askBack('dave', 'ee'.repeat(16))), 'UNKNOWN_CHANGE')
  const open = world.propose({ by: 'alice', set: { '/prod/b': 2 } })
  t.equal(outcome(world.askBack('dave', open.changeId)), 'NOT_ACTIVE')
  world.tick(minute)
  world.tick(14 * minute)
  t.equal(world.value('/prod/a'), 2)
  world.tick(minute)
  t.equal(outcome(world.askBack('dave', changeId)), 'NO_GRANT', 'the bake is over')
  t.equal(world.value('/prod/a'), 2)
})

await t.test('the author may shorten it, or want none', async (t) => {
  const world = worldOf()
  const short = change(world, { rollback: { plan: 'inverse', until: '5m', triggers: ['latency'] } })
  t.match(world.change(short).wayBack, {
    forMs: 5 * minute,
    triggers: ['errors', 'latency'],
  })
  world.tick(minute)
  world.tick(5 * minute)
  t.equal(outcome(world.askBack('dave', short)), 'NO_GRANT')
  const none = change(world, { set: { '/prod/b': 1 }, rollback: { plan: 'none' } })
  t.same(world.change(none).wayBack?.by, [])
  t.equal(outcome(world.askBack('dave', none)), 'NO_GRANT')
})

await t.test('without a rule that gives one, or without a bake, there is none', async (t) => {
  for (const prod of [
    {},
    { ...baked, rollback: { plan: 'none' } },
    { rollback: baked.rollback },
  ] as const) {
    const world = worldOf({ prod })
    t.same(world.change(change(world)).wayBack?.by, [])
  }
})

await t.test('below level 5 nothing of it exists', async (t) => {
  const world = worldOf({}, 4)
  const changeId = change(world)
  t.same(world.change(changeId).wayBack?.by, [])
  t.equal(outcome(world.askBack('dave', changeId)), 'FEATURE_LEVEL')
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
  const world = worldOf({ prod: two, policies: [more] })
  const changeId = change(world)
  t.equal(outcome(world.askBack('alice', changeId)), 'ACTIVE')
  t.equal(outcome(world.askBack('dave', changeId)), 'ACTIVE')
  t.equal(outcome(world.askBack('dave', changeId)), 'ACTIVE', 'one person counts once')
  t.equal(world.value('/prod/a'), 2)
  const out = { ...person('dave'), status: 'suspended' }
  world.carry({ by: 'alice', set: { '/sys/people/dave': json(out) } }, quorum)
  t.equal(outcome(world.askBack('erin', changeId)), 'ACTIVE', 'who is out does not count')
  world.carry({ by: 'alice', set: { '/sys/people/dave': json(person('dave')) } }, quorum)
  t.equal(outcome(world.askBack('erin', changeId)), 'ROLLED_BACK')
  t.equal(world.value('/prod/a'), 1)
})

await t.test('the same bytes again have no other effect', async (t) => {
  const world = worldOf()
  const changeId = change(world)
  const command = world.actionCommand('rollback', 'dave', changeId)
  t.equal(outcome(world.apply(command)), 'ROLLED_BACK')
  t.match(world.apply(command).result, { kind: 'accepted', repeated: true, state: 'ROLLED_BACK' })
})

await t.test('what a service calls one-way stays, and alone it gives no grant', async (t) => {
  const service = { name: 'shop', reads: ['/prod/**'], oneWay: ['/prod/schema'], calls: [] }
  const world = worldOf()
  world.carry({ by: 'alice', set: { '/sys/services/shop': json(service) }, kind: 'policy' }, quorum)
  const both = change(world, { set: { '/prod/a': 2, '/prod/schema': 7 } })
  t.same(world.change(both).wayBack?.stays, ['/prod/schema'])
  t.equal(outcome(world.askBack('dave', both)), 'ROLLED_BACK')
  t.same([world.value('/prod/a'), world.value('/prod/schema')], [1, 7])
  const ops = ['/prod/a', '/prod/schema'].map(
    (path) => ({ action: 'put', path, value: 0 }) as const,
  )
  const plan = { plan: 'ops', ops } as const
  const named = change(world, { set: { '/prod/a': 2, '/prod/schema': 8 }, rollback: plan })
  t.equal(outcome(world.askBack('dave', named)), 'ROLLED_BACK')
  t.same([world.value('/prod/a'), world.value('/prod/schema')], [0, 8], 'named or not')
  const alone = change(world, { set: { '/prod/schema': 9 } })
  t.same(world.change(alone).wayBack?.by, [])
})

await t.test('one-way globs are bounded, since each activation meets them all', async (t) => {
  const world = worldOf()
  const services = (from: number, count: number) => {
    const named = Array.from({ length: count }, (_, i) => {
      const name = `s-${from + i}`
      const oneWay = Array.from({ length: 64 }, (_, k) => `/prod/${name}/**/${k}`)
      return [`/sys/services/${name}`, json({ name, reads: [], oneWay, calls: [] })] as const
    })
    return { by: 'alice', kind: 'policy', set: Object.fromEntries(named) } as const
  }
  world.carry(services(10, 15), quorum)
  t.equal(outcome(world.propose(services(25, 1))), 'TOO_LARGE')
  t.equal(outcome(world.propose(services(10, 1))), 'OPEN', 'in the place of another')
  const none = json({ name: 'none', reads: [], calls: [] })
  const plain = { kind: 'policy', set: { '/sys/services/none': none } } as const
  t.equal(outcome(world.propose({ by: 'alice', ...plain })), 'OPEN')
})

await t.test('a plan of its own writes what was signed', async (t) => {
  const world = worldOf()
  const ops = [{ action: 'put', path: '/prod/a', value: 'safe' }] as const
  const changeId = change(world, {
    set: { '/prod/a': 2, '/prod/b': 2 },
    rollback: { plan: 'ops', ops },
  })
  t.equal(outcome(world.askBack('dave', changeId)), 'ROLLED_BACK')
  t.same([world.value('/prod/a'), world.value('/prod/b')], ['safe', 2])
})

await t.test('a plan that deletes what the change deleted leaves others alone', async (t) => {
  const world = worldOf()
  const ops = [{ action: 'delete', path: '/prod/a' }] as const
  const changeId = change(world, { ops, rollback: { plan: 'ops', ops } })
  const open = world.propose({ by: 'carol', set: { '/prod/a': 3 } })
  t.equal(outcome(world.askBack('dave', changeId)), 'ROLLED_BACK')
  t.equal(world.state(open.changeId), 'OPEN')
})

await t.test('a policy goes back only to what people can live with', async (t) => {
  const world = worldOf({ governance: baked })
  const wider = policy(rule('prod', ['/prod/**', '/test/**']))
  const changeId = change(world, { set: { '/sys/policies/prod': json(wider) } })
  const before = world.propose({ by: 'bob', set: { '/test/a': 1 } })
  const taken = world.askBack('dave', changeId)
  t.equal(outcome(taken), 'ROLLED_BACK')
  t.equal(world.state(before.changeId), 'VOIDED', 'judged again by the policy of before')
  const key = keyOf('erin', { status: 'revoked' })
  const revoked = change(world, { set: { [`/sys/keys/${key.keyId}`]: json(key) } })
  t.not(outcome(world.askBack('dave', revoked)), 'ROLLED_BACK', 'a revoked key stays revoked')
  t.equal(world.state(revoked), 'ACTIVE')
})

await t.test('a plan of its own does not loosen rules without their delay', async (t) => {
  const world = worldOf({ governance: { ...baked, weakeningDelay: '1h' } })
  const path = '/sys/policies/prod'
  const asking = (count: number) =>
    json(policy(rule('prod', ['/prod/**'], { ...baked, need: [{ count, group: 'operators' }] })))
  const plan = (count: number) => ({
    set: { [path]: asking(3) },
    rollback: { plan: 'ops', ops: [{ action: 'put', path, value: asking(count) }] } as const,
  })
  const open = world.propose({ by: 'alice', ...plan(1) })
  t.match(world.change(open.changeId).wayBack, { state: 'none', why: 'delay' })
  const changeId = change(world, plan(1))
  t.equal(outcome(world.askBack('dave', changeId)), 'NO_GRANT')
  t.same(world.value(path), asking(3))
})

await t.test(
  'a change of kind rollback takes another one back with approvals of its own',
  async (t) => {
    const world = worldOf()
    const changeId = change(world)
    const { contentDigest } = world.change(changeId)
    const target = { changeId, contentDigest }
    const back = (fields: Partial<ProposeFields> = {}) =>
      world.propose({ by: 'alice', kind: 'rollback', target, set: { '/prod/a': 1 }, ...fields })
    t.equal(outcome(back({ set: { '/prod/a': 7 } })), 'BODY_INVALID')
    t.equal(outcome(back({ set: { '/prod/a': 1, '/prod/b': 1 } })), 'BODY_INVALID')
    t.equal(
      outcome(back({ target: { ...target, contentDigest: '00'.repeat(32) } })),
      'CONTENT_MISMATCH',
    )
    const { changeId: id } = back()
    for (const by of quorum) world.approve(by, id)
    t.same(
      [world.state(id), world.state(changeId)],
      ['ACTIVE', 'ROLLED_BACK'],
      'in the bake of its target',
    )
    t.equal(world.value('/prod/a'), 1)
    t.equal(outcome(world.askBack('dave', changeId)), 'GRANT_USED')
    t.equal(outcome(back()), 'GRANT_USED')
  },
)

await t.test('a value that no schema lets in any more does not come back', async (t) => {
  const world = worldOf()
  const changeId = change(world)
  const schema = { paths: ['/prod/a'], schema: { type: 'integer', minimum: 2 } }
  world.carry({ by: 'alice', kind: 'schema', set: { '/sys/schemas/a': json(schema) } }, quorum)
  t.equal(outcome(world.askBack('dave', changeId)), 'SCHEMA_INVALID')
  t.equal(world.value('/prod/a'), 2)
})

await t.test('a later write is in the way, and is taken back first', async (t) => {
  const world = worldOf()
  const [first, second] = [2, 3].map((value) => {
    pass(world)
    return change(world, { set: { '/prod/a': value } })
  }) as [string, string]
  const back = (changeId: string, value: number) => {
    const target = { changeId, contentDigest: world.change(changeId).contentDigest }
    return world.propose({ by: 'alice', kind: 'rollback', target, set: { '/prod/a': value } })
  }
  t.match(back(first, 1).result, {
    refusal: { code: 'ROLLBACK_CONFLICT', details: { paths: [{ path: '/prod/a', by: second }] } },
  })
  t.same(world.change(first).wayBack?.first, [second])
  t.equal(outcome(world.askBack('dave', second)), 'ROLLED_BACK')
  t.equal(outcome(back(first, 1)), 'OPEN')
})

await t.test('it does not raise the feature level past the build of a member', async (t) => {
  const world = worldOf({ governance: baked })
  const freeze = { paths: ['/sys/cluster/**'], from: 0, until: world.now + day, reason: 'x' }
  const changeId = change(world, { set: { '/sys/freezes/f': freeze } })
  const raise = world.propose({ by: 'alice', set: { '/sys/cluster/featureLevel': 6 } })
  for (const by of quorum) world.approve(by, raise.changeId)
  t.equal(world.state(raise.changeId), 'APPROVED')
  const command = world.actionCommand('rollback', 'dave', changeId)
  const answerTo = (featureLevelMax: number) =>
    world.machine.check(command, verifyStrict, [{ id: 'node-1', featureLevelMax }])
  t.match(answerTo(5), { kind: 'noise', refusal: { code: 'LEVEL_UNSUPPORTED' } })
  t.equal(answerTo(6).kind, 'append')
  world.apply(command)
  t.equal(world.state(raise.changeId), 'ACTIVE')
})

await t.test('rules of kind rollback judge it where one matches', async (t) => {
  const quick = rule('quick', ['/prod/**'], { kind: 'rollback' })
  const windows = [{ days: ['sun'], from: '0h', to: '1h' }] as const
  const world = worldOf({ policies: [{ name: 'quick', document: policy(quick) }] })
  const changeId = change(world)
  const closed = policy(rule('prod', ['/prod/**'], { windows }))
  world.carry({ by: 'alice', set: { '/sys/policies/prod': json(closed) } }, quorum)
  const target = { changeId, contentDigest: world.change(changeId).contentDigest }
  const back = world.propose({ by: 'alice', kind: 'rollback', target, set: { '/prod/a': 1 } })
  for (const by of ['dave', 'erin']) world.approve(by, back.changeId)
  t.equal(world.state(changeId), 'ROLLED_BACK', 'it waits for no window')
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
        const world = worldOf()
        const write = (wanted: Readonly<Record<string, Json>>): string | undefined => {
          const detached: Uint8Array[] = []
          const ops = Object.entries(wanted).flatMap(([path, one]): readonly Op[] => {
            if (one === null)
              return world.modRevision(path) === 0 ? [] : [{ action: 'delete', path }]
            if (!isDetached) return [{ action: 'put', path, value: one }]
            const { bytes, digest, size } = encodeDetached(one, world.newChangeId())
            detached.push(bytes)
            return [{ action: 'put', path, detached: { digest, size } }]
          })
          if (ops.length === 0) return undefined
          return world.carry({ by: 'alice', ops, detached }, quorum).changeId
        }
        const look = () => paths.map((path) => world.machine.reads.get(path)?.content ?? null)
        write(before)
        world.tick(minute)
        world.tick(20 * minute)
        const stood = look()
        const changeId = write(after)
        if (changeId === undefined) return
        t.equal(outcome(world.askBack('erin', changeId)), 'ROLLED_BACK')
        t.same(look(), stood)
      }),
      { numRuns: 25 },
    )
  },
)

await t.test('an auditor comes to the same, from the leaves alone', async (t) => {
  const world = worldOf()
  const changeId = change(world)
  world.askBack('bob', changeId)
  world.askBack('dave', changeId)
  const replay = new LogReplay({
    ...{ genesis: world.genesis, clusterId: world.clusterId, verify: verifyStrict },
    part: () => undefined,
  })
  for (const { bytes } of world.leaves) t.equal(replay.take(bytes), null)
  const leaf = world.fields.find(({ type }) => type === 'rolled_back')
  t.match(leaf, {
    actor: 'dave',
    subj: `change/${changeId}`,
    body: { written: [{ path: '/prod/a' }] },
  })
  t.equal(world.machine.recomputeDigest(), world.machine.status().stateDigest)
})
