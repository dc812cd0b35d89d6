/**
 * Records test/fixtures/logs/routine-at-16.ndjson: standing approvals and temporary changes. The format and the rules of
 * recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-routine-at-16.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { routineHarness, RoutineScene } from '../../support/state-machine/routine-scene.js'
import { standingStories } from '../../support/state-machine/standing-stories.js'
import { temporaryStories } from '../../support/state-machine/temporary-stories.js'
import { textOfLog } from './record-level-1.js'

export function recordRoutine(): string {
  const harness = routineHarness()
  for (const [at, [, , play]] of [...temporaryStories, ...standingStories].entries()) {
    play(new RoutineScene(harness, `story${at}`))
  }
  harness.certify()
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/routine-at-16.ndjson', recordRoutine())
