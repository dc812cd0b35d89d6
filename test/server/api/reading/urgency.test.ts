import t from 'tap'
import { byUrgency } from '../../../../src/server/api/reading/urgency.js'
import type { WaitingChange } from '../../../../src/domain/queries/changes/waiting.js'
import { day, hour, minute, monday as now } from '../../../support/state-machine/harness.js'

const ratify = { needs: 'ratification', isEmergency: true } as const

/** In the order that is expected: name, facts, what is due, whether it is urgent. */
const rows: readonly (readonly [string, Partial<WaitingChange>, string | null, boolean])[] = [
  ['an emergency to approve', { isEmergency: true, deadline: now + 2 * hour }, 'expires', true],
  ['one that has no deadline yet', { isEmergency: true }, null, true],
  ['an overdue ratification', { ...ratify, deadline: now - day }, 'reverts', true],
  ['its window closes', { deadline: now + day, closesAt: now + 10 * minute }, 'closes', true],
  ['to activate soon', { needs: 'activation', deadline: now + 20 * minute }, 'expires', true],
  ['it expires within the hour', { deadline: now + hour, closesAt: now + day }, 'expires', true],
  ['to ratify by tomorrow', { ...ratify, deadline: now + day }, 'reverts', false],
  ['to ratify, no deadline yet', ratify, null, false],
  ['its window opens soon', { deadline: now + day, opensAt: now + minute }, 'opens', false],
  ['it expires in just over an hour', { deadline: now + hour + 1 }, 'expires', false],
  ['it expires before it opens', { deadline: now + day, opensAt: now + 2 * day }, 'expires', false],
  ['the older of two', { deadline: now + 3 * day }, 'expires', false],
  ['the newer of two', { deadline: now + 3 * day }, 'expires', false],
  ['just proposed', {}, null, false],
  ['approved, goes live by itself', { needs: 'time', opensAt: now + minute }, 'opens', false],
  ['held by another change', { needs: 'time', closesAt: now + minute }, null, false],
]

const changes = rows.map(([changeId, facts], openedIndex): WaitingChange => {
  const nobody = { from: [], rejectedBy: [], askedBy: [], answerFrom: [] }
  return { changeId, openedIndex, isEmergency: false, needs: 'approval', ...nobody, ...facts }
})

await t.test('emergencies come first, then what ends soon, then ratifications', (t) => {
  const expected = rows.map(([name, , what, isUrgent]) => [name, what, isUrgent])
  for (const given of [changes, changes.toReversed()]) {
    t.strictSame(
      byUrgency(given, now).map((one) => [
        one.change.changeId,
        one.due?.what ?? null,
        one.isUrgent,
      ]),
      expected,
    )
  }
  t.end()
})
