/** Rules that require a value to have stood under another prefix (feature level 13). */
import t from 'tap'
import { generateIdentity, sealValue } from '../../../src/client/api/index.js'
import { encodeDetached } from '../../../src/core/signing/index.js'
import { jump, setBack, year } from '../../support/state-machine/clock-jumps.js'
import { emergency } from '../../support/state-machine/emergencies.js'
import {
  day,
  hour,
  minute,
  opsOf,
  rule,
  second,
  type ProposeFields,
  type StateMachineHarness,
} from '../../support/state-machine/harness.js'
import {
  approved,
  approvers,
  promoted,
  rolloutHarness,
  stages,
} from '../../support/state-machine/required-rollouts.js'

const staging = { '/staging/a': 1 }
const live = { '/live/a': 1 }

const unbaked = rule('try', ['/try/**'])
const fromTry = { from: '/try/', to: '/tried/', stood: '1h' }
const tried = rule('tried', ['/tried/**'], { promote: fromTry })

function said(harness: StateMachineHarness, fields: Partial<ProposeFields>): string {
  const { result } = harness.propose({ by: 'alice', set: live, ...fields })
  return result?.kind === 'refused' ? result.refusal.message : 'OPEN'
}

function stand(harness: StateMachineHarness, ms = hour): void {
  harness.tick(second)
  harness.tick(ms)
}

await t.test('a value that is not there is refused, and one that is too young waits', async (t) => {
  const harness = rolloutHarness()
  t.equal(
    said(harness, {}),
    '/live/a takes only what has stood at /staging/a for 1h. /staging/a has no value. Set it there first.',
  )
  approved(harness, { set: staging })
  t.match(said(harness, { set: { '/live/a': 2 } }), /has another value/)
  const changeId = approved(harness, { set: live })
  harness.tick(second)
  const at = harness.now + hour
  t.match(harness.change(changeId).explanation, {
    blocked: [{ code: 'NOT_PROMOTED', details: { next: at } }],
    next: { at, what: 'activates' },
  })
  t.equal(harness.machine.timedPending().next, at)
  harness.tickTo(at - 1)
  t.equal(harness.state(changeId), 'APPROVED')
  harness.tickTo(at)
  t.equal(harness.state(changeId), 'ACTIVE')
})

await t.test('the time begins with the last stage, and does not use up the deadline', async (t) => {
  const harness = rolloutHarness(
    {},
    { id: 'slow', paths: ['/live/**'], promote: { ...promoted.promote, stood: '2d' } },
  )
  approved(harness, { set: staging, stages })
  const changeId = approved(harness, { set: live })
  stand(harness, 5 * minute)
  harness.tick(2 * day - 1)
  t.equal(harness.state(changeId), 'APPROVED')
  harness.tick(1)
  t.equal(harness.state(changeId), 'ACTIVE')
})

await t.test('a rollback or a newer value there blocks the change', async (t) => {
  for (const isRollback of [true, false]) {
    const harness = rolloutHarness()
    const source = approved(harness, { set: staging })
    const changeId = approved(harness, { set: live })
    harness.tick(second)
    t.match(harness.change(changeId).explanation, { blocked: [{ details: { waits: true } }] })
    if (isRollback) harness.askRollback('bob', source)
    else harness.carry(emergency({ '/staging/a': 2 }), ['bob'])
    stand(harness, 2 * hour)
    t.match(harness.change(changeId), {
      state: 'APPROVED',
      explanation: { blocked: [{ details: { waits: false } }] },
    })
  }
})

await t.test('an emergency skips it, and is a source only once it is ratified', async (t) => {
  const harness = rolloutHarness()
  harness.carry(emergency({ '/live/b': 1 }), ['bob'])
  const source = harness.carry(emergency(staging), ['bob']).changeId
  const changeId = approved(harness, { set: live })
  stand(harness)
  t.equal(harness.state(changeId), 'APPROVED')
  for (const by of approvers) harness.decide('ratify', by, source)
  harness.tick(second)
  t.equal(harness.state(changeId), 'ACTIVE')
})

