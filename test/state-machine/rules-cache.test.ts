/** What a machine remembers of rules shows nowhere: one that remembers nothing writes the same. */
import fc from 'fast-check'
import t from 'tap'
import { createMachine, restoreMachine } from '../../src/state-machine/index.js'
import type { StateWrite } from '../../src/state-machine/index.js'
import { verifyStrict } from '../../src/signing/index.js'
import { play, scripts } from './script.js'
import { World, group, hour, json, policy, rule, second } from '../support/state-machine/harness.js'
import '../support/property-seed.js'

const humans = ['alice', 'bob', 'carol', 'dave']

/** Every entry is applied by a machine that was restored just before, too. */
function judgeAgainCold(world: World): readonly string[] {
  const warm = createMachine(world.genesis, world.clusterId)
  const records = new Map<string, Uint8Array>()
  const keep = (writes: readonly StateWrite[]): void => {
    for (const { key, value } of writes) {
      if (value === null) records.delete(key)
      else records.set(key, value)
    }
  }
  keep(warm.genesisWrites())
  return world.log.flatMap((command, i) => {
    const index = i + 1
    const cold = restoreMachine(world.genesis, world.clusterId, records)
    const [one, other] = [warm, cold].map((machine) =>
      command === null
        ? machine.skip(index, 1)
        : machine.apply({ index, term: 1, command }, verifyStrict),
    )
    keep(one?.writes ?? [])
    return one?.digest === other?.digest ? [] : [`entry ${index}`]
  })
}

/** Policies that come, bind some of the open changes, change and go again. */
const policyMoves = fc.array(
  fc.record({
    name: fc.constantFrom('extra', 'more'),
    glob: fc.constantFrom('/prod/**', '/prod/a', '/prod/b', '/elsewhere/**'),
    count: fc.integer({ min: 2, max: 3 }),
    isGone: fc.boolean(),
  }),
  { minLength: 1, maxLength: 5 },
)

await t.test('cold and warm machines give equal states', (t) => {
  fc.assert(
    fc.property(scripts, policyMoves, (script, policies) => {
      const world = new World({ humans, genesis: { featureLevel: 2 } })
      for (const name of ['a', 'b']) {
        const { changeId } = world.propose({ by: 'alice', set: { [`/prod/${name}`]: 1 } })
        world.approve('bob', changeId)
      }
      for (const { name, glob, count, isGone } of policies) {
        const document = policy(
          rule(name, [glob], { need: [{ count, group: 'operators' }], open: '70h' }),
        )
        const set = { [`/sys/policies/${name}`]: isGone ? null : json(document) }
        const { changeId } = world.propose({ by: 'dave', set })
        for (const by of ['alice', 'bob', 'carol']) world.approve(by, changeId)
        world.tick()
      }
      play(world, script)
      t.same(judgeAgainCold(world), [])
    }),
    { numRuns: 12 },
  )
  t.end()
})

/** Schemas over the same paths that come, change and go again, beside changes that they may stop. */
const schemaMoves = fc.array(
  fc.record({
    name: fc.constantFrom('small', 'other'),
    maximum: fc.constantFrom(0, 5, 50, null),
    propose: fc.constantFrom(3, 30),
  }),
  { minLength: 2, maxLength: 12 },
)

