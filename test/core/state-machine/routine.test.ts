// @integration
/** Standing approvals and temporary changes (feature level 16). */
import t from 'tap'
import { limits } from '../../../src/core/approval/limits.js'
import { day, hour, json, keyOf, minute } from '../../support/state-machine/harness.js'
import {
  routineHarness,
  RoutineScene,
  usualRule,
} from '../../support/state-machine/routine-scene.js'
import { standingStories } from '../../support/state-machine/standing-stories.js'
import { temporaryStories } from '../../support/state-machine/temporary-stories.js'

for (const [title, expected, play] of [...standingStories, ...temporaryStories]) {
  await t.test(title, async (t) => {
    const harness = routineHarness()
    t.strictSame(play(new RoutineScene(harness, 'shop')), expected)
  })
}

await t.test('both need the level, and forms need a genesis that allows them', (t) => {
  const old = new RoutineScene(routineHarness({ allowsForms: false, level: 15 }), 'shop')
  t.equal(old.allow(), 'FEATURE_LEVEL')
  t.equal(old.propose({ a: 2 }, { lasts: '1h' }), 'FEATURE_LEVEL')
  const scene = new RoutineScene(routineHarness({ allowsForms: false }), 'shop')
  t.equal(scene.allowImages(), 'NOT_COVERED')
  t.end()
})

await t.test('revoking a key ends the standing approvals that needed it', (t) => {
  const scene = new RoutineScene(routineHarness(), 'shop')
  scene.allow()
  const key = { ...keyOf('bob'), status: 'revoked' }
  scene.harness.carry({ by: 'alice', set: { [`/sys/keys/${key.keyId}`]: json(key) } }, [
    'carol',
    'dave',
  ])
  t.equal(scene.use({ a: 2 }), 'SUSPENDED')
  t.end()
})

await t.test(
  'a new standing approval waits for the weakening delay, and a renewal does not',
  (t) => {
    const scene = new RoutineScene(routineHarness(), 'shop')
    scene.rules(usualRule({ weakeningDelay: '1h' }))
    t.equal(scene.allow(), 'APPROVED')
    for (const ms of [1, hour]) scene.after(ms)
    t.equal(scene.allow(), 'ACTIVE')
    t.equal(scene.allow({ perDay: 101 }), 'APPROVED')
    t.end()
  },
)

await t.test('after a restore, nothing is written on the strength of earlier changes', (t) => {
  const harness = routineHarness()
  const scene = new RoutineScene(harness, 'shop')
  scene.allow()
  scene.use({ a: 2 }, { lasts: '1h' })
  harness.restore()
  t.equal(scene.use({ a: 3 }), 'SUSPENDED')
  const ended = harness.tick(day).events.find(({ kind }) => kind === 'ended')
  t.match(ended, { kept: { paths: ['/shop/a'] } })
  t.end()
})

await t.test('extensions are limited, and the last one returns to the first value', (t) => {
  const scene = new RoutineScene(routineHarness(), 'shop')
  scene.allow()
  const extend = (): string => scene.use({ a: 2 }, { lasts: '1m' })
  t.strictSame([...new Set(Array.from({ length: limits.temporaryChoicesMax }, extend))], ['ACTIVE'])
  t.equal(extend(), 'QUOTA_EXCEEDED')
  t.equal(scene.propose({ a: 3 }, { lasts: '1m' }), 'OPEN', 'a quorum has room left')
  t.strictSame(scene.after(minute), [1, 1])
  t.equal(extend(), 'ACTIVE')
  t.end()
})

await t.test('one person has a limited number of choices that have yet to end', (t) => {
  const scene = new RoutineScene(routineHarness(), 'shop')
  scene.allow({ perDay: 1000 })
  const hide = (): string => [scene.use({ a: 2 }, { lasts: '1d' }), scene.use({ a: 1 })].join()
  t.strictSame(
    [...new Set(Array.from({ length: limits.temporaryChoicesMax }, hide))],
    ['ACTIVE,ACTIVE'],
  )
  t.equal(hide(), 'QUOTA_EXCEEDED,ACTIVE')
  t.end()
})
