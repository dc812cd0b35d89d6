/**
 * Records test/fixtures/logs/claimed-at-16.ndjson: what an author claims or chooses decides nothing. The format and the
 * rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-claimed-at-16.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { minute } from '../../support/state-machine/harness.js'
import { approvedBy } from '../../support/state-machine/replacements.js'
import { undoing } from '../../support/state-machine/required-rollouts.js'
import { approvers, plan, stagedHarness } from '../../support/state-machine/staged-changes.js'
import { textOfLog } from './record-level-1.js'

export function recordClaimed(): string {
  const harness = stagedHarness(16)
  const inFiveMinutes = () => ({ schedule: { notBefore: harness.now + 5 * minute } })
  const staged = { by: 'alice', set: { '/prod/a': 2 }, stages: plan, ...inFiveMinutes() }
  const rollout = approvedBy(harness, staged, approvers)
  harness.tick(5 * minute)
  approvedBy(
    harness,
    { ...undoing(harness, rollout, { '/prod/a': 1 }), ...inFiveMinutes() },
    approvers,
  )
  harness.tick(5 * minute)
  const provenance = { model: 'example', promptDigest: 'none', tool: 'test' }
  for (const by of ['agent', 'bob'])
    harness.apply(harness.proposeCommand({ by, sponsor: 'carol', provenance }))
  harness.apply(harness.checkpointCommand())
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/claimed-at-16.ndjson', recordClaimed())