await t.test('values are judged by the schemas of now', (t) => {
  const blocked = new Set<string>()
  fc.assert(
    fc.property(schemaMoves, (moves) => {
      const world = new World({ humans, genesis: { featureLevel: 5 } })
      world.tick()
      const approve = (changeId: string): void => {
        for (const by of ['alice', 'bob', 'carol']) world.approve(by, changeId)
      }
      const open: string[] = []
      moves.forEach(({ name, maximum, propose }, n) => {
        // It waits for its time, and then for a schema that lets it pass.
        const schedule = { notBefore: world.now + 3 * second }
        const waiting = world.propose({
          by: 'dave',
          set: { [`/prod/${n}`]: propose },
          schedule,
        })
        open.push(waiting.changeId)
        approve(waiting.changeId)
        const document = { paths: ['/prod/**'], schema: { type: 'integer', maximum } }
        const path = `/sys/schemas/${name}`
        if (maximum !== null || world.modRevision(path) > 0) {
          const set = { [path]: maximum === null ? null : json(document) }
          approve(world.propose({ by: 'dave', set }).changeId)
        }
        world.tick()
        for (const id of open) {
          const { blocked: why = [] } = world.machine.reads.change(id)?.explanation ?? {}
          for (const { code } of why) blocked.add(code)
        }
      })
      t.same(judgeAgainCold(world), [])
    }),
    { numRuns: 12 },
  )
  t.ok(blocked.has('SCHEMA_INVALID'))
  t.end()
})

await t.test('open changes follow a policy that comes, changes and goes', (t) => {
  const world = new World({ humans, genesis: { featureLevel: 2 } })
  const inside = world.propose({ by: 'alice', set: { '/prod/a': 1 } }).changeId
  const outside = world.propose({ by: 'alice', set: { '/prod/b': 1 } }).changeId
  const digests = (): readonly string[] =>
    [inside, outside].map((id) => world.change(id).rulesDigest)
  const [first, other] = digests()
  const bind = (count: number): void => {
    const document = policy(rule('extra', ['/prod/a'], { need: [{ count, group: 'operators' }] }))
    world.carry({ by: 'dave', set: { '/sys/policies/extra': json(document) } }, ['bob', 'carol'])
  }
  bind(2)
  const [second] = digests()
  t.not(second, first)
  bind(3)
  t.not(digests()[0], second, 'a changed policy binds as it reads now')
  world.carry({ by: 'dave', set: { '/sys/policies/extra': null } }, ['bob', 'carol'])
  t.same(digests(), [first, other], 'a policy that is gone binds nobody')
  t.end()
})

await t.test('the same approvers are judged by the groups of now', (t) => {
  const need = ['operators', 'security'].map((name) => ({ count: 1, group: name }))
  const world = new World({
    humans,
    groups: [group('security', ['carol', 'dave'])],
    prod: { need },
  })
  const approved = (path: string): string => {
    const { changeId } = world.propose({ by: 'alice', set: { [path]: 1 } })
    for (const by of ['bob', 'carol']) world.approve(by, changeId)
    return world.change(changeId).state
  }
  t.equal(approved('/prod/a'), 'ACTIVE')
  const set = { '/sys/groups/security': json(group('security', ['alice', 'dave'])) }
  world.carry({ by: 'alice', set }, ['bob', 'carol'])
  t.equal(approved('/prod/b'), 'OPEN')
  t.end()
})

await t.test("a change's own deadline is not that of others under the same rules", (t) => {
  const world = new World({ humans })
  const ids = [{}, { open: '1h' }, {}].map(
    (own, n) => world.propose({ by: 'alice', set: { [`/prod/${n}`]: 1 }, ...own }).changeId,
  )
  world.tick()
  world.tick(2 * hour)
  t.same(
    ids.map((id) => world.change(id).state),
    ['OPEN', 'EXPIRED', 'OPEN'],
  )
  t.end()
})

await t.test('the leader verifies the stamps of a Tick once, and so does a follower', (t) => {
  const world = new World({ humans })
  world.now += second
  const command = world.tickCommand()
  const follower = createMachine(world.genesis, world.clusterId)
  follower.skip(1, 1)
  let verified = 0
  const verify: typeof verifyStrict = (...given) => {
    verified += 1
    return verifyStrict(...given)
  }
  world.machine.check(command, verify)
  world.machine.apply({ index: 2, term: 1, command }, verify)
  t.equal(verified, 2)
  follower.apply({ index: 2, term: 1, command: structuredClone(command) }, verify)
  t.equal(verified, 4)
  t.end()
})
