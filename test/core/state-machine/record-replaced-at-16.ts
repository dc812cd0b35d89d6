/**
 * Records test/fixtures/logs/replaced-at-16.ndjson: a rollout is replaced, and so is its replacement. The format and the
 * rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-replaced-at-16.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { approvedBy, approversOnCall, replacing } from '../../support/state-machine/replacements.js'
import {
  approvers,
  stagedHarness,
  startRollout,
} from '../../support/state-machine/staged-changes.js'
import { textOfLog } from './record-level-1.js'

export function recordReplaced(): string {
  const harness = stagedHarness(16)
  const values = (n: number) => ({ '/prod/a': n, '/prod/b': null, '/prod/c': n })
  const rollout = startRollout(harness, values(2))
  harness.propose(replacing(harness, rollout))
  const first = approvedBy(harness, replacing(harness, rollout, values(3)), approversOnCall)
  harness.tick()
  const second = approvedBy(harness, replacing(harness, first, values(4)), approvers)
  harness.askRollback('erin', first)
  harness.tick()
  harness.askRollback('erin', second)
  harness.apply(harness.checkpointCommand())
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/replaced-at-16.ndjson', recordReplaced())
