/** A change that goes out in stages: whom it has reached by now, and what moves or holds it. */
import t from 'tap'
import type { Reader } from '../../../../src/core/approval/index.js'
import { isReached } from '../../../../src/core/approval/delivery.js'
import {
  approvers,
  startRollout,
  inEurope,
  plan,
  stagedHarness,
  replicas,
} from '../../../support/state-machine/staged-changes.js'
import { emergency } from '../../../support/state-machine/emergencies.js'
import {
  minute,
  outcome,
  second,
  type StateMachineHarness,
} from '../../../support/state-machine/harness.js'

const valueFor = (harness: StateMachineHarness, reader: Reader | undefined, path = '/prod/a') => {
  const content = harness.machine.reads.get(path, reader)?.content
  return content?.kind === 'value' ? content.value : undefined
}

function firstAndLast(changeId: string): readonly [Reader, Reader] {
  const first = replicas.find((replica) => isReached(plan, 0, changeId, replica))
  const last = replicas.find((replica) => !isReached(plan, 0, changeId, replica))
  if (first === undefined || last === undefined) throw new Error('Too few units.')
  return [first, last]
}

await t.test('stage by stage it reaches more readers, and once it has them it keeps them', (t) => {
  const harness = stagedHarness()
  const before = harness.machine.reads.get('/prod/a')
  const changeId = startRollout(harness)
  const [first, last] = firstAndLast(changeId)
  const european = inEurope(last)
  const seen = () => [first, european, last, undefined].map((reader) => valueFor(harness, reader))
  t.same(seen(), [2, 1, 1, 1])
  t.match(harness.machine.reads.get('/prod/a', last), {
    ...before,
    rollout: {
      changeId,
      modRevision: harness.modRevision('/prod/a'),
      stage: 0,
      stages: 3,
      share: 10,
    },
  })
  harness.tick(second)
  harness.tick(5 * minute - second)
  t.same(seen(), [2, 1, 1, 1], 'the time of the stage counts from the first Tick')
  harness.tick(second)
  t.same(seen(), [2, 2, 1, 1])
  t.match(harness.change(changeId), {
    state: 'ACTIVE',
    rollout: { state: 'running', stage: 1, stages: 3, share: 10, until: harness.now + 10 * minute },
    explanation: { blocked: [], next: { at: harness.now + 10 * minute, what: 'advances' } },
  })
  harness.tick(10 * minute)
  t.same(seen(), [2, 2, 2, 2])
  t.match(harness.change(changeId), {
    rollout: { state: 'everywhere' },
    wayBack: { state: 'open' },
  })
  t.notOk(harness.machine.reads.get('/prod/a')?.rollout)
  harness.tick(20 * minute)
  t.match(harness.change(changeId).wayBack, { state: 'closed' }, 'the last stage bakes the longest')
  t.end()
})

await t.test('the whole of it is on its way: values that come and values that go', (t) => {
  const harness = stagedHarness()
  const changeId = startRollout(harness, { '/prod/a': null, '/prod/b': 2, '/prod/c': 2 })
  const [first, last] = firstAndLast(changeId)
  const listed = (reader: Reader | 'tree' | undefined, page = {}) =>
    harness.machine.reads.list('/prod', { limit: 10, ...page }, reader).map(({ path }) => path)
  for (const reader of [first, 'tree'] as const) t.same(listed(reader), ['/prod/b', '/prod/c'])
  for (const reader of [last, undefined]) t.same(listed(reader), ['/prod/a', '/prod/b'])
  t.same(listed(last, { limit: 1 }), ['/prod/a'])
  t.same(listed(last, { limit: 1, after: '/prod/a' }), ['/prod/b'])
  const [newest, older] = harness.machine.reads.history('/prod/b', { limit: 2 })
  t.match(newest, { rollout: { changeId, stage: 0 } })
  t.notOk(older?.rollout)
  t.end()
})

