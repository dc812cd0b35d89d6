/**
 * Records test/fixtures/logs/level-12.ndjson: a cluster that is refused checks and patterns at level 11, is raised to
 * level 12, and meets the rules of both. The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-level-12.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import type { RuleCheck } from '../../../src/core/approval/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { textOfLog } from './record-level-1.js'
import { quorum } from '../../support/state-machine/audit-harness.js'
import { approved, baked, check, nginx, withChecks } from '../../support/state-machine/checks.js'
import { activeEmergency } from '../../support/state-machine/emergencies.js'
import {
  json,
  keyOf,
  minute,
  policy,
  rule,
  signerOf,
  StateMachineHarness,
} from '../../support/state-machine/harness.js'
import { revoking } from '../../support/state-machine/safeguards.js'

const runners = ['runner', 'spare', 'stranger']

const checkKeys = Object.fromEntries(
  runners.map((id) => [`/sys/keys/${signerOf(id).keyId}`, json(keyOf(id, { uses: ['check'] }))]),
)

const webWith = (checks: readonly RuleCheck[]) => ({
  '/sys/policies/web': json(policy(rule('web', ['/prod/web/**'], { checks, ...baked }))),
})

const schemaWith = (pattern: string) => ({
  '/sys/schemas/client': {
    paths: ['/prod/client'],
    schema: {
      properties: { wait: { pattern }, host: { format: 'ipv4' }, share: { multipleOf: 0.1 } },
    },
  },
})

const schema = schemaWith('^\\d+(ms|s)$')

export function recordLevelTwelve(): string {
  const keys = [
    ...['alice', 'bob', 'carol', 'dave'].map((id) => keyOf(id)),
    ...runners.map((id) => keyOf(id, { uses: ['detect'] })),
  ]
  const harness = new StateMachineHarness(withChecks({}, { keys, genesis: { featureLevel: 11 } }))
  const propose = (set: Readonly<Record<string, Json>>): string =>
    harness.propose({ by: 'alice', set }).changeId
  harness.tick(minute)
  const added = [checkKeys, webWith(nginx.checks), schema]
  for (const set of added) propose(set)
  const early = propose({ '/prod/web/early': 1 })
  check(harness, early, 'pass')
  for (const set of [{ '/sys/cluster/featureLevel': 12 }, ...added]) {
    harness.carry({ by: 'alice', set }, quorum)
  }

  propose(schemaWith('(a)\\1'))
  for (const value of [{ wait: '5 min' }, { host: '10.0.0.256' }, { share: 0.35 }]) {
    propose({ '/prod/client': value })
  }
  const client = { wait: '250ms', host: '10.0.0.1', share: 0.3 }
  harness.carry({ by: 'alice', set: { '/prod/client': client } }, quorum)

  propose(webWith([{ name: 'nginx', by: ['alice'] }]))
  recordChecks(harness, early)
  harness.tick()
  harness.apply(harness.checkpointCommand())
  return textOfLog(harness)
}

function recordChecks(harness: StateMachineHarness, early: string): void {
  const reads = ['/prod/web']
  check(harness, early, 'pass', { by: 'stranger' })
  check(harness, early, 'pass', { name: 'other' })
  check(harness, early, 'pass', { link: 'ftp://ci.example/1' })
  check(harness, early, 'pass', { body: { attempt: 2 } })
  check(harness, early, 'pass', { basedOn: 1_000_000 })
  check(harness, early, 'pass', { reads })

  const manual = approved(harness, { '/prod/web/a': 1 }, { activate: 'manual' })
  harness.activate('alice', manual)
  check(harness, manual, 'fail', { text: 'unknown directive', link: 'https://ci.example/2' })
  check(harness, manual, 'pass', { by: 'spare' })
  harness.activate('alice', manual)
  check(harness, manual, 'pass')
  const basedOn = harness.index
  harness.activate('alice', manual)

  for (const by of quorum) harness.approve(by, early)
  check(harness, early, 'pass', { reads, basedOn })
  check(harness, early, 'pass', { reads })

  const rollback = { plan: 'ops', ops: [{ action: 'put', path: '/prod/web/b', value: 0 }] } as const
  const planned = approved(harness, { '/prod/web/b': 1 }, { rollback })
  check(harness, planned, 'pass')
  check(harness, planned, 'fail')
  check(harness, planned, 'pass', { by: 'spare', body: { rollbackPlan: 'checked' } })
  harness.carry({ by: 'alice', set: revoking(harness, 'runner') }, quorum)

  const first = approved(harness, { '/prod/web/first': 1 })
  const second = approved(harness, { '/prod/web/second': 1 }, { dependsOn: [first] })
  const own = { by: 'spare', reads: ['/prod/web/second'], basedOn: harness.index }
  check(harness, second, 'pass', own)
  check(harness, first, 'pass', { by: 'spare' })
  check(harness, second, 'pass', own)
  check(harness, second, 'pass', { ...own, basedOn: harness.index })

  const waiting = approved(harness, { '/prod/web/c': 1 })
  check(harness, waiting, 'fail', { by: 'spare', reads })
  activeEmergency(harness, { '/prod/web/d': 1 })
  check(harness, waiting, 'fail', { by: 'spare', reads })
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/level-12.ndjson', recordLevelTwelve())
