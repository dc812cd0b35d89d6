/** A change that goes out in stages: whom it has reached by now, and what moves or holds it. */
import t from 'tap'
import { isReached, type Reader } from '../../../src/approval/index.js'
import { approvers, goingOut, inEurope, plan, stagedWorld, units } from '../../support/state-machine/staged-changes.js'
import { emergency } from '../../support/state-machine/emergencies.js'
import { minute, outcome, second, type World } from '../../support/state-machine/harness.js'

const valueFor = (world: World, reader: Reader | undefined, path = '/prod/a') => {
  const content = world.machine.reads.get(path, reader)?.content
  return content?.kind === 'value' ? content.value : undefined
}

function firstAndLast(changeId: string): readonly [Reader, Reader] {
  const first = units.find((unit) => isReached(plan, 0, changeId, unit))
  const last = units.find((unit) => !isReached(plan, 0, changeId, unit))
  if (first === undefined || last === undefined) throw new Error('Too few units.')
  return [first, last]
}

await t.test('stage by stage it reaches more readers, and once it has them it keeps them', (t) => {
  const world = stagedWorld()
  const before = world.machine.reads.get('/prod/a')
  const changeId = goingOut(world)
  const [first, last] = firstAndLast(changeId)
  const european = inEurope(last)
  const seen = () => [first, european, last, undefined].map((reader) => valueFor(world, reader))
  t.same(seen(), [2, 1, 1, 1])
  t.match(world.machine.reads.get('/prod/a', last), {
    ...before,
    rollout: {
      changeId,
      modRevision: world.modRevision('/prod/a'),
      stage: 0,
      stages: 3,
      share: 10,
    },
  })
  world.tick(second)
  world.tick(5 * minute - second)
  t.same(seen(), [2, 1, 1, 1], 'the time of the stage counts from the first Tick')
  world.tick(second)
  t.same(seen(), [2, 2, 1, 1])
  t.match(world.change(changeId), {
    state: 'ACTIVE',
    rollout: { state: 'running', stage: 1, stages: 3, share: 10, until: world.now + 10 * minute },
    explanation: { blocked: [], next: { at: world.now + 10 * minute, what: 'advances' } },
  })
  world.tick(10 * minute)
  t.same(seen(), [2, 2, 2, 2])
  t.match(world.change(changeId), { rollout: { state: 'everywhere' }, wayBack: { state: 'open' } })
  t.notOk(world.machine.reads.get('/prod/a')?.rollout)
  world.tick(20 * minute)
  t.match(world.change(changeId).wayBack, { state: 'closed' }, 'the last stage bakes the longest')
  t.end()
})

await t.test('the whole of it is on its way: values that come and values that go', (t) => {
  const world = stagedWorld()
  const changeId = goingOut(world, { '/prod/a': null, '/prod/b': 2, '/prod/c': 2 })
  const [first, last] = firstAndLast(changeId)
  const listed = (reader: Reader | 'tree' | undefined, page = {}) =>
    world.machine.reads.list('/prod', { limit: 10, ...page }, reader).map(({ path }) => path)
  for (const reader of [first, 'tree'] as const) t.same(listed(reader), ['/prod/b', '/prod/c'])
  for (const reader of [last, undefined]) t.same(listed(reader), ['/prod/a', '/prod/b'])
  t.same(listed(last, { limit: 1 }), ['/prod/a'])
  t.same(listed(last, { limit: 1, after: '/prod/a' }), ['/prod/b'])
  const [newest, older] = world.machine.reads.history('/prod/b', { limit: 2 })
  t.match(newest, { rollout: { changeId, stage: 0 } })
  t.notOk(older?.rollout)
  t.end()
})

await t.test('what holds the next stage is said, and ends', (t) => {
  const world = stagedWorld()
  const changeId = goingOut(world)
  world.tick(second)
  const codes = () => world.change(changeId).explanation.blocked.map(({ code }) => code)
  const stage = () => world.change(changeId).rollout?.stage
  t.equal(outcome(world.steer('pause', 'dave', changeId)), 'ACTIVE')
  t.same(codes(), ['HELD'])
  t.match(world.change(changeId).rollout, { state: 'paused', paused: { by: ['dave'] } })
  world.tick(6 * minute)
  t.equal(stage(), 0)
  t.notOk(world.machine.timedPending().pending, 'nothing waits for the time')
  t.equal(outcome(world.steer('resume', 'erin', changeId)), 'ACTIVE')
  world.detect('detector-1', changeId)
  t.same(codes(), ['HELD'])
  world.tick(minute)
  t.match(world.change(changeId).rollout, { state: 'held', stage: 0 }, 'one word is a doubt')
  t.equal(world.machine.timedPending().next, world.machine.logTime + 1)
  world.tick(1)
  t.match(world.change(changeId).rollout, { state: 'running', stage: 1 })
  world.carry(
    {
      by: 'alice',
      set: {
        '/sys/freezes/sale': {
          ...{ paths: ['/prod/**'], from: 0, until: world.now + 60 * minute, reason: 'Sale' },
        },
      },
    },
    approvers,
  )
  world.tick(11 * minute)
  t.same(codes(), ['FROZEN'])
  world.tick(60 * minute)
  t.match(world.change(changeId).rollout, { state: 'everywhere' })
  t.end()
})

