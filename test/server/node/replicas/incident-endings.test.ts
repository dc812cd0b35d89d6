// @integration
/** When an incident began and what ended it, from the reports of replicas to the words that people read. */
import t from 'tap'
import { replicaReportsTrigger } from '../../../../src/core/approval/index.js'
import { adoptionText } from '../../../../src/domain/rollouts/words/index.js'
import { isCleanRollback, recoveredText } from '../../../../src/domain/incidents/words/index.js'
import { describeTimeline } from '../../../../src/domain/queries/index.js'
import { publicAdoption } from '../../../../src/server/start/notification-sources.js'
import { IncidentScene } from '../../../support/incident-scene.js'
import { minute, outcome } from '../../../support/state-machine/harness.js'
import { tally } from '../../../support/state-machine/tallies.js'

/** Replica `a` has failed for 40 seconds when a person rolls the change back. */
async function rolledBack(scene = new IncidentScene()) {
  const id = await scene.finished()
  const harmedAt = scene.now
  scene.fail('a')
  await scene.pass(40)
  scene.rollBack(id)
  scene.run('b', 'c')
  return { scene, id, harmedAt }
}

async function recover(scene: IncidentScene): Promise<void> {
  scene.run('a', 'b', 'c')
  await scene.pass(3)
}

await t.test("a person's rollback counts from the first harm, and gets the credit", async (t) => {
  const { scene, id, harmedAt } = await rolledBack()
  t.match(scene.incident(id), { firstBadAt: harmedAt, awaitsRecovery: true })
  await recover(scene)
  const incident = scene.incident(id)
  t.match(incident, { firstBadAt: harmedAt, timeToRecoverMs: 41_000, endedBy: /^rollback$/ })
  t.equal(incident.timeToRestoreMs, (incident.endedAt ?? 0) - harmedAt)
  t.same(
    describeTimeline(incident).map(({ what }) => what),
    ['activated', 'went-bad', 'asked', 'rolled-back', 'recovered'],
  )
  t.ok(isCleanRollback(incident))
  t.same(scene.survey.ongoing, [])
})

await t.test('so does a late rollback, in spite of a later change and a lost host', async (t) => {
  const scene = new IncidentScene()
  const id = await scene.finished()
  await scene.finished({ limit: 2 })
  await scene.pass(3 * 3600, 30 * minute)
  scene.fail('c', 'silent')
  await scene.pass(120, minute)
  const harmedAt = scene.now
  scene.fail('a')
  await scene.pass(600, minute)
  scene.undo(id, { pool: 1 })
  scene.run('a', 'b')
  await scene.pass(3)
  t.match(scene.incident(id), {
    firstBadAt: harmedAt,
    timeToRecoverMs: 601_000,
    endedBy: /^rollback$/,
  })
})

await t.test('trouble that was over before the rollback is no part of it', async (t) => {
  const scene = new IncidentScene()
  const id = await scene.finished()
  scene.fail('a')
  await scene.pass(3)
  await recover(scene)
  scene.rollBack(id)
  await recover(scene)
  t.equal(scene.incident(id).endedBy, undefined)
  t.match(recoveredText(scene.incident(id)), /counted from the activation$/)
})

const cures: Readonly<Record<string, (scene: IncidentScene, earlier: string) => string>> = {
  change: (scene) => scene.set({ other: 3 }),
  emergency: (scene) => scene.emergency({ pool: 3 }),
  'other-rollback': (scene, earlier) => {
    scene.rollBack(earlier)
    return earlier
  },
}
for (const [endedBy, cure] of Object.entries(cures)) {
  await t.test(`a rollback that did not help gets no credit: ${endedBy}`, async (t) => {
    const scene = new IncidentScene()
    const earlier = await scene.finished({ limit: 2 })
    const { id, harmedAt } = await rolledBack(scene)
    scene.fail('a')
    await scene.pass(5)
    t.match(scene.survey.ongoing, [{ changeId: id, state: 'rolled-back', since: harmedAt }])
    const endedByChange = cure(scene, earlier)
    await recover(scene)
    const incident = scene.incident(id)
    t.has(incident, { endedBy, endedByChange, firstBadAt: harmedAt })
    t.match(recoveredText(incident), endedByChange.slice(0, 8))
    t.notMatch(describeTimeline(incident).at(-1)?.text, 'old values')
    const adoption = await publicAdoption(scene.harness.machine.reads, scene.fleet, id)
    const values = endedBy === 'emergency' ? 'restored or later' : 'old'
    t.equal(adoption && adoptionText(adoption, String), `${values} values on 3 of 3`)
  })
}

await t.test('a change that comes after the failed unit has recovered gets none', async (t) => {
  const scene = new IncidentScene()
  const id = await scene.finished()
  scene.fail('a')
  await scene.pass(2)
  scene.rollBack(id)
  scene.run('a')
  await scene.pass(2)
  scene.set({ other: 1 })
  await recover(scene)
  t.equal(scene.incident(id).endedBy, 'rollback')
})

