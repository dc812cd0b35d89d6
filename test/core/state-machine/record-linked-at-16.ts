/**
 * Records test/fixtures/logs/linked-at-16.ndjson: promoted deployments and linked changes, before and after the cluster
 * is raised to level 16. The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-linked-at-16.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { minute } from '../../support/state-machine/harness.js'
import {
  deploymentHarness,
  digest,
  following,
  promote,
  release,
} from '../../support/state-machine/linked-deployments.js'
import { approved } from '../../support/state-machine/required-rollouts.js'
import { textOfLog } from './record-level-1.js'

export function recordLinked(): string {
  const harness = deploymentHarness({ promote }, 15)
  approved(harness, { set: digest('prod', '1') })
  approved(harness, { set: { '/sys/cluster/featureLevel': 16 } })
  harness.propose({ by: 'alice', set: digest('prod', '2') })
  const staged = approved(harness, {
    set: { ...release('staging', '2'), ...digest('staging', '2') },
  })
  harness.propose({ by: 'alice', set: release('prod', '3') })
  approved(harness, following(staged, { ...release('prod', '2'), ...digest('prod', '2') }))
  const undone = approved(harness, { set: digest('staging', '3') })
  harness.askRollback('bob', undone)
  harness.propose({ by: 'alice', ...following(undone, digest('prod', '3')) })
  approved(
    harness,
    following(approved(harness, { set: { '/staging/tag': 1 } }), { '/prod/tag': 1 }),
  )
  for (const minutes of [1, 14, 1, 105]) harness.tick(minutes * minute)
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/linked-at-16.ndjson', recordLinked())
