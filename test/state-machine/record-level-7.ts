/**
 * Records two logs of clusters that were founded at feature level 7: in test/fixtures/logs/level-7.ndjson
 * changes go out in stages, are paused, held, taken back and written over; in healed-at-7.ndjson detectors
 * isolate nodes and replace one. Recorded anew only by hand, while level 7 has not been released; the format is
 * that of record-level-1.ts:
 *
 *   npm run build && node dist/test/state-machine/record-level-7.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { story } from '../support/state-machine/audit-harness.js'
import { emergency } from '../support/state-machine/emergencies.js'
import { autopilot, HealingWorld, quorum } from '../support/state-machine/healing-harness.js'
import { textOfLog } from './record-level-1.js'
import { approvers, goingOut, plan, stagedWorld } from '../support/state-machine/staged-changes.js'
import { signalOf } from '../support/state-machine/watched-changes.js'
import { day, hour, json, minute, second } from '../support/state-machine/harness.js'

export function recordLevelSeven(): string {
  const world = stagedWorld(7)
  story(world)
  world.tick(hour)
  const signals = { '/sys/signals/errors': signalOf(['metrics', 'probe']) }
  world.carry({ by: 'alice', set: signals, kind: 'policy' }, approvers)

  const whole = goingOut(world)
  world.tick(second)
  world.steer('pause', 'dave', whole)
  world.tick(6 * minute)
  world.steer('resume', 'erin', whole)
  world.steer('resume', 'erin', whole)
  for (const time of [minute, 6 * minute, 11 * minute, 21 * minute]) world.tick(time)

  const blamed = goingOut(world, { '/prod/a': 3, '/prod/b': null })
  world.tick(second)
  world.detect('detector-1', blamed)
  world.tick(minute)
  const both = { sources: ['metrics', 'probe'] }
  for (const by of ['detector-2', 'detector-3']) world.detect(by, blamed, both)

  const asked = goingOut(world, { '/prod/c': 1 })
  world.askBack('dave', asked)
  goingOut(world, { '/prod/a': 5 })
  world.carry(emergency({ '/prod/a': 6 }, 'dave'), ['erin'])
  const waits = goingOut(world, { '/prod/d': 1 }, [{ share: 100, bake: '5m' }])
  world.propose({ by: 'alice', set: { '/prod/after': 1 }, dependsOn: [waits] })
  world.propose({ by: 'alice', set: { '/prod/odd': 1 }, stages: plan.slice(0, 1) })
  world.tick(minute)
  world.tick(day)
  return textOfLog(world)
}

export function recordHealed(): string {
  const world = new HealingWorld({ level: 7 })
  const slow = { symptoms: ['slow-disk'], away: [] }
  world.agree('isolate', 'node-3', slow)
  world.say('node-1', 'isolate', 'node-2', slow)
  world.agree('release', 'node-3')
  world.agree('review', 'node-3', { symptoms: ['slow-disk'], outcome: 'failed' })
  world.tick(hour)
  world.agree('isolate', 'node-3')
  world.tick(second)
  world.tick(10 * minute)
  world.agree('replace', 'node-3')
  world.tick(minute)
  world.setAutopilot({ ...autopilot, standby: ['standby-2'] })
  const apart = { node: 'node-2', symptoms: ['slow-link'], reason: 'a new switch' }
  world.carry({ by: 'alice', set: { '/sys/cluster/isolated': json([apart]) } }, quorum)
  world.tick(minute)
  return textOfLog(world)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) {
  writeFileSync('test/fixtures/logs/level-7.ndjson', recordLevelSeven())
  writeFileSync('test/fixtures/logs/healed-at-7.ndjson', recordHealed())
}
