/**
 * Records test/fixtures/logs/ended-at-16.ndjson: tallies that say what ended an incident, before and after the cluster
 * is raised to level 16. The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-ended-at-16.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { approved } from '../../support/state-machine/required-rollouts.js'
import { promotionHarness, tally } from '../../support/state-machine/tallies.js'
import { textOfLog } from './record-level-1.js'

export function recordEnded(): string {
  const harness = promotionHarness()
  const changeId = approved(harness, { set: { '/prod/a': 2 } })
  harness.askRollback('alice', changeId)
  const ending = { by: 'rollback', changeId, failedWith: 'change' }
  const recovered = { verdict: 'recovered', harmedAt: harness.now, ending }
  tally(harness, 1, changeId, recovered)
  approved(harness, { set: { '/sys/cluster/featureLevel': 16 } })
  for (const node of [1, 2]) tally(harness, node, changeId, recovered)
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/ended-at-16.ndjson', recordEnded())
