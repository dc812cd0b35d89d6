/**
 * Records two logs in test/fixtures/logs/, each of a cluster that is refused something at level 13 and then raised.
 * level-14.ndjson has comments and tickets, and also `secrets` and layouts, which the log of level 13 lacks.
 * zoned-at-14.ndjson has a window in a time zone, and passkeys with other client data. The format and the rules of
 * recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-level-14.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { SoftAuthenticator } from '../../../cluster/soft-authenticator.js'
import { textOfLog } from './record-level-1.js'
import {
  android,
  otherClientData,
  refusedClientData,
  writtenAs,
} from '../signing/client-data-forms.js'
import { keyedHarness, proposeKey } from '../../support/state-machine/authenticators.js'
import { comment, discuss, shopRules, ticket } from '../../support/state-machine/comments.js'
import {
  exampleAgent,
  json,
  keyOf,
  minute,
  person,
  policy,
  rule,
  StateMachineHarness,
} from '../../support/state-machine/harness.js'
import { approved } from '../../support/state-machine/required-rollouts.js'

export function recordLevelFourteen(): string {
  const humans = ['alice', 'bob', 'carol']
  const proposers = ['agent', 'courier'].map((id) => keyOf(id, { uses: ['propose'] }))
  const harness = new StateMachineHarness({
    people: [
      exampleAgent,
      person('courier', { kind: 'service' }),
      ...humans.map((id) => person(id)),
    ],
    keys: [...proposers, ...humans.map((id) => keyOf(id))],
    genesis: { featureLevel: 13 },
  })
  harness.tick(minute)
  const plain = recordSecretsAndLayouts(harness)
  comment(harness, 'bob', plain)
  harness.propose({ by: 'alice', ticket })
  harness.propose({ by: 'alice', set: shopRules({ ticket: 'required' }) })
  harness.propose({ by: 'alice', set: shopRules({ notify: ['shop'] }) })
  approved(harness, { set: { '/sys/cluster/featureLevel': 14 } })
  const discussed = discuss(harness)
  comment(harness, 'courier', discussed)
  // Each of these characters takes six bytes in the detached part, so the third comment is over the share.
  for (let n = 0; n < 3; n++) comment(harness, 'agent', plain, { text: '\0'.repeat(3700) })
  const readers = { paths: ['/shop/**'], people: [], groups: ['operators'] }
  approved(harness, { kind: 'policy', set: { '/sys/readers/shop': readers } })
  comment(harness, 'agent', discussed)
  approved(harness, { set: shopRules({}) })
  harness.apply(harness.checkpointCommand())
  return textOfLog(harness)
}

/** Returns the change that wrote a layout. */
function recordSecretsAndLayouts(harness: StateMachineHarness): string {
  const rules = policy(
    rule('sealed', ['/prod/**'], { secrets: 'sealed', notSecret: ['/prod/demo/**'] }),
    rule('access', ['/prod/narrow/access/**']),
  )
  approved(harness, { set: { '/sys/policies/files': json(rules) } })
  approved(harness, {
    set: { '/sys/schemas/all': { paths: ['/prod/**'], schema: { type: 'string' } } },
  })
  // The leader refuses a plain secret. Once it is in the log, the state machine takes it.
  approved(harness, { set: { '/prod/db/password': 'not a real one' } })
  const layout = { order: { '/access': ['b', 'a'] } }
  harness.propose({ by: 'alice', set: { '/prod/narrow/~layout': layout } })
  return approved(harness, { set: { '/prod/app/~layout': layout } })
}

const zone = {
  name: 'Europe/Berlin',
  winter: '+01:00',
  summer: '+02:00',
  from: 'sun>=03-25T01:00Z',
  to: 'sun>=10-25T01:00Z',
}

export function recordZoned(): string {
  const { harness, bob } = keyedHarness()
  const office = shopRules({ windows: [{ days: ['mon'], from: '9h', to: '10h', zone }] })
  const phone = new SoftAuthenticator('webauthn-es256', 'phone')
  const phoneKey = {
    ...harness.newKey('bob', phone.with(writtenAs(android))),
    ...phone.description,
  }
  const approveWith = (form: string, changeId: string): void => {
    const seen = json(harness.change(changeId).challenge)
    harness.decide('approve', 'bob', changeId, { seen }, bob.with(writtenAs(form)))
  }
  for (const level of [13, 14]) {
    harness.carry({ by: 'alice', set: { '/sys/cluster/featureLevel': level } }, ['bob', 'carol'])
    harness.propose({ by: 'alice', set: office })
    proposeKey(harness, phoneKey)
    for (const form of Object.values(otherClientData)) {
      const { changeId } = harness.propose({ by: 'alice' })
      approveWith(form, changeId)
    }
  }
  const { changeId } = harness.propose({ by: 'alice' })
  for (const form of Object.values(refusedClientData)) {
    approveWith(form, changeId)
  }
  harness.carry({ by: 'alice', set: office }, ['bob', 'carol'])
  // The Mondays around both clock changes. The window opens at 08:00 UTC in winter, and at 07:00 in summer.
  for (const date of ['2026-03-23', '2026-03-30', '2026-10-19', '2026-10-26']) {
    harness.tickTo(Date.parse(`${date}T06:00Z`))
    approved(harness, { set: { [`/shop/${date}`]: 1 } })
    for (const time of ['06:59', '07:00', '07:59', '08:00']) {
      harness.tickTo(Date.parse(`${date}T${time}Z`))
    }
  }
  harness.certify()
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) {
  writeFileSync('test/fixtures/logs/level-14.ndjson', recordLevelFourteen())
  writeFileSync('test/fixtures/logs/zoned-at-14.ndjson', recordZoned())
}
