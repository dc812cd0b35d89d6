/** Sealed values at apply (feature level 8): they fit their path and the recipients of their services. */
import t from 'tap'
import type { Op } from '../../src/approval/index.js'
import { generateIdentity, sealValue } from '../../src/client/index.js'
import { AuditedWorld } from '../support/state-machine/audit-harness.js'
import { json, minute, outcome } from '../support/state-machine/harness.js'

const quorum = ['bob', 'carol']
const { recipient } = await generateIdentity()
const recipientOf = (recipient: string) => ({
  '/sys/services/shop': json({ name: 'shop', reads: [], calls: [], recipient }),
})
const sealed = await sealValue('/prod/token', 'hunter2', [{ name: 'shop', recipient }])
const put = (path: string): readonly Op[] => [{ action: 'put', path, sealed }]

function worldAt(level: number): AuditedWorld {
  const world = new AuditedWorld({}, level)
  world.tick(minute)
  return world
}

await t.test('a value is sealed for its path, and for recipients that are in force', (t) => {
  const world = worldAt(8)
  const say = (path: string): string => outcome(world.propose({ by: 'alice', ops: put(path) }))
  t.equal(say('/prod/token'), 'RECIPIENT_CHANGED')
  world.carry({ by: 'alice', set: recipientOf(recipient), kind: 'policy' }, quorum)
  t.equal(say('/prod/token'), 'OPEN')
  t.equal(say('/prod/banner'), 'SEAL_MISFIT')
  const rollback = { plan: 'ops', ops: put('/prod/banner') } as const
  const back = world.propose({ by: 'alice', set: { '/prod/banner': 1 }, rollback })
  t.equal(outcome(back), 'SEAL_MISFIT', 'neither by the way back')
  t.equal(world.machine.recomputeDigest(), world.machine.status().stateDigest)
  t.end()
})

await t.test('a change is taken back whoever can read what stood there', async (t) => {
  const world = worldAt(8)
  world.carry({ by: 'alice', set: recipientOf(recipient), kind: 'policy' }, quorum)
  world.carry({ by: 'alice', ops: put('/prod/token') }, quorum)
  const { changeId } = world.carry({ by: 'alice', set: { '/prod/token': 'plain' } }, quorum)
  const other = (await generateIdentity()).recipient
  world.carry({ by: 'alice', set: recipientOf(other), kind: 'policy' }, quorum)
  const { contentDigest } = world.machine.reads.change(changeId) ?? { contentDigest: '' }
  const target = { changeId, contentDigest }
  const back = { by: 'alice', kind: 'rollback', ops: put('/prod/token'), target } as const
  t.equal(outcome(world.propose(back)), 'OPEN')
})

await t.test('below level 8 the reference is any text, and a service has no recipient', (t) => {
  const world = worldAt(7)
  t.equal(outcome(world.propose({ by: 'alice', ops: put('/prod/banner') })), 'OPEN')
  const set = recipientOf(recipient)
  t.equal(outcome(world.propose({ by: 'alice', set, kind: 'policy' })), 'BODY_INVALID')
  t.end()
})
