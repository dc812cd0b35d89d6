/**
 * Records test/fixtures/logs/level-5.ndjson, a log of a cluster that was founded at feature level 5: with ways
 * back that are used, refused and proposed, schemas that refuse values, and signals. Recorded anew only by
 * hand, while level 5 has not been released; the format is that of record-level-1.ts:
 *
 *   npm run build && node dist/test/state-machine/record-level-5.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { founders, quorum, story } from '../support/state-machine/audit-harness.js'
import { textOfLog } from './record-level-1.js'
import { World, group, json, minute, person, policy, rule } from '../support/state-machine/harness.js'

const humans = ['alice', 'bob', 'carol', 'dave', 'erin']

export function recordLevelFive(): string {
  const world = new World({
    humans,
    people: [
      ...humans.map((name) => person(name)),
      person('detector', { kind: 'service', node: 'node-1' }),
    ],
    groups: [group('oncall', ['dave', 'erin'])],
    policies: [
      {
        name: 'watched',
        document: policy(
          rule('watched', ['/watched/**'], {
            bake: { for: '10m', watch: ['errors'] },
            rollback: { plan: 'inverse', by: [{ count: 2, group: 'oncall' }] },
          }),
        ),
      },
    ],
    genesis: { featureLevel: 5, nodes: founders },
  })
  story(world)
  governed(world)
  takenBack(world)
  return textOfLog(world)
}

function governed(world: World): void {
  const ports = {
    paths: ['/watched/*/port'],
    schema: { type: 'integer', minimum: 1, maximum: 65_535 },
  }
  world.carry({ by: 'alice', set: { '/sys/schemas/ports': json(ports) }, kind: 'schema' }, quorum)
  world.propose({ by: 'alice', set: { '/watched/shop/port': 70_000 } })
  world.carry({ by: 'alice', set: { '/watched/shop/port': 8080 } }, quorum)
  const standing = { paths: ['/watched/**'], schema: { type: 'string' } }
  world.propose({ by: 'alice', set: { '/sys/schemas/late': json(standing) }, kind: 'schema' })
  const errors = {
    ...{ name: 'errors', unit: '1/s', direction: 'up', critical: 'no', interval: '5s' },
    sources: [{ id: 'probe', kind: 'push', posters: ['detector'] }],
  }
  world.carry({ by: 'alice', set: { '/sys/signals/errors': json(errors) }, kind: 'policy' }, quorum)
  world.tick(20 * minute)
  world.tick(20 * minute)
}

/** By those who may, twice, after a later write, by a change of its own; what level 6 answers otherwise. */
function takenBack(world: World): void {
  const set = { '/watched/a': 1, '/watched/shop/port': 8081 }
  const first = world.carry({ by: 'alice', set }, quorum)
  world.askBack('bob', first.changeId)
  world.askBack('dave', first.changeId)
  world.askBack('erin', first.changeId)
  world.askBack('erin', first.changeId)
  const second = world.carry({ by: 'alice', set: { '/watched/a': 2 } }, quorum)
  world.detect('detector', second.changeId)
  world.tick(minute)
  world.tick(20 * minute)
  world.askBack('dave', second.changeId)
  const { changeId, contentDigest } = second
  const target = { changeId, contentDigest }
  world.carry({ by: 'bob', set: { '/watched/a': null }, kind: 'rollback', target }, [
    'alice',
    'carol',
  ])
  world.propose({ by: 'bob', set: { '/watched/a': 3 }, kind: 'emergency' })
  world.tick(20 * minute)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/level-5.ndjson', recordLevelFive())
