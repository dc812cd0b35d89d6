/** A restored cluster: what its state keeps, who may begin it, and what of the time before still counts. */
import t from 'tap'
import { LogReplay } from '../../../../src/domain/queries/audit/log-replay.js'
import { beginEpoch, planEpoch } from '../../../../src/core/state-machine/index.js'
import {
  detachedDigest,
  encodeCanonical,
  toHex,
  verifyStrict,
  type Json,
} from '../../../../src/core/signing/index.js'
import {
  AuditHarness,
  factsOf,
  fieldsOf,
  quorum,
  story,
} from '../../../support/state-machine/audit-harness.js'
import { aheadHarness, jump, year } from '../../../support/state-machine/clock-jumps.js'
import {
  begun,
  ended,
  nodesOf,
  planned,
  restored,
  signed,
} from '../../../support/state-machine/restores.js'
import { minute } from '../../../support/state-machine/harness.js'

await t.test('a cluster that was ahead begins its epoch with the time that people sign', (t) => {
  const harness = aheadHarness()
  const right = harness.now
  jump(harness, year)
  harness.carry({ by: 'alice', set: { '/prod/b': 3 } }, quorum)
  harness.now = right + minute
  const wish = { nodes: nodesOf(1), reason: 'It was ahead', term: 7, at: harness.now }
  const body = planEpoch(ended(harness), { ...wish, logTime: harness.now })
  t.equal(body.logTime, harness.now)
  t.same(planEpoch(ended(harness), body), body, 'whoever signs it finds the same')
  restored(harness, beginEpoch(ended(harness), signed(body, quorum), verifyStrict))
  t.equal(harness.machine.logTime, right + minute)
  t.equal(harness.machine.recomputeDigest(), harness.machine.status().stateDigest)
  harness.carry({ by: 'alice', set: { '/prod/c': 4 } }, quorum)
  t.equal(replayed(harness).difference, null)
  t.end()
})

await t.test('an epoch goes on with people and values, and with another log', (t) => {
  const harness = new AuditHarness({}, 8)
  story(harness)
  const open = harness.propose({ by: 'alice', set: { '/prod/open': 1 } })
  const before = {
    facts: factsOf(harness.machine),
    values: harness.machine.reads.list('/prod/', { limit: 99 }),
  }
  const revision = harness.index
  const epoch = begun(harness)
  t.same(epoch.signers, quorum)
  t.ok(
    epoch.body.index > revision + 1000,
    'no revision of the time in between names something else',
  )
  restored(harness, epoch)
  const { machine } = harness
  t.same(machine.reads.list('/prod/', { limit: 99 }), before.values)
  t.same(
    machine.membership().nodes.map(({ id }) => id),
    nodesOf(1).map(({ id }) => id),
  )
  t.ok(machine.membership().removed.includes('node-1'), 'an old node is told that it is none')
  const closed = machine.reads.change(open.changeId)
  t.match(closed, { state: 'VOIDED', closed: { reason: { code: 'EPOCH_ENDED' } } })
  const facts = factsOf(machine)
  t.equal(facts.origin, `${before.facts.origin}/epoch/1`)
  t.equal(facts.certified, null)
  const [first] = epoch.leaves
  t.match(fieldsOf(first?.bytes ?? new Uint8Array()), {
    type: 'epoch_start',
    origin: facts.origin,
    post: epoch.body.post,
    body: {
      epoch: 1,
      reason: 'The building burned',
      before: {
        origin: before.facts.origin,
        size: before.facts.size,
        root: toHex(before.facts.root),
      },
    },
  })
  t.end()
})

