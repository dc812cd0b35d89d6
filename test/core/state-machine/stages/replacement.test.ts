/** A fix that replaces a running rollout keeps its approvals, and no reader gets a value that nobody approved for it. */
import t from 'tap'
import { atOnce } from '../../../../src/base/steps.js'
import { emergency } from '../../../support/state-machine/emergencies.js'
import {
  minute,
  outcome,
  type StateMachineHarness,
} from '../../../support/state-machine/harness.js'
import {
  approvedBy,
  approversOnCall,
  replacing,
} from '../../../support/state-machine/replacements.js'
import {
  approvers,
  stagedHarness,
  startRollout,
  replicas,
} from '../../../support/state-machine/staged-changes.js'
import { detectors } from '../../../support/state-machine/watched-changes.js'

function begun(level = 16, set?: Parameters<typeof startRollout>[1]) {
  const harness = stagedHarness(level)
  const rollout = startRollout(harness, set)
  harness.tick()
  return { harness, rollout }
}

/** Returns the different values that the replicas have. */
function inFleet({ machine }: StateMachineHarness, path = '/prod/a'): ReadonlySet<unknown> {
  const contents = replicas.map((replica) => machine.reads.get(path, replica)?.content)
  return new Set(contents.map((content) => (content?.kind === 'value' ? content.value : null)))
}

await t.test('approvers who may roll the rollout back end it with their approval', async (t) => {
  const { harness, rollout } = begun()
  const fix = approvedBy(harness, replacing(harness, rollout), approversOnCall)
  const undoneAt = harness.index
  t.match(harness.machine.reads.rollbacks({ limit: 1 }), [{ changeId: rollout, by: ['dave'] }])
  t.same(inFleet(harness), new Set([1]))
  harness.tick()
  t.same(inFleet(harness), new Set([1, 3]))
  t.equal(harness.machine.reads.get('/prod/a')?.modRevision, undoneAt, 'no revision goes back')
  harness.askRollback('erin', fix)
  t.same(inFleet(harness), new Set([1]))
})

await t.test('other approvers gain no right to roll back, and their fix waits', async (t) => {
  const { harness, rollout } = begun()
  const fix = approvedBy(harness, replacing(harness, rollout), approvers)
  harness.tick()
  t.same([harness.state(rollout), harness.state(fix)], ['ACTIVE', 'APPROVED'])
  const [wait] = harness.machine.reads.rolloutWaits(rollout)
  t.same([wait?.needs, new Set(wait?.from)], ['rollback', new Set(['dave', 'erin'])])
  harness.askRollback('erin', rollout)
  t.equal(harness.machine.timedPending().next, harness.machine.logTime + 1, 'a Tick is due')
  harness.tick()
  t.equal(harness.state(fix), 'ACTIVE')
})

await t.test('an automatic rollback keeps the approvals of a replacement only', async (t) => {
  const { harness, rollout } = begun()
  const fix = approvedBy(harness, replacing(harness, rollout), ['dave'])
  const onTop = approvedBy(harness, { by: 'alice', set: { '/prod/a': 4 } }, approvers)
  t.same(harness.change(rollout).wayBack?.closes, [onTop])
  for (const detector of detectors.slice(0, 2)) harness.detect(detector, rollout)
  t.same(
    [rollout, fix, onTop].map((id) => harness.state(id)),
    ['ROLLED_BACK', 'OPEN', 'STALE'],
  )
  harness.approve('bob', fix)
  t.same(inFleet(harness), new Set([1, 3]))
})

await t.test('a fix that cannot start yet leaves the rollout alone', async (t) => {
  const { harness, rollout } = begun()
  const schedule = { notBefore: harness.now + minute }
  const fix = approvedBy(harness, { ...replacing(harness, rollout), schedule }, approversOnCall)
  harness.tick()
  t.equal(harness.state(rollout), 'ACTIVE')
  harness.tick(minute)
  harness.tick()
  t.same([harness.state(rollout), harness.state(fix)], ['ROLLED_BACK', 'ACTIVE'])
})

await t.test('a rollout begins no stage at the Tick that makes its fix ready', async (t) => {
  const { harness, rollout } = begun()
  harness.tick(5 * minute)
  const schedule = { notBefore: harness.now + 10 * minute }
  const fix = approvedBy(harness, { ...replacing(harness, rollout), schedule }, approversOnCall)
  harness.tick(10 * minute)
  t.same(inFleet(harness), new Set([1]))
  harness.tick()
  t.equal(harness.state(fix), 'ACTIVE')
})

