// @integration
import t from 'tap'
import { partIds, partOf } from '../../../src/core/approval/index.js'
import { MoveScene, moveStories } from '../../support/state-machine/move-stories.js'
import { routineHarness } from '../../support/state-machine/routine-scene.js'

for (const [title, expected, play] of moveStories) {
  await t.test(title, async (t) => {
    t.strictSame(play(new MoveScene(routineHarness(), 'site')), expected)
  })
}

await t.test('below its level, a retirement keeps the stages', async (t) => {
  const scene = new MoveScene(routineHarness({ allowsForms: false, level: 15 }), 'site').withShop()
  t.equal(
    scene.part(scene.service('shop', { status: 'removed' }), { 'shop/a': null }),
    'STAGES_REQUIRED',
  )
})

await t.test('the id of each part names all parts, and no other id does', async (t) => {
  const all = partIds('0123456789abcdef', 17)
  t.strictSame(
    all.map(partOf),
    all.map((_, at) => ({ number: at + 1, all })),
  )
  t.equal(new Set(all.map((id) => id.slice(0, 8))).size, 17, 'their short ids differ')
  t.equal(partOf(`${all[0]?.slice(0, -1) ?? ''}0`), undefined)
})
