/**
 * Records test/fixtures/logs/level-15.ndjson: a cluster that is raised from level 14 while a change waits, and then all
 * stories about authority. The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/state-machine/record-level-15.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { rule } from '../support/state-machine/harness.js'
import { textOfLog } from './record-level-1.js'
import {
  authorityHarness,
  authorityStories,
  Scene,
} from '../support/state-machine/authority-stories.js'
import { manySettings } from '../support/state-machine/many-settings.js'
import { approved, undoable } from '../support/state-machine/required-rollouts.js'

export function recordLevelFifteen(): string {
  const harness = authorityHarness(14)
  const old = new Scene(harness, 'old')
  old.rules(rule('all', ['**']), rule('db', ['db/**']))
  old.set({ 'db.port': 1 }, { activate: 'manual' })
  approved(harness, { set: { '/sys/cluster/featureLevel': 15 } })
  for (const [at, { run }] of authorityStories.entries()) run(new Scene(harness, `new${at}`))
  const large = new Scene(harness, 'large')
  large.rules(rule('all', ['**'], undoable))
  harness.askRollback('alice', large.set(manySettings(420, 1, '')))
  harness.apply(harness.checkpointCommand())
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/level-15.ndjson', recordLevelFifteen())
