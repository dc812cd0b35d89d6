/** What signers are told about times. Every scene begins on Monday, 2026-01-05, at 01:00. */
import t from 'tap'
import { featureLevelMax, type Rule } from '../../../../src/core/approval/index.js'
import type { TimingView } from '../../../../src/domain/queries/index.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import { emergency, withEmergencies } from '../../../support/state-machine/emergencies.js'
import {
  day,
  hour,
  json,
  minute,
  monday,
  policy,
  rule,
  type ProposeFields,
} from '../../../support/state-machine/harness.js'

const approvers = ['bob', 'carol']
const undoable: Partial<Rule> = {
  bake: { for: '1h' },
  rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
}
const onMondays: Partial<Rule> = { windows: [{ days: ['mon'], from: '0h', to: '3h' }] }

function sceneOf(prod: Partial<Rule> = {}) {
  const harness = new AuditHarness({ ...withEmergencies, prod }, featureLevelMax)
  harness.tickTo(monday + hour)
  const propose = (fields: Partial<ProposeFields> = {}): string => {
    const { changeId, result } = harness.propose({ by: 'alice', ...fields })
    if (result?.kind === 'refused') throw new Error(result.refusal.message)
    return changeId
  }
  const timingOf = (id: string, nowMs = harness.now): TimingView | undefined =>
    harness.machine.reads.change(id, undefined, 'all', nowMs)?.timing
  const timing = (fields?: Partial<ProposeFields>): TimingView | undefined =>
    timingOf(propose(fields))
  const freeze = (from: number, until: number, stops = ['ordinary']): void => {
    harness.carry({ by: 'alice', set: freezeOf(from, until, stops) }, approvers)
  }
  return { harness, propose, timingOf, timing, freeze }
}

function freezeOf(from: number, until: number, stops = ['ordinary']) {
  const times = { from: monday + from, until: monday + until }
  return { '/sys/freezes/sale': { paths: ['/prod/**'], ...times, stops, reason: 'Sale' } }
}

const at = (ms: number): Partial<ProposeFields> => ({ schedule: { notBefore: monday + ms } })

await t.test('times that simply hold need no word', (t) => {
  const { timing, freeze } = sceneOf(undoable)
  freeze(10 * day, 20 * day)
  t.equal(timing(), undefined)
  t.equal(timing({ open: '72h', use: '1h', rollback: { plan: 'inverse', until: '1h' } }), undefined)
  t.equal(timing(at(hour - minute)), undefined, 'a moment ago means now')
  t.end()
})

await t.test('a time that is cut is named with the one that holds', (t) => {
  const { timing } = sceneOf(undoable)
  t.match(timing({ open: '9d', use: '2d', rollback: { plan: 'inverse', until: '5h' } })?.warnings, [
    'It has 3d to collect approvals, not 9d: its rules allow no more. That time ends at 2026-01-08 01:00:00Z.',
    'It has 8h to activate after approval, not 2d',
    'without new approvals for 1h, not for 5h',
  ])
  t.match(timing({ ...emergency({ '/prod/a': 1 }), use: '5m' }), {
    notes: ['It must be active by 2026-01-05 03:00:00Z, and then ratified within 1d.'],
    warnings: ['5m, does not apply'],
  })
  t.match(sceneOf({ open: '90d', use: '90d' }).timing({ open: '40d', use: '40d' })?.warnings, [
    '30d to collect approvals, not 40d: it then reaches the maximum age',
    'ends at 2026-02-04 01:00:00Z at the latest',
  ])
  t.end()
})

await t.test('a schedule is compared with the clock, since log time can lag', (t) => {
  const { propose, timingOf, timing } = sceneOf()
  t.match(timingOf(propose(at(2 * hour)), monday + day)?.warnings, [
    'has passed, so the change takes effect at once',
  ])
  t.same(timing(at(9 * day)), {
    notes: [
      'It can become active at 2026-01-14 00:00:00Z at the earliest, after its scheduled time.',
      'It needs its approvals by 2026-01-08 01:00:00Z.',
    ],
    warnings: [],
  })
  t.end()
})

await t.test('what can never happen is final', (t) => {
  const { harness, propose, timing } = sceneOf(onMondays)
  const closed = propose()
  harness.apply(harness.actionCommand('withdraw', 'alice', closed))
  const other = rule('other', ['/prod/b'], { windows: [{ days: ['tue'], from: '0h', to: '3h' }] })
  harness.carry({ by: 'alice', set: { '/sys/policies/other': json(policy(other)) } }, approvers)
  const cases: readonly (readonly [Partial<ProposeFields>, string])[] = [
    [
      at(35 * day),
      'expires by 2026-02-04 01:00:00Z, and waits until 2026-02-09 00:00:00Z for its scheduled time.',
    ],
    [at(29 * day), 'next window'],
    [at(Number.MAX_SAFE_INTEGER - monday), 'scheduled time'],
    [{ ...emergency({ '/prod/a': 1 }), ...at(4 * hour) }, 'expires by 2026-01-05 03:00:00Z'],
    [{ set: { '/prod/b': 1 } }, 'never overlap'],
    [{ dependsOn: [closed] }, 'which is closed'],
    [{ open: '0s' }, 'no time'],
    [{ use: '0s', activate: 'manual' }, 'no time'],
  ]
  for (const [fields, message] of cases)
    t.match(timing(fields)?.refusal, { message, details: { isFinal: true } }, message)
  t.end()
})

