/**
 * Records test/fixtures/logs/level-3.ndjson: a cluster created at feature level 3, with an audit log, and with rules
 * that ask for a risk report before any level supports one. The format and the rules are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-level-3.js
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
} from '../../support/state-machine/harness.js'

const high = [{ count: 3, group: 'operators' }]

export function recordLevelThree(): string {
  const harness = new StateMachineHarness({
    humans: ['alice', 'bob', 'carol', 'dave'],
    policies: [
      {
        name: 'risky',
        document: policy({
          id: 'risky',
          paths: ['/prod/risky/**'],
          risk: { high: { need: high } },
        }),
      },
    ],
    genesis: { featureLevel: 3, nodes: founders },
  })
  story(harness)
  const risky = harness.propose({ by: 'alice', set: { '/prod/risky/a': 1 } })
  for (const by of quorum) harness.approve(by, risky.changeId)
  harness.approve('dave', risky.changeId, { riskDigest: '00'.repeat(32) })
  harness.tick(minute)
  harness.approve('dave', risky.changeId)
  harness.tick(minute)
  harness.tick(minute)
  harness.propose({ by: 'alice', set: { '/sys/schemas/prod': {} }, kind: 'schema' })
  harness.carry({ by: 'alice', set: { '/sys/people/erin': json(person('erin')) } }, quorum)
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/level-3.ndjson', recordLevelThree())
