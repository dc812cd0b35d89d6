/**
 * Records test/fixtures/logs/layers-at-19.ndjson: all stories about undoing a change beneath switches and temporary
 * changes. The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-layers-at-19.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { layerStories } from '../../support/state-machine/layer-stories.js'
import { routineHarness, RoutineScene } from '../../support/state-machine/routine-scene.js'
import { textOfLog } from './record-level-1.js'

export function recordLayers(): string {
  const harness = routineHarness({ level: 19 })
  for (const [at, { play }] of layerStories.entries()) play(new RoutineScene(harness, `story${at}`))
  harness.certify()
  return textOfLog(harness)
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  writeFileSync('test/fixtures/logs/layers-at-19.ndjson', recordLayers())
