// @slow
/** Whatever happens, a value stands only where an approved change put it, and every machine comes to the same. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import t from 'tap'
import { LogReplay } from '../../../src/domain/queries/audit/log-replay.js'
import { restoreMachine } from '../../../src/domain/queries/machine.js'
import { verifyStrict } from '../../../src/core/signing/index.js'
import { move, Story } from '../../support/state-machine/random-story.js'
import { casesOf } from '../../support/property-seed.js'

await t.test('whatever happens, only approved values stand, and on every machine', (t) => {
  const modes = new Set<string>()
  fc.assert(
    fc.property(
      fc.array(move, { minLength: 5, maxLength: 40, size: 'max' }),
      fc.nat({ max: 20 }),
      (moves, half) => {
        const story = new Story()
        const { harness, evidence, book } = story
        const { genesis, clusterId } = harness
        for (const [at, one] of moves.entries()) {
          // In a store the records are in the order of their keys.
          if (at === half)
            story.twin = restoreMachine(genesis, clusterId, [...harness.records].sort())
          story.play(one)
        }
        const part = (digest: string) => evidence.get(digest)
        const replay = new LogReplay({ genesis, clusterId, verify: verifyStrict, part })
        for (const { bytes } of harness.leaves) assert.equal(replay.take(bytes), null)
        assert.equal(harness.machine.recomputeDigest(), harness.machine.status().stateDigest)
        for (const mode of book.modes) modes.add(mode)
      },
    ),
    { numRuns: casesOf(24) },
  )
  t.ok(modes.has('rollback') && modes.has('freeze'), [...modes].join())
  t.end()
})
