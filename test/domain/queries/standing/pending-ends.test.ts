/** What the nodes predict of pending ends is what the state machine then does. */
import t from 'tap'
import { atOnce } from '../../../../src/base/steps.js'
import { pendingEndsMax } from '../../../../src/domain/queries/standing/pending-ends.js'
import type { Json } from '../../../../src/core/signing/index.js'
import { day } from '../../../support/state-machine/harness.js'
import { RoutineScene, routineHarness } from '../../../support/state-machine/routine-scene.js'

const stories: readonly (readonly [string, (scene: RoutineScene) => unknown, ends: number])[] = [
  ['nothing is temporary', (s) => s.set({ a: 2 }), 0],
  ['a new path and a deletion', (s) => s.set({ a: null, c: 2 }, { lasts: '1h' }), 1],
  [
    'the later one ends first',
    (s) => [s.set({ a: 2 }, { lasts: '2h' }), s.set({ b: 2 }, { lasts: '1h' })],
    2,
  ],
  [
    'a short one on a long one',
    (s) => ['2h', '1h'].map((lasts) => s.set({ a: lasts }, { lasts })),
    2,
  ],
  [
    'a long one on a short one',
    (s) => ['1h', '2h'].map((lasts) => s.set({ a: lasts }, { lasts })),
    1,
  ],
  [
    'a newer schema keeps it',
    (s) => [
      s.set({ a: 5 }, { lasts: '1h' }),
      s.document('schemas', { paths: [s.at('a')], schema: { minimum: 3 } }, { kind: 'schema' }),
    ],
    0,
  ],
  ['an extension', (s) => ['3h', '2h'].map((lasts) => s.set({ a: 2 }, { lasts })), 1],
  ['a part is overwritten', (s) => [s.set({ a: 2, b: 2 }, { lasts: '1h' }), s.set({ b: 3 })], 1],
  [
    'a rollback brings it back',
    (s) => [s.set({ a: 2 }, { lasts: '1h' }), s.rollBack(s.set({ a: 3 }))],
    1,
  ],
  ['an emergency beneath it', (s) => [s.emergency({ a: 2 }), s.set({ a: 3 }, { lasts: '2m' })], 2],
  ['an emergency over it', (s) => [s.set({ a: 3 }, { lasts: '1h' }), s.emergency({ a: 2 })], 1],
  [
    'the change beneath a choice is rolled back',
    (s) => {
      s.allow({ lasts: '1h' })
      const beneath = s.set({ a: 2, b: 2 })
      return [s.use({ a: 3 }, { lasts: '1h' }), s.rollBack(beneath)]
    },
    1,
  ],
  [
    'more ends than are tried singly',
    (s) =>
      [9, 8, 7, 6, 5, 4, 3, 2].map((n) => s.set({ [n % 2 ? 'a' : 'b']: n }, { lasts: `${n}h` })),
    pendingEndsMax,
  ],
]

for (const [title, play, count] of stories) {
  await t.test(title, async (t) => {
    const scene = new RoutineScene(routineHarness({ level: 17 }), 'shop')
    const { harness } = scene
    const { reads } = harness.machine
    const values = (): Record<string, Json> =>
      Object.fromEntries(['a', 'b', 'c'].map((name) => [scene.at(name), scene.value(name)]))
    play(scene)
    harness.tick()
    const ends = atOnce(reads.pendingEnds(() => true))
    t.equal(ends.length, count)
    t.same(atOnce(reads.pendingEnds(() => false)), [])
    const predicted = values()
    for (const { until = harness.now + 9 * day, returns } of ends) {
      for (const { path, revision } of returns) {
        const [write] = reads.history(path, { before: revision + 1, limit: 1 })
        predicted[path] = write?.content.kind === 'value' ? write.content.value : null
      }
      scene.after(until - harness.now)
      t.same(values(), predicted)
    }
    scene.after(9 * day)
    t.same(values(), predicted, 'and nothing else returns')
  })
}
