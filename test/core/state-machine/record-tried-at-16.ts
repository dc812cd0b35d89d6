/**
 * Records test/fixtures/logs/tried-at-16.ndjson: the trials of services. The format and the rules of recording are those
 * of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-tried-at-16.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { routineHarness } from '../../support/state-machine/routine-scene.js'
import { TrialScene, trialStories } from '../../support/state-machine/trial-stories.js'
import { textOfLog } from './record-level-1.js'

export function recordTried(): string {
  const harness = routineHarness()
  for (const [at, [, , play]] of trialStories.entries()) {
    play(new TrialScene(harness, `story${at}`).withServices())
  }
  harness.certify()
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/tried-at-16.ndjson', recordTried())
