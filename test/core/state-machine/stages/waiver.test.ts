/** Who can let a stage pass without reports, and what still holds it. */
import t from 'tap'
import { consequenceOf } from '../../../../src/domain/review/index.js'
import { possibleActions } from '../../../../src/domain/changes/index.js'
import { openRevision } from '../../../../src/domain/changes/open-messages.js'
import { hour, minute, outcome, second } from '../../../support/state-machine/harness.js'
import { approved } from '../../../support/state-machine/required-rollouts.js'
import { ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'
import { stages, withDetectors } from '../../../support/state-machine/tallies.js'

function started(afterMs = 6 * minute, level = 15) {
  const harness = new ReceiptHarness(withDetectors(), level)
  harness.tick(minute)
  const changeId = approved(harness, { set: { '/prod/a': 2 }, stages })
  harness.tick(second)
  harness.tick(afterMs)
  return {
    harness,
    changeId,
    waive: (by: string, withoutReports = 0) =>
      outcome(harness.steer('resume', by, changeId, { withoutReports })),
    stageAfter: (ms: number) => {
      harness.tick(ms)
      return harness.change(changeId).rollout?.stage
    },
  }
}

await t.test('the quorum of the change passes one stage, and no further one', async (t) => {
  const { harness, changeId, waive, stageAfter } = started()
  t.equal(waive('alice'), 'SELF_APPROVAL')
  t.same([waive('bob'), waive('bob')], ['ACTIVE', 'ACTIVE'])
  t.equal(outcome(harness.steer('resume', 'carol', changeId)), 'TRANSITION_NOT_ALLOWED')
  t.equal(stageAfter(second), 0)
  const change = harness.change(changeId)
  const shown = {
    change,
    opened: openRevision(change, harness),
    groups: { operators: ['bob', 'carol'] },
  }
  const offered = ['alice', 'bob', 'carol'].filter((by) =>
    possibleActions(shown, by).includes('waive'),
  )
  t.same(offered, ['carol'])
  t.match(
    consequenceOf('waive', shown, 'carol', String).text,
    /stage 1 of 3 passes without reports.*50 %.*last signature/,
  )
  waive('carol')
  t.equal(stageAfter(second), 1)
  t.equal(stageAfter(hour), 1)
  t.equal(waive('bob', 0), 'TRANSITION_NOT_ALLOWED')
})

await t.test('it cannot be signed early, for a later stage, or below level 15', async (t) => {
  t.equal(started(minute).waive('bob'), 'TRANSITION_NOT_ALLOWED')
  t.equal(started().waive('bob', 1), 'TRANSITION_NOT_ALLOWED')
  const old = started(hour, 14)
  t.equal(old.waive('bob'), 'FEATURE_LEVEL')
  t.equal(old.harness.change(old.changeId).waiver, undefined)
})

await t.test('a pause discards the signatures, and its resume is none', async (t) => {
  const { harness, changeId, waive, stageAfter } = started()
  waive('bob')
  t.equal(outcome(harness.steer('pause', 'carol', changeId, { withoutReports: 0 })), 'BODY_INVALID')
  harness.steer('pause', 'alice', changeId)
  t.equal(waive('carol'), 'TRANSITION_NOT_ALLOWED')
  harness.steer('resume', 'bob', changeId)
  t.equal(waive('carol'), 'ACTIVE')
  t.equal(stageAfter(second), 0)
})

await t.test('a freeze holds a waived stage until it ends', async (t) => {
  const { harness, waive, stageAfter } = started()
  const freeze = {
    paths: ['/prod/**'],
    from: harness.now,
    until: harness.now + hour,
    reason: 'Sale',
  }
  approved(harness, { set: { '/sys/freezes/sale': freeze } })
  waive('bob')
  waive('carol')
  t.same([stageAfter(minute), stageAfter(hour)], [0, 1])
})
