/**
 * Records test/fixtures/logs/level-16.ndjson: a cluster that is raised from level 15 with a split change, and then all
 * stories about readers. The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-level-16.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { authorityHarness, Scene } from '../../support/state-machine/authority-stories.js'
import {
  readerStories,
  restrict,
  undoableRule,
} from '../../support/state-machine/reader-stories.js'
import { approved } from '../../support/state-machine/required-rollouts.js'
import { textOfLog } from './record-level-1.js'

export function recordLevelSixteen(): string {
  const harness = authorityHarness(15)
  const old = new Scene(harness, 'old')
  old.rules(undoableRule)
  old.set({ 'shop/port': 1, 'pay/limit': 2 })
  restrict(old)
  approved(harness, { set: { '/sys/cluster/featureLevel': 16 } })
  for (const [at, { run }] of readerStories.entries()) {
    const scene = new Scene(harness, `new${at}`)
    scene.rules(undoableRule)
    run(scene)
  }
  harness.apply(harness.checkpointCommand())
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/level-16.ndjson', recordLevelSixteen())
