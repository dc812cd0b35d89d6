/**
 * Records test/fixtures/logs/level-1.ndjson: a log of feature level 1 and the state digest that it leads to. Every
 * later build must reach the same digest, so a log is never recorded again once its level is released.
 *
 *   npm run build && node dist/test/core/state-machine/record-level-1.js
 *
 * The first line has the genesis bytes. Then comes one line per entry, null for a no-op. The last line has the digest.
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { encodeCanonical, encodeDetached, toBase64 } from '../../../src/core/signing/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { encodeCommand } from '../../../src/wire/index.js'
import {
  StateMachineHarness,
  day,
  group,
  hour,
  json,
  keyOf,
  minute,
  monday,
  person,
  policy,
  rule,
  signerOf,
} from '../../support/state-machine/harness.js'

export function recordLevelOne(): string {
  return textOfLog(story())
}

/** Returns the genesis, log and state digest of a harness in the format of the fixtures. */
export function textOfLog(harness: StateMachineHarness): string {
  const lines: Json[] = [
    { genesis: toBase64(encodeCanonical(harness.genesis as unknown as Json)) },
    ...harness.log.map((command) => ({
      entry: command === null ? null : toBase64(encodeCommand(command)),
    })),
    { digest: harness.machine.status().stateDigest },
  ]
  return lines.map((line) => `${JSON.stringify(line)}\n`).join('')
}

/** Uses every kind of change, type of message and state of level 1. */
function story(): StateMachineHarness {
  const five = ['alice', 'bob', 'carol', 'dave', 'erin']
  const harness = new StateMachineHarness({
    humans: five,
    groups: [group('leads', ['erin']), group('payments', ['bob', 'carol', 'dave', 'erin'])],
    governance: { weakeningDelay: '1h' },
    genesis: { coolOff: '1h' },
    prod: { veto: [{ count: 1, group: 'leads' }] },
    policies: [
      {
        name: 'payments',
        document: policy({
          id: 'payments',
          paths: ['/prod/payments/**'],
          need: [{ count: 1, group: 'payments' }],
          risk: { high: { need: [{ count: 2, group: 'payments' }] } },
          windows: [{ days: ['mon', 'tue'], from: '8h', to: '15h' }],
          bake: { for: '15m', watch: ['errors'] },
        }),
      },
    ],
  })
  const quorum = ['bob', 'carol']
  harness.tick(minute)
  harness.carry({ by: 'alice', set: { '/prod/a': 1, '/prod/b': [true, null, 0.5] } }, quorum)
  const detached = encodeDetached({ large: 'value' }, '01'.repeat(16))
  const large = { digest: detached.digest, size: detached.size }
  const sealed = { ciphertext: 'c2VjcmV0', keyReference: 'kms/1' }
  harness.carry(
    {
      by: 'alice',
      ops: [
        { action: 'put', path: '/prod/large', detached: large },
        { action: 'put', path: '/prod/secret', sealed },
      ],
      detached: [detached.bytes],
    },
    quorum,
  )
  const stale = harness.propose({ by: 'alice', set: { '/prod/a': 2 } })
  harness.approve('alice', stale.changeId)
  harness.approve('agent', stale.changeId)
  harness.carry({ by: 'bob', set: { '/prod/a': null } }, ['alice', 'dave'])
  harness.apply(stale.command)
  harness.withdraw('alice', harness.propose({ by: 'alice', set: { '/prod/a': 3 } }).changeId)
  harness.reject('erin', harness.propose({ by: 'alice', set: { '/prod/a': 4 } }).changeId)

  const windowed = harness.propose({ by: 'alice', set: { '/prod/payments/x': 1 } })
  for (const by of quorum) harness.approve(by, windowed.changeId)
  const agents = harness.propose({
    by: 'agent',
    sponsor: 'alice',
    provenance: { model: 'm', promptDigest: '00', tool: 'importer' },
    set: { '/prod/c': 1 },
    activate: 'manual',
    dependsOn: [windowed.changeId],
  })
  for (const by of quorum) harness.approve(by, agents.changeId)
  harness.revoke('bob', agents.changeId)
  harness.activate('dave', agents.changeId)
  harness.approve('bob', agents.changeId)
  harness.tickTo(monday + 8 * hour)
  harness.activate('dave', agents.changeId)
  const baking = harness.propose({ by: 'alice', set: { '/prod/payments/x': 2 } })
  for (const by of quorum) harness.approve(by, baking.changeId)
  harness.tick(20 * minute)

  const joining = {
    '/sys/people/frank': json(person('frank')),
    [`/sys/keys/${signerOf('frank').keyId}`]: json(harness.newKey('frank')),
    '/sys/groups/operators': json(group('operators', [...five, 'frank'])),
  }
  const joined = harness.propose({ by: 'alice', set: joining })
  for (const by of quorum) harness.approve(by, joined.changeId)
  const open = harness.propose({ by: 'dave', set: { '/prod/d': 1 } })
  harness.revise(open.changeId, { by: 'alice', set: { '/prod/d': 2 } })
  harness.tick(minute)
  harness.tick(hour)
  harness.acknowledge('frank')
  harness.approve('frank', open.changeId)
  harness.tick(hour)
  harness.tick(hour)
  harness.carry({ by: 'alice', set: { '/prod/e': 1 } }, ['frank', 'bob'])

  const until = harness.now + day
  const freeze = { paths: ['/prod/**'], from: harness.now, until, reason: 'Audit' }
  harness.carry({ by: 'alice', set: { '/sys/freezes/audit': freeze } }, quorum)
  const frozen = harness.propose({ by: 'alice', set: { '/prod/f': 1 }, use: '30h' })
  for (const by of quorum) harness.approve(by, frozen.changeId)
  const tight = rule('prod', ['/prod/**'], { need: [{ count: 3, group: 'operators' }] })
  const tightening = harness.propose({
    by: 'alice',
    set: { '/sys/policies/prod': json(policy(tight)) },
  })
  for (const by of quorum) harness.approve(by, tightening.changeId)
  harness.tick(2 * hour)
  for (const by of [...quorum, 'dave']) harness.approve(by, frozen.changeId)
  const voided = harness.propose({ by: 'dave', set: { '/prod/g': 1 } })
  const key = signerOf('dave').keyId
  const out = {
    '/sys/people/dave': json(person('dave', { status: 'suspended' })),
    [`/sys/keys/${key}`]: json(keyOf('dave', { status: 'revoked' })),
  }
  harness.carry({ by: 'alice', set: out }, quorum)
  harness.approve('dave', voided.changeId)
  harness.skip()
  harness.approve('erin', frozen.changeId)
  harness.tick(day)
  harness.propose({ by: 'alice', set: { '/prod/h': 1 } })
  harness.tick(minute)
  harness.tick(72 * hour)
  harness.propose({ by: 'alice', kind: 'emergency' })
  return harness
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/level-1.ndjson', recordLevelOne())
