/**
 * Records test/fixtures/logs/standbys-at-19.ndjson: a learner that the autopilot does not list replaces a dead voter.
 * The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-standbys-at-19.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { minute } from '../../support/state-machine/harness.js'
import { HealingHarness, quorum } from '../../support/state-machine/healing-harness.js'
import { textOfLog } from './record-level-1.js'

export function recordStandbys(): string {
  const harness = new HealingHarness({ level: 18 })
  harness.agree('isolate', 'node-3')
  harness.tick(10 * minute)
  // This is refused, and the same is accepted at the next level.
  harness.say('node-1', 'replace', 'node-3', { standby: 'standby-2' })
  harness.carry({ by: 'alice', set: { '/sys/cluster/featureLevel': 19 } }, quorum)
  harness.tick(minute)
  harness.agree('replace', 'node-3', { standby: 'standby-2' })
  return textOfLog(harness)
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  writeFileSync('test/fixtures/logs/standbys-at-19.ndjson', recordStandbys())
