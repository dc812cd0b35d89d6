/**
 * Records test/fixtures/logs/whole-at-16.ndjson: one cluster is raised to level 16, and then needs each feature of that
 * level. The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-whole-at-16.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { chapters } from '../../support/state-machine/level-16-chapters.js'
import { approved } from '../../support/state-machine/required-rollouts.js'
import { routineHarness } from '../../support/state-machine/routine-scene.js'
import { TrialScene } from '../../support/state-machine/trial-stories.js'
import { textOfLog } from './record-level-1.js'

export function recordWhole(): string {
  const harness = routineHarness({ allowsForms: false, level: 15 })
  approved(harness, { set: { '/sys/cluster/featureLevel': 16 } })
  for (const [at, play] of chapters.entries()) play(new TrialScene(harness, `part${at}`), harness)
  harness.certify()
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/whole-at-16.ndjson', recordWhole())
