/** The notifications of uses, suspensions and ends. */
import t from 'tap'
import { bodyOf } from '../../../../src/server/node/notifications/formats/formats.js'
import type { NotificationType } from '../../../../src/server/node/notifications/notification.js'
import { plainText } from '../../../../src/server/node/notifications/phrase.js'
import { day, hour } from '../../../support/state-machine/harness.js'
import {
  asPipeline,
  RoutineScene,
  routineHarness,
} from '../../../support/state-machine/routine-scene.js'
import { notificationsOf } from './scan.js'

function begin() {
  const harness = routineHarness()
  const scene = new RoutineScene(harness, 'shop')
  scene.allow()
  const told = (type: NotificationType, laterMs = 10_000) =>
    notificationsOf(harness, type, harness.now + laterMs).map((one) => ({
      ...one,
      text: plainText(one.sentence),
    }))
  return { harness, scene, told }
}

await t.test('a choice and its end are told, ask nobody, and are no incident', (t) => {
  const { scene, told } = begin()
  scene.use({ a: 2 }, { lasts: '1h' })
  t.match(told('change.active')[0], {
    text: /is active for 1h\. dev used the standing approval shop\./,
    data: { standing: 'shop' },
  })
  t.match(told('change.approved')[0]?.text, /needs no further approval/)
  t.strictSame(told('approval.wanted'), [])
  scene.after(hour)
  t.match(told('change.ended'), [{ text: /has ended as planned/, to: { length: 0 } }])
  t.strictSame([told('incident.rolled-back'), told('standing.suspended')], [[], []])
  t.end()
})

await t.test('an end that had to keep a value calls its author', (t) => {
  const { scene, told } = begin()
  scene.use({ a: 2 }, { lasts: '1h' })
  scene.document('schemas', { paths: ['/shop/a'], schema: { minimum: 2 } }, { kind: 'schema' })
  scene.after(hour)
  t.match(told('change.ended'), [{ text: /had to stay/, to: ['dev'], data: { keptValues: 1 } }])
  t.end()
})

await t.test('the coming expiry and each suspension are told', (t) => {
  const { harness, scene, told } = begin()
  const approval = scene.last
  t.strictSame(
    [22, 23].map((days) => told('standing.expiring', days * day).length),
    [0, 1],
  )
  scene.rollBack(scene.set({ a: 2 }))
  const [first] = told('standing.suspended')
  t.match(first, { text: /because change \w+ was rolled back/, to: ['alice', 'bob', 'carol'] })
  harness.reject('bob', approval)
  const [second] = told('standing.suspended')
  t.match(second, { text: /suspended by bob/, quote: 'because' })
  t.not(second?.id, first?.id)
  t.end()
})

await t.test('a use of a form asks for one approval', (t) => {
  const { scene, told } = begin()
  scene.allowImages()
  scene.use({ 'staging/image': 'shop/web:2' }, asPipeline)
  t.hasStrict(told('approval.wanted'), [
    { change: { needed: { count: 1 } }, data: { people: ['bob', 'carol', 'dave'] } },
  ])
  t.end()
})

await t.test('a restricted use does not name its standing approval', (t) => {
  const { scene, told } = begin()
  scene.readers('**', 'alice', 'bob', 'carol', 'dev')
  scene.use({ a: 2 })
  const [notification] = told('change.active')
  t.match(notification?.text, /dev used a standing approval/)
  t.notMatch(JSON.stringify(notification), 'shop')
  t.end()
})

await t.test('the title of a choice tells its value only where values were chosen', (t) => {
  const { scene, told } = begin()
  scene.use({ a: 2 }, { title: 'Set a to two' })
  const [notification] = told('change.active')
  for (const format of ['json', 'slack', 'mattermost', 'teams'] as const) {
    const sent = (showsValues: boolean): string =>
      bodyOf(notification!, format, { page: null, showsValues, mentions: new Map() })
    t.match(sent(true), 'to two', format)
    t.notMatch(sent(false), 'to two', format)
    t.match(sent(false), /Set \/\S+\/a/, format)
  }
  t.end()
})
