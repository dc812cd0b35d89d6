/** What analyses are given of a change. */
import fc from 'fast-check'
import t from 'tap'
import { atOnce } from '../../../../src/base/steps.js'
import { createMachine } from '../../../../src/domain/queries/machine.js'
import { findConflicts, type Subject } from '../../../../src/domain/risk/index.js'
import { encodeDetached, verifyStrict } from '../../../../src/core/signing/index.js'
import '../../../support/property-seed.js'
import { StateMachineHarness, day, minute } from '../../../support/state-machine/harness.js'
import { approved, rolloutHarness } from '../../../support/state-machine/required-rollouts.js'

const quorum = ['bob', 'carol']

await t.test('the change beside what stands, what is open, and what was', (t) => {
  const harness = new StateMachineHarness()
  harness.tick(minute)
  const first = harness.carry({ by: 'alice', set: { '/prod/a': 1, '/prod/b': 1 } }, quorum)
  harness.carry({ by: 'alice', set: { '/prod/a': 2 } }, quorum)
  harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, quorum)
  harness.tick(8 * day)
  harness.propose({ by: 'bob', set: { '/prod/elsewhere': 1 } })
  const open = harness.propose({ by: 'bob', set: { '/prod/a/c': 1, '/prod/d': 1 } })
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/a': 5, '/prod/b': null } })
  const subject = atOnce(harness.machine.reads.subject(changeId))
  t.match(subject, {
    author: 'alice',
    edits: [
      { path: '/prod/a', before: 1, after: 5 },
      { path: '/prod/b', before: 1, after: undefined },
    ],
    open: [{ changeId: open.changeId, edits: [{ path: '/prod/a/c', after: 1 }] }],
    history: [
      { changeId: first.changeId, outcome: 'quiet' },
      { edits: [{ path: '/prod/a', before: 1, after: 2 }], outcome: 'rolled-back' },
      { outcome: 'quiet' },
    ],
  })
  t.equal(subject?.open.length, 1, 'neither itself nor one that it does not meet')
  t.equal(subject?.configuration.valueAt('/prod/a'), 1)
  t.same(
    [...(subject?.configuration.under('/prod/') ?? [])],
    [
      ['/prod/a', 1],
      ['/prod/b', 1],
    ],
  )
  t.equal(atOnce(harness.machine.reads.subject('ee'.repeat(16))), undefined)
  t.end()
})

await t.test('a change that nobody has proposed yet', (t) => {
  const harness = new StateMachineHarness()
  const { bytes, digest, size } = encodeDetached('long', '11'.repeat(16))
  const ops = [{ action: 'put', path: '/prod/a', detached: { digest, size } }] as const
  const command = harness.proposeCommand({ by: 'alice', ops, detached: [bytes] })
  t.match(atOnce(harness.machine.reads.proposedSubject(command)), { edits: [{ after: 'long' }] })
  t.equal(atOnce(harness.machine.reads.proposedSubject({ ...command, detached: [] })), undefined)
  const { changeId } = harness.propose({ by: 'alice' })
  const approval = harness.decisionCommand('approve', 'bob', changeId)
  t.equal(atOnce(harness.machine.reads.proposedSubject(approval)), undefined)
  t.end()
})

await t.test(
  'the bakes that a change would have to wait for are those that it is told of',
  async (t) => {
    const path = fc.constantFrom('/prod/a', '/prod/b', '/prod/c')
    const paths = fc.uniqueArray(path, { minLength: 1, maxLength: 2 })
    const step = fc.tuple(paths, fc.constantFrom(0, 1, 10, 20))
    const seen = { waits: 0, free: 0 }
    fc.assert(
      fc.property(fc.array(step, { minLength: 1, maxLength: 3 }), paths, (steps, own) => {
        const harness = new StateMachineHarness({ prod: { bake: { for: '15m' } } })
        harness.tick(minute)
        const setting = (written: readonly string[]) =>
          Object.fromEntries(written.map((one) => [one, harness.index]))
        for (const [written, minutes] of steps) {
          const { changeId } = harness.propose({ by: 'alice', set: setting(written) })
          for (const by of quorum) harness.approve(by, changeId)
          if (minutes > 0) harness.tick(minutes * minute)
        }
        const { changeId } = harness.propose({ by: 'alice', set: setting(own) })
        const subject = atOnce(harness.machine.reads.subject(changeId))
        if (subject === undefined) throw new Error('there is no subject')
        const told = findConflicts(subject).some(({ ruleId }) => ruleId === 'conflict.bake')
        const waits = harness
          .change(changeId)
          .explanation.blocked.some(({ code }) => code === 'OVERLAPS_BAKE')
        seen[waits ? 'waits' : 'free']++
        return told === waits
      }),
      { numRuns: 15 },
    )
    t.ok(seen.waits > 3 && seen.free > 3, JSON.stringify(seen))
  },
)

