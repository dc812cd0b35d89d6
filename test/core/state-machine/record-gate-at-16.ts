/**
 * Records test/fixtures/logs/gate-at-16.ndjson: access as an effect, lapses by path and dependent changes. The format
 * and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-gate-at-16.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { Scene } from '../../support/state-machine/authority-stories.js'
import { gateHarness, gateStories } from '../../support/state-machine/gate-stories.js'
import { textOfLog } from './record-level-1.js'

export function recordGate(): string {
  const harness = gateHarness(16)
  for (const [at, [, , , play]] of gateStories.entries()) play(new Scene(harness, `story${at}`))
  harness.certify()
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/gate-at-16.ndjson', recordGate())
