/**
 * Records test/fixtures/logs/level-4.ndjson: a cluster created at feature level 4, with risk reports, a bake, services,
 * and a rollback plan that has no effect yet. The format and the rules are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-level-4.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { founders, quorum, story } from '../../support/state-machine/audit-harness.js'
import { textOfLog } from './record-level-1.js'
import {
  StateMachineHarness,
  json,
  minute,
  person,
  policy,
  rule,
} from '../../support/state-machine/harness.js'

const humans = ['alice', 'bob', 'carol', 'dave', 'erin']
const line = (count: number) => ({ need: [{ count, group: 'operators' }] })

export function recordLevelFour(): string {
  const harness = new StateMachineHarness({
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
  story(harness)
  reports(harness)
  baked(harness)
  return textOfLog(harness)
}

/**
 * Covers a tier that sets the number of approvals, one that is raised later, one that must not be lowered, and no
 * report.
 */
function reports(harness: StateMachineHarness): void {
  const low = harness.propose({ by: 'alice', set: { '/watched/low': 1 } })
  harness.report('analyser-1', low.changeId, 'low')
  for (const by of quorum) harness.approve(by, low.changeId)
  const raised = harness.propose({ by: 'alice', set: { '/watched/raised': 1 } })
  harness.report('analyser-1', raised.changeId, 'low')
  harness.approve('bob', raised.changeId)
  harness.report('analyser-2', raised.changeId, 'medium')
  harness.report('analyser-1', raised.changeId, 'low')
  for (const by of [...quorum, 'dave']) harness.approve(by, raised.changeId)
  const silent = harness.propose({ by: 'alice', set: { '/watched/silent': 1 } })
  for (const by of [...quorum, 'dave', 'erin']) harness.approve(by, silent.changeId)
  harness.tick(minute)
  harness.tick(2 * minute)
}

/** Uses a rollback plan, a rollback and a schema, which only later levels act on. */
function baked(harness: StateMachineHarness): void {
  const service = { name: 'shop', reads: ['/watched/**'], oneWay: ['/watched/schema'], calls: [] }
  harness.carry(
    { by: 'alice', set: { '/sys/services/shop': json(service) }, kind: 'policy' },
    quorum,
  )
  const change = harness.propose({
    by: 'alice',
    set: { '/watched/low': 2, '/watched/schema': 7 },
    rollback: { plan: 'inverse', until: '5m' },
  })
  harness.report('analyser-1', change.changeId, 'low')
  for (const by of quorum) harness.approve(by, change.changeId)
  harness.tick(20 * minute)
  const { changeId, contentDigest } = change
  const target = { changeId, contentDigest }
  harness.propose({ by: 'bob', set: { '/watched/low': 1 }, kind: 'rollback', target })
  harness.propose({ by: 'bob', set: { '/sys/schemas/prod': {} }, kind: 'schema' })
  harness.tick(20 * minute)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/level-4.ndjson', recordLevelFour())
