/**
 * Records test/fixtures/logs/parts-at-16.ndjson: a part of a mapping under a rule for that member. The format and the
 * rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-parts-at-16.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { AuditHarness } from '../../support/state-machine/audit-harness.js'
import { minute, policy, rule } from '../../support/state-machine/harness.js'
import { textOfLog } from './record-level-1.js'

export function recordParts(): string {
  const policies = [{ name: 'db', document: policy(rule('pin', ['/prod/app/db/pin'])) }]
  const harness = new AuditHarness({ policies }, 16)
  harness.tick(minute)
  harness.carry({ by: 'alice', set: { '/prod/app/db/~sealed/pin': 1 } }, ['bob', 'carol'])
  harness.apply(harness.checkpointCommand())
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/parts-at-16.ndjson', recordParts())
