/** Stories in which Dave guesses that a value which he may not read is 37. Each returns what he is told. */
import type { Json } from '../../../src/core/signing/index.js'
import type { Scene } from './authority-stories.js'
import { hour, outcome, rule } from './harness.js'
import { undoableRule } from './reader-stories.js'
import { approvers, undoing } from './required-rollouts.js'

interface Story {
  readonly name: string
  readonly run: (scene: Scene, secret: number) => Json
  /** The answer from level 16 on, whatever the secret. */
  readonly ends: Json
}

export const guess = 37

export const hideVault = (scene: Scene): string => scene.readers('vault/**', 'alice', ...approvers)

/** Dave proposes, and the others approve. */
function approvedOfDave(scene: Scene, set: Readonly<Record<string, Json>>): string {
  const { changeId } = scene.harness.propose({ by: 'dave', set, activate: 'manual' })
  for (const by of approvers) scene.harness.approve(by, changeId)
  return changeId
}

export const guessingStories: readonly Story[] = [
  {
    name: 'a proposed rollback, even of his own change',
    run(scene, secret) {
      const { harness } = scene
      hideVault(scene)
      scene.set({ 'vault/pin': secret })
      const own = approvedOfDave(scene, scene.under({ 'vault/pin': 1 }))
      const written = outcome(harness.activate('dave', own))
      const fields = { ...undoing(harness, own, {}), by: 'dave' }
      return [written, scene.propose({ 'vault/pin': guess }, fields)]
    },
    ends: ['ACTIVE', 'NOT_A_READER'],
  },
  {
    name: 'a message that names the digest of the guessed content',
    run(scene, secret) {
      const { harness } = scene
      hideVault(scene)
      const { changeId } = harness.propose({
        by: 'alice',
        set: scene.under({ 'vault/pin': secret }),
      })
      const named = secret === guess ? {} : { contentDigest: '1'.repeat(64) }
      return [
        harness.approve('dave', changeId, named),
        harness.withdraw('dave', changeId, named),
        harness.activate('dave', changeId, named),
      ].map(outcome)
    },
    ends: ['NOT_A_READER', 'NOT_A_READER', 'NOT_A_READER'],
  },
  {
    name: 'a schema that he proposed before the restriction',
    run(scene, secret) {
      const schema = { paths: [scene.at('vault/**')], schema: { maximum: guess } }
      const waiting = approvedOfDave(scene, { [`/sys/schemas/${scene.name}`]: schema })
      hideVault(scene)
      scene.set({ 'vault/pin': secret })
      return outcome(scene.harness.activate('dave', waiting))
    },
    ends: 'NOT_A_READER',
  },
  {
    name: 'a promotion that he proposed before the restriction',
    run(scene, secret) {
      const promote = { from: scene.at('vault/'), to: scene.at('live/'), stood: '1h' }
      scene.rules(undoableRule, rule('live', ['live/**'], { promote }))
      scene.set({ 'vault/pin': guess })
      const waiting = approvedOfDave(scene, scene.under({ 'live/pin': guess }))
      hideVault(scene)
      scene.set({ 'vault/pin': secret })
      scene.harness.tick(2 * hour)
      return outcome(scene.harness.activate('dave', waiting))
    },
    ends: 'NOT_PROMOTED',
  },
  {
    name: 'the rules that a name in the old mapping reaches',
    run(scene, secret) {
      hideVault(scene)
      scene.set({ 'vault/db': secret === guess ? { root: 1 } : { guest: 1 } })
      const own = approvedOfDave(scene, scene.under({ 'vault/own': { guest: 1 } }))
      scene.harness.activate('dave', own)
      const forInterns = { propose: { groups: ['interns'] } }
      scene.rules(undoableRule, rule('root', ['vault/db/root', 'vault/own/root'], forInterns))
      return ['vault/db', 'vault/own'].map((path) => scene.propose({ [path]: 1 }, { by: 'dave' }))
    },
    ends: ['AUTHOR_NOT_ALLOWED', 'OPEN'],
  },
]
