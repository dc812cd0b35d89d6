/**
 * Records test/fixtures/logs/level-11.ndjson: a cluster that is raised to level 11 and meets each of its rules. Beside
 * it, acknowledged-at-11.ndjson has a forged entry and its acknowledgement. The format and
 * the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-level-11.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { SoftAuthenticator } from '../../../cluster/soft-authenticator.js'
import { limits, restoreId } from '../../../src/core/approval/index.js'
import { register } from '../../support/state-machine/authenticators.js'
import { textOfLog } from './record-level-1.js'
import { image, revoking, safeHarness } from '../../support/state-machine/safeguards.js'
import { hour, json, person, type ProposeFields } from '../../support/state-machine/harness.js'

export function recordLevelEleven(): string {
  const harness = safeHarness(10)
  const carry = (set: NonNullable<ProposeFields['set']>): string =>
    harness.carry({ by: 'alice', set }, ['bob', 'carol']).changeId
  const passkey = register(harness, 'bob', new SoftAuthenticator('webauthn-es256', 'bob'))
  const older = harness.propose({ by: 'alice', set: { '/prod/older': 1 } }).changeId
  carry({ '/sys/cluster/featureLevel': 11 })
  harness.withdraw('dave', older)
  harness.revise(older, { by: 'dave' })
  harness.decide('approve', 'bob', older, {}, passkey)
  harness.propose({ by: 'dave', changeId: restoreId })
  harness.propose({ by: 'dave', sponsor: 'nobody' })

  carry({ '/sys/people/erin': json(person('erin', { accounts: ['github:erin'] })) })
  const asked = harness.propose({ by: 'alice', requestedBy: ['github:erin'] }).changeId
  harness.approve('erin', asked)
  harness.decide('approve', 'bob', asked, {}, passkey)
  harness.decide('approve', 'bob', asked, { seen: json(harness.change(asked).challenge) }, passkey)
  for (let n = 0; n <= limits.decisionsPerRevisionMax; n++) harness.reject('dave', asked)

  const vetoed = harness.propose({ by: 'alice', set: { [image(1)]: 1 } }).changeId
  harness.propose({ by: 'alice', set: { [image(1)]: 2 } })
  harness.reject('dave', vetoed)
  carry({ [image(2)]: 1 })
  harness.tick()
  harness.tick(2 * hour)
  harness.askRollback('dave', carry({ [image(2)]: null }))

  const removal = harness.propose({ by: 'dave', set: revoking(harness, 'dave') }).changeId
  harness.withdraw('dave', removal)
  harness.reject('dave', removal)
  harness.approve('bob', removal)
  harness.approve('carol', removal)
  harness.tick()
  harness.apply(harness.checkpointCommand())
  return textOfLog(harness)
}

export function recordAcknowledged(): string {
  const harness = safeHarness(11)
  const forge = (): unknown => harness.apply({ kind: 'tick', stamps: [] })
  forge()
  const set = { '/sys/cluster/noiseAcknowledged': harness.machine.status().lastNoiseIndex }
  harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  forge()
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) {
  writeFileSync('test/fixtures/logs/level-11.ndjson', recordLevelEleven())
  writeFileSync('test/fixtures/logs/acknowledged-at-11.ndjson', recordAcknowledged())
}
