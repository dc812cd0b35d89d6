/** Sealed values at apply (feature level 8): they fit their path and the recipients of their services. */
import t from 'tap'
import type { Op } from '../../../src/core/approval/index.js'
import { generateIdentity, sealValue } from '../../../src/client/api/index.js'
import { AuditHarness } from '../../support/state-machine/audit-harness.js'
import { json, minute, outcome } from '../../support/state-machine/harness.js'

const quorum = ['bob', 'carol']
const { recipient } = await generateIdentity()
const recipientOf = (recipient: string) => ({
  '/sys/services/shop': json({ name: 'shop', reads: [], calls: [], recipient }),
})
const sealed = await sealValue('/prod/token', 'hunter2', [{ name: 'shop', recipient }])
const put = (path: string): readonly Op[] => [{ action: 'put', path, sealed }]

function harnessAt(level: number): AuditHarness {
  const harness = new AuditHarness({}, level)
  harness.tick(minute)
  return harness
}

await t.test('a value is sealed for its path, and for recipients that are in force', (t) => {
  const harness = harnessAt(8)
  const say = (path: string): string => outcome(harness.propose({ by: 'alice', ops: put(path) }))
  t.equal(say('/prod/token'), 'RECIPIENT_CHANGED')
  harness.carry({ by: 'alice', set: recipientOf(recipient), kind: 'policy' }, quorum)
  t.equal(say('/prod/token'), 'OPEN')
  t.equal(say('/prod/banner'), 'SEAL_MISFIT')
  const rollback = { plan: 'ops', ops: put('/prod/banner') } as const
  const back = harness.propose({ by: 'alice', set: { '/prod/banner': 1 }, rollback })
  t.equal(outcome(back), 'SEAL_MISFIT', 'neither by the way back')
  t.equal(harness.machine.recomputeDigest(), harness.machine.status().stateDigest)
  t.end()
})

await t.test('a change is taken back whoever can read what stood there', async (t) => {
  const harness = harnessAt(8)
  harness.carry({ by: 'alice', set: recipientOf(recipient), kind: 'policy' }, quorum)
  harness.carry({ by: 'alice', ops: put('/prod/token') }, quorum)
  const { changeId } = harness.carry({ by: 'alice', set: { '/prod/token': 'plain' } }, quorum)
  const other = (await generateIdentity()).recipient
  harness.carry({ by: 'alice', set: recipientOf(other), kind: 'policy' }, quorum)
  const { contentDigest } = harness.machine.reads.change(changeId) ?? { contentDigest: '' }
  const target = { changeId, contentDigest }
  const back = { by: 'alice', kind: 'rollback', ops: put('/prod/token'), target } as const
  t.equal(outcome(harness.propose(back)), 'OPEN')
})

await t.test('below level 8 the reference is any text, and a service has no recipient', (t) => {
  const harness = harnessAt(7)
  t.equal(outcome(harness.propose({ by: 'alice', ops: put('/prod/banner') })), 'OPEN')
  const set = recipientOf(recipient)
  t.equal(outcome(harness.propose({ by: 'alice', set, kind: 'policy' })), 'BODY_INVALID')
  t.end()
})
