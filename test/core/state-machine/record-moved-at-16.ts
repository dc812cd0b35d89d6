/**
 * Records test/fixtures/logs/moved-at-16.ndjson: retiring and renaming services. The format and the rules of recording are those
 * of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-moved-at-16.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { routineHarness } from '../../support/state-machine/routine-scene.js'
import { MoveScene, moveStories } from '../../support/state-machine/move-stories.js'
import { textOfLog } from './record-level-1.js'

export function recordMoved(): string {
  const harness = routineHarness()
  for (const [at, [, , play]] of moveStories.entries()) {
    play(new MoveScene(harness, `story${at}`))
  }
  harness.certify()
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/moved-at-16.ndjson', recordMoved())