await t.test('no base fits a path that an emergency has deleted', async (t) => {
  const { harness, rollout } = begun()
  harness.carry(emergency({ '/prod/a': null }, 'dave'), ['erin'])
  for (const modRevision of [harness.index, 0]) {
    const fields = {
      ...replacing(harness, rollout, { '/prod/a': null }),
      base: [{ path: '/prod/a', modRevision }],
    }
    t.equal(outcome(harness.apply(harness.proposeCommand(fields))), 'STALE_BASE')
  }
})

await t.test('a manual fix cannot be activated over its rollout', async (t) => {
  const { harness, rollout } = begun()
  const manual = { ...replacing(harness, rollout), activate: 'manual' } as const
  const fix = approvedBy(harness, manual, approversOnCall)
  t.equal(outcome(harness.activate('alice', fix)), 'OVERLAPS_BAKE')
  harness.askRollback('erin', rollout)
  harness.activate('alice', fix)
  t.equal(harness.state(fix), 'ACTIVE')
})

await t.test('an approval does not undo what has reached all units meanwhile', async (t) => {
  const { harness, rollout } = begun()
  const fix = approvedBy(harness, replacing(harness, rollout), ['bob'])
  for (const ms of [5 * minute, 10 * minute]) harness.tick(ms)
  harness.approve('dave', fix)
  harness.tick(30 * minute)
  t.equal(harness.state(fix), 'APPROVED')
  t.same(inFleet(harness), new Set([2]))
})

await t.test('its risk is that of the step which most units take', async (t) => {
  const { harness, rollout } = begun()
  const fix = harness.propose(replacing(harness, rollout)).changeId
  const subject = atOnce(harness.machine.reads.subject(fix))
  t.same(subject?.edits, [{ path: '/prod/a', before: 1, after: 3 }])
})

await t.test('any other write makes it stale', async (t) => {
  const { harness, rollout } = begun(16, { '/prod/c': 2 })
  const fix = harness.propose(replacing(harness, rollout, { '/prod/c': 3 })).changeId
  harness.carry(emergency({ '/prod/c': null }, 'dave'), ['erin'])
  t.equal(harness.state(fix), 'STALE', 'also a deletion that looks like its base')
})

await t.test('of two approved replacements, the first wins', async (t) => {
  const { harness, rollout } = begun()
  const ids = [approvers, approversOnCall].map((by) =>
    approvedBy(harness, replacing(harness, rollout), by),
  )
  harness.tick()
  t.same(
    ids.map((id) => harness.state(id)),
    ['ACTIVE', 'STALE'],
  )
})

await t.test('a replacement is replaced in turn, with values that come and go', async (t) => {
  const values = (n: number) => ({ '/prod/a': n, '/prod/b': null, '/prod/c': n })
  const { harness, rollout } = begun(16, values(2))
  const fleet = () => Object.keys(values(0)).map((path) => inFleet(harness, path))
  let latest = rollout
  for (const n of [3, 4]) {
    latest = approvedBy(harness, replacing(harness, latest, values(n)), approversOnCall)
    harness.tick()
    t.same(fleet(), [new Set([1, n]), new Set([1, null]), new Set([null, n])])
  }
  harness.askRollback('erin', latest)
  t.same(fleet(), [new Set([1]), new Set([1]), new Set([null])])
})

await t.test('what would not lead to the state that approvers saw is refused', async (t) => {
  const set = { '/prod/a': 3, '/prod/c': 3 }
  const { harness, rollout } = begun(16, set)
  const whole = replacing(harness, rollout, set)
  const { base, asserts: _asserts, ...unmarked } = whole
  const open = harness.propose({ by: 'alice', set: { '/prod/b': 2 } }).changeId
  const refused = [
    ['BODY_INVALID', replacing(harness, rollout, { '/prod/a': 4 })],
    ['BODY_INVALID', replacing(harness, open, { '/prod/b': 4 })],
    ['NOTHING_TO_DELETE', replacing(harness, rollout, { ...set, '/prod/c': null })],
    ['STALE_BASE', { ...unmarked, base }],
    ['STALE_BASE', { ...whole, base: harness.proposeBody(unmarked).base }],
  ] as const
  for (const [code, fields] of refused) {
    t.equal(outcome(harness.apply(harness.proposeCommand(fields))), code)
  }
})

await t.test('below level 16 nothing is replaced', async (t) => {
  const { harness, rollout } = begun(15)
  t.equal(outcome(harness.apply(harness.proposeCommand(replacing(harness, rollout)))), 'STALE_BASE')
})
