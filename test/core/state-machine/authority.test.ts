/** Every write and every message stays within what was approved (feature level 15). */
import t from 'tap'
import { ChangeReader, deriveConstants } from '../../../src/core/state-machine/apply-context.js'
import { write } from '../../../src/core/state-machine/authority.js'
import type { ChangeRow } from '../../../src/core/state-machine/state/records.js'
import { stateFrom } from '../../../src/core/state-machine/state/restore.js'
import {
  authorityHarness,
  authorityStories,
  Scene,
} from '../../support/state-machine/authority-stories.js'
import { json, policy, rule, day } from '../../support/state-machine/harness.js'
import { approved, undoable, stages } from '../../support/state-machine/required-rollouts.js'

for (const { name, run, at14, at15 } of authorityStories) {
  await t.test(name, async (t) => {
    t.strictSame(run(new Scene(authorityHarness(15), 'shop')), at15)
    t.strictSame(
      run(new Scene(authorityHarness(14), 'shop')),
      at14,
      'an older cluster is as it was',
    )
  })
}

const strict = { id: 'strict', paths: ['db/**'], need: [{ count: 3, group: 'operators' }] }

await t.test('raising the level reopens only the changes that reach more rules', async (t) => {
  const scene = new Scene(authorityHarness(14), 'shop')
  scene.rules(rule('all', ['**']), strict)
  const held = ['db.port', 'port'].map((path) => scene.set({ [path]: 1 }, { activate: 'manual' }))
  approved(scene.harness, { set: { '/sys/cluster/featureLevel': 15 } })
  t.strictSame(
    held.map((id) => scene.harness.state(id)),
    ['OPEN', 'APPROVED'],
  )
})

await t.test('a rule of its own, in any policy, frees a folder from a similar name', async (t) => {
  const scene = new Scene(authorityHarness(15), 'shop')
  const { harness } = scene
  scene.rules(rule('all', ['**']), strict)
  const changeId = scene.set({ 'db-admin/port': 1 })
  const bound = () => harness.change(changeId).rules.map((one) => one.rule.id)
  t.strictSame(bound(), ['all', 'strict'])
  approved(harness, {
    set: { '/sys/policies/own': json(policy(rule('own', ['/shop/db-admin/**']))) },
  })
  t.strictSame(bound(), ['own', 'all'])
  approved(harness, { set: { '/sys/policies/own': null } })
  t.strictSame(bound(), ['all', 'strict'])
})

await t.test(
  'a rollback rule that is only reached does not replace the ordinary ones',
  async (t) => {
    const scene = new Scene(authorityHarness(15), 'shop')
    scene.rules(rule('all', ['**']), rule('quick', ['db/**'], { kind: 'rollback' }))
    t.equal(scene.standing(scene.undo(scene.set({ 'db.port': 1 }), { 'db.port': null })), 'ACTIVE')
  },
)

await t.test('the gate stops a caller that has not checked its authority', async (t) => {
  const scene = new Scene(authorityHarness(15), 'shop')
  const { harness } = scene
  scene.rules(rule('all', ['**'], undoable), strict)
  const ids = [scene.set({ 'db/port': 1 }), scene.set({ port: 1 })]
  const constants = deriveConstants(harness.genesis, harness.clusterId)
  const state = stateFrom(harness.records)
  const context = {
    constants,
    state,
    reader: new ChangeReader(state, constants),
    index: harness.index + 1,
  }
  const [open, active] = ids.map((id) => state.changes.get(id)) as [ChangeRow, ChangeRow]
  const ops = [{ action: 'put', path: '/shop/port', value: 2 }] as const
  const askedBy = (person: string) => [{ person, keyId: '', messageDigest: '', seats: [] }]
  const unfounded: Parameters<typeof write>[1][] = [
    { kind: 'genesis' },
    { kind: 'quorum', change: open },
    { kind: 'quorum', change: active },
    { kind: 'rollback', change: active, by: askedBy('intern') },
    { kind: 'freeze', change: active, by: askedBy('alice') },
    { kind: 'lapse', change: active },
    { kind: 'abort', change: active },
    { kind: 'autopilot', change: active, by: askedBy('alice'), ops },
    { kind: 'restore', ops },
  ]
  state.journal.begin()
  for (const authority of unfounded) {
    t.throws(() => write(context, authority), { name: 'InvariantViolation' }, authority.kind)
  }
  t.equal(state.valueAt('/shop/port'), 1)
  write(context, { kind: 'rollback', change: active, by: askedBy('alice') })
  t.equal(state.valueAt('/shop/port'), undefined)
})

await t.test('the end of a freeze gets a Tick, although no change waits', async (t) => {
  const scene = new Scene(authorityHarness(15), 'shop')
  const { harness } = scene
  const until = harness.now + 2 * day
  scene.freeze('**', 'rollback')
  t.match(harness.machine.timedPending(), { pending: true, next: until })
  harness.tickTo(until)
  t.equal(harness.machine.timedPending().pending, false)
})

await t.test(
  'a plain ciphertext that was proposed at level 14 is not activated at 15',
  async (t) => {
    const scene = new Scene(authorityHarness(14), 'shop')
    scene.rules(rule('all', ['**']))
    const held = scene.set({ a: { ciphertext: 'AAAA', keyReference: 'k' } }, { activate: 'manual' })
    approved(scene.harness, { set: { '/sys/cluster/featureLevel': 15 } })
    scene.harness.activate('alice', held)
    t.strictSame([scene.standing(held), scene.value('a')], ['SEAL_MISFIT', null])
  },
)

await t.test('a rollout stays held after a lapse that had nothing to write', async (t) => {
  const scene = new Scene(authorityHarness(15), 'shop')
  const need = (count: number) => [{ count, group: 'operators' }]
  const ratify = { need: need(2), within: '5m', else: 'inverse' } as const
  const glass = rule('glass', ['**'], { kind: 'emergency', need: need(1), ttl: '2h', ratify })
  scene.rules(rule('all', ['**'], undoable), glass)
  const staged = scene.set({ a: 1, b: 1 }, { stages })
  scene.emergency({ a: null })
  scene.harness.tick(day)
  scene.harness.steer('resume', 'alice', staged)
  scene.harness.tick(day)
  t.match(scene.harness.change(staged).rollout, { stage: 0, state: 'held' })
  t.equal(scene.rollBack(staged), 'ROLLED_BACK')
})
