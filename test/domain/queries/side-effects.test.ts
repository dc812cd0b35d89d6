/** What the signers of a change are told beyond its diff. */
import t from 'tap'
import { emergency } from '../../support/state-machine/emergencies.js'
import { minute } from '../../support/state-machine/harness.js'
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
