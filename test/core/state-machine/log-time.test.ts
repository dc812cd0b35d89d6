// @integration
import fc from 'fast-check'
import t from 'tap'
import { payloadType, signBody } from '../../../src/core/signing/index.js'
import {
  StateMachineHarness,
  day,
  hour,
  json,
  minute,
  monday,
  outcome,
  person,
  signerOf,
} from '../../support/state-machine/harness.js'
import type { StampOf } from '../../support/state-machine/harness.js'
import '../../support/property-seed.js'

const five = ['alice', 'bob', 'carol', 'dave', 'erin']

await t.test('the smallest of exactly a majority of stamps is the new time', async (t) => {
  const harness = new StateMachineHarness({ nodes: 5 })
  const tick = (...stamps: readonly StampOf[]): string =>
    outcome(harness.apply(harness.tickCommand(stamps)))
  const of = (i: number, ms: number): StampOf => ({ node: `node-${i}`, ms: monday + ms })
  t.equal(tick(of(1, 30), of(2, 10), of(3, 20)), 'accepted')
  t.equal(harness.machine.logTime, monday + 10)
  t.equal(tick(of(1, 50), of(2, 60)), 'BODY_INVALID', 'too few')
  t.equal(tick(of(1, 50), of(2, 60), of(3, 70), of(4, 80)), 'BODY_INVALID', 'too many')
  t.equal(tick(of(1, 50), of(1, 60), of(2, 70)), 'BODY_INVALID', 'one node twice')
  t.equal(tick(of(1, 50), of(2, 60), of(9, 70)), 'BODY_INVALID', 'no node of this cluster')
  t.equal(tick(of(1, 50), of(2, 60), of(3, 10)), 'BODY_INVALID', 'it must exceed the old')
  t.equal(harness.machine.logTime, monday + 10)
  t.equal(harness.machine.status().noise, 5)
})

await t.test('f liars of 2f+1 cannot push time past an honest clock', (t) => {
  for (const nodes of [3, 5, 7]) {
    const f = (nodes - 1) / 2
    fc.assert(
      fc.property(
        fc.array(fc.integer({ min: 1, max: 1000 }), { minLength: nodes, maxLength: nodes }),
        fc.array(fc.integer({ min: 1, max: 10_000_000 }), { minLength: f, maxLength: f }),
        fc.shuffledSubarray(
          Array.from({ length: nodes }, (_, i) => i),
          { minLength: f + 1, maxLength: f + 1 },
        ),
        (honest, lies, chosen) => {
          const harness = new StateMachineHarness({ nodes })
          // The first f nodes lie; the leader picks whichever majority it likes.
          const stamps = chosen.map((i) => ({
            node: `node-${i + 1}`,
            ms: monday + (lies[i] ?? honest[i] ?? 0),
          }))
          harness.apply(harness.tickCommand(stamps))
          const latestHonest = Math.max(...honest.slice(f))
          return harness.machine.logTime <= monday + latestHonest
        },
      ),
      { numRuns: 40 },
    )
  }
  t.end()
})

await t.test('stamps cannot be hoarded', async (t) => {
  const harness = new StateMachineHarness()
  const hoarded = harness.tickCommand([
    { node: 'node-1', ms: monday + hour },
    { node: 'node-2', ms: monday + hour },
  ])
  harness.tick(minute)
  t.match(harness.apply(hoarded).result, {
    refusal: { code: 'BODY_INVALID', details: { lastTickIndex: harness.machine.lastTickIndex } },
  })
  t.equal(harness.machine.logTime, monday + minute)
})

await t.test('stamps are signed by the node key, for this cluster', async (t) => {
  const harness = new StateMachineHarness()
  const good = harness.stamp('node-1', monday + 5)
  const body = {
    v: 1,
    clusterId: harness.clusterId,
    node: 'node-2',
    keyId: signerOf('node-2 node').keyId,
    notAfter: monday + day,
    ms: monday + 5,
    lastIndex: harness.index,
  }
  const tick = (fields: object, signer = signerOf('node-2 node'), word = 'stamp' as const) => {
    const second = signBody(payloadType(word), { ...body, ...fields }, signer)
    return outcome(harness.apply({ kind: 'tick', stamps: [good, second] }))
  }
  t.equal(tick({ clusterId: '00'.repeat(32) }), 'WRONG_CLUSTER')
  t.equal(tick({ keyId: signerOf('node-2 log').keyId }, signerOf('node-2 log')), 'BODY_INVALID')
  t.equal(tick({ keyId: signerOf('alice').keyId }, signerOf('alice')), 'BODY_INVALID')
  t.equal(tick({ notAfter: monday - 1 }), 'BODY_INVALID')
  const forged = signBody(payloadType('stamp'), body, signerOf('node-2 node'))
  const signature = forged.signature.slice()
  signature[0] = (signature[0] ?? 0) ^ 1
  const broken = { ...forged, signature }
  t.equal(outcome(harness.apply({ kind: 'tick', stamps: [good, broken] })), 'BAD_SIGNATURE')
  t.equal(tick({}), 'accepted')
})

