/** What becomes of grants, stages and reviews at a restore: verified readers can prove every value afterwards. */
import t from 'tap'
import type { Rule, Stage } from '../../src/approval/index.js'
import { checkReceiptFile, decodeReceiptFile } from '../../src/audit/receipt/index.js'
import { Proofs } from '../../src/client/proofs.js'
import { ProvenCursor } from '../../src/client/watch.js'
import { encodeCanonical, verifyStrict, type Json } from '../../src/signing/index.js'
import { quorum, ReceiptWorld } from '../support/state-machine/receipt-harness.js'
import { broken, withEmergencies } from '../support/state-machine/emergencies.js'
import { begun, restored } from '../support/state-machine/restores.js'
import { stagedWorld } from '../support/state-machine/staged-changes.js'
import { day, hour, json, minute, outcome } from '../support/state-machine/harness.js'

const prod = {
  bake: { for: '5m' },
  rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
} as const satisfies Partial<Rule>
const stages: readonly Stage[] = [
  { labels: [{ name: 'canary', value: 'yes' }], bake: '5m' },
  { share: 100, bake: '5m' },
]

function worldOf(level = 11): ReceiptWorld {
  const world = new ReceiptWorld({ ...withEmergencies, prod }, level)
  world.tick(minute)
  world.activated({ '/prod/a': 1, '/prod/b': 1 })
  world.tick(minute)
  world.tick(10 * minute)
  return world
}

/** Verifies the values as a new edge does, and the batches since the restore as a running one does. */
async function provenValues(world: ReceiptWorld): Promise<Record<string, Json | undefined>> {
  world.certify()
  const genesis = encodeCanonical(world.genesis as unknown as Json)
  const proofs = new Proofs({ genesis, restores: world.restores })
  const restoredAt = world.modRevision('/sys/cluster/epoch')
  const cursor = new ProvenCursor(restoredAt, '/prod/', proofs)
  for (const batch of world.machine.writtenSince(restoredAt, '/prod/')) {
    const receipt = await world.receiptBytes(batch.changeId)
    const taken = cursor.takes({ kind: 'batch', more: false, ...batch, receipt })
    if (taken instanceof Error) throw taken
  }
  const values: Record<string, Json | undefined> = {}
  for (const path of ['/prod/a', '/prod/b', '/prod/new']) {
    const entry = world.machine.reads.get(path)
    if (entry === undefined) continue
    proofs.checkEntry(entry, proofs.open(await world.receiptBytes(entry.changeId)))
    values[path] = entry.content.kind === 'value' ? entry.content.value : undefined
  }
  return values
}

function proposeRollback(world: ReceiptWorld, changeId: string, set: Record<string, Json>): void {
  const target = { changeId, contentDigest: world.change(changeId).contentDigest }
  world.activated(set, { kind: 'rollback', target })
}

const before = { '/prod/a': 1, '/prod/b': 1 }

await t.test('a restore ends the grant, and a proposed rollback takes its place', async (t) => {
  for (const level of [10, 11]) {
    const world = worldOf(level)
    const changeId = world.activated({ '/prod/new': 2 })
    world.restore()
    t.match(world.change(changeId).wayBack, { state: 'closed', why: /restore/ })
    t.match(world.machine.check(world.actionCommand('rollback', 'alice', changeId), verifyStrict), {
      kind: 'noise',
      refusal: { code: 'NO_GRANT', message: /rollback \w+ --propose/ },
    })
    t.same(await provenValues(world), { ...before, '/prod/new': 2 })
    proposeRollback(world, changeId, { '/prod/new': null })
    t.same(await provenValues(world), before)
    await t.rejects(world.receiptBytes(changeId), { code: 'NOT_ACTIVE', message: /rolled back/ })
  }
})

await t.test('every node refuses the grant from level 11 on, and an old log replays', (t) => {
  for (const [level, state] of [
    [10, 'ROLLED_BACK'],
    [11, 'ACTIVE'],
  ] as const) {
    const world = worldOf(level)
    const changeId = world.activated({ '/prod/new': 2 })
    world.restore()
    world.askBack('alice', changeId)
    t.equal(world.state(changeId), state)
  }
  t.end()
})

