/** A history of several days with one of everything that an auditor asks about. */
import { activeEmergency, withEmergencies } from './emergencies.js'
import { day, hour, minute } from './harness.js'
import { quorum, ReceiptHarness } from './receipt-harness.js'

/** The period is 7 and 8 January. The history begins on Monday the 5th and ends on the 10th. */
export const period = { since: '2026-01-07', until: '2026-01-08' }

export const ticket = 'https://tracker.example/OPS-7?a=1&b=2'
export const hostileTitle = '=HYPERLINK("x");@SUM(1) <img src=x> Größe'

export function auditedDays() {
  const rollback = { plan: 'inverse', by: [{ count: 1, group: 'operators' }] } as const
  const prod = { bake: { for: '15m' }, rollback } as const
  const harness = new ReceiptHarness({ ...withEmergencies, prod }, 14)
  const wait = (ms: number): void => {
    harness.tick(minute)
    harness.tick(ms)
  }
  harness.tick(minute)
  const before = harness.activated({ '/prod/timeout_ms': 1000 }, { title: 'Before the period' })
  wait(day)
  const early = harness.propose({
    by: 'alice',
    set: { '/prod/timeout_ms': 1500 },
    title: 'Proposed before',
    ticket,
  }).changeId
  harness.certify()
  wait(day)
  for (const by of quorum) harness.approve(by, early)
  wait(hour)
  const hostile = harness.activated(
    { '/prod/timeout_ms': 2500 },
    { title: hostileTitle, changeId: '12345678901234567890123456789e12' },
  )
  harness.askRollback('alice', hostile)
  const ratified = activeEmergency(harness, { '/prod/pool': 50 })
  for (const by of ['carol', 'dave']) harness.decide('ratify', by, ratified)
  const undone = harness.undone({ '/prod/flag': true })
  harness.propose({ by: 'alice', set: { '/prod/never': 1 }, title: 'Never approved' })
  const midway = { leaves: harness.leaves.length, note: noteOf(harness) }
  wait(day)
  const lapsed = activeEmergency(harness, { '/prod/cache': 0 })
  wait(2 * day)
  const after = harness.activated({ '/prod/later': 1 }, { title: 'After the period' })
  return { harness, midway, ids: { before, early, hostile, ratified, undone, lapsed, after } }
}

/** Returns a checkpoint of all leaves so far, cosigned now. */
export function noteOf(harness: ReceiptHarness): string {
  return new TextDecoder().decode(harness.checkpointCommand().note)
}
