// @slow
/** What a machine remembers of rules shows nowhere: one that remembers nothing writes the same. */
import fc from 'fast-check'
import t from 'tap'
import { createMachine, restoreMachine } from '../../../src/domain/queries/machine.js'
import type { StateWrite } from '../../../src/core/state-machine/state/record-reader.js'
import { verifyStrict } from '../../../src/core/signing/index.js'
import { play, scripts } from './script.js'
import {
  StateMachineHarness,
  group,
  hour,
  json,
  policy,
  rule,
  second,
} from '../../support/state-machine/harness.js'
import '../../support/property-seed.js'

const humans = ['alice', 'bob', 'carol', 'dave']

/** Every entry is applied by a machine that was restored just before, too. */
function evaluateAgainCold(harness: StateMachineHarness): readonly string[] {
  const warm = createMachine(harness.genesis, harness.clusterId)
  const records = new Map<string, Uint8Array>()
  const keep = (writes: readonly StateWrite[]): void => {
    for (const { key, value } of writes) {
      if (value === null) records.delete(key)
      else records.set(key, value)
    }
  }
  keep(warm.genesisWrites())
  return harness.log.flatMap((command, i) => {
    const index = i + 1
    const cold = restoreMachine(harness.genesis, harness.clusterId, records)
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
      const harness = new StateMachineHarness({ humans, genesis: { featureLevel: 2 } })
      for (const name of ['a', 'b']) {
        const { changeId } = harness.propose({ by: 'alice', set: { [`/prod/${name}`]: 1 } })
        harness.approve('bob', changeId)
      }
      for (const { name, glob, count, isGone } of policies) {
        const document = policy(
          rule(name, [glob], { need: [{ count, group: 'operators' }], open: '70h' }),
        )
        const set = { [`/sys/policies/${name}`]: isGone ? null : json(document) }
        const { changeId } = harness.propose({ by: 'dave', set })
        for (const by of ['alice', 'bob', 'carol']) harness.approve(by, changeId)
        harness.tick()
      }
      play(harness, script)
      t.same(evaluateAgainCold(harness), [])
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
      const harness = new StateMachineHarness({ humans, genesis: { featureLevel: 5 } })
      harness.tick()
      const approve = (changeId: string): void => {
        for (const by of ['alice', 'bob', 'carol']) harness.approve(by, changeId)
      }
      const open: string[] = []
      moves.forEach(({ name, maximum, propose }, n) => {
        // It waits for its time, and then for a schema that lets it pass.
        const schedule = { notBefore: harness.now + 3 * second }
        const waiting = harness.propose({
          by: 'dave',
          set: { [`/prod/${n}`]: propose },
          schedule,
        })
        open.push(waiting.changeId)
        approve(waiting.changeId)
        const document = { paths: ['/prod/**'], schema: { type: 'integer', maximum } }
        const path = `/sys/schemas/${name}`
        if (maximum !== null || harness.modRevision(path) > 0) {
          const set = { [path]: maximum === null ? null : json(document) }
          approve(harness.propose({ by: 'dave', set }).changeId)
        }
        harness.tick()
        for (const id of open) {
          const { blocked: why = [] } = harness.machine.reads.change(id)?.explanation ?? {}
          for (const { code } of why) blocked.add(code)
        }
      })
      t.same(evaluateAgainCold(harness), [])
    }),
    { numRuns: 12 },
  )
  t.ok(blocked.has('SCHEMA_INVALID'))
  t.end()
})

await t.test('open changes follow a policy that comes, changes and goes', (t) => {
  const harness = new StateMachineHarness({ humans, genesis: { featureLevel: 2 } })
  const inside = harness.propose({ by: 'alice', set: { '/prod/a': 1 } }).changeId
  const outside = harness.propose({ by: 'alice', set: { '/prod/b': 1 } }).changeId
  const digests = (): readonly string[] =>
    [inside, outside].map((id) => harness.change(id).rulesDigest)
  const [first, other] = digests()
  const bind = (count: number): void => {
    const document = policy(rule('extra', ['/prod/a'], { need: [{ count, group: 'operators' }] }))
    harness.carry({ by: 'dave', set: { '/sys/policies/extra': json(document) } }, ['bob', 'carol'])
  }
  bind(2)
  const [second] = digests()
  t.not(second, first)
  bind(3)
  t.not(digests()[0], second, 'a changed policy binds as it reads now')
  harness.carry({ by: 'dave', set: { '/sys/policies/extra': null } }, ['bob', 'carol'])
  t.same(digests(), [first, other], 'a policy that is gone binds nobody')
  t.end()
})

await t.test('the same approvers are judged by the groups of now', (t) => {
  const need = ['operators', 'security'].map((name) => ({ count: 1, group: name }))
  const harness = new StateMachineHarness({
    humans,
    groups: [group('security', ['carol', 'dave'])],
    prod: { need },
  })
  const approved = (path: string): string => {
    const { changeId } = harness.propose({ by: 'alice', set: { [path]: 1 } })
    for (const by of ['bob', 'carol']) harness.approve(by, changeId)
    return harness.change(changeId).state
  }
  t.equal(approved('/prod/a'), 'ACTIVE')
  const set = { '/sys/groups/security': json(group('security', ['alice', 'dave'])) }
  harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  t.equal(approved('/prod/b'), 'OPEN')
  t.end()
})

await t.test("a change's own deadline is not that of others under the same rules", (t) => {
  const harness = new StateMachineHarness({ humans })
  const ids = [{}, { open: '1h' }, {}].map(
    (own, n) => harness.propose({ by: 'alice', set: { [`/prod/${n}`]: 1 }, ...own }).changeId,
  )
  harness.tick()
  harness.tick(2 * hour)
  t.same(
    ids.map((id) => harness.change(id).state),
    ['OPEN', 'EXPIRED', 'OPEN'],
  )
  t.end()
})

await t.test('the leader verifies the stamps of a Tick once, and so does a follower', (t) => {
  const harness = new StateMachineHarness({ humans })
  harness.now += second
  const command = harness.tickCommand()
  const follower = createMachine(harness.genesis, harness.clusterId)
  follower.skip(1, 1)
  let verified = 0
  const verify: typeof verifyStrict = (...given) => {
    verified += 1
    return verifyStrict(...given)
  }
  harness.machine.check(command, verify)
  harness.machine.apply({ index: 2, term: 1, command }, verify)
  t.equal(verified, 2)
  follower.apply({ index: 2, term: 1, command: structuredClone(command) }, verify)
  t.equal(verified, 4)
  t.end()
})