await t.test(
  'units that come back hours after the rollback have ended it themselves',
  async (t) => {
    const { scene, id } = await rolledBack()
    scene.fail('a')
    await scene.pass(2 * 3600, 4 * minute)
    t.match(scene.survey.ongoing, [{ changeId: id, failing: 1 }])
    await recover(scene)
    t.has(scene.incident(id), { endedBy: 'units', timeToRecoverMs: 7_241_000 })
  },
)

await t.test('a unit may come back under another name, or never', async (t) => {
  const { scene, id } = await rolledBack()
  scene.units.delete('a')
  scene.run('a2')
  await scene.pass(3)
  t.equal(scene.incident(id).endedBy, 'rollback')
  const lost = await rolledBack()
  lost.scene.units.delete('a')
  await lost.scene.pass(3)
  t.equal(lost.scene.incident(lost.id).endedBy, 'loss')
})

await t.test('a rollback that did the harm is named as its beginning', async (t) => {
  const scene = new IncidentScene()
  const id = await scene.finished()
  scene.rollBack(id)
  await scene.pass(2)
  const firstBadAt = scene.now
  scene.fail('a')
  await scene.pass(4)
  t.has(scene.incident(id), { firstBadAt, failedWith: 'rollback', awaitsRecovery: true })
  await recover(scene)
  const incident = scene.incident(id)
  t.has(incident, { firstBadAt, failedWith: 'rollback', endedBy: 'units', timeToRecoverMs: 5000 })
  t.same(
    describeTimeline(incident)
      .slice(-3)
      .map(({ what }) => what),
    ['rolled-back', 'went-bad', 'recovered'],
  )
  t.notOk(isCleanRollback(incident))
})

await t.test('a recorded recovery is not shown while the units fail again', async (t) => {
  const { scene, id } = await rolledBack()
  await recover(scene)
  scene.fail('a')
  await scene.pass(15)
  const { awaitsRecovery, recoveredAt, endedBy } = scene.incident(id)
  t.strictSame([awaitsRecovery, recoveredAt, endedBy], [true, undefined, undefined])
})

await t.test(
  'status lists a relapse as the incident does, also of a program that died',
  async (t) => {
    const { scene, id } = await rolledBack()
    await recover(scene)
    await scene.pass(20)
    scene.fail('a', 'silent', { diedOf: { kind: 'failing', revision: 1, since: scene.now } })
    await scene.pass(15)
    t.match(scene.survey.ongoing, [{ changeId: id, failing: 1 }])
    t.has(scene.incident(id), { awaitsRecovery: true })
  },
)

await t.test('a failure long after the recovery is not listed under the rollback', async (t) => {
  const { scene, id } = await rolledBack()
  await recover(scene)
  await scene.pass(150, 5000)
  scene.fail('b')
  await scene.pass(15)
  t.same([scene.survey.ongoing, scene.incident(id).endedBy], [[], 'rollback'])
})

await t.test(
  'nor is a replica that the change has killed, once the others have recovered',
  async (t) => {
    const scene = new IncidentScene()
    const id = await scene.finished()
    scene.fail('a', 'silent', { diedOf: { kind: 'failing', revision: 1, since: scene.now } })
    await scene.pass(10)
    scene.rollBack(id)
    scene.run('b', 'c')
    await scene.pass(5)
    t.match(scene.survey.ongoing, [{ changeId: id, failing: 1 }])
    await scene.pass(90, 2000)
    t.same([scene.survey.ongoing, typeof scene.incident(id).recoveredAt], [[], 'number'])
  },
)

await t.test('a blamed change that stays active ends when its units come back', async (t) => {
  const scene = new IncidentScene()
  const id = await scene.finished()
  scene.fail('a')
  scene.harness.detect('detector-1', id, {
    trigger: replicaReportsTrigger,
    from: scene.now,
    to: scene.now,
  })
  await scene.pass(20)
  t.has(scene.incident(id), { state: 'open', awaitsRecovery: true })
  await recover(scene)
  await scene.pass(10)
  t.has(scene.incident(id), { state: 'open', endedBy: 'units', timeToRecoverMs: 21_000 })
  t.same(scene.survey.ongoing, [])
})

const ending = { by: 'units', failedWith: 'rollback' }

await t.test('one node cannot say what ended it', async (t) => {
  const { scene, id } = await rolledBack()
  tally(scene.harness, 1, id, { verdict: 'recovered', ending })
  await recover(scene)
  const { recoveredAt, endedBy, failedWith } = scene.incident(id)
  t.strictSame([typeof recoveredAt, endedBy, failedWith], ['number', undefined, undefined])
})

await t.test('below feature level 16 it has its times, and nothing gets the credit', async (t) => {
  const { scene, id, harmedAt } = await rolledBack(new IncidentScene(15))
  t.equal(outcome(tally(scene.harness, 1, id, { verdict: 'recovered', ending })), 'BODY_INVALID')
  await recover(scene)
  const incident = scene.incident(id)
  t.strictSame([incident.firstBadAt, incident.endedBy], [harmedAt, undefined])
  t.equal(describeTimeline(incident).at(-1)?.text, 'the replicas are healthy without the change')
})
