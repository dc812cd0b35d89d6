// @integration
/** The steps and the kill switch of a flag (feature level 19). */
import t from 'tap'
import { limits, withShare } from '../../../src/core/approval/index.js'
import type { Json, JsonObject } from '../../../src/core/signing/index.js'
import { customers, onOff, share } from '../../domain/flags/examples.js'
import { redact } from '../../support/state-machine/redaction-stories.js'
import { hour } from '../../support/state-machine/harness.js'
import {
  routineHarness,
  RoutineScene,
  twoStages,
  usualRule,
} from '../../support/state-machine/routine-scene.js'
import {
  allowSteps,
  flag,
  flagOf,
  kill,
  stepStories,
  withSwitches,
} from '../../support/state-machine/step-stories.js'

const sceneAt = (level: number): RoutineScene => new RoutineScene(routineHarness({ level }), 'shop')

for (const [title, expected, play] of stepStories)
  await t.test(title, async (t) => t.strictSame(play(sceneAt(19)), expected))

await t.test(
  'a share goes into the last general rule of its variant, else its last rule, else a new one',
  async (t) => {
    const some = (percent: number): JsonObject => ({ ...customers('acme'), percent })
    const cases: readonly (readonly [Json, Json | undefined])[] = [
      [true, onOff(share(7))],
      [onOff(share(0), share(1), some(2)), onOff(share(0), share(7), some(2))],
      [
        [some(1), some(2), share(3, 'off')],
        [some(1), some(7), share(3, 'off')],
      ],
      [
        [{ ...share(1), match: [] }, some(2)],
        [{ ...share(7), match: [] }, some(2)],
      ],
      [[customers('acme')], [customers('acme'), share(7)]],
      [{ variants: { off: false }, otherwise: 'off' }, undefined],
      ['on', undefined],
    ]
    for (const [base, expected] of cases) t.strictSame(withShare(base, 'on', 7), expected)
  },
)

await t.test(
  'steps need the level and a choice of their own, and earlier levels end no switch',
  async (t) => {
    const old = sceneAt(18)
    const scene = sceneAt(19)
    const steps = { path: scene.at(flag), variant: 'on', percents: [10] }
    t.equal(
      scene.allow({ choices: [[{ path: scene.at('a'), values: [1] }, steps]] }),
      'BODY_INVALID',
    )
    t.equal(allowSteps(old), 'BODY_INVALID')
    withSwitches(old)
    old.set({ [flag]: null })
    t.equal(kill(old), 'ACTIVE')
  },
)

await t.test('a refusal confirms no guess at a redacted flag', async (t) => {
  const scene = sceneAt(19)
  const created = withSwitches(scene)
  kill(scene)
  scene.after(4 * hour)
  t.equal(redact(scene, created), 'ACTIVE')
  for (const guess of ['acme', 'globex']) {
    const set = { [scene.at(flag)]: flagOf(guess, 50) }
    t.match(scene.harness.propose({ by: 'dev', standing: scene.name, set }).result, {
      refusal: { message: /has no step that all readers/ },
    })
  }
})

await t.test('the search for the base is limited', async (t) => {
  for (const [more, expected] of [
    [0, 'ACTIVE'],
    [1, 'NOT_COVERED'],
  ] as const) {
    const scene = sceneAt(19)
    withSwitches(scene)
    for (let count = 0; count < limits.choicesUnderStepMax + more; count++) kill(scene)
    t.equal(scene.use({ [flag]: flagOf('acme', 50) }), expected)
  }
})

await t.test('replicas owe no report of a creation that a step has overwritten', async (t) => {
  const scene = sceneAt(19)
  const created = withSwitches(scene, { stages: twoStages })
  const { reads } = scene.harness.machine
  t.equal(reads.delivered(created)?.overwritten, undefined)
  t.equal(scene.use({ [flag]: flagOf('acme', 50) }), 'ACTIVE')
  const path = scene.at(flag)
  t.strictSame(reads.delivered(created)?.overwritten, { [path]: reads.get(path)?.modRevision })
})

await t.test('a step with stages waits for the creation of its flag', async (t) => {
  const scene = sceneAt(19)
  scene.rules(usualRule({ stages: twoStages }))
  allowSteps(scene, flag, { stages: 'required' })
  scene.set({ [flag]: flagOf('acme', 10) }, { stages: twoStages })
  const step = (): string => scene.use({ [flag]: flagOf('acme', 50) }, { stages: twoStages })
  t.equal(step(), 'OVERLAPS_BAKE')
  scene.after(2 * hour)
  t.equal(step(), 'ACTIVE')
})
