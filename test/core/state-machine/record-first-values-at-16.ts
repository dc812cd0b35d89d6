/**
 * Records test/fixtures/logs/first-values-at-16.ndjson: first values that skip their stages, and others that do not. The
 * format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-first-values-at-16.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { AuditHarness } from '../../support/state-machine/audit-harness.js'
import { minute } from '../../support/state-machine/harness.js'
import { approved, stages, withRollouts } from '../../support/state-machine/required-rollouts.js'
import { joiningShop } from '../../support/state-machine/scoped-services.js'
import { textOfLog } from './record-level-1.js'

export function recordFirstValues(): string {
  const harness = new AuditHarness(withRollouts(), 16)
  harness.tick(minute)
  approved(harness, { set: { '/prod/shop-db/port': 1, '/prod/web/limit': 1 }, stages })
  approved(harness, joiningShop(harness, { scope: ['/prod/shop/**', '/prod/web/db/**'] }))
  harness.propose({ by: 'alice', set: { '/prod/web/db/host': 1 } })
  harness.propose({ by: 'alice', set: { '/prod/shop/db.port': 1 } })
  approved(harness, { set: { '/prod/shop/port': 1 } })
  harness.apply(harness.checkpointCommand())
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/first-values-at-16.ndjson', recordFirstValues())
