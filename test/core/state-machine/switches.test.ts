// @integration
/** Switches during incidents and rollbacks (feature level 17). */
import t from 'tap'
import { featureLevelPath } from '../../../src/core/approval/index.js'
import { day } from '../../support/state-machine/harness.js'
import { routineHarness, RoutineScene } from '../../support/state-machine/routine-scene.js'
import { switchStories } from '../../support/state-machine/switch-stories.js'
import { harnessFoundedAtSeventeen } from './record-founded-at-17.js'

const newScene = (level = 17): RoutineScene => new RoutineScene(routineHarness({ level }), 'shop')

for (const [title, expected, play] of switchStories) {
  await t.test(title, async (t) => {
    t.strictSame(play(newScene()), expected)
  })
}

await t.test('a raise lifts no suspension, and its review says so', async (t) => {
  const scene = newScene(16)
  const { harness } = scene
  scene.allow()
  scene.rollBack(scene.set({ a: 50 }))
  const { changeId } = harness.propose({ by: 'alice', set: { [featureLevelPath]: 17 } })
  t.match(harness.change(changeId).warnings, [/stay suspended.*: shop\./])
  for (const by of ['bob', 'carol']) harness.approve(by, changeId)
  t.equal(harness.machine.featureLevel, 17)
  t.strictSame(
    [scene.use({ a: 0 }), scene.allow(), scene.use({ a: 0 })],
    ['SUSPENDED', 'ACTIVE', 'ACTIVE'],
  )
})

await t.test(
  'the review of a rollback names the switch that stays, also after the bake time',
  async (t) => {
    const scene = newScene()
    scene.allow()
    const bad = scene.set({ a: 50, b: 50 })
    scene.use({ a: 0 })
    t.strictSame(scene.harness.change(scene.last).wayBack?.suspends, ['shop'])
    for (const ms of [1, day]) {
      scene.after(ms)
      const { stays, first, suspends, overwrites } = scene.harness.change(bad).wayBack ?? {}
      t.strictSame([stays, first, suspends, overwrites], [['/shop/a'], [], undefined, undefined])
    }
  },
)

await t.test(
  'a genesis that says 16 can begin at level 17, and a restore keeps that',
  async (t) => {
    const harness = harnessFoundedAtSeventeen()
    t.strictSame([harness.value(featureLevelPath), harness.machine.featureLevel], [16, 17])
    harness.tick()
    harness.restore()
    t.equal(harness.machine.featureLevel, 17)
  },
)

await t.test('no choice takes a rollback away, or a value that was signed to stay', async (t) => {
  const harness = routineHarness({ level: 17 })
  const repeated = new RoutineScene(harness, 'repeated')
  repeated.allow()
  const bad = repeated.set({ a: 5 })
  for (const a of [0, 5]) repeated.use({ a })
  t.same([repeated.rollBack(bad), repeated.value('a')], ['ROLLED_BACK', 1])

  const kept = new RoutineScene(harness, 'kept')
  kept.allow()
  const ops = [{ action: 'put', path: kept.at('b'), value: 20 }] as const
  const planned = kept.set({ a: 50, b: 50 }, { rollback: { plan: 'ops', ops } })
  kept.use({ a: 0 }, { lasts: '1m' })
  t.same([kept.rollBack(planned), kept.after(60_000)], ['ROLLED_BACK', [50, 20]])
})
