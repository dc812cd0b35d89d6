/** The record of an incident: told from the state alone, the same after a restart. */
import t from 'tap'
import { restoreMachine } from '../../../../src/domain/queries/machine.js'
import {
  badChange as bad,
  quorum,
  watchedHarness as harnessOf,
} from '../../../support/state-machine/watched-changes.js'
import { minute, second } from '../../../support/state-machine/harness.js'

await t.test('detectors take a change back: when it began, was noticed and was over', (t) => {
  const harness = harnessOf()
  const changeId = bad(harness)
  t.same(harness.machine.reads.incidents({ limit: 10 }), [], 'a change that nobody blames')
  t.equal(harness.machine.reads.incident(changeId), undefined)
  const began = harness.machine.logTime + 10 * second
  harness.tick(30 * second)
  harness.detect('detector-1', changeId, { from: began })
  t.match(harness.machine.reads.incident(changeId), {
    state: 'open',
    trigger: 'errors',
    timeToDetectMs: 20 * second,
    obstacle: '',
    timeline: [
      { what: 'activated', by: quorum },
      { what: 'blamed', by: ['detector-1'] },
    ],
  })
  harness.tick(5 * second)
  harness.detect('detector-2', changeId, { from: began + second })
  const incident = harness.machine.reads.incident(changeId)
  t.match(incident, { state: 'rolled-back', firstBadAt: began, omitted: 0 })
  if (incident === undefined) return
  t.equal(incident.timeToRestoreMs, 25 * second)
  t.same(
    incident.timeline.map(({ what, by }) => `${what} ${by.join()}`),
    [
      'activated bob,carol',
      'blamed detector-1',
      'blamed detector-2',
      'rolled-back detector-1,detector-2',
    ],
  )
  t.same(
    incident.detections.map(({ node, detached }) => [node, detached.length]),
    [
      ['node-1', 1],
      ['node-2', 1],
    ],
  )
  const { activated = -1, takenBack: rollbackId = -1 } = incident.leaves ?? {}
  t.same(
    [activated, rollbackId].map((leaf) => harness.fields[leaf]?.type),
    ['activated', 'rolled_back'],
  )
  t.end()
})

await t.test('people take one back, by its own approvals or by another change', (t) => {
  const harness = harnessOf()
  const changeId = bad(harness)
  harness.askRollback('dave', changeId)
  t.match(harness.machine.reads.incident(changeId), {
    state: 'rolled-back',
    timeline: [{ what: 'activated' }, { what: 'asked', by: ['dave'] }, { what: 'rolled-back' }],
  })
  const { trigger, timeToRestoreMs } = harness.machine.reads.incident(changeId) ?? {}
  t.same({ trigger, timeToRestoreMs }, { trigger: undefined, timeToRestoreMs: undefined })
  const other = bad(harness)
  const target = { changeId: other, contentDigest: harness.change(other).contentDigest }
  harness.tick(16 * minute)
  const back = harness.propose({ by: 'alice', kind: 'rollback', target, set: { '/prod/a': 1 } })
  harness.tick(minute)
  for (const by of quorum) harness.approve(by, back.changeId)
  t.match(harness.machine.reads.incident(other), {
    state: 'rolled-back',
    timeToRestoreMs: minute,
    timeline: [
      { what: 'activated' },
      { what: 'asked', by: ['alice'], through: back.changeId },
      { what: 'rolled-back', by: quorum, through: back.changeId },
    ],
  })
  t.end()
})

await t.test('what nobody acted on was watched, what could not go back is frozen', (t) => {
  const harness = harnessOf()
  const first = bad(harness)
  for (const by of ['detector-1', 'detector-2']) harness.detect(by, first, { action: 'freeze' })
  t.match(harness.machine.reads.incident(first), {
    state: 'frozen',
    obstacle: '',
    inTheWay: [],
    timeline: { 3: { what: 'frozen', by: ['detector-1', 'detector-2'] } },
  })
  harness.tick(31 * minute)
  const later = bad(harness, 3)
  harness.detect('detector-1', later)
  const incident = harness.machine.reads.incident(first)
  t.match(incident, { state: 'frozen', obstacle: /time is over/, inTheWay: [later] })
  t.equal(incident?.endedAt, undefined, 'somebody has to look')
  const end = harness.machine.logTime + 15 * minute
  harness.tick(16 * minute)
  t.match(harness.machine.reads.incident(later), { state: 'watched', endedAt: end })
  t.end()
})

await t.test('the list has the newest first, page by page, also after a restart', (t) => {
  const harness = harnessOf()
  const ids = [2, 3, 4].map((value) => {
    const changeId = bad(harness, value)
    harness.detect('detector-1', changeId)
    if (value < 4) harness.tick(16 * minute)
    return changeId
  })
  // Noticed later again: it stays where it began.
  harness.tick(2 * minute)
  harness.detect('detector-1', ids[2] ?? '')
  const restarted = restoreMachine(harness.genesis, harness.clusterId, harness.records)
  for (const { reads } of [harness.machine, restarted]) {
    const page = reads.incidents({ limit: 2 })
    t.same(
      page.map(({ changeId }) => changeId),
      [ids[2], ids[1]],
    )
    const rest = reads.incidents({ limit: 2, before: page[1]?.beganIndex ?? 0 })
    t.same(
      rest.map(({ changeId }) => changeId),
      [ids[0]],
    )
  }
  t.end()
})