await t.test('a change that may overlap a bake is not told that it waits for it', async (t) => {
  const harness = rolloutHarness({ bake: { for: '15m', overlap: 'allow' } })
  approved(harness, { set: { '/prod/a': 1 } })
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/a': 2 } })
  const subject = atOnce(harness.machine.reads.subject(changeId))
  t.match(subject && findConflicts(subject), [{ advice: /ends its pre-approved rollback/ }])
})

await t.test('what is remembered of other changes is what a new machine reads', (t) => {
  const harness = new StateMachineHarness()
  harness.tick(minute)
  const set = (value: number) => ({ by: 'alice', set: { '/prod/a': value, '/prod/b': value } })
  const seen = (): Subject | undefined => {
    const below = { '/prod/a/c': harness.log.length, '/prod/b/c': 1 }
    const { changeId } = harness.propose({ by: 'bob', set: below })
    const replayed = createMachine(harness.genesis, harness.clusterId)
    harness.log.forEach((command, at) => {
      if (command === null) replayed.skip(at + 1, 1)
      else replayed.apply({ index: at + 1, term: 1, command }, verifyStrict)
    })
    const subject = atOnce(harness.machine.reads.subject(changeId))
    t.same(JSON.stringify(subject), JSON.stringify(atOnce(replayed.reads.subject(changeId))))
    return subject
  }
  harness.carry(set(1), quorum)
  harness.propose(set(7))
  t.match(seen(), {
    open: [{ edits: [{ before: 1, after: 7 }, { before: 1 }] }],
    history: [{ outcome: 'open' }],
  })
  harness.carry(set(2), quorum)
  t.match(seen(), {
    open: [{ edits: [{ path: '/prod/a/c' }, {}] }],
    history: [{}, { outcome: 'open' }],
  })
  harness.carry(set(1), quorum)
  t.match(seen(), { history: [{}, { outcome: 'rolled-back' }, { outcome: 'open' }] })
  harness.tick(8 * day)
  t.match(seen(), { history: [{ outcome: 'quiet' }, { outcome: 'rolled-back' }, {}] })
  t.end()
})

await t.test('a secret that is replaced twice was not rolled back', (t) => {
  const harness = new StateMachineHarness()
  for (const ciphertext of ['AAAA', 'BBBB', 'CCCC']) {
    const sealed = { ciphertext, keyReference: 'kms/a' }
    harness.carry({ by: 'alice', ops: [{ action: 'put', path: '/prod/a', sealed }] }, quorum)
  }
  const { changeId } = harness.propose({ by: 'bob', set: { '/prod/a': 1 } })
  const history = atOnce(harness.machine.reads.subject(changeId))?.history ?? []
  t.same(
    history.map(({ outcome }) => outcome),
    ['open', 'open', 'open'],
  )
  t.end()
})

await t.test('a change that makes exactly the same writes is no rival', (t) => {
  const harness = new StateMachineHarness()
  harness.propose({ by: 'bob', set: { '/prod/a': 1, '/prod/b': 2 } })
  const rivals = (set: Record<string, number>): number | undefined =>
    atOnce(harness.machine.reads.proposedSubject(harness.proposeCommand({ by: 'alice', set })))
      ?.open.length
  t.equal(rivals({ '/prod/a': 1, '/prod/b': 2 }), 0)
  t.equal(rivals({ '/prod/a': 1, '/prod/b': 3 }), 1)
  t.equal(rivals({ '/prod/a': 1 }), 1)
  t.equal(rivals({ '/prod/a': 1, '/prod/b': 2, '/prod/c': 3 }), 1)
  t.end()
})
