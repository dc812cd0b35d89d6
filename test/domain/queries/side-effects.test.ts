/** What the signers of a change are told beyond its diff. */
import t from 'tap'
import { featureLevelMax } from '../../../src/core/approval/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { emergency } from '../../support/state-machine/emergencies.js'
import {
  exampleAgent,
  group,
  json,
  keyOf,
  minute,
  person,
  StateMachineHarness,
} from '../../support/state-machine/harness.js'
import { stagedHarness, startRollout } from '../../support/state-machine/staged-changes.js'

await t.test('an emergency over a rollout says that its diff is not what replicas see', (t) => {
  const harness = stagedHarness(17)
  const id = startRollout(harness, { '/prod/a': 2, '/prod/c': 2 }).slice(0, 8)
  const warningsOf = (set: Record<string, number>): readonly string[] =>
    harness.change(harness.propose(emergency(set, 'dave')).changeId).warnings ?? []
  t.match(warningsOf({ '/prod/a': 2, '/prod/b': 2 }), [
    new RegExp(`change ${id} at /prod/a, and pauses .* shown as unchanged .* show ${id}$`),
  ])
  t.same(warningsOf({ '/prod/b': 3 }), [], 'the rollout does not write that path')
  for (const ms of [minute, 5 * minute, 10 * minute]) harness.tick(ms)
  t.same(warningsOf({ '/prod/a': 2 }), [], 'it has reached all replicas')
  t.end()
})

await t.test('those who ratify it are told too', (t) => {
  const harness = stagedHarness(17)
  const id = startRollout(harness, { '/prod/a': 2 }).slice(0, 8)
  const { changeId } = harness.carry(emergency({ '/prod/a': 2 }, 'dave'), ['erin'])
  t.match(harness.change(changeId), {
    state: 'ACTIVE',
    warnings: [new RegExp(`change ${id} at /prod/a`)],
  })
  t.end()
})

await t.test('every way to lose the last auditor is named', (t) => {
  const humans = ['alice', 'bob', 'carol', 'dave', 'erin']
  function warningsOf(auditors: readonly string[], set: Record<string, Json>): string {
    const harness = new StateMachineHarness({
      humans,
      people: [
        exampleAgent,
        person('backup', { kind: 'service' }),
        ...humans.map((id) => person(id)),
      ],
      groups: [group('auditors', auditors)],
      genesis: { featureLevel: featureLevelMax },
    })
    const { changeId } = harness.propose({ by: 'alice', kind: 'identity', set })
    return harness.change(changeId).warnings?.join() ?? ''
  }
  const key = keyOf('dave')
  const ways: Record<string, Record<string, Json>> = {
    removed: { '/sys/people/dave': json(person('dave', { status: 'removed' })) },
    suspended: { '/sys/people/dave': json(person('dave', { status: 'suspended' })) },
    'key revoked': { [`/sys/keys/${key.keyId}`]: json({ ...key, status: 'revoked' }) },
    'group left': { '/sys/groups/auditors': json(group('auditors', ['backup'])) },
    'group deleted': { '/sys/groups/auditors': null },
  }
  for (const [way, set] of Object.entries(ways))
    t.match(warningsOf(['backup', 'dave'], set), 'takes away the last auditor: dave.', way)
  t.equal(warningsOf(['dave', 'erin'], ways['removed'] ?? {}), '', 'another one stays')
  const handedOver = { '/sys/groups/auditors': json(group('auditors', ['erin'])) }
  t.notMatch(warningsOf(['dave'], handedOver), 'last auditor', 'another one takes over')
  t.end()
})
