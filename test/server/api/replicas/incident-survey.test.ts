// @integration
/** What a node's status says of replicas that fail or are lost while nothing is undone. */
import t from 'tap'
import { atOnce } from '../../../../src/base/steps.js'
import { IncidentSurvey } from '../../../../src/server/api/replicas/incidents/incident-survey.js'
import { noReplicas } from '../../../../src/server/api/replicas/index.js'
import { ongoingIncidentsMax } from '../../../../src/server/api/replicas/limits.js'
import { IncidentScene } from '../../../support/incident-scene.js'
import { minute } from '../../../support/state-machine/harness.js'
import { badChange, watchedHarness } from '../../../support/state-machine/watched-changes.js'

await t.test('a lost unit is listed under one change, for as long as it is lost', async (t) => {
  const scene = new IncidentScene()
  await scene.finished({ limit: 2 })
  const changeId = await scene.finished()
  const expected = {
    length: 1,
    0: { changeId, state: 'unblamed', since: scene.now, failing: 0, silent: 1 },
  }
  scene.fail('a', 'silent')
  await scene.pass(3)
  t.same(scene.survey.ongoing, [], 'a moment is not enough')
  await scene.pass(10)
  t.match(scene.survey.ongoing, expected)
  for (let n = 0; n < 101; n++) scene.set({ other: n })
  await scene.pass(12)
  t.match(scene.survey.ongoing, expected, 'however many changes follow')
  scene.run('a')
  await scene.pass(5)
  t.match(scene.survey.ongoing, expected, 'it may be lost again at once')
  await scene.pass(6)
  t.same(scene.survey.ongoing, [])
})

await t.test(
  'trouble long after a change is not listed, until another change meets it',
  async (t) => {
    const scene = new IncidentScene()
    scene.fail('a')
    await scene.pass(10)
    t.same(scene.survey.ongoing, [])
    const changeId = scene.set({ pool: 2 })
    await scene.pass(10)
    t.match(scene.survey.ongoing, [{ changeId, failing: 1 }])
  },
)

await t.test('a key whose reports do not count raises no alarm', async (t) => {
  const scene = new IncidentScene()
  await scene.finished()
  scene.fail('x', 'failing', { person: 'intern', signer: 'intern' })
  scene.fail('y', 'failing', { signer: 'intern' })
  await scene.pass(10)
  t.same(scene.survey.ongoing, [])
})

await t.test('a restricted change is listed without its title', async (t) => {
  const scene = new IncidentScene()
  scene.readers('**', 'alice', 'bob', 'carol')
  const changeId = await scene.finished()
  const since = scene.now
  scene.fail('a')
  await scene.pass(10)
  const counts = { failing: 1, silent: 0, verdict: 'few' }
  t.strictSame(scene.survey.ongoing, [
    { changeId, title: '(restricted)', state: 'unblamed', since, ...counts },
  ])
})

await t.test('the list is bounded, and lost units do not crowd out failing ones', async (t) => {
  const scene = new IncidentScene()
  for (let n = 0; n <= ongoingIncidentsMax; n++) {
    scene.set({ [`s${n}/port`]: 1 })
    await scene.pass(1)
    scene.fail(`u${n}`, n === 0 ? 'failing' : 'silent', { reads: [`/shop/s${n}/`] })
  }
  await scene.pass(10)
  t.match(scene.survey.ongoing, { length: ongoingIncidentsMax, 0: { failing: 1 } })
})

await t.test('an incident of a signal lasts until the signal is good', async (t) => {
  const harness = watchedHarness()
  const changeId = badChange(harness)
  for (const by of ['detector-1', 'detector-2']) harness.detect(by, changeId)
  let isBad = true
  const signalProblems = () => (isBad ? [{ name: 'errors', problem: 'is bad' } as const] : [])
  const survey = new IncidentSurvey({ ...noReplicas, signalProblems }, harness.machine.reads)
  const listed = [true, true, false, true].map((bad, round) => {
    isBad = bad
    atOnce(survey.update(harness.now + 5 * round * minute))
    return survey.ongoing.length
  })
  t.same(listed, [1, 1, 0, 0])
})

await t.test('units that fail after an end are listed, but not under a rollback', async (t) => {
  const scene = new IncidentScene()
  const changeId = scene.set({ pool: 2 }, { lasts: '20s' })
  scene.run('a', 'b', 'c')
  await scene.pass(30)
  t.same(scene.survey.ongoing, [], 'an end alone is no incident')
  scene.fail('a')
  await scene.pass(10)
  t.match(scene.survey.ongoing, [{ changeId, state: 'unblamed', hasEnded: true, failing: 1 }])
})
