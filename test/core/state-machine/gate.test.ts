// @integration
/** Access as an effect, lapses by path and dependent changes (feature level 16). */
import t from 'tap'
import type { Op } from '../../../src/core/approval/index.js'
import { limits } from '../../../src/core/approval/limits.js'
import { checkReceipt } from '../../../src/core/audit/receipt/index.js'
import { generateIdentity, sealValue } from '../../../src/client/api/index.js'
import { isDependedOn } from '../../../src/domain/rollbacks/index.js'
import { authorityHarness, Scene } from '../../support/state-machine/authority-stories.js'
import {
  asserting,
  begin,
  described,
  gateHarness,
  gateStories,
  govern,
  members,
  restrict,
  service,
  withoutGuard,
} from '../../support/state-machine/gate-stories.js'
import { hour, json, minute, outcome, policy, rule } from '../../support/state-machine/harness.js'
import { emergency } from '../../support/state-machine/emergencies.js'

for (const [title, at15, at16, play] of gateStories) {
  await t.test(title, async (t) => {
    t.strictSame(play(new Scene(gateHarness(15), 'shop')), at15, 'at level 15')
    const harness = gateHarness(16)
    t.strictSame(play(new Scene(harness, 'shop')), at16, 'at level 16')
    harness.certify()
    for (const { changeId, activatedIndex } of harness.machine.reads.changes({ limit: 100 })) {
      if (activatedIndex === undefined) continue
      const { verdict, findings } = checkReceipt(await harness.receipt(changeId), harness.trust)
      t.equal(verdict, 'valid', 'its receipts verify', { findings })
    }
  })
}

await t.test('signers are told who gains access, at every level', (t) => {
  for (const level of [15, 16]) {
    const scene = new Scene(gateHarness(level), 'shop')
    restrict(scene)
    const changeId = govern(
      scene,
      { ...service(scene, 'vault/eu/**'), ...members(scene, 'alice', 'bob', 'carol') },
      [],
    )
    t.strictSame(scene.harness.change(changeId).warnings, [
      'This lets alice and carol read what /sys/readers/shop restricts under /shop/vault/**.',
      'This lets shop read what /sys/readers/shop restricts under /shop/vault/eu/**.',
    ])
  }
  t.end()
})

await t.test('the delay and the freezes of a restriction apply', (t) => {
  const harness = gateHarness(16, { weakeningDelay: '1h' })
  const scene = new Scene(harness, 'shop')
  restrict(scene)
  const changeId = govern(scene, service(scene, '**'))
  t.equal(scene.standing(changeId), 'OUTSIDE_WINDOW')
  scene.document('freezes', {
    paths: ['/sys/readers/**'],
    from: harness.now,
    until: harness.now + 2 * hour,
    reason: 'Audit',
  })
  harness.tick(hour)
  t.equal(scene.standing(changeId), 'FROZEN')
  harness.tick(hour)
  const { rulesDigest, activation } = harness.change(changeId)
  t.equal(activation?.rulesDigest, rulesDigest, 'it is active, and still shows those rules')
  t.end()
})

await t.test('a rule for proposed rollbacks is no way round the rule for readers', (t) => {
  const harness = gateHarness(16)
  const scene = new Scene(harness, 'shop')
  restrict(scene)
  govern(scene, {
    '/sys/policies/back': json(policy(rule('back', ['/sys/groups/**'], { kind: 'rollback' }))),
  })
  const changeId = govern(scene, members(scene))
  const target = { changeId, contentDigest: harness.change(changeId).contentDigest }
  t.equal(
    outcome(harness.propose({ by: 'alice', kind: 'rollback', target, set: members(scene, 'bob') })),
    'AUTHOR_NOT_ALLOWED',
  )
  t.end()
})

await t.test('one person brings back neither a replaced identity nor its secrets', async (t) => {
  const harness = gateHarness(16)
  const scene = new Scene(harness, 'shop')
  begin(scene)
  const seal = async (name: string, recipient: string, fields = {}): Promise<string> => {
    const path = scene.at(name)
    const ops: Op[] = [
      { action: 'put', path, sealed: await sealValue(path, 'word', [{ name: 'shop', recipient }]) },
    ]
    return harness.carry({ by: 'alice', ops, ...fields }, withoutGuard).changeId
  }
  const { recipient: old } = await generateIdentity()
  const { recipient } = await generateIdentity()
  govern(scene, described(scene, { recipient: old }))
  for (const name of ['x', 'y', 'z']) await seal(name, old)
  const earlier = await seal('x', old)
  const replacing = govern(scene, described(scene, { recipient }))
  t.equal(harness.change(replacing).activation?.weakening, 'yes')
  t.equal(scene.rollBack(replacing), 'NO_GRANT')
  t.equal(scene.rollBack(earlier), 'NO_GRANT')
  t.equal(scene.rollBack(await seal('y', recipient)), 'NO_GRANT')
  t.equal(scene.rollBack(await seal('y', recipient)), 'ROLLED_BACK')
  const stages = [
    { share: 10, bake: '1h' },
    { share: 100, bake: '1h' },
  ]
  t.equal(
    scene.rollBack(await seal('z', recipient, { stages })),
    'ROLLED_BACK',
    'a rollout can be aborted',
  )
})

