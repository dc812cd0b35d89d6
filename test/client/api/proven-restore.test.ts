// @integration
/** What becomes of grants, stages and reviews at a restore: verified readers can prove every value afterwards. */
import t from 'tap'
import type { Rule, Stage } from '../../../src/core/approval/index.js'
import { checkReceiptFile, decodeReceiptFile } from '../../../src/core/audit/receipt/index.js'
import { Proofs } from '../../../src/client/api/proofs.js'
import { ProvenCursor } from '../../../src/client/api/proven-cursor.js'
import { isDependedOn } from '../../../src/domain/rollbacks/index.js'
import { encodeCanonical, verifyStrict, type Json } from '../../../src/core/signing/index.js'
import { quorum, ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { activeEmergency, withEmergencies } from '../../support/state-machine/emergencies.js'
import { begun, restored } from '../../support/state-machine/restores.js'
import { stagedHarness } from '../../support/state-machine/staged-changes.js'
import { day, hour, json, minute, outcome } from '../../support/state-machine/harness.js'

const prod = {
  bake: { for: '5m' },
  rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
} as const satisfies Partial<Rule>
const stages: readonly Stage[] = [
  { labels: [{ name: 'canary', value: 'yes' }], bake: '5m' },
  { share: 100, bake: '5m' },
]

function harnessOf(level = 11): ReceiptHarness {
  const harness = new ReceiptHarness({ ...withEmergencies, prod }, level)
  harness.tick(minute)
  harness.activated({ '/prod/a': 1, '/prod/b': 1 })
  harness.tick(minute)
  harness.tick(10 * minute)
  return harness
}

/** Verifies the values as a new edge does, and the batches since the restore as a running one does. */
async function provenValues(harness: ReceiptHarness): Promise<Record<string, Json | undefined>> {
  harness.certify()
  const genesis = encodeCanonical(harness.genesis as unknown as Json)
  const proofs = new Proofs({ genesis, restores: harness.restores })
  const restoredAt = harness.modRevision('/sys/cluster/epoch')
  const cursor = new ProvenCursor(restoredAt, '/prod/', proofs)
  for (const batch of harness.machine.writtenSince(restoredAt, '/prod/')) {
    const receipt = await harness.receiptBytes(batch.changeId)
    const taken = cursor.takes({ kind: 'batch', more: false, ...batch, receipt })
    if (taken instanceof Error) throw taken
  }
  const values: Record<string, Json | undefined> = {}
  for (const path of ['/prod/a', '/prod/b', '/prod/new']) {
    const entry = harness.machine.reads.get(path)
    if (entry === undefined) continue
    proofs.checkEntry(entry, proofs.open(await harness.receiptBytes(entry.changeId)))
    values[path] = entry.content.kind === 'value' ? entry.content.value : undefined
  }
  return values
}

function proposeRollback(
  harness: ReceiptHarness,
  changeId: string,
  set: Record<string, Json>,
): void {
  const target = { changeId, contentDigest: harness.change(changeId).contentDigest }
  harness.activated(set, { kind: 'rollback', target })
}

const before = { '/prod/a': 1, '/prod/b': 1 }

await t.test('only changes since a restore can be blamed for failing replicas', (t) => {
  const harness = harnessOf()
  harness.restore()
  const changeId = harness.activated({ '/prod/new': 2 })
  t.same(
    harness.machine.reads.deliveries().map((one) => one.changeId),
    [changeId],
  )
  t.end()
})

await t.test('a restore ends the grant, and a proposed rollback takes its place', async (t) => {
  for (const level of [10, 11]) {
    const harness = harnessOf(level)
    const changeId = harness.activated({ '/prod/new': 2 })
    harness.restore()
    const view = harness.change(changeId).wayBack!
    t.match(view, { state: 'closed', code: 'NO_GRANT', why: /restore/ })
    t.notOk(isDependedOn(view), 'although its advice is the same')
    t.match(
      harness.machine.check(harness.actionCommand('rollback', 'alice', changeId), verifyStrict),
      {
        kind: 'noise',
        refusal: { code: 'NO_GRANT', message: /rollback \w+ --propose/ },
      },
    )
    t.same(await provenValues(harness), { ...before, '/prod/new': 2 })
    proposeRollback(harness, changeId, { '/prod/new': null })
    t.same(await provenValues(harness), before)
    await t.rejects(harness.receiptBytes(changeId), { code: 'NOT_ACTIVE', message: /rolled back/ })
  }
})

await t.test('every node refuses the grant from level 11 on, and an old log replays', (t) => {
  for (const [level, state] of [
    [10, 'ROLLED_BACK'],
    [11, 'ACTIVE'],
  ] as const) {
    const harness = harnessOf(level)
    const changeId = harness.activated({ '/prod/new': 2 })
    harness.restore()
    harness.askRollback('alice', changeId)
    t.equal(harness.state(changeId), state)
  }
  t.end()
})

await t.test('a change after the restore has its grant', async (t) => {
  const harness = harnessOf()
  harness.restore()
  const changeId = harness.activated({ '/prod/a': 2 })
  harness.askRollback('alice', changeId)
  t.equal(harness.state(changeId), 'ROLLED_BACK')
  t.same(await provenValues(harness), before)
})

await t.test('the proof of a change keeps only what its rollback left', async (t) => {
  const harness = harnessOf()
  const plan = { plan: 'ops', ops: [{ action: 'put', path: '/prod/a', value: 1 }] } as const
  const changeId = harness.activated({ '/prod/a': 2, '/prod/b': 2 }, { rollback: plan })
  harness.restore()
  proposeRollback(harness, changeId, { '/prod/a': 1 })
  t.same(await provenValues(harness), { '/prod/a': 1, '/prod/b': 2 })
  const file = decodeReceiptFile(await harness.receiptBytes(changeId))
  const stood = file.kind === 'ok' ? checkReceiptFile(file.value, harness.trust).stood : []
  t.same(
    stood.map(({ path }) => path),
    ['/prod/b'],
  )
})

await t.test('detectors do not roll back or freeze a change from before', (t) => {
  for (const level of [10, 11]) {
    const harness = stagedHarness(level)
    const { changeId } = harness.carry({ by: 'alice', set: { '/prod/a': 2 } }, quorum)
    restored(harness, begun(harness))
    for (const action of ['rollback', 'freeze']) {
      const command = harness.detectCommand('detector-1', changeId, { action })
      t.match(harness.machine.check(command, verifyStrict), { refusal: { code: 'NO_GRANT' } })
      if (level === 11) t.equal(outcome(harness.apply(command)), 'NO_GRANT')
    }
  }
  t.end()
})

await t.test('an emergency that nobody ratifies becomes overdue', async (t) => {
  const harness = harnessOf()
  const changeId = activeEmergency(harness, { '/prod/a': 9 })
  harness.tick(minute)
  harness.restore()
  const { events } = harness.tick(2 * day)
  t.match(
    events.filter(({ kind }) => kind === 'unratified'),
    [{ changeId, refusal: { message: /--propose/ } }],
  )
  t.same(await provenValues(harness), { ...before, '/prod/a': 9 })
  proposeRollback(harness, changeId, { '/prod/a': 1 })
  t.same(await provenValues(harness), before)
})

await t.test('a restore rolls back a rollout that has not reached everybody', async (t) => {
  const harness = harnessOf()
  const changeId = harness.activated({ '/prod/a': 2, '/prod/b': null, '/prod/new': 2 }, { stages })
  harness.tick(minute)
  harness.restore()
  t.equal(harness.state(changeId), 'ROLLED_BACK')
  t.match(harness.machine.reads.rollbacks({ limit: 1 }), [{ changeId, byRestore: true }])
  t.same(await provenValues(harness), before)
  harness.tick(hour)
  t.same(await provenValues(harness), before)
  const later = harness.activated({ '/prod/a': 3 })
  t.same(await provenValues(harness), { ...before, '/prod/a': 3 })
  harness.askRollback('alice', later)
  t.same(await provenValues(harness), before)
  harness.restore()
  t.same(await provenValues(harness), before, 'and after a second restore')
})

await t.test('a rollout that outlived a restore is held until people roll it back', async (t) => {
  const harness = harnessOf(10)
  const changeId = harness.activated({ '/prod/a': 2, '/prod/b': 2 }, { stages })
  harness.restore()
  const door = (action: 'pause' | 'resume') =>
    harness.machine.check(harness.stageCommand(action, 'alice', changeId), verifyStrict)
  t.same(door('pause'), { kind: 'append' })
  t.match(door('resume'), { refusal: { code: 'NO_GRANT' } })
  harness.activated({ '/sys/cluster/featureLevel': json(11) })
  harness.tick(minute)
  harness.tick(hour)
  t.match(harness.change(changeId).rollout, { state: 'held', stage: 0 })
  activeEmergency(harness, { '/prod/a': 9 })
  proposeRollback(harness, changeId, { '/prod/b': 1 })
  t.same(await provenValues(harness), { ...before, '/prod/a': 9 })
})
