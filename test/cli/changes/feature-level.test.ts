import t from 'tap'
import { featureLevelMax } from '../../../src/core/approval/index.js'
import { describeRollback, undoAdvice } from '../../../src/domain/rollbacks/index.js'
import { refuseRollback } from '../../../src/cli/changes/outcome.js'
import { StateMachineHarness } from '../../support/state-machine/harness.js'

await t.test('nobody is told that a raise of the feature level can be undone', async (t) => {
  const harness = new StateMachineHarness({ genesis: { featureLevel: featureLevelMax - 1 } })
  const { changeId: id } = harness.propose({
    by: 'alice',
    set: { '/sys/cluster/featureLevel': featureLevelMax },
  })
  const { head } = describeRollback(harness.change(id).wayBack!, { nowMs: 0, isStaged: false })
  t.match(head, 'never falls')
  for (const person of ['bob', 'carol']) harness.approve(person, id)
  t.match(undoAdvice(harness.change(id)), 'never falls')
  t.throws(
    () => {
      refuseRollback(harness.change(id), 'bob')
    },
    { code: 'NO_GRANT', message: /never falls/ },
  )
})
