/**
 * Records test/fixtures/logs/level-4.ndjson, a log of a cluster that was founded at feature level 4: with
 * risk reports that count, a bake, services, and a plan for the way back that nothing follows from yet.
 * Recorded anew only by hand, while level 4 has not been released; the format is that of record-level-1.ts:
 *
 *   npm run build && node dist/test/state-machine/record-level-4.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { founders, quorum, story } from '../support/state-machine/audit-harness.js'
import { textOfLog } from './record-level-1.js'
import { World, json, minute, person, policy, rule } from '../support/state-machine/harness.js'

const humans = ['alice', 'bob', 'carol', 'dave', 'erin']
const line = (count: number) => ({ need: [{ count, group: 'operators' }] })

export function recordLevelFour(): string {
  const world = new World({
    humans,
    people: [
      ...humans.map((name) => person(name)),
      person('analyser-1', { kind: 'service' }),
      person('analyser-2', { kind: 'service' }),
    ],
    policies: [
      {
        name: 'watched',
        document: policy(
          rule('watched', ['/watched/**'], {
            risk: { medium: line(3), high: line(4) },
            bake: { for: '10m' },
            rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
          }),
        ),
      },
    ],
    genesis: { featureLevel: 4, nodes: founders },
  })
  story(world)
  reports(world)
  baked(world)
  return textOfLog(world)
}

/** A tier that sets the number, one that is raised later, one that must not be lowered, and none at all. */
function reports(world: World): void {
  const low = world.propose({ by: 'alice', set: { '/watched/low': 1 } })
  world.report('analyser-1', low.changeId, 'low')
  for (const by of quorum) world.approve(by, low.changeId)
  const raised = world.propose({ by: 'alice', set: { '/watched/raised': 1 } })
  world.report('analyser-1', raised.changeId, 'low')
  world.approve('bob', raised.changeId)
  world.report('analyser-2', raised.changeId, 'medium')
  world.report('analyser-1', raised.changeId, 'low')
  for (const by of [...quorum, 'dave']) world.approve(by, raised.changeId)
  const silent = world.propose({ by: 'alice', set: { '/watched/silent': 1 } })
  for (const by of [...quorum, 'dave', 'erin']) world.approve(by, silent.changeId)
  world.tick(minute)
  world.tick(2 * minute)
}

/** What a later level answers with a grant, a message and a kind of change. */
function baked(world: World): void {
  const service = { name: 'shop', reads: ['/watched/**'], oneWay: ['/watched/schema'], calls: [] }
  world.carry({ by: 'alice', set: { '/sys/services/shop': json(service) }, kind: 'policy' }, quorum)
  const change = world.propose({
    by: 'alice',
    set: { '/watched/low': 2, '/watched/schema': 7 },
    rollback: { plan: 'inverse', until: '5m' },
  })
  world.report('analyser-1', change.changeId, 'low')
  for (const by of quorum) world.approve(by, change.changeId)
  world.tick(20 * minute)
  const { changeId, contentDigest } = change
  const target = { changeId, contentDigest }
  world.propose({ by: 'bob', set: { '/watched/low': 1 }, kind: 'rollback', target })
  world.propose({ by: 'bob', set: { '/sys/schemas/prod': {} }, kind: 'schema' })
  world.tick(20 * minute)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/level-4.ndjson', recordLevelFour())
