/**
 * Records two logs in test/fixtures/logs/, of clusters created at feature level 7. In level-7.ndjson changes roll out
 * in stages and are paused, held, rolled back and overwritten. In healed-at-7.ndjson detectors isolate nodes and
 * replace one. The format and the rules are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-level-7.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { story } from '../../support/state-machine/audit-harness.js'
import { emergency } from '../../support/state-machine/emergencies.js'
import { autopilot, HealingHarness, quorum } from '../../support/state-machine/healing-harness.js'
import { textOfLog } from './record-level-1.js'
import {
  approvers,
  startRollout,
  plan,
  stagedHarness,
} from '../../support/state-machine/staged-changes.js'
import { metricOf } from '../../support/state-machine/watched-changes.js'
import { day, hour, json, minute, second } from '../../support/state-machine/harness.js'

export function recordLevelSeven(): string {
  const harness = stagedHarness(7)
  story(harness)
  harness.tick(hour)
  const metrics = { '/sys/signals/errors': metricOf(['metrics', 'probe']) }
  harness.carry({ by: 'alice', set: metrics, kind: 'policy' }, approvers)

  const whole = startRollout(harness)
  harness.tick(second)
  harness.steer('pause', 'dave', whole)
  harness.tick(6 * minute)
  harness.steer('resume', 'erin', whole)
  harness.steer('resume', 'erin', whole)
  for (const time of [minute, 6 * minute, 11 * minute, 21 * minute]) harness.tick(time)

  const blamed = startRollout(harness, { '/prod/a': 3, '/prod/b': null })
  harness.tick(second)
  harness.detect('detector-1', blamed)
  harness.tick(minute)
  const both = { sources: ['metrics', 'probe'] }
  for (const by of ['detector-2', 'detector-3']) harness.detect(by, blamed, both)

  const asked = startRollout(harness, { '/prod/c': 1 })
  harness.askRollback('dave', asked)
  startRollout(harness, { '/prod/a': 5 })
  harness.carry(emergency({ '/prod/a': 6 }, 'dave'), ['erin'])
  const waits = startRollout(harness, { '/prod/d': 1 }, [{ share: 100, bake: '5m' }])
  harness.propose({ by: 'alice', set: { '/prod/after': 1 }, dependsOn: [waits] })
  harness.propose({ by: 'alice', set: { '/prod/odd': 1 }, stages: plan.slice(0, 1) })
  harness.tick(minute)
  harness.tick(day)
  return textOfLog(harness)
}

export function recordHealed(): string {
  const harness = new HealingHarness({ level: 7 })
  const slow = { symptoms: ['slow-disk'], away: [] }
  harness.agree('isolate', 'node-3', slow)
  harness.say('node-1', 'isolate', 'node-2', slow)
  harness.agree('release', 'node-3')
  harness.agree('review', 'node-3', { symptoms: ['slow-disk'], outcome: 'failed' })
  harness.tick(hour)
  harness.agree('isolate', 'node-3')
  harness.tick(second)
  harness.tick(10 * minute)
  harness.agree('replace', 'node-3')
  harness.tick(minute)
  harness.setAutopilot({ ...autopilot, standby: ['standby-2'] })
  const apart = { node: 'node-2', symptoms: ['slow-link'], reason: 'a new switch' }
  harness.carry({ by: 'alice', set: { '/sys/cluster/isolated': json([apart]) } }, quorum)
  harness.tick(minute)
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) {
  writeFileSync('test/fixtures/logs/level-7.ndjson', recordLevelSeven())
  writeFileSync('test/fixtures/logs/healed-at-7.ndjson', recordHealed())
}
