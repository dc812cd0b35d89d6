/**
 * Records test/fixtures/logs/level-17.ndjson: a cluster that is raised from level 16 with a suspended standing approval,
 * and then all stories about switches. The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-level-17.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { approved } from '../../support/state-machine/required-rollouts.js'
import { routineHarness, RoutineScene } from '../../support/state-machine/routine-scene.js'
import { switchStories } from '../../support/state-machine/switch-stories.js'
import { textOfLog } from './record-level-1.js'

export function recordLevelSeventeen(): string {
  const harness = routineHarness()
  const old = new RoutineScene(harness, 'old')
  old.allow()
  old.rollBack(old.set({ a: 50 }))
  approved(harness, { set: { '/sys/cluster/featureLevel': 17 } })
  old.use({ a: 0 })
  for (const [at, [, , play]] of switchStories.entries())
    play(new RoutineScene(harness, `story${at}`))
  harness.certify()
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/level-17.ndjson', recordLevelSeventeen())
