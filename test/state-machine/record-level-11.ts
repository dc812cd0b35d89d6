/**
 * Records test/fixtures/logs/level-11.ndjson: a cluster that is raised to level 11, and meets each of its rules.
 * Record it again only while level 11 has not been released; the format is that of record-level-1.ts:
 *
 *   npm run build && node dist/test/state-machine/record-level-11.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { SoftAuthenticator } from '../../cluster/harness/soft-authenticator.js'
import { limits, restoreId } from '../../src/approval/index.js'
import { register } from '../support/state-machine/authenticators.js'
import { textOfLog } from './record-level-1.js'
import { image, revoking, safeWorld } from '../support/state-machine/safeguards.js'
import { hour, json, person, type ProposeFields } from '../support/state-machine/harness.js'

export function recordLevelEleven(): string {
  const world = safeWorld(10)
  const carry = (set: NonNullable<ProposeFields['set']>): string =>
    world.carry({ by: 'alice', set }, ['bob', 'carol']).changeId
  const passkey = register(world, 'bob', new SoftAuthenticator('webauthn-es256', 'bob'))
  const older = world.propose({ by: 'alice', set: { '/prod/older': 1 } }).changeId
  carry({ '/sys/cluster/featureLevel': 11 })
  world.withdraw('dave', older)
  world.revise(older, { by: 'dave' })
  world.decide('approve', 'bob', older, {}, passkey)
  world.propose({ by: 'dave', changeId: restoreId })
  world.propose({ by: 'dave', sponsor: 'nobody' })

  carry({ '/sys/people/erin': json(person('erin', { accounts: ['github:erin'] })) })
  const asked = world.propose({ by: 'alice', requestedBy: ['github:erin'] }).changeId
  world.approve('erin', asked)
  world.decide('approve', 'bob', asked, {}, passkey)
  world.decide('approve', 'bob', asked, { seen: json(world.change(asked).challenge) }, passkey)
  for (let n = 0; n <= limits.decisionsPerRevisionMax; n++) world.reject('dave', asked)

  const vetoed = world.propose({ by: 'alice', set: { [image(1)]: 1 } }).changeId
  world.propose({ by: 'alice', set: { [image(1)]: 2 } })
  world.reject('dave', vetoed)
  carry({ [image(2)]: 1 })
  world.tick()
  world.tick(2 * hour)
  world.askBack('dave', carry({ [image(2)]: null }))

  const removal = world.propose({ by: 'dave', set: revoking(world, 'dave') }).changeId
  world.withdraw('dave', removal)
  world.reject('dave', removal)
  world.approve('bob', removal)
  world.approve('carol', removal)
  world.tick()
  world.apply(world.checkpointCommand())
  return textOfLog(world)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/level-11.ndjson', recordLevelEleven())