await t.test('a quorum that is told of a dependent change can roll back under it', (t) => {
  const harness = gateHarness(16)
  const scene = new Scene(harness, 'shop')
  begin(scene)
  const first = scene.set({ a: 2 })
  const second = scene.set({ b: 2 }, { ...asserting(scene, 'a'), activate: 'manual' })
  t.match(harness.change(second).warnings, [`It depends on ${first.slice(0, 8)}`])
  harness.activate('alice', second)
  t.match(harness.change(first).wayBack, { state: 'closed', first: [second] })
  const target = { changeId: first, contentDigest: harness.change(first).contentDigest }
  const { changeId } = harness.propose({
    by: 'alice',
    kind: 'rollback',
    target,
    set: scene.under({ a: 1 }),
  })
  t.match(harness.change(changeId).warnings, [`depend on: ${second.slice(0, 8)}.`])
  for (const one of withoutGuard) harness.approve(one, changeId)
  t.equal(scene.value('a'), 1)
  t.end()
})

await t.test('detectors leave a rollback under a dependent change to people', (t) => {
  const harness = authorityHarness(16)
  const scene = new Scene(harness, 'shop')
  const rollback = {
    plan: 'inverse',
    by: [
      { count: 2, group: 'detectors' },
      { count: 1, group: 'operators' },
    ],
  } as const
  scene.rules(rule('all', ['**'], { bake: { for: '15m', watch: ['errors'] }, rollback }))
  const first = scene.set({ a: 1 })
  const second = scene.set({ b: 1 }, { dependsOn: [first] })
  const blame = (id: string): string[] =>
    ['detector-1', 'detector-2'].map((who) => outcome(harness.detect(who, id)))
  t.strictSame(blame(first), ['ACTIVE', 'ACTIVE'], 'their reports are recorded')
  t.strictSame(blame(second), ['ACTIVE', 'ROLLED_BACK'])
  harness.tick(2 * minute)
  t.strictSame(blame(first), ['ACTIVE', 'ROLLED_BACK'])
  t.end()
})

await t.test('many dependent changes cannot crowd one out', (t) => {
  const scene = new Scene(gateHarness(16), 'shop')
  begin(scene)
  const first = scene.set({ a: 2 })
  for (let n = 0; n <= limits.dependentsCheckedMax; n++) {
    scene.harness.carry({ ...emergency(scene.under({ c: n })), dependsOn: [first] }, ['bob'])
  }
  const cycle = (): string => scene.rollBack(scene.set({ b: 2 }, { dependsOn: [first] }))
  for (let n = 0; n < limits.dependentsCheckedMax; n++) cycle()
  t.equal(scene.harness.change(first).wayBack?.state, 'open')
  cycle()
  t.equal(scene.rollBack(first), 'DEPENDED_ON')
  const view = scene.harness.change(first).wayBack!
  t.ok(isDependedOn({ ...view, why: 'In other words.' }), 'the code decides')
  t.end()
})

await t.test('signers are told that a lapse would take their change with it', (t) => {
  const scene = new Scene(gateHarness(16), 'shop')
  begin(scene)
  const first = scene.emergency({ a: 2, b: 2 })
  const warningsOf = (values: Record<string, number>) =>
    scene.harness.change(scene.harness.propose(emergency(scene.under(values))).changeId).warnings
  t.match(warningsOf({ b: 3 }), [`a part of the emergency ${first.slice(0, 8)}`])
  t.equal(warningsOf({ a: 3, b: 3 }), undefined)
  t.end()
})

await t.test('a lapse names what it leaves, and no rollback brings the rest back', (t) => {
  const scene = new Scene(gateHarness(16), 'shop')
  begin(scene)
  const changeId = scene.emergency({ a: 2, b: 2, c: 2 })
  const later = scene.set({ c: 3 })
  govern(scene, described(scene, { oneWay: [scene.at('b')] }))
  scene.harness.tick(6 * minute)
  t.match(scene.harness.change(changeId).closed?.reason?.message, 'apart from /shop/b:')
  t.equal(scene.rollBack(later), 'ROLLBACK_CONFLICT')
  t.end()
})
