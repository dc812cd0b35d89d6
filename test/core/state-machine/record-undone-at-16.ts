/**
 * Records test/fixtures/logs/undone-at-16.ndjson: stages that cure, a late rollback, its undoing, and a rotation. The
 * format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-undone-at-16.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { abortOnlyPlan } from '../../../src/core/approval/index.js'
import { AuditHarness } from '../../support/state-machine/audit-harness.js'
import { hour, minute, second } from '../../support/state-machine/harness.js'
import { approved, stages, undoing } from '../../support/state-machine/required-rollouts.js'
import { reported, selecting, tally, withDetectors } from '../../support/state-machine/tallies.js'
import { textOfLog } from './record-level-1.js'

export function recordUndoneAtSixteen(): string {
  const harness = new AuditHarness(withDetectors({ ...reported, stages }), 16)
  harness.tick(minute)
  const cure = (changeId: string): string => {
    harness.tick(second)
    for (const node of [1, 2]) tally(harness, node, changeId, selecting(['shop-1']))
    for (const node of [1, 2]) tally(harness, node, changeId, { cured: true })
    harness.tick(second)
    return changeId
  }
  cure(approved(harness, { set: { '/prod/a': 1 }, stages }))
  harness.tick(hour)
  const rotation = cure(
    approved(harness, { set: { '/prod/a': 2 }, stages, rollback: abortOnlyPlan }),
  )
  harness.askRollback('bob', rotation)
  harness.tick(hour)
  approved(harness, undoing(harness, rotation, { '/prod/a': 1 }))
  for (const ms of [second, hour]) harness.tick(ms)
  approved(harness, { set: { '/prod/a': 2 }, rollback: { plan: 'none' } })
  harness.apply(harness.checkpointCommand())
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/undone-at-16.ndjson', recordUndoneAtSixteen())