await t.test(
  'who cannot take it back cannot stop it, and what has no next stage is not stopped',
  (t) => {
    const world = stagedWorld()
    const changeId = goingOut(world)
    const at = (action: 'pause' | 'resume', by: string, id = changeId, fields = {}) =>
      outcome(world.steer(action, by, id, fields))
    t.equal(at('pause', 'alice'), 'NOT_IN_GROUP')
    t.equal(at('pause', 'detector-1'), 'AGENT_CANNOT_APPROVE')
    t.equal(at('pause', 'dave', 'ff'.repeat(16)), 'UNKNOWN_CHANGE')
    t.equal(at('pause', 'dave', changeId, { contentDigest: '11'.repeat(32) }), 'CONTENT_MISMATCH')
    t.equal(at('resume', 'dave'), 'TRANSITION_NOT_ALLOWED')
    t.equal(at('pause', 'dave'), 'ACTIVE')
    t.equal(at('pause', 'erin'), 'TRANSITION_NOT_ALLOWED')
    const { changeId: whole } = world.carry({ by: 'alice', set: { '/prod/b': 3 } }, approvers)
    t.equal(at('pause', 'dave', whole), 'TRANSITION_NOT_ALLOWED')
    world.askBack('dave', changeId)
    t.equal(at('resume', 'dave'), 'TRANSITION_NOT_ALLOWED')
    t.end()
  },
)

await t.test('taken back, it is gone for everybody whom it had reached', (t) => {
  const world = stagedWorld()
  const changeId = goingOut(world)
  const [first, last] = firstAndLast(changeId)
  t.equal(outcome(world.askBack('dave', changeId)), 'ROLLED_BACK')
  for (const reader of [first, last]) t.equal(valueFor(world, reader), 1)
  t.match(world.change(changeId).rollout, { state: 'ended', stage: 0 })
  world.tick(6 * minute)
  t.match(world.change(changeId).rollout, { state: 'ended', stage: 0 })
  t.end()
})

await t.test('an emergency is for everybody, and stops what it writes over', (t) => {
  const world = stagedWorld()
  const changeId = goingOut(world, { '/prod/a': 2, '/prod/b': 2 })
  const [first, last] = firstAndLast(changeId)
  const urgent = world.carry(emergency({ '/prod/a': 9 }, 'dave'), ['erin']).changeId
  for (const reader of [first, last]) t.equal(valueFor(world, reader), 9)
  t.match(world.change(changeId), {
    rollout: { state: 'paused', paused: { by: [], emergency: urgent } },
    wayBack: { state: 'open', stays: ['/prod/a'], steps: [{ path: '/prod/b' }] },
  })
  t.equal(outcome(world.askBack('dave', urgent)), 'NO_GRANT')
  t.equal(outcome(world.askBack('dave', changeId)), 'ROLLED_BACK')
  for (const reader of [first, last]) {
    t.equal(valueFor(world, reader), 9, 'what the emergency wrote stays')
    t.equal(valueFor(world, reader, '/prod/b'), 1)
  }
  t.end()
})

await t.test('nobody gets by an emergency that ends what had not reached everybody', (t) => {
  const world = stagedWorld()
  const changeId = goingOut(world)
  const urgent = world.carry(emergency({ '/prod/a': 9 }, 'dave'), ['erin']).changeId
  world.tick(second)
  world.tick(25 * 60 * minute)
  t.match(world.change(urgent), { state: 'ACTIVE', review: { state: 'overdue' } })
  t.match(world.change(urgent).review?.why, /had not reached everybody: \/prod\/a/)
  world.steer('resume', 'dave', changeId)
  for (let i = 0; i < 3; i++) world.tick(10 * minute)
  t.match(world.change(changeId).rollout, { state: 'everywhere' })
  t.equal(valueFor(world, undefined), 9)
  t.end()
})

await t.test('what cannot be taken back as a whole does not go out in stages', (t) => {
  const world = stagedWorld()
  const said = (fields: Parameters<World['propose']>[0]) => {
    const { result } = world.propose({ stages: plan, ...fields })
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
  const world = stagedWorld()
  const changeId = goingOut(world)
  const next = world.propose({ by: 'alice', set: { '/prod/b': 2 }, dependsOn: [changeId] })
  for (const by of approvers) world.approve(by, next.changeId)
  world.tick(second)
  t.match(world.change(next.changeId).explanation.blocked, [{ code: 'DEP_NOT_READY' }])
  world.tick(5 * minute)
  t.equal(world.state(next.changeId), 'APPROVED')
  world.tick(10 * minute)
  t.equal(world.state(next.changeId), 'ACTIVE')
  t.end()
})

await t.test('those who watch what changes do are told whom it has reached, and when', (t) => {
  const world = stagedWorld()
  const changeId = goingOut(world)
  world.tick(second)
  world.steer('pause', 'dave', changeId)
  world.steer('resume', 'erin', changeId)
  world.tick(5 * minute)
  const [began, moved] = world.change(changeId).rollout?.moves ?? []
  t.match(world.machine.reads.live().at(-1), {
    changeId,
    rollout: { stages: plan, moves: [began, moved] },
  })
  world.detect('detector-1', changeId)
  const { changeId: urgent } = world.carry(emergency({ '/prod/a': 9 }, 'dave'), ['erin'])
  const timeline = () =>
    world.machine.reads.incident(changeId)?.timeline.map((step) => `${step.what} ${step.by.join()}`)
  t.same(timeline(), [
    'activated bob,carol',
    'paused dave',
    'resumed erin',
    'staged ',
    'blamed detector-1',
    'paused erin',
  ])
  t.equal(world.change(changeId).rollout?.paused?.emergency, urgent)
  t.match(world.machine.status().rollouts, [{ changeId, state: 'paused', stage: 1 }])
  t.end()
})
