// @integration
/** What a node has kept from earlier checks of restrictions never alters the result of an entry. */
import fc from 'fast-check'
import t from 'tap'
import { caches } from '../../../src/base/caches.js'
import { paced } from '../../../src/base/pacing.js'
import { atOnce, type Steps } from '../../../src/base/steps.js'
import { createMachine, restoreMachine } from '../../../src/domain/queries/machine.js'
import { verifyStrict } from '../../../src/core/signing/index.js'
import type { Applied } from '../../../src/core/state-machine/index.js'
import { casesOf } from '../../support/property-seed.js'
import type { Scene } from '../../support/state-machine/authority-stories.js'
import { minute } from '../../support/state-machine/harness.js'
import { stages } from '../../support/state-machine/required-rollouts.js'
import { newScene, restriction, step } from './restricted-histories.js'

await t.test('a dry run that ends a rollout leaves nothing behind', async (t) => {
  const scene = newScene()
  const { harness } = scene
  const { changeId } = harness.propose({ by: 'alice', ...restriction(scene, 'b') })
  scene.set({ a: 1, b: 1 })
  scene.set({ b: 2 })
  scene.set({ a: 1 }, { stages })
  for (const by of ['bob', 'carol']) harness.approve(by, changeId)
  t.equal(scene.standing(changeId), 'SPLITS_CHANGE')

  harness.machine = restoreMachine(harness.genesis, harness.clusterId, harness.machine.records())
  const later = harness.majority.map((node) => ({ node, ms: harness.now + 6 * minute }))
  harness.machine.dryRun(harness.tickCommand(later), verifyStrict)
  harness.tick()
  t.equal(scene.standing(changeId), 'SPLITS_CHANGE')
})

/** Replays the log on nodes with different pasts. Returns the first answers that differ. */
function findDisagreement({ harness: { genesis, clusterId, log } }: Scene): readonly string[] {
  const plain = createMachine(genesis, clusterId)
  const steady = createMachine(genesis, clusterId)
  let busy = createMachine(genesis, clusterId)
  let previews: readonly Steps<unknown>[] = []
  for (const [at, command] of log.entries()) {
    const entry = command && { index: at + 1, term: 1, command }
    const applyTo = (machine: typeof plain): Applied =>
      entry ? machine.apply(entry, verifyStrict) : machine.skip(at + 1, 1)
    if (at % 13 === 12) busy = restoreMachine(genesis, clusterId, busy.records())
    const coming = log[at + 5]
    if (coming) {
      const preview = (): unknown => busy.dryRun(coming, verifyStrict)
      if (at % 2 === 0) preview()
      else previews = [...previews, paced(preview, 1)]
    }
    // Entries are applied between the steps of a preview.
    previews = previews.filter((steps) => steps.next().done !== true)
    const answers = [
      caches.whileOff(() => applyTo(plain)),
      atOnce(paced(() => applyTo(steady), 1)),
      applyTo(busy),
    ].map(
      ({ digest, result }) =>
        `${digest} ${result?.kind === 'refused' ? result.refusal.message : ''}`,
    )
    if (new Set(answers).size > 1) return answers
  }
  return []
}

await t.test('restarts, previews, pacing and caches alter no result', async (t) => {
  const agree = fc.property(fc.array(step, { minLength: 10, maxLength: 10 }), (steps) => {
    const scene = newScene()
    const ids: string[] = []
    for (const run of steps) {
      run(scene, ids)
      scene.harness.propose({ by: 'alice', ...restriction(scene, 'a') })
    }
    const answers = findDisagreement(scene)
    if (answers.length > 0) throw new Error(answers.join('\n'))
  })
  t.doesNotThrow(() => fc.assert(agree, { numRuns: casesOf(8) }))
})