await t.test('what holds the next stage is said, and ends', (t) => {
  const harness = stagedHarness()
  const changeId = startRollout(harness)
  harness.tick(second)
  const codes = () => harness.change(changeId).explanation.blocked.map(({ code }) => code)
  const stage = () => harness.change(changeId).rollout?.stage
  t.equal(outcome(harness.steer('pause', 'dave', changeId)), 'ACTIVE')
  t.same(codes(), ['HELD'])
  t.match(harness.change(changeId).rollout, { state: 'paused', paused: { by: ['dave'] } })
  harness.tick(6 * minute)
  t.equal(stage(), 0)
  t.notOk(harness.machine.timedPending().pending, 'nothing waits for the time')
  t.equal(outcome(harness.steer('resume', 'erin', changeId)), 'ACTIVE')
  harness.detect('detector-1', changeId)
  t.same(codes(), ['HELD'])
  harness.tick(minute)
  t.match(harness.change(changeId).rollout, { state: 'held', stage: 0 }, 'one word is a doubt')
  t.equal(harness.machine.timedPending().next, harness.machine.logTime + 1)
  harness.tick(1)
  t.match(harness.change(changeId).rollout, { state: 'running', stage: 1 })
  harness.carry(
    {
      by: 'alice',
      set: {
        '/sys/freezes/sale': {
          paths: ['/prod/**'],
          from: 0,
          until: harness.now + 60 * minute,
          reason: 'Sale',
        },
      },
    },
    approvers,
  )
  harness.tick(11 * minute)
  t.same(codes(), ['FROZEN'])
  harness.tick(60 * minute)
  t.match(harness.change(changeId).rollout, { state: 'everywhere' })
  t.end()
})

await t.test(
  'who cannot take it back cannot stop it, and what has no next stage is not stopped',
  (t) => {
    const harness = stagedHarness()
    const changeId = startRollout(harness)
    const at = (action: 'pause' | 'resume', by: string, id = changeId, fields = {}) =>
      outcome(harness.steer(action, by, id, fields))
    t.equal(at('pause', 'alice'), 'NOT_IN_GROUP')
    t.equal(at('pause', 'detector-1'), 'AGENT_CANNOT_APPROVE')
    t.equal(at('pause', 'dave', 'ff'.repeat(16)), 'UNKNOWN_CHANGE')
    t.equal(at('pause', 'dave', changeId, { contentDigest: '11'.repeat(32) }), 'CONTENT_MISMATCH')
    t.equal(at('resume', 'dave'), 'TRANSITION_NOT_ALLOWED')
    t.equal(at('pause', 'dave'), 'ACTIVE')
    t.equal(at('pause', 'erin'), 'TRANSITION_NOT_ALLOWED')
    const { changeId: whole } = harness.carry({ by: 'alice', set: { '/prod/b': 3 } }, approvers)
    t.equal(at('pause', 'dave', whole), 'TRANSITION_NOT_ALLOWED')
    harness.askRollback('dave', changeId)
    t.equal(at('resume', 'dave'), 'TRANSITION_NOT_ALLOWED')
    t.end()
  },
)

await t.test('taken back, it is gone for everybody whom it had reached', (t) => {
  const harness = stagedHarness()
  const changeId = startRollout(harness)
  const [first, last] = firstAndLast(changeId)
  t.equal(outcome(harness.askRollback('dave', changeId)), 'ROLLED_BACK')
  for (const reader of [first, last]) t.equal(valueFor(harness, reader), 1)
  t.match(harness.change(changeId).rollout, { state: 'ended', stage: 0 })
  harness.tick(6 * minute)
  t.match(harness.change(changeId).rollout, { state: 'ended', stage: 0 })
  t.end()
})

await t.test('an emergency is for everybody, and stops what it writes over', (t) => {
  const harness = stagedHarness()
  const changeId = startRollout(harness, { '/prod/a': 2, '/prod/b': 2 })
  const [first, last] = firstAndLast(changeId)
  const urgent = harness.carry(emergency({ '/prod/a': 9 }, 'dave'), ['erin']).changeId
  for (const reader of [first, last]) t.equal(valueFor(harness, reader), 9)
  t.match(harness.change(changeId), {
    rollout: { state: 'paused', paused: { by: [], emergency: urgent } },
    wayBack: { state: 'open', stays: ['/prod/a'], steps: [{ path: '/prod/b' }] },
  })
  const { reads } = harness.machine
  t.same(reads.delivered(changeId)?.overwritten, { '/prod/a': reads.get('/prod/a')?.modRevision })
  t.equal(outcome(harness.askRollback('dave', urgent)), 'NO_GRANT')
  t.equal(outcome(harness.askRollback('dave', changeId)), 'ROLLED_BACK')
  for (const reader of [first, last]) {
    t.equal(valueFor(harness, reader), 9, 'what the emergency wrote stays')
    t.equal(valueFor(harness, reader, '/prod/b'), 1)
  }
  t.end()
})

