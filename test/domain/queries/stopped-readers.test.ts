/** The review of a restriction names the services that it newly stops. Only clusters below level 16 have split changes. */
import t from 'tap'
import {
  findStoppedReaders,
  type StoppedReaders,
} from '../../../src/domain/queries/access/stopped-readers.js'
import { authorityHarness, Scene } from '../../support/state-machine/authority-stories.js'
import { json, person } from '../../support/state-machine/harness.js'
import { contextOf } from '../../support/state-machine/read-context.js'
import { restrict, undoableRule } from '../../support/state-machine/reader-stories.js'
import { approved } from '../../support/state-machine/required-rollouts.js'

function reviewHidingMail(scene: Scene): StoppedReaders | null | undefined {
  const readers = { paths: [scene.at('mail/**')], people: [], groups: ['operators'] }
  const set = { '/sys/readers/mail': readers }
  const { changeId } = scene.harness.propose({ by: 'alice', kind: 'policy', set })
  const context = contextOf(scene)
  const change = context.state.changes.get(changeId)
  return change && findStoppedReaders(context, context.reader.body(change), () => new Map())
}

await t.test('a service that a change elsewhere has stopped is not named again', async (t) => {
  const scene = new Scene(authorityHarness(15), 'app')
  scene.rules(undoableRule)
  const shop = person('shop', { kind: 'service', scope: [scene.at('a/**'), scene.at('b/**')] })
  approved(scene.harness, { set: { '/sys/people/shop': json(shop) } })
  scene.set({ 'a/port': 1, 'pay/key': 1 })
  const changeIds = [scene.set({ 'b/port': 1, 'mail/key': 1 })]
  t.has(reviewHidingMail(scene), { services: ['shop'], changeIds })
  restrict(scene)
  t.same(reviewHidingMail(scene)?.services, [])
})

await t.test('a restriction is not blamed for a split elsewhere', async (t) => {
  const scene = new Scene(authorityHarness(15), 'app')
  scene.rules(undoableRule)
  scene.set({ 'a/port': 1, 'pay/key': 1 })
  scene.set({ 'mail/key': 1 })
  restrict(scene)
  t.equal(reviewHidingMail(scene), null)
})
