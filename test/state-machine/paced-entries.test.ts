/** Entries that need many rows are applied in attempts that each read few, with the result of a machine in memory. */
import t, { type Test } from 'tap'
import type { Op } from '../../src/approval/index.js'
import { paced } from '../../src/base/pacing.js'
import { encodeDetached, verifyStrict, type Json } from '../../src/signing/index.js'
import type { Command } from '../../src/state-machine/index.js'
import { AuditedWorld, quorum } from '../support/state-machine/audit-harness.js'
import { storedCopyOf } from './stored-copy.js'
import { json, minute, outcome, person } from '../support/state-machine/harness.js'

const rollback = { plan: 'inverse', by: [{ count: 1, group: 'operators' }] } as const
const newWorld = () => new AuditedWorld({ prod: { bake: { for: '15m' }, rollback } }, 11)

/** Applies it to the world and to a copy that has just started. */
async function applyCold(t: Test, world: AuditedWorld, command: Command) {
  const copy = await storedCopyOf(world)
  const entry = { index: world.index + 1, term: 1, command }
  const { result, ...read } = copy.take(paced(() => copy.machine.apply(entry, verifyStrict)))
  const applied = world.apply(command)
  t.same([result.digest, result.result], [applied.digest, applied.result])
  return { copy, ...read, outcome: outcome(applied) }
}

await t.test('a schema over many values', async (t) => {
  const world = newWorld()
  for (let folder = 0; folder < 4; folder++) {
    const values = Array.from({ length: 200 }, (_, n) => [`/prod/${folder}/${n}`, folder] as const)
    world.carry({ by: 'alice', set: Object.fromEntries(values) }, quorum)
  }
  const upTo = (maximum: number) => ({
    by: 'alice',
    set: { '/sys/schemas/small': { paths: ['/prod/**'], schema: { maximum } } },
  })
  t.match(await applyCold(t, world, world.proposeCommand(upTo(2))), { outcome: 'SCHEMA_INVALID' })
  const changeId = world.newChangeId()
  const { copy, all, most } = await applyCold(
    t,
    world,
    world.proposeCommand({ ...upTo(3), changeId }),
  )
  t.ok(all >= 800 && most <= 150, `${most} of ${all}`)
  t.ok(copy.readsOf(() => copy.machine.reads.change(changeId)) < 10, 'they are not read again')

  world.carry({ by: 'alice', set: { '/prod/2/new': 4 } }, quorum)
  for (const by of quorum) world.approve(by, changeId)
  t.match(world.change(changeId).explanation.blocked, [{ message: '/prod/2/new' }])
})

await t.test('deleting many large values, and rolling that back', async (t) => {
  const world = newWorld()
  const paths = Array.from({ length: 24 }, (_, n) => `/prod/tables/${10 + n}`)
  for (const [n, path] of paths.entries()) {
    const value: Json = { value: 0, rows: ['ü'.repeat(40_000), n] }
    const { bytes, ...detached } = encodeDetached(value, '11'.repeat(16))
    world.carry(
      { by: 'alice', ops: [{ action: 'put', path, detached }], detached: [bytes] },
      quorum,
    )
  }
  world.tick(minute)
  world.tick(20 * minute)
  const ops = paths.map((path): Op => ({ action: 'delete', path }))
  const { changeId } = world.propose({ by: 'alice', ops })
  world.approve('bob', changeId)
  const activated = await applyCold(t, world, world.decisionCommand('approve', 'carol', changeId))
  const undone = await applyCold(t, world, world.actionCommand('rollback', 'bob', changeId))
  t.same([activated.outcome, undone.outcome], ['ACTIVE', 'ROLLED_BACK'])
  t.ok(activated.mostBytes < 800_000 && activated.all >= 48, `${activated.mostBytes} of 4 MB`)
  t.ok(undone.mostBytes < 800_000 && undone.all >= 24, `${undone.mostBytes} of 2 MB`)
  const restored = (await storedCopyOf(world)).machine.reads.get(paths[3]!)
  t.match(restored?.content, { value: { value: 0, rows: { 1: 3 } } })
  t.equal(world.machine.recomputeDigest(), undone.copy.machine.recomputeDigest())
})

await t.test('a Tick and a change of people beside many open changes', async (t) => {
  const world = newWorld()
  for (let n = 0; n < 180; n++) {
    world.propose({ by: n % 2 === 0 ? 'alice' : 'bob', set: { [`/prod/${n}`]: n } })
  }
  world.tick(minute)
  const set = { '/sys/people/dora': json(person('dora')) }
  const { changeId } = world.propose({ by: 'alice', set })
  world.approve('bob', changeId)
  const last = world.decisionCommand('approve', 'carol', changeId)
  const { most, all, outcome } = await applyCold(t, world, last)
  t.equal(outcome, 'ACTIVE')
  t.ok(all >= 180 && most <= 120, `${most} of ${all}`)
})

await t.test('the deadlines of open changes are found again without a read', async (t) => {
  const world = newWorld()
  const set = (n: number, value: number) => ({ [`/prod/${n}/a`]: value, [`/prod/${n}/b`]: value })
  for (let n = 0; n < 30; n++) world.carry({ by: 'alice', set: set(n, 1) }, quorum)
  for (let n = 0; n < 30; n++) world.propose({ by: 'alice', set: set(n, 2) })
  world.tick(minute)
  t.equal(world.machine.timedPending().next, world.now + 15 * minute, 'the end of the bakes')
  world.tick(20 * minute)
  const { machine, readsOf } = await storedCopyOf(world, 0)
  t.same(machine.timedPending(), world.machine.timedPending())
  t.ok(readsOf(() => machine.timedPending()) < 10)
})

await t.test('the changes that described services are decoded once', async (t) => {
  const world = newWorld()
  for (const name of ['a', 'b', 'c', 'd']) {
    const set = { [`/sys/services/${name}`]: { name, reads: [`/prod/${name}/**`], calls: [] } }
    world.carry({ by: 'alice', kind: 'policy', set }, quorum)
  }
  const { machine, readsOf } = await storedCopyOf(world, 0)
  const first = readsOf(() => machine.reads.settledServices())
  t.ok(readsOf(() => machine.reads.settledServices()) <= first - 4)
  t.same(machine.reads.settledServices(), world.machine.reads.settledServices())
})