await t.test(
  'a deletion is promoted like a value, and both can be proposed together',
  async (t) => {
    const harness = rolloutHarness()
    const first = harness.propose({ by: 'alice', set: staging }).changeId
    const changeId = approved(harness, { set: live, dependsOn: [first] })
    for (const by of approvers) harness.approve(by, first)
    t.equal(harness.state(changeId), 'APPROVED')
    stand(harness)
    stand(harness)
    t.match(said(harness, { set: { '/live/a': null } }), /Delete \/staging\/a first/)
    approved(harness, { set: { '/staging/a': null } })
    approved(harness, { set: { '/live/a': null } })
    t.equal(harness.value('/live/a'), 1)
    stand(harness)
    t.equal(harness.value('/live/a'), undefined)
  },
)

await t.test(
  'a detached value equals the same value inline, and a rollback plan has none',
  async (t) => {
    const harness = rolloutHarness()
    approved(harness, { set: staging })
    const { bytes, digest, size } = encodeDetached(1, '11'.repeat(16))
    const ops = [{ action: 'put', path: '/live/a', detached: { digest, size } }] as const
    t.equal(said(harness, { ops, detached: [bytes] }), 'OPEN')
    const rollback = { plan: 'ops', ops: opsOf({ '/live/a': 9 }) } as const
    t.match(said(harness, { rollback }), /rollback plan has a value of its own/)
  },
)

await t.test('a sealed value needs a newer sealed value there', async (t) => {
  const harness = rolloutHarness()
  const { recipient } = await generateIdentity()
  const shop = { name: 'shop', reads: [], calls: [], recipient }
  harness.carry({ by: 'alice', kind: 'policy', set: { '/sys/services/shop': shop } }, approvers)
  const sealing = async (path: string) => ({
    ops: [{ action: 'put', path, sealed: await sealValue(path, path, [shop]) }] as const,
  })
  approved(harness, { set: staging })
  stand(harness)
  t.match(said(harness, await sealing('/live/a')), /Set a new sealed value at \/staging\/a first/)
  approved(harness, await sealing('/staging/a'))
  stand(harness)
  t.equal(harness.state(approved(harness, await sealing('/live/a'))), 'ACTIVE')
  t.match(said(harness, await sealing('/live/a')), /Set a new sealed value/)
})

await t.test('a refusal does not help to guess a value that the author may not read', async (t) => {
  const harness = rolloutHarness()
  approved(harness, { set: staging })
  const readers = { paths: ['/staging/**'], people: ['bob'], groups: [] }
  harness.carry(
    { by: 'alice', kind: 'policy', set: { '/sys/readers/staging': readers } },
    approvers,
  )
  for (const guess of [1, 2]) {
    t.match(said(harness, { set: { '/live/a': guess } }), /alice may not read \/staging\/a\.$/)
  }
  t.equal(said(harness, { by: 'bob' }), 'OPEN')
})

await t.test('a preview that would activate the source leaves no trace', async (t) => {
  const harness = rolloutHarness({}, unbaked, { ...tried, promote: { ...fromTry, stood: '0s' } })
  const first = harness.propose({ by: 'alice', set: { '/try/a': 1 } }).changeId
  const changeId = approved(harness, { set: { '/tried/a': 1 }, dependsOn: [first] })
  harness.approve('bob', first)
  const last = harness.decisionCommand('approve', 'carol', first)
  const { events } = harness.machine.reads.preview(last)
  t.equal(events.filter(({ kind }) => kind === 'activated').length, 2)
  t.match(harness.change(changeId).explanation.blocked, [{ message: /has no value/ }])
})

await t.test('without a bake there, stale log time shortens the wait by a tenth', async (t) => {
  const harness = rolloutHarness({}, unbaked, tried)
  harness.propose({ by: 'alice', set: { '/try/a': 1 } })
  harness.tick(second)
  t.equal(harness.machine.timedPending().next, harness.now + 6 * minute)
})

await t.test(
  'a value that was written while log time was ahead stands from its reset',
  async (t) => {
    const harness = rolloutHarness({}, unbaked, tried)
    const right = harness.now
    jump(harness, year)
    approved(harness, { set: { '/try/a': 1 } })
    const changeId = approved(harness, { set: { '/tried/a': 1 } })
    harness.tick(second)
    setBack(harness, right + minute)
    harness.tick(hour - 1)
    t.equal(harness.state(changeId), 'APPROVED')
    harness.tick(1)
    t.equal(harness.state(changeId), 'ACTIVE')
  },
)
