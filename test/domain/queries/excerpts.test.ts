import assert from 'node:assert/strict'
import fc from 'fast-check'
import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import { restoreMachine, type Machine } from '../../../src/domain/queries/index.js'
import { casesOf } from '../../support/property-seed.js'
import { play, scripts } from '../../support/state-machine/rollout-stories.js'
import { stagedHarness } from '../../support/state-machine/staged-changes.js'

function listsOf({ reads }: Machine): unknown {
  return {
    outlines: reads.changes({ limit: 100 }).map(({ changeId }) => reads.outline(changeId)),
    timeline: atOnce(reads.timeline({ from: 0, to: Infinity, limit: 200, examinedMax: 2000 })),
  }
}

await t.test(
  'after every entry, cached lists equal those of a node that has just started',
  async (t) => {
    const property = fc.property(scripts, (script) => {
      const harness = stagedHarness()
      play(harness, script, () => {
        const started = restoreMachine(harness.genesis, harness.clusterId, harness.records)
        assert.deepEqual(listsOf(harness.machine), listsOf(started))
      })
    })
    t.doesNotThrow(() => fc.assert(property, { numRuns: casesOf(9) }))
  },
)