await t.test('a node key cannot speak for a person, nor a person for a node', async (t) => {
  const harness = new StateMachineHarness()
  const { changeId } = harness.propose({ by: 'alice' })
  const signer = signerOf('node-1 node')
  const forged = harness.decisionCommand('approve', 'bob', changeId, {}, signer)
  t.equal(outcome(harness.apply(forged)), 'UNKNOWN_KEY')
})

await t.test('what waits for log time', async (t) => {
  const harness = new StateMachineHarness({ humans: five })
  t.same(harness.machine.timedPending(), { pending: false, startsWait: false })
  const { changeId } = harness.propose({ by: 'alice', schedule: { notBefore: monday + 3 * hour } })
  t.same(
    harness.machine.timedPending(),
    { pending: true, startsWait: true, isUnhurried: true, next: monday + 3 * hour },
    'its start is taken from the next Tick',
  )
  harness.tick(minute)
  t.same(harness.machine.timedPending(), {
    pending: true,
    startsWait: false,
    isUnhurried: true,
    next: monday + 3 * hour,
  })
  harness.approve('bob', changeId)
  harness.approve('carol', changeId)
  harness.tick(minute)
  t.same(harness.machine.timedPending(), {
    pending: true,
    startsWait: false,
    next: monday + 3 * hour,
  })
  harness.tickTo(monday + 3 * hour)
  t.equal(harness.state(changeId), 'ACTIVE')
  t.same(harness.machine.timedPending(), { pending: false, startsWait: false })
})

await t.test('a near deadline is in a hurry to start, and so is an approved change', async (t) => {
  const near = new StateMachineHarness({ humans: five })
  near.propose({ by: 'alice', open: '10m' })
  t.same(near.machine.timedPending(), { pending: true, startsWait: true })
  near.tick()
  t.match(near.machine.timedPending(), { isUnhurried: true }, 'once it runs, its end is known')

  const harness = new StateMachineHarness({ humans: five })
  const { changeId } = harness.propose({ by: 'alice', schedule: { notBefore: monday + 3 * hour } })
  harness.approve('bob', changeId)
  t.match(harness.machine.timedPending(), { isUnhurried: true })
  harness.approve('carol', changeId)
  t.same(harness.machine.timedPending(), {
    pending: true,
    startsWait: true,
    next: monday + 3 * hour,
  })
})

await t.test('a new key waits for its first Tick', async (t) => {
  const harness = new StateMachineHarness()
  const set = {
    '/sys/people/dave': json(person('dave')),
    [`/sys/keys/${signerOf('dave').keyId}`]: json(harness.newKey('dave')),
  }
  harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  t.same(harness.machine.timedPending(), { pending: true, startsWait: true })
  harness.tick()
  t.same(harness.machine.timedPending(), { pending: false, startsWait: false })
})

await t.test('the first command after an idle spell, with no Tick before it', async (t) => {
  const windows = [{ days: ['wed'], from: '8h', to: '9h' }] as const
  const harness = new StateMachineHarness({ humans: five, prod: { windows, bake: { for: '1h' } } })
  const { changeId } = harness.propose({ by: 'alice' })
  harness.approve('bob', changeId)
  harness.approve('carol', changeId)
  // Days have passed, and log time learns it only now.
  harness.tickTo(monday + 20 * day)
  t.equal(harness.state(changeId), 'APPROVED')
  t.equal(harness.change(changeId).openDeadline, monday + 23 * day)
  const opening = monday + 23 * day + 8 * hour
  t.equal(harness.change(changeId).useDeadline, opening + 8 * hour)
  harness.tickTo(opening)
  t.equal(harness.state(changeId), 'ACTIVE')
})

await t.test('a message is refused once log time is past its notAfter', async (t) => {
  const harness = new StateMachineHarness()
  const { changeId } = harness.propose({ by: 'alice' })
  harness.tick(hour)
  const at = (notAfter: number): string => outcome(harness.approve('bob', changeId, { notAfter }))
  t.equal(at(harness.now - 1), 'EXPIRED')
  t.equal(at(harness.now + 30 * day + 1), 'BODY_INVALID')
  t.equal(at(harness.now), 'OPEN')
})