await t.test('a change after the restore has its grant', async (t) => {
  const world = worldOf()
  world.restore()
  const changeId = world.activated({ '/prod/a': 2 })
  world.askBack('alice', changeId)
  t.equal(world.state(changeId), 'ROLLED_BACK')
  t.same(await provenValues(world), before)
})

await t.test('the proof of a change keeps only what its rollback left', async (t) => {
  const world = worldOf()
  const plan = { plan: 'ops', ops: [{ action: 'put', path: '/prod/a', value: 1 }] } as const
  const changeId = world.activated({ '/prod/a': 2, '/prod/b': 2 }, { rollback: plan })
  world.restore()
  proposeRollback(world, changeId, { '/prod/a': 1 })
  t.same(await provenValues(world), { '/prod/a': 1, '/prod/b': 2 })
  const file = decodeReceiptFile(await world.receiptBytes(changeId))
  const stood = file.kind === 'ok' ? checkReceiptFile(file.value, world.trust).stood : []
  t.same(
    stood.map(({ path }) => path),
    ['/prod/b'],
  )
})

await t.test('detectors do not roll back or freeze a change from before', (t) => {
  for (const level of [10, 11]) {
    const world = stagedWorld(level)
    const { changeId } = world.carry({ by: 'alice', set: { '/prod/a': 2 } }, quorum)
    restored(world, begun(world))
    for (const action of ['rollback', 'freeze']) {
      const command = world.detectCommand('detector-1', changeId, { action })
      t.match(world.machine.check(command, verifyStrict), { refusal: { code: 'NO_GRANT' } })
      if (level === 11) t.equal(outcome(world.apply(command)), 'NO_GRANT')
    }
  }
  t.end()
})

await t.test('an emergency that nobody ratifies becomes overdue', async (t) => {
  const world = worldOf()
  const changeId = broken(world, { '/prod/a': 9 })
  world.tick(minute)
  world.restore()
  const { events } = world.tick(2 * day)
  t.match(
    events.filter(({ kind }) => kind === 'unratified'),
    [{ changeId, refusal: { message: /--propose/ } }],
  )
  t.same(await provenValues(world), { ...before, '/prod/a': 9 })
  proposeRollback(world, changeId, { '/prod/a': 1 })
  t.same(await provenValues(world), before)
})

await t.test('a restore rolls back a rollout that has not reached everybody', async (t) => {
  const world = worldOf()
  const changeId = world.activated({ '/prod/a': 2, '/prod/b': null, '/prod/new': 2 }, { stages })
  world.tick(minute)
  world.restore()
  t.equal(world.state(changeId), 'ROLLED_BACK')
  t.match(world.machine.reads.rollbacks({ limit: 1 }), [{ changeId, byRestore: true }])
  t.same(await provenValues(world), before)
  world.tick(hour)
  t.same(await provenValues(world), before)
  const later = world.activated({ '/prod/a': 3 })
  t.same(await provenValues(world), { ...before, '/prod/a': 3 })
  world.askBack('alice', later)
  t.same(await provenValues(world), before)
  world.restore()
  t.same(await provenValues(world), before, 'and after a second restore')
})

await t.test('a rollout that outlived a restore is held until people roll it back', async (t) => {
  const world = worldOf(10)
  const changeId = world.activated({ '/prod/a': 2, '/prod/b': 2 }, { stages })
  world.restore()
  const door = (action: 'pause' | 'resume') =>
    world.machine.check(world.stageCommand(action, 'alice', changeId), verifyStrict)
  t.same(door('pause'), { kind: 'append' })
  t.match(door('resume'), { refusal: { code: 'NO_GRANT' } })
  world.activated({ '/sys/cluster/featureLevel': json(11) })
  world.tick(minute)
  world.tick(hour)
  t.match(world.change(changeId).rollout, { state: 'held', stage: 0 })
  broken(world, { '/prod/a': 9 })
  proposeRollback(world, changeId, { '/prod/b': 1 })
  t.same(await provenValues(world), { ...before, '/prod/a': 9 })
})