await t.test('what is signed now counts, and what was signed in the lost time does not', (t) => {
  const harness = new AuditHarness({}, 8)
  harness.tick(minute)
  const epoch = begun(harness)
  const lost = harness.propose({ by: 'alice', set: { '/prod/a': 'lost' } })
  const approvals = quorum.map((by) => harness.decisionCommand('approve', by, lost.changeId))
  restored(harness, epoch)
  harness.tick(minute)
  t.match(harness.apply(lost.command).result, { kind: 'refused', refusal: { code: 'EPOCH_ENDED' } })
  for (const approval of approvals) {
    t.match(harness.apply(approval).result, { refusal: { code: 'UNKNOWN_CHANGE' } })
  }
  harness.carry({ by: 'alice', set: { '/prod/a': 'new' } }, quorum)
  t.match(harness.machine.reads.get('/prod/a'), { content: { value: 'new' } })
  t.end()
})

await t.test('it takes as many people as the floor, who may change the nodes', (t) => {
  const harness = new AuditHarness({}, 8)
  harness.tick(minute)
  const refusedTo = (by: readonly string[], body = planned(harness)) => {
    try {
      beginEpoch(ended(harness), signed(body, by), verifyStrict)
      return null
    } catch (thrown) {
      return (thrown as { readonly code: string }).code
    }
  }
  t.equal(refusedTo(['alice', 'bob']), null)
  t.equal(refusedTo(['alice']), 'NOT_APPROVED')
  t.equal(refusedTo(['alice', 'agent']), 'NOT_APPROVED')
  t.equal(refusedTo(['alice', 'mallory']), 'NOT_APPROVED')
  t.equal(refusedTo(quorum, { ...planned(harness), clusterId: '00'.repeat(32) }), 'WRONG_CLUSTER')
  t.equal(refusedTo(quorum, { ...planned(harness), post: '00'.repeat(32) }), 'CONTENT_MISMATCH')
  const body = planned(harness)
  t.equal(
    refusedTo(quorum, { ...body, logTime: body.logTime + 1 }),
    'CONTENT_MISMATCH',
    'a later time would age the keys',
  )
  harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, quorum)
  t.equal(refusedTo(quorum, body), 'CONTENT_MISMATCH', 'the state has gone on since it was signed')
  t.end()
})

function replayed(harness: AuditHarness) {
  const { genesis, clusterId, leaves } = harness
  const parts = new Map(
    leaves.flatMap((leaf) => leaf.parts.map((part) => [detachedDigest(part), part])),
  )
  const part = (digest: string) => parts.get(digest)
  const replay = new LogReplay({ genesis, clusterId, verify: verifyStrict, part })
  const differences = leaves.map(({ bytes }) => replay.take(bytes)).filter((each) => each !== null)
  return { replay, difference: differences[0] ?? null }
}

await t.test('the log of an epoch is judged from its first leaf on, also of a second one', (t) => {
  const harness = new AuditHarness({}, 8)
  story(harness)
  for (const epoch of [1, 2]) {
    restored(harness, begun(harness))
    harness.tick(minute)
    harness.carry({ by: 'alice', set: { '/prod/epoch': epoch } }, quorum)
    const { replay, difference } = replayed(harness)
    t.equal(difference, null)
    t.hasStrict(replay.epoch, { epoch, signers: quorum })
    t.same(factsOf(replay.machine ?? harness.machine).post, factsOf(harness.machine).post)
  }
  t.end()
})

await t.test('an epoch that nobody known to genesis has begun counts for nothing', (t) => {
  const harness = new AuditHarness({}, 8)
  harness.tick(minute)
  const begunAlone = begun(harness)
  const [first, ...others] = begunAlone.leaves
  const fields = fieldsOf(first?.bytes ?? new Uint8Array())
  const leaf = { ...fields, sigs: fields.sigs.slice(1) } as unknown as Json
  restored(harness, {
    ...begunAlone,
    leaves: [{ bytes: encodeCanonical(leaf), parts: [] }, ...others],
  })
  const { replay, difference } = replayed(harness)
  t.equal(difference, null)
  t.hasStrict(replay.epoch, { epoch: 1, signers: null })
  t.end()
})
