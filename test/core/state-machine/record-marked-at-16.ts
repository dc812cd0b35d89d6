/**
 * Records test/fixtures/logs/marked-at-16.ndjson: marks of a layout while a rollback is open, and afterwards. The format
 * and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-marked-at-16.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { hour } from '../../support/state-machine/harness.js'
import { proposeLayout, withOpenRollback } from '../../support/state-machine/mark-stories.js'
import { textOfLog } from './record-level-1.js'

export function recordMarked(): string {
  const harness = withOpenRollback()
  proposeLayout(harness, { bare: ['/geo/land'] })
  proposeLayout(harness, { bare: ['/geo/land', '/geo/land/=off'] })
  harness.tick(hour)
  proposeLayout(harness, { bare: ['/geo/land'] })
  harness.apply(harness.checkpointCommand())
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/marked-at-16.ndjson', recordMarked())