await t.test(
  'a freeze over all of its life refuses it, until somebody proposes to lift that',
  (t) => {
    const { propose, timing, freeze } = sceneOf()
    freeze(0, 9 * day)
    t.match(timing()?.refusal, {
      code: 'FROZEN',
      details: { isFinal: false, next: /--not-before 2026-01-14T00:00:00Z.*freeze lift sale/ },
    })
    t.same(timing(at(9 * day))?.warnings, [], 'the advice works')
    propose({ set: { '/sys/freezes/sale': null } })
    t.equal(timing()?.refusal, undefined)
    t.match(timing()?.warnings, ['cannot become active'])
    t.end()
  },
)

await t.test('a shorter freeze decides when to approve', (t) => {
  const { timing, freeze } = sceneOf()
  freeze(day, 2 * day)
  t.match(timing()?.warnings, ['between 2026-01-06 00:00:00Z and 2026-01-06 16:00:00Z, it expires'])
  t.match(timing(at(25 * hour))?.warnings, ['Give the last approval after 2026-01-06 16:00:00Z'])
  t.end()
})

await t.test('an approved change does not promise to activate in a coming freeze', (t) => {
  const { harness, propose, freeze } = sceneOf()
  freeze(day, 26 * hour)
  const id = propose(at(25 * hour))
  for (const by of approvers) harness.approve(by, id)
  harness.tick()
  t.same(harness.change(id).explanation.next, { at: monday + 26 * hour, what: 'activates' })
  t.end()
})

await t.test('a gap in the stages, or in the time to roll back, is named', (t) => {
  const { timing, freeze } = sceneOf({ ...undoable, ...onMondays })
  const stages = [
    { share: 10, bake: '4h' },
    { share: 100, bake: '1h' },
  ]
  t.match(timing({ stages })?.notes, [
    'From 2026-01-05 03:00:00Z, its remaining stages would wait until 2026-01-12',
  ])
  freeze(90 * minute, day, ['rollback'])
  t.match(timing()?.warnings, ['The freeze sale stops its rollback from 2026-01-05 01:30:00Z'])
  t.end()
})

await t.test('a proposed freeze says which part of it is over', (t) => {
  const { timing } = sceneOf()
  t.match(timing({ set: freezeOf(0, minute) })?.warnings, ['will freeze nothing'])
  t.match(timing({ set: freezeOf(0, day) })?.warnings, ['not from 2026-01-05 00:00:00Z'])
  t.equal(timing({ set: freezeOf(hour, day) }), undefined)
  t.end()
})

await t.test('a dependency passes its times on, unless it is restricted', (t) => {
  const { harness, propose, timing } = sceneOf()
  const dependsOn = [propose({ set: { '/prod/hidden/a': 1 }, ...at(9 * day) })]
  t.match(timing({ dependsOn })?.refusal, { code: 'DEP_NOT_READY', message: '2026-01-14' })
  const set = {
    '/sys/readers/hidden': { paths: ['/prod/hidden/**'], people: [], groups: ['operators'] },
  }
  harness.carry({ by: 'alice', kind: 'policy', set }, approvers)
  t.same(timing({ dependsOn }), {
    notes: ['It expires 8h after its last approval, unless what it depends on is active by then.'],
    warnings: [],
  })
  t.end()
})

await t.test('two changes that wait for each other are told so', (t) => {
  const { harness, propose, timingOf } = sceneOf()
  const id = propose()
  harness.revise(id, {
    by: 'alice',
    dependsOn: [propose({ set: { '/prod/b': 1 }, dependsOn: [id] })],
  })
  t.match(timingOf(id)?.refusal, { code: 'DEP_NOT_READY', message: 'cannot either' })
  t.end()
})

await t.test('a running rollout counts with the stages that it has left', (t) => {
  const { harness, timing } = sceneOf(undoable)
  const stages = [10, 50, 100].map((share) => ({ share, bake: '1h' }))
  const { changeId } = harness.carry({ by: 'alice', stages }, approvers)
  for (const ms of [minute, hour]) {
    harness.tick(ms)
    t.match(timing({ set: { '/prod/b': 1 }, dependsOn: [changeId] })?.notes, [
      '03:01:00Z at the earliest',
    ])
    t.match(timing()?.notes, ['04:01:00Z at the earliest, after the bake time'])
  }
  t.end()
})
