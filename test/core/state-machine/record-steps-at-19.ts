/**
 * Records test/fixtures/logs/steps-at-19.ndjson: a cluster that is raised from level 18 with the kill switch of a deleted
 * flag, and then all stories about steps. The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-steps-at-19.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { approved } from '../../support/state-machine/required-rollouts.js'
import { routineHarness, RoutineScene } from '../../support/state-machine/routine-scene.js'
import { flag, kill, stepStories, withSwitches } from '../../support/state-machine/step-stories.js'
import { textOfLog } from './record-level-1.js'

export function recordSteps(): string {
  const harness = routineHarness({ level: 18 })
  const old = new RoutineScene(harness, 'old')
  withSwitches(old)
  old.set({ [flag]: null })
  approved(harness, { set: { '/sys/cluster/featureLevel': 19 } })
  kill(old)
  for (const [at, [, , play]] of stepStories.entries())
    play(new RoutineScene(harness, `story${at}`))
  harness.certify()
  return textOfLog(harness)
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  writeFileSync('test/fixtures/logs/steps-at-19.ndjson', recordSteps())