await t.test('nobody gets by an emergency that ends what had not reached everybody', (t) => {
  const harness = stagedHarness()
  const changeId = startRollout(harness)
  const urgent = harness.carry(emergency({ '/prod/a': 9 }, 'dave'), ['erin']).changeId
  harness.tick(second)
  harness.tick(25 * 60 * minute)
  t.match(harness.change(urgent), { state: 'ACTIVE', review: { state: 'overdue' } })
  t.match(harness.change(urgent).review?.why, /had not reached everybody: \/prod\/a/)
  harness.steer('resume', 'dave', changeId)
  for (let i = 0; i < 3; i++) harness.tick(10 * minute)
  t.match(harness.change(changeId).rollout, { state: 'everywhere' })
  t.equal(valueFor(harness, undefined), 9)
  t.end()
})

await t.test('what cannot be taken back as a whole does not go out in stages', (t) => {
  const harness = stagedHarness()
  const said = (fields: Parameters<StateMachineHarness['propose']>[0]) => {
    const { result } = harness.propose({ stages: plan, ...fields })
    return result?.kind === 'refused' ? result.refusal.message : 'accepted'
  }
  const by = 'alice'
  t.equal(said({ by, set: { '/prod/a': 2 } }), 'accepted')
  t.match(said({ by, set: { '/plain/a': 2 } }), /its rules let nobody take it back/)
  t.match(said({ by, set: { '/prod/a': 2 }, rollback: { plan: 'none' } }), /wants no way back/)
  const some = { plan: 'ops', ops: [{ action: 'put', path: '/prod/a', value: 0 }] } as const
  t.match(said({ by, set: { '/prod/a': 2, '/prod/b': 2 }, rollback: some }), /\/prod\/b would not/)
  const gone = { plan: 'ops', ops: [{ action: 'delete', path: '/prod/a' }] } as const
  t.match(said({ by, set: { '/prod/a': null }, rollback: gone }), /\/prod\/a would not/)
  t.match(said({ by, set: { '/sys/groups/x': null } }), /for changes of kind config/)
  t.end()
})

await t.test('whoever depends on it waits until everybody has it', (t) => {
  const harness = stagedHarness()
  const changeId = startRollout(harness)
  const next = harness.propose({ by: 'alice', set: { '/prod/b': 2 }, dependsOn: [changeId] })
  for (const by of approvers) harness.approve(by, next.changeId)
  harness.tick(second)
  t.match(harness.change(next.changeId).explanation.blocked, [{ code: 'DEP_NOT_READY' }])
  harness.tick(5 * minute)
  t.equal(harness.state(next.changeId), 'APPROVED')
  harness.tick(10 * minute)
  t.equal(harness.state(next.changeId), 'ACTIVE')
  t.end()
})

await t.test('those who watch what changes do are told whom it has reached, and when', (t) => {
  const harness = stagedHarness()
  const changeId = startRollout(harness)
  harness.tick(second)
  harness.steer('pause', 'dave', changeId)
  harness.steer('resume', 'erin', changeId)
  harness.tick(5 * minute)
  const [began, moved] = harness.change(changeId).rollout?.moves ?? []
  t.match(harness.machine.reads.live().at(-1), {
    changeId,
    rollout: { stages: plan, moves: [began, moved] },
  })
  harness.detect('detector-1', changeId)
  const { changeId: urgent } = harness.carry(emergency({ '/prod/a': 9 }, 'dave'), ['erin'])
  const timeline = () =>
    harness.machine.reads
      .incident(changeId)
      ?.timeline.map((step) => `${step.what} ${step.by.join()}`)
  t.same(timeline(), [
    'activated bob,carol',
    'paused dave',
    'resumed erin',
    'staged ',
    'blamed detector-1',
    'paused erin',
  ])
  t.equal(harness.change(changeId).rollout?.paused?.emergency, urgent)
  t.match(harness.machine.status().rollouts, [{ changeId, state: 'paused', stage: 1 }])
  t.end()
})
