// @slow
/** Entries that need many rows are applied in attempts that each read few, with the result of a machine in memory. */
import t, { type Test } from 'tap'
import type { Op } from '../../../src/core/approval/index.js'
import { paced } from '../../../src/base/pacing.js'
import { encodeDetached, verifyStrict, type Json } from '../../../src/core/signing/index.js'
import type { Command } from '../../../src/core/state-machine/index.js'
import { AuditHarness, quorum } from '../../support/state-machine/audit-harness.js'
import { storedCopyOf } from './stored-copy.js'
import { json, minute, outcome, person } from '../../support/state-machine/harness.js'

const rollback = { plan: 'inverse', by: [{ count: 1, group: 'operators' }] } as const
const newerHarness = () => new AuditHarness({ prod: { bake: { for: '15m' }, rollback } }, 11)

/** Applies it to the harness and to a copy that has just started. */
async function applyCold(t: Test, harness: AuditHarness, command: Command) {
  const copy = await storedCopyOf(harness)
  const entry = { index: harness.index + 1, term: 1, command }
  const { result, ...read } = copy.take(paced(() => copy.machine.apply(entry, verifyStrict)))
  const applied = harness.apply(command)
  t.same([result.digest, result.result], [applied.digest, applied.result])
  return { copy, ...read, outcome: outcome(applied) }
}

await t.test('a schema over many values', async (t) => {
  const harness = newerHarness()
  for (let folder = 0; folder < 4; folder++) {
    const values = Array.from({ length: 200 }, (_, n) => [`/prod/${folder}/${n}`, folder] as const)
    harness.carry({ by: 'alice', set: Object.fromEntries(values) }, quorum)
  }
  const upTo = (maximum: number) => ({
    by: 'alice',
    set: { '/sys/schemas/small': { paths: ['/prod/**'], schema: { maximum } } },
  })
  t.match(await applyCold(t, harness, harness.proposeCommand(upTo(2))), {
    outcome: 'SCHEMA_INVALID',
  })
  const changeId = harness.newChangeId()
  const { copy, all, most } = await applyCold(
    t,
    harness,
    harness.proposeCommand({ ...upTo(3), changeId }),
  )
  t.ok(all >= 800 && most <= 150, `${most} of ${all}`)
  t.ok(copy.readsOf(() => copy.machine.reads.change(changeId)) < 10, 'they are not read again')

  harness.carry({ by: 'alice', set: { '/prod/2/new': 4 } }, quorum)
  for (const by of quorum) harness.approve(by, changeId)
  t.match(harness.change(changeId).explanation.blocked, [{ message: '/prod/2/new' }])
})

await t.test('deleting many large values, and rolling that back', async (t) => {
  const harness = newerHarness()
  const paths = Array.from({ length: 24 }, (_, n) => `/prod/tables/${10 + n}`)
  for (const [n, path] of paths.entries()) {
    const value: Json = { value: 0, rows: ['ü'.repeat(40_000), n] }
    const { bytes, ...detached } = encodeDetached(value, '11'.repeat(16))
    harness.carry(
      { by: 'alice', ops: [{ action: 'put', path, detached }], detached: [bytes] },
      quorum,
    )
  }
  harness.tick(minute)
  harness.tick(20 * minute)
  const ops = paths.map((path): Op => ({ action: 'delete', path }))
  const { changeId } = harness.propose({ by: 'alice', ops })
  harness.approve('bob', changeId)
  const activated = await applyCold(
    t,
    harness,
    harness.decisionCommand('approve', 'carol', changeId),
  )
  const undone = await applyCold(t, harness, harness.actionCommand('rollback', 'bob', changeId))
  t.same([activated.outcome, undone.outcome], ['ACTIVE', 'ROLLED_BACK'])
  t.ok(activated.mostBytes < 800_000 && activated.all >= 48, `${activated.mostBytes} of 4 MB`)
  t.ok(undone.mostBytes < 800_000 && undone.all >= 24, `${undone.mostBytes} of 2 MB`)
  const restored = (await storedCopyOf(harness)).machine.reads.get(paths[3]!)
  t.match(restored?.content, { value: { value: 0, rows: { 1: 3 } } })
  t.equal(harness.machine.recomputeDigest(), undone.copy.machine.recomputeDigest())
})

await t.test('a Tick and a change of people beside many open changes', async (t) => {
  const harness = newerHarness()
  for (let n = 0; n < 180; n++) {
    harness.propose({ by: n % 2 === 0 ? 'alice' : 'bob', set: { [`/prod/${n}`]: n } })
  }
  harness.tick(minute)
  const set = { '/sys/people/dora': json(person('dora')) }
  const { changeId } = harness.propose({ by: 'alice', set })
  harness.approve('bob', changeId)
  const last = harness.decisionCommand('approve', 'carol', changeId)
  const { most, all, outcome } = await applyCold(t, harness, last)
  t.equal(outcome, 'ACTIVE')
  t.ok(all >= 180 && most <= 120, `${most} of ${all}`)
})

await t.test('the deadlines of open changes are found again without a read', async (t) => {
  const harness = newerHarness()
  const set = (n: number, value: number) => ({ [`/prod/${n}/a`]: value, [`/prod/${n}/b`]: value })
  for (let n = 0; n < 30; n++) harness.carry({ by: 'alice', set: set(n, 1) }, quorum)
  for (let n = 0; n < 30; n++) harness.propose({ by: 'alice', set: set(n, 2) })
  harness.tick(minute)
  t.equal(harness.machine.timedPending().next, harness.now + 15 * minute, 'the end of the bakes')
  harness.tick(20 * minute)
  const { machine, readsOf } = await storedCopyOf(harness, 0)
  t.same(machine.timedPending(), harness.machine.timedPending())
  t.ok(readsOf(() => machine.timedPending()) < 10)
})

await t.test('the changes that described services are decoded once', async (t) => {
  const harness = newerHarness()
  for (const name of ['a', 'b', 'c', 'd']) {
    const set = { [`/sys/services/${name}`]: { name, reads: [`/prod/${name}/**`], calls: [] } }
    harness.carry({ by: 'alice', kind: 'policy', set }, quorum)
  }
  const { machine, readsOf } = await storedCopyOf(harness, 0)
  const first = readsOf(() => machine.reads.settledServices())
  t.ok(readsOf(() => machine.reads.settledServices()) <= first - 4)
  t.same(machine.reads.settledServices(), harness.machine.reads.settledServices())
})
