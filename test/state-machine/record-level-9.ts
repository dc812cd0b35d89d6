/**
 * Records the log of a cluster that was founded at feature level 9 and whose people set log time back, in
 * test/fixtures/logs/level-9.ndjson. Recorded anew only by hand, while level 9 has not been released; the format is
 * that of record-level-1.ts:
 *
 *   npm run build && node dist/test/state-machine/record-level-9.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { aheadHarness, clockStory } from '../support/state-machine/clock-jumps.js'
import { textOfLog } from './record-level-1.js'

export function recordLevelNine(): string {
  const harness = aheadHarness()
  clockStory(harness)
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/level-9.ndjson', recordLevelNine())
