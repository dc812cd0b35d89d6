/** What may skip required stages by going back, and what a rotation gives up. */
import t from 'tap'
import { abortOnlyPlan, replicaReportsTrigger } from '../../../../src/core/approval/index.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import { emergency } from '../../../support/state-machine/emergencies.js'
import {
  day,
  minute,
  outcome,
  second,
  type ProposeFields,
} from '../../../support/state-machine/harness.js'
import {
  approved,
  stages,
  undoing,
  withRollouts,
} from '../../../support/state-machine/required-rollouts.js'
import {
  reported,
  selecting,
  tally,
  withDetectors,
} from '../../../support/state-machine/tallies.js'

const none = { plan: 'none' } as const

function cluster(level = 16) {
  const harness = new AuditHarness(withRollouts(), level)
  harness.tick(minute)
  const pass = (ms: number): void => [second, ms].forEach((each) => harness.tick(each))
  const answer = (fields: Omit<ProposeFields, 'by'>) =>
    outcome(harness.propose({ by: 'alice', ...fields }))
  return { harness, pass, answer }
}

await t.test('a late rollback needs no promotion, but must be exact', async (t) => {
  const { harness, pass, answer } = cluster()
  const [, last = ''] = [1, 2].map((value) => {
    approved(harness, { set: { '/staging/a': value } })
    pass(day)
    const id = approved(harness, { set: { '/live/a': value } })
    pass(day)
    return id
  })
  t.equal(answer({ set: { '/live/a': 1 }, rollback: none }), 'NOT_PROMOTED')
  t.equal(answer(undoing(harness, last, { '/live/a': 3 })), 'BODY_INVALID')
  approved(harness, undoing(harness, last, { '/live/a': 1 }))
  t.equal(harness.change(last).state, 'ROLLED_BACK')
})

await t.test('only the whole, exact undoing of a rollback skips stages', async (t) => {
  const { harness, pass, answer } = cluster()
  const set = { '/prod/a': 1, '/prod/b': 1 }
  harness.askRollback('bob', approved(harness, { set, stages }))
  t.equal(answer({ set, rollback: none }), 'STAGES_REQUIRED', 'it was aborted')
  const finished = approved(harness, { set, stages })
  pass(5 * minute)
  harness.askRollback('bob', finished)
  for (const other of [
    { '/prod/a': 1 },
    { ...set, '/prod/b': 2 },
    { ...set, '/prod/c': 1 },
    { '/prod/a': 1, '/prod/c': 1 },
  ]) {
    t.equal(answer({ set: other, rollback: none }), 'STAGES_REQUIRED')
  }
  t.equal(answer({ set }), 'STAGES_REQUIRED')
  t.equal(harness.change(approved(harness, { set, rollback: none })).state, 'ACTIVE')
})

await t.test('the value of a lapsed emergency takes the stages', async (t) => {
  const { harness, pass, answer } = cluster()
  const set = { '/prod/a': 1 }
  const id = approved(harness, emergency(set))
  pass(3 * day)
  t.equal(harness.change(id).state, 'ROLLED_BACK')
  t.equal(answer({ set, rollback: none }), 'STAGES_REQUIRED')
})

await t.test(
  'a rotation needs its level, its stages, and a plan that lets readers verify an abort',
  async (t) => {
    const set = { '/prod/a': 1 }
    t.equal(cluster(15).answer({ set, stages, rollback: abortOnlyPlan }), 'STAGES_REQUIRED')
    const { answer } = cluster()
    t.equal(answer({ set, rollback: abortOnlyPlan }), 'STAGES_REQUIRED')
    t.equal(answer({ set, stages, rollback: none }), 'BODY_INVALID')
  },
)

await t.test('detectors can undo a rotation until its last stage begins', async (t) => {
  const harness = new AuditHarness(withDetectors({ ...reported, stages }), 16)
  const rotate = (): string => {
    const id = approved(harness, { set: { '/prod/a': 1 }, stages, rollback: abortOnlyPlan })
    for (const ms of [second, day]) harness.tick(ms)
    return id
  }
  const blame = (id: string) =>
    [1, 2].map((n) =>
      outcome(harness.detect(`detector-${n}`, id, { trigger: replicaReportsTrigger })),
    )
  const aborted = rotate()
  blame(aborted)
  t.equal(harness.change(aborted).state, 'ROLLED_BACK')
  const changeId = rotate()
  for (const fields of [selecting(['shop-1']), {}])
    for (const node of [1, 2]) tally(harness, node, changeId, fields)
  harness.tick(1)
  t.same(blame(changeId), ['NO_GRANT', 'NO_GRANT'])
  t.equal(outcome(harness.askRollback('bob', changeId)), 'NO_GRANT')
  t.match(harness.machine.reads.deliveries().at(-1), {
    changeId,
    reports: Object,
    triggers: { length: 0 },
  })
})
