/**
 * Records test/fixtures/logs/level-9.ndjson: a cluster created at feature level 9 whose people set log time back. The
 * format and the rules are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-level-9.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { aheadHarness, clockStory } from '../../support/state-machine/clock-jumps.js'
import { textOfLog } from './record-level-1.js'

export function recordLevelNine(): string {
  const harness = aheadHarness()
  clockStory(harness)
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/level-9.ndjson', recordLevelNine())
