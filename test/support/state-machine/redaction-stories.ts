/** Stories about private clusters and redactions (feature level 18), with how each ends. */
import { pathOfChange, privacy } from '../../../src/core/approval/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { outcome, type ProposeFields } from './harness.js'
import { approved, undoing } from './required-rollouts.js'
import { twoStages, type RoutineScene, type RoutineStory } from './routine-scene.js'

export const redactionOf = (changeId: string): Omit<ProposeFields, 'by'> => ({
  kind: 'policy',
  set: {
    [`/sys/readers/redacted-${changeId}`]: {
      paths: [pathOfChange(changeId)],
      people: ['dave'],
      groups: [],
    },
  },
})

/** Returns the state of the redaction after two approvals, or the code of its refusal. */
export function redact(
  { harness }: RoutineScene,
  changeId: string,
  fields: Partial<ProposeFields> = {},
): string {
  const proposed = harness.propose({ by: 'alice', ...redactionOf(changeId), ...fields })
  if (outcome(proposed) !== 'OPEN') return outcome(proposed)
  for (const by of ['bob', 'carol']) harness.approve(by, proposed.changeId)
  return harness.state(proposed.changeId)
}

/** The fields of a change that writes these paths again as they are. */
export function rewriteOf(
  { harness }: RoutineScene,
  paths: readonly string[],
): Omit<ProposeFields, 'by'> {
  const sorted = paths.toSorted()
  const asserts = sorted.flatMap((path) =>
    harness.value(path) === undefined ? { path, modRevision: 0 } : [],
  )
  return {
    set: Object.fromEntries(sorted.map((path) => [path, harness.value(path) ?? null])),
    rollback: { plan: 'none' },
    ...(asserts.length > 0 && { asserts }),
  }
}

const rewrite = (scene: RoutineScene, ...names: readonly string[]): string =>
  approved(
    scene.harness,
    rewriteOf(
      scene,
      names.map((name) => scene.at(name)),
    ),
  )

const final = { rollback: { plan: 'none' } } as const

export const redactionStories: readonly RoutineStory[] = [
  [
    'a change is redacted only once its values in use are written again',
    ['SPLITS_CHANGE', 'ACTIVE'],
    (scene) => {
      const pasted = scene.set({ a: 'secret', b: 2 })
      scene.set({ a: 3 }, final)
      const before = redact(scene, pasted)
      rewrite(scene, 'b')
      return [before, redact(scene, pasted)]
    },
  ],
  [
    'a redaction can be proposed with its rewrite, and then waits for it',
    ['APPROVED', 'ACTIVE'],
    (scene) => {
      const { harness } = scene
      const pasted = scene.set({ a: 2 })
      const { changeId } = harness.propose({ by: 'alice', ...rewriteOf(scene, [scene.at('a')]) })
      const id = approved(harness, { ...redactionOf(pasted), dependsOn: [changeId] })
      const before = harness.state(id)
      for (const by of ['bob', 'carol']) harness.approve(by, changeId)
      return [before, harness.state(id)]
    },
  ],
  [
    'another change that it depends on does not let it hide a value in use',
    'SPLITS_CHANGE',
    (scene) => {
      const { harness } = scene
      const pasted = scene.set({ a: 2 })
      const { changeId } = harness.propose({ by: 'alice', set: scene.under({ b: 2 }) })
      const id = approved(harness, { ...redactionOf(pasted), dependsOn: [changeId] })
      for (const by of ['bob', 'carol']) harness.approve(by, changeId)
      return scene.standing(id)
    },
  ],
  [
    'a value that a stage or a rollback may still need is not hidden',
    ['SPLITS_CHANGE', 'SPLITS_CHANGE'],
    (scene) => {
      const first = scene.set({ a: 'secret' })
      const second = scene.set({ b: 'secret' })
      scene.set({ a: 3 })
      scene.set({ b: 3 }, { stages: twoStages })
      return [redact(scene, first), redact(scene, second)]
    },
  ],
  [
    'its deletions are written again, by an author who asserts that the path is missing',
    ['SPLITS_CHANGE', 'NOTHING_TO_DELETE', 'NOTHING_TO_DELETE', 'ACTIVE'],
    (scene) => {
      const { harness } = scene
      const pasted = scene.set({ b: null })
      const never = outcome(
        harness.propose({ by: 'alice', ...rewriteOf(scene, [scene.at('never')]) }),
      )
      const before = [redact(scene, pasted), scene.propose({ b: null }), never]
      rewrite(scene, 'b')
      return [...before, redact(scene, pasted)]
    },
  ],
  [
    'an open change, a change of rules and a change that does not exist yet are not hidden',
    ['TRANSITION_NOT_ALLOWED', 'TRANSITION_NOT_ALLOWED', 'UNKNOWN_CHANGE', 'ACTIVE'],
    (scene) => {
      const { harness } = scene
      const { changeId } = harness.propose({ by: 'alice', set: scene.under({ a: 'secret' }) })
      scene.allow()
      const refused = [changeId, scene.last, 'f'.repeat(32)].map((id) => redact(scene, id))
      harness.withdraw('alice', changeId)
      return [...refused, redact(scene, changeId)]
    },
  ],
  [
    'only an auditor can propose the rollback to a redacted value, so nobody can test a guess',
    ['NOT_A_READER', 'NOT_A_READER', 'OPEN'],
    (scene) => {
      const { harness } = scene
      const pasted = scene.set({ a: 'secret' })
      const replacing = scene.set({ a: 3 }, final)
      redact(scene, pasted)
      const guess = (by: string, a: Json): string =>
        outcome(harness.propose({ ...undoing(harness, replacing, scene.under({ a })), by }))
      return [guess('alice', 'secret'), guess('alice', 'wrong'), guess('dave', 'secret')]
    },
  ],
  [
    'a rollback over a switch does not bring a redacted value back',
    ['ACTIVE', 'NO_GRANT', 3],
    (scene) => {
      const pasted = scene.set({ a: 7 })
      const replacing = scene.set({ a: 3 })
      scene.allow()
      scene.use({ a: 3 })
      return [redact(scene, pasted), scene.rollBack(replacing), scene.value('a')]
    },
  ],
  [
    'in a private cluster, every person goes on proposing and approving',
    ['ACTIVE', 2],
    (scene) => {
      const id = approved(scene.harness, {
        kind: 'policy',
        set: { [privacy.path]: privacy.document },
      })
      scene.set({ a: 2 })
      return [scene.harness.state(id), scene.value('a')]
    },
  ],
]
