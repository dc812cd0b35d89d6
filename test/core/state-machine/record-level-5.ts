/**
 * Records test/fixtures/logs/level-5.ndjson: a cluster created at feature level 5, with rollbacks that are carried out,
 * refused and proposed, schemas that refuse values, and signals. The format and the rules are those of
 * record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-level-5.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { founders, quorum, story } from '../../support/state-machine/audit-harness.js'
import { textOfLog } from './record-level-1.js'
import {
  StateMachineHarness,
  group,
  json,
  minute,
  person,
  policy,
  rule,
} from '../../support/state-machine/harness.js'

const humans = ['alice', 'bob', 'carol', 'dave', 'erin']

export function recordLevelFive(): string {
  const harness = new StateMachineHarness({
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
  story(harness)
  governed(harness)
  rolledBack(harness)
  return textOfLog(harness)
}

function governed(harness: StateMachineHarness): void {
  const ports = {
    paths: ['/watched/*/port'],
    schema: { type: 'integer', minimum: 1, maximum: 65_535 },
  }
  harness.carry({ by: 'alice', set: { '/sys/schemas/ports': json(ports) }, kind: 'schema' }, quorum)
  harness.propose({ by: 'alice', set: { '/watched/shop/port': 70_000 } })
  harness.carry({ by: 'alice', set: { '/watched/shop/port': 8080 } }, quorum)
  const standing = { paths: ['/watched/**'], schema: { type: 'string' } }
  harness.propose({ by: 'alice', set: { '/sys/schemas/late': json(standing) }, kind: 'schema' })
  const errors = {
    name: 'errors',
    unit: '1/s',
    direction: 'up',
    critical: 'no',
    interval: '5s',
    sources: [{ id: 'probe', kind: 'push', posters: ['detector'] }],
  }
  harness.carry(
    { by: 'alice', set: { '/sys/signals/errors': json(errors) }, kind: 'policy' },
    quorum,
  )
  harness.tick(20 * minute)
  harness.tick(20 * minute)
}

/**
 * Rolls back by request, twice, too late, and by a proposed rollback. Also sends messages that level 6 treats
 * differently.
 */
function rolledBack(harness: StateMachineHarness): void {
  const set = { '/watched/a': 1, '/watched/shop/port': 8081 }
  const first = harness.carry({ by: 'alice', set }, quorum)
  harness.askRollback('bob', first.changeId)
  harness.askRollback('dave', first.changeId)
  harness.askRollback('erin', first.changeId)
  harness.askRollback('erin', first.changeId)
  const second = harness.carry({ by: 'alice', set: { '/watched/a': 2 } }, quorum)
  harness.detect('detector', second.changeId)
  harness.tick(minute)
  harness.tick(20 * minute)
  harness.askRollback('dave', second.changeId)
  const { changeId, contentDigest } = second
  const target = { changeId, contentDigest }
  harness.carry({ by: 'bob', set: { '/watched/a': null }, kind: 'rollback', target }, [
    'alice',
    'carol',
  ])
  harness.propose({ by: 'bob', set: { '/watched/a': 3 }, kind: 'emergency' })
  harness.tick(20 * minute)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/level-5.ndjson', recordLevelFive())
