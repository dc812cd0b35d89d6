// @integration
/** Who may sign a trial, and when it blocks (feature level 16). */
import t from 'tap'
import { reachOf } from '../../../../src/core/approval/index.js'
import { check } from '../../../support/state-machine/checks.js'
import { json, outcome, person } from '../../../support/state-machine/harness.js'
import { replacing } from '../../../support/state-machine/replacements.js'
import { routineHarness, twoStages } from '../../../support/state-machine/routine-scene.js'
import {
  policyFor,
  TrialScene,
  trialStories,
} from '../../../support/state-machine/trial-stories.js'
import { trialWaitingStories } from '../../../support/state-machine/trial-waiting-stories.js'

const newScene = (): TrialScene => new TrialScene(routineHarness(), 'site').withServices()

for (const [title, expected, play] of [...trialStories, ...trialWaitingStories]) {
  await t.test(title, async (t) => {
    t.strictSame(play(newScene()), expected)
  })
}

await t.test('the key and the result need the level', async (t) => {
  const scene = new TrialScene(routineHarness({ allowsForms: false, level: 15 }), 'site')
  t.throws(() => scene.withServices())
  t.equal(scene.tried('shop', scene.open({ a: 2 }), 'pass', { by: 'runner' }), 'FEATURE_LEVEL')
})

await t.test('an earlier level refuses an outcome in the words of its builds', async (t) => {
  const scene = new TrialScene(routineHarness({ allowsForms: false, level: 15 }), 'site')
  const id = scene.open({ a: 2 })
  for (const body of [{ outcome: 'maybe' }, { outcome: 'inconclusive', attempt: 0 }]) {
    const { result } = check(scene.harness, id, 'pass', { body })
    t.match(JSON.stringify(result), /must be one of pass, fail(?!,)/)
  }
})

await t.test('released clients get no result that they cannot decode', async (t) => {
  const scene = newScene()
  scene.requireTrials()
  const id = scene.set({ 'shop/a': 1 })
  scene.tried('shop', id, 'inconclusive')
  t.strictSame(scene.harness.change(id).checks, [
    { name: 'trial', by: ['site-shop'], state: 'missing', results: [] },
  ])
  t.equal(outcome(check(scene.harness, id, 'inconclusive')), 'BODY_INVALID', 'only a trial')
})

await t.test('taking a service out of a required trial is a weakening', async (t) => {
  const scene = newScene()
  scene.document('policies', policyFor(scene, 'cart', 'shop'))
  const isWeakening = (...services: string[]): unknown =>
    scene.harness.change(scene.document('policies', policyFor(scene, ...services))).activation
      ?.weakening
  t.same([isWeakening('cart', 'shop'), isWeakening('shop')], ['no', 'yes'])
})

await t.test('narrowing the scope of a required trial is a weakening', async (t) => {
  const scene = newScene()
  const { harness } = scene
  scene.document('policies', policyFor(scene, 'shop'))
  const isWeakening = (service: string, glob: string, status: 'active' | 'suspended'): unknown => {
    const id = scene.id(service)
    const own = person(id, { kind: 'service', scope: [scene.at(glob)], status })
    const set = { [`/sys/people/${id}`]: json(own) }
    const { changeId } = harness.propose({ by: 'alice', kind: 'identity', set })
    for (const by of ['bob', 'carol']) harness.approve(by, changeId)
    return harness.change(changeId).activation?.weakening
  }
  t.equal(isWeakening('cart', 'cart/a/**', 'active'), 'no', 'no rule names it')
  t.equal(isWeakening('shop', 'shop/a/**', 'active'), 'yes')
  t.equal(isWeakening('shop', 'shop/a/**', 'suspended'), 'no', 'a suspension never waits')
  t.equal(isWeakening('shop', 'other/**', 'suspended'), 'yes')
})

await t.test('which paths reach a service', async (t) => {
  const shop = person('shop', { kind: 'service', scope: ['/prod/shop/**'] })
  const reaches = (path: string): boolean => reachOf([{ path }])(shop)
  for (const path of ['/prod/shop', '/prod/shop/a/b', '/prod/~layout', '/~layout'])
    t.ok(reaches(path), path)
  for (const path of ['/prod/shops/a', '/prod/a', '/prod/cart/~layout', '/sys/people/shop'])
    t.notOk(reaches(path), path)
})

await t.test(
  'a pass that ends the replaced rollout is still outdated by a later write',
  async (t) => {
    const scene = newScene()
    const { harness } = scene
    const first = scene.set({ 'shop/a': 2 }, { stages: twoStages })
    scene.requireTrials()
    const { changeId } = harness.propose({
      ...replacing(harness, first, { [scene.at('shop/a')]: 3 }),
      stages: twoStages,
    })
    for (const by of ['bob', 'carol']) harness.approve(by, changeId)
    t.strictSame(
      [scene.tried('shop', changeId, 'pass'), harness.state(first)],
      ['APPROVED', 'ROLLED_BACK'],
    )
    scene.emergency({ 'shop/b': 1 })
    t.equal(scene.standing(changeId), 'CHECK_PENDING')
  },
)
