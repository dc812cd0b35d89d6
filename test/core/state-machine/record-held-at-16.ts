/**
 * Records test/fixtures/logs/held-at-16.ndjson: a linked change waits until the replicas of the first one are healthy.
 * The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-held-at-16.js
 */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { hour, second } from '../../support/state-machine/harness.js'
import { following } from '../../support/state-machine/linked-deployments.js'
import { approved } from '../../support/state-machine/required-rollouts.js'
import { promotionHarness, reported, stood, tally } from '../../support/state-machine/tallies.js'
import { textOfLog } from './record-level-1.js'

export function recordHeld(): string {
  const harness = promotionHarness({ ...reported, bake: { for: '15m' } }, reported)
  approved(harness, { set: { '/sys/cluster/featureLevel': 16 } })
  const first = approved(harness, { set: { '/staging/a': 1 } })
  const next = approved(harness, following(first, { '/live/a': 1 }))
  harness.tick(second)
  for (const node of [1, 2, 3]) tally(harness, node, first, stood(harness, first, 0, 'unwell'))
  harness.tick(hour)
  for (const node of [1, 2]) {
    assert.equal(harness.state(next), 'APPROVED')
    tally(harness, node, first, stood(harness, first, hour))
  }
  assert.equal(harness.state(next), 'ACTIVE')
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/held-at-16.ndjson', recordHeld())
