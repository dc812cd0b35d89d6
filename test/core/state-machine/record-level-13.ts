/**
 * Records test/fixtures/logs/level-13.ndjson: a cluster that is refused a tally at level 12, is raised to level 13, and
 * meets its rules. Beside it, files-at-13.ndjson has layouts and rules about secrets, as the build ea37eba5 wrote it.
 * The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-level-13.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { replicaReportsTrigger } from '../../../src/core/approval/index.js'
import { textOfLog } from './record-level-1.js'
import {
  json,
  minute,
  policy,
  rule,
  StateMachineHarness,
} from '../../support/state-machine/harness.js'
import { approved, meetRequiredRollouts } from '../../support/state-machine/required-rollouts.js'
import {
  reported,
  selecting,
  stages,
  tally,
  withDetectors,
} from '../../support/state-machine/tallies.js'

export function recordLevelThirteen(): string {
  const harness = new StateMachineHarness({ ...withDetectors({}), genesis: { featureLevel: 12 } })
  harness.tick(minute)
  const plain = approved(harness, { set: { '/prod/a': 1 } })
  tally(harness, 1, plain)
  approved(harness, { set: { '/sys/cluster/featureLevel': 13 } })
  tally(harness, 1, plain)
  tally(harness, 1, plain, { verdict: 'recovered' })
  const rules = policy(rule('shop', ['/shop/**'], reported))
  approved(harness, { set: { '/sys/policies/shop': json(rules) } })
  recordTallies(harness, approved(harness, { set: { '/shop/a': 1 }, stages }))
  meetRequiredRollouts(harness)
  harness.apply(harness.checkpointCommand())
  return textOfLog(harness)
}

function recordTallies(harness: StateMachineHarness, changeId: string): void {
  harness.tick()
  tally(harness, 1, changeId, selecting([], 100_001))
  for (const node of [1, 1, 2]) tally(harness, node, changeId, selecting(['shop-1'], 50_000))
  for (const cut of [1, 2, 3, 4]) {
    for (const node of [1, 2]) tally(harness, node, changeId, selecting([], 50_000 + cut))
  }
  harness.tick(5 * minute)
  tally(harness, 1, changeId, { stage: 1 })
  const selection = { cutPpm: 500_000, units: [] }
  for (const node of [1, 2]) tally(harness, node, changeId, { selection })
  harness.tick()
  for (const by of ['detector-1', 'detector-2']) {
    harness.detect(by, changeId, { trigger: replicaReportsTrigger })
  }
  const recovered = { verdict: 'recovered', harmedAt: harness.now }
  for (const node of [1, 2, 3, 3]) tally(harness, node, changeId, recovered)
}

export function recordFiles(): string {
  const secrets = { secrets: 'sealed', notSecret: ['/prod/public_key'] } as const
  const harness = new StateMachineHarness({ prod: secrets, genesis: { featureLevel: 13 } })
  harness.tick(minute)
  const rules = policy(rule('db', ['/prod/shop/db/**'], secrets))
  approved(harness, { set: { '/sys/policies/db': json(rules) } })
  const numbers = { paths: ['/prod/mail/**'], schema: { type: 'number' } }
  approved(harness, { set: { '/sys/schemas/mail': numbers } })
  const layout = { order: { '': ['b', 'a'] } }
  // The schema does not apply to the first layout. The second would order the values of another rule.
  approved(harness, { set: { '/prod/mail/a': 1, '/prod/mail/b': 2, '/prod/mail/~layout': layout } })
  harness.propose({ by: 'alice', set: { '/prod/shop/~layout': layout } })
  harness.apply(harness.checkpointCommand())
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) {
  writeFileSync('test/fixtures/logs/level-13.ndjson', recordLevelThirteen())
  writeFileSync('test/fixtures/logs/files-at-13.ndjson', recordFiles())
}
