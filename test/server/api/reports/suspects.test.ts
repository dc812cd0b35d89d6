/** What people are told when a rollback has not made the units well. */
import t from 'tap'
import { ofMissingRecovery } from '../../../../src/server/node/notifications/events/units.js'
import { plainText } from '../../../../src/server/node/notifications/phrase.js'
import { noUnits } from '../../../../src/server/api/reports/index.js'
import { noticeSources, publicAdoption } from '../../../../src/server/start/notice-sources.js'
import { listed, problem, unit } from '../../../domain/rollouts/fleet.js'
import { authorityHarness, Scene } from '../../../support/state-machine/authority-stories.js'
import { hour, minute, rule } from '../../../support/state-machine/harness.js'
import { undoable } from '../../../support/state-machine/required-rollouts.js'

/** A unit fails after two changes, and again after the rollback of the second. */
function afterRollback(secondPath = 'b') {
  const scene = new Scene(authorityHarness(15), 'shop')
  const { harness } = scene
  const { reads } = harness.machine
  scene.rules({ ...rule('all', ['**']), ...undoable, bake: { for: '15m', overlap: 'allow' } })
  const wellRevision = harness.index
  const suspect = scene.set({ a: 1 })
  const changeId = scene.set({ [secondPath]: 2 })
  const first = problem('failing', harness.index).problem
  scene.rollBack(changeId)
  const revision = harness.index
  const trouble = {
    first,
    revisions: [first.revision, revision],
    lastAt: 0,
    healthyMs: 0,
    earliestRevision: 0,
    isRepeated: true,
    lifeMs: 1,
    wellRevision,
  }
  const units = [
    unit('u', { reads: ['/shop/'], revision, ...problem('failing', revision), trouble }),
  ]
  const fleet = { ...noUnits, units: () => listed(units), deliveries: () => reads.deliveries() }
  const adoption = () => publicAdoption(reads, fleet, changeId)
  const steps = async () =>
    (await adoption())?.nextSteps?.join().replaceAll(suspect.slice(0, 8), 'ID')
  async function notices(afterMs: number): Promise<string[]> {
    const adoptions = new Map([[changeId, await adoption()]])
    const scan = {
      reads,
      adoptions,
      sources: noticeSources,
      nowMs: harness.now + afterMs,
      isNew: () => true,
    }
    return reads
      .incidents({ limit: 9 })
      .flatMap((one) => ofMissingRecovery(scan, one))
      .map(({ sentence }) => plainText(sentence))
  }
  return { scene, trouble, units, steps, notices }
}

await t.test('a suspect is named with the way to undo it', async (t) => {
  const { scene, steps } = afterRollback()
  t.match(
    await steps(),
    /^Change ID is still a suspect.*To undo the change: countersign rollback ID$/,
  )
  scene.freeze('**', 'rollback')
  t.match(await steps(), /A freeze stops its rollback/)
  scene.harness.tick(hour)
  t.match(await steps(), /has expired.*rollback ID --propose$/)
  t.match(await afterRollback('a').steps(), /no longer fits.*rollback ID --propose$/)
})

await t.test('it stays named between two crashes', async (t) => {
  const { trouble, units, steps } = afterRollback()
  const revision = Math.max(...trouble.revisions)
  units[0] = unit('u', { reads: ['/shop/'], revision, isSettling: true, follows: trouble })
  t.match(await steps(), /^Change ID is still a suspect/)
})

await t.test('a restricted suspect is not named', async (t) => {
  const { scene, steps } = afterRollback()
  scene.readers('a', 'alice')
  t.equal(await steps(), 'A restricted change is still a suspect. Its readers can see which.')
})

await t.test('a notice follows after a minute, unless no unit is unwell', async (t) => {
  const { units, notices } = afterRollback()
  t.same(await notices(0), [])
  t.match(await notices(minute), [
    /1 of 1 replicas have not recovered. Change \w+ is still a suspect/,
  ])
  units.pop()
  t.same(await notices(minute), [])
})
