import t from 'tap'
import { bodyOf } from '../../../../src/server/node/notifications/formats/formats.js'
import type { Notification } from '../../../../src/server/node/notifications/notification.js'
import { newScene } from '../../api/trials/lone-dispatcher.js'
import { emergency } from '../../../support/state-machine/emergencies.js'
import { minute } from '../../../support/state-machine/harness.js'
import { notificationsOf } from './scan.js'

const audience = { page: null, showsValues: true, mentions: new Map() }
const sent = (notifications: readonly Notification[], format: 'json' | 'slack' = 'json'): string =>
  JSON.stringify(notifications.map((notification) => bodyOf(notification, format, audience)))

await t.test('only an emergency asks for approval during its trial', async (t) => {
  const scene = newScene()
  scene.open({ 'shop/a': 1 })
  const { changeId } = scene.harness.propose(emergency(scene.under({ 'shop/b': 1 })))
  const notifications = notificationsOf(scene.harness, 'approval.wanted', undefined, () => true)
  t.same(
    notifications.map(({ change }) => change?.changeId),
    [changeId],
  )
})

await t.test(
  'a request carries the outcomes without their texts, and the author hears of a failure',
  async (t) => {
    const scene = newScene()
    const changeId = scene.open({ 'shop/a': 1, 'cart/a': 1 })
    scene.tried('cart', changeId, 'pass', { text: 'It starts.\nwarning: quoted-value is odd' })
    t.same(notificationsOf(scene.harness, 'check.failed'), [])
    scene.tried('shop', changeId, 'fail', { text: 'It refuses quoted-value.' })
    const asked = notificationsOf(scene.harness, 'approval.wanted')
    for (const format of ['json', 'slack'] as const) {
      t.match(
        sent(asked, format),
        /Trial of site-shop failed.*Trial of site-cart passed with warnings/,
      )
      t.notMatch(sent(asked, format), 'quoted-value')
    }
    t.match(sent(asked), 'hasWarnings')
    t.match(notificationsOf(scene.harness, 'check.failed'), [
      { to: ['alice'], data: { checks: ['trial'] } },
    ])
  },
)

await t.test('the notices of a restricted change name no service', async (t) => {
  const scene = newScene()
  scene.readers('shop/**', 'alice', 'bob', 'carol')
  scene.tried('shop', scene.open({ 'shop/a': 1 }), 'fail')
  for (const type of ['approval.wanted', 'check.failed'] as const) {
    const notifications = notificationsOf(scene.harness, type)
    t.equal(notifications.length, 1)
    t.notMatch(sent(notifications), 'shop')
  }
})

await t.test(
  'a required trial that cannot tell is pending, and overdue in spite of its repeats',
  async (t) => {
    const scene = newScene()
    const { harness } = scene
    const { reads } = harness.machine
    scene.requireTrials()
    const changeId = scene.set({ 'shop/a': 1 })
    harness.tick(5 * minute)
    scene.tried('shop', changeId, 'inconclusive')
    t.match(
      sent(notificationsOf(harness, 'check.overdue')),
      /trial has not passed.*site-shop cannot tell/,
    )
    t.same(reads.blockedByChecks(), { failed: 0, pending: 1 })
    t.match(reads.waiting({ limit: 100 }).changes, [{ changeId, needs: 'check' }])
    scene.tried('shop', changeId, 'fail')
    t.same(reads.blockedByChecks(), { failed: 1, pending: 0 })
    t.equal(notificationsOf(harness, 'check.failed').length, 1)
  },
)

await t.test('an interim result is told as a running trial', async (t) => {
  const scene = newScene()
  scene.tried('shop', scene.open({ 'shop/a': 1 }), 'inconclusive', { interim: true })
  t.match(sent(notificationsOf(scene.harness, 'approval.wanted')), 'Trial of site-shop is running')
})
