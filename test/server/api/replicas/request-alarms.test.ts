// @integration
/** What people learn of requests from a node: before they sign, and while no replica fails but its requests do. */
import t from 'tap'
import { atOnce } from '../../../../src/base/steps.js'
import { requestCountsText } from '../../../../src/domain/rollouts/index.js'
import { healthReasonText } from '../../../../src/domain/services/index.js'
import { getService } from '../../../../src/server/api/replicas/index.js'
import { warnedChange } from '../../../../src/server/api/review-warnings/index.js'
import { ofUnwellReplicas } from '../../../../src/server/node/notifications/events/replicas.js'
import { unwellPatienceMs } from '../../../../src/server/node/notifications/limits.js'
import { plainText } from '../../../../src/server/node/notifications/phrase.js'
import {
  notificationSources,
  publicAdoption,
} from '../../../../src/server/start/notification-sources.js'
import { IncidentScene } from '../../../support/incident-scene.js'
import { emergency } from '../../../support/state-machine/emergencies.js'
import { stages } from '../../../support/state-machine/tallies.js'

/** Each replica answers ten requests a second, of which this many fail. */
async function serve(scene: IncidentScene, seconds: number, errors = 0): Promise<void> {
  for (let second = 0; second < seconds; second++) {
    for (const [name, replica] of scene.units) {
      const sum = replica.requests ?? { total: 0, errors: 0 }
      const requests = { total: sum.total + 10, errors: sum.errors + errors }
      scene.units.set(name, { ...replica, requests })
    }
    await scene.pass(1)
  }
}

await t.test('an open change has a forecast, for those who may read its paths', async (t) => {
  const scene = new IncidentScene()
  await serve(scene, 30)
  const { reads } = scene.harness.machine
  function forecastOf(fields: Parameters<typeof scene.harness.propose>[0], maySee = true) {
    const change = reads.change(scene.harness.propose(fields).changeId)!
    return atOnce(
      warnedChange(
        () => reads,
        scene.fleet,
        change,
        () => maySee,
      ),
    ).forecast
  }
  const pool = { by: 'alice', set: scene.under({ pool: 5 }) }
  const [service] = forecastOf({ ...pool, stages })?.services ?? []
  t.match(service, { sees: 'requests', perSecond: 30, noticedMs: Number, limit: undefined })
  t.match(forecastOf(pool)?.services, [{ limit: 'all-at-once' }])
  t.match(forecastOf(emergency(pool.set))?.services, [{ limit: 'protected' }])
  t.equal(forecastOf(pool, false), undefined)
  t.equal(forecastOf({ by: 'alice', set: { '/prod/unread': 1 } }), undefined)
})

await t.test('failing requests are trouble although no replica fails', async (t) => {
  const scene = new IncidentScene()
  const { reads } = scene.harness.machine
  const cell = () =>
    atOnce(
      getService(() => reads, { ...scene.fleet, incidents: scene.survey }, scene.now, {
        name: 'shop',
      }),
    ).cells[0]!
  await serve(scene, 90)
  await scene.finished({ limit: 2 })
  await serve(scene, 60)
  const changeId = scene.set({ pool: 2 })
  scene.run('a', 'b', 'c')
  t.same(scene.survey.ongoing, [])
  await serve(scene, 120, 5)
  t.match(scene.survey.ongoing, {
    length: 1,
    0: { changeId, state: 'unblamed', failing: 0, silent: 0, requestHarm: 'errors' },
  })
  t.equal(cell().health, 'degraded')
  t.equal(healthReasonText(cell()), 'more failed requests than before, 3 replicas')

  t.ok(scene.survey.unwellForMs(changeId) >= unwellPatienceMs, 'a notification is due')
  const adoption = await publicAdoption(reads, scene.fleet, changeId)
  const adoptions = new Map([[changeId, adoption]])
  const scan = {
    reads,
    adoptions,
    sources: notificationSources,
    nowMs: scene.now,
    isNew: () => true,
  }
  const [notice] = ofUnwellReplicas(scan, scene.survey.ongoing[0]!)
  const sentence = plainText(notice!.sentence)
  t.match(sentence, 'has more failed requests than before, and is still active.')
  t.match(sentence, requestCountsText(adoption!.requests![0]!))
  t.match(adoption?.verdict?.stepTexts[0], "Look at the program's own log first")

  await serve(scene, 180)
  t.same(scene.survey.ongoing, [], 'it ends when the requests recover')
  t.equal(cell().health, 'healthy')
})
