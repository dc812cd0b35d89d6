/** A command that some member's build does not support never enters the log. */
import assert from 'node:assert/strict'
import { featureLevelMax } from '../../../../src/core/approval/index.js'
import type { Command } from '../../../../src/core/state-machine/index.js'
import { verifyStrict } from '../../../../src/core/signing/index.js'
import { StateMachineHarness, json, nodeAt } from '../../../support/state-machine/harness.js'
import type { CodedScenario } from './scenario.js'

export const featureLevel: CodedScenario = {
  number: 66,
  name: '66-feature-level',
  title: 'a command of version N+1 with a member of version N',
  source: 'L capabilities',
  proves:
    'the leader lets neither the level nor an approval of it into the log until every member is known to know it; before, its commands are refused',
  run: () =>
    new Promise((resolve) => {
      const harness = new StateMachineHarness()
      harness.tick()
      const answerTo = (command: Command, ...builds: readonly (number | null)[]): string => {
        const members = builds.map((level, at) => ({
          id: `node-${at + 1}`,
          featureLevelMax: level,
        }))
        const answer = harness.machine.check(command, verifyStrict, members)
        return answer.kind === 'noise' ? answer.refusal.code : answer.kind
      }
      const raise = { by: 'alice', set: { '/sys/cluster/featureLevel': featureLevelMax } }
      const proposal = harness.proposeCommand(raise)
      assert.equal(answerTo(proposal, featureLevelMax, featureLevelMax - 1), 'LEVEL_UNSUPPORTED')
      // Node 2 is down and has never contacted this leader, so it may run an old build.
      assert.equal(answerTo(proposal, featureLevelMax, null), 'LEVEL_UNSUPPORTED')
      assert.equal(answerTo(proposal, featureLevelMax, featureLevelMax), 'append')
      // The change is proposed while all nodes are up, and approved while node 2 is down.
      const { changeId } = harness.propose(raise)
      const approval = harness.decisionCommand('approve', 'bob', changeId)
      assert.equal(answerTo(approval, featureLevelMax, null), 'LEVEL_UNSUPPORTED')
      assert.equal(answerTo(approval, featureLevelMax, featureLevelMax), 'append')

      // Adding a node needs a higher feature level than the committed one.
      const join = { '/sys/nodes/node-4': json(nodeAt('node-4', 7104)) }
      const early = harness.propose({ by: 'alice', set: join }).result
      assert.equal(early?.kind === 'refused' ? early.refusal.code : '', 'FEATURE_LEVEL')
      const late = new StateMachineHarness({ genesis: { featureLevel: featureLevelMax } })
      late.tick()
      assert.equal(late.propose({ by: 'alice', set: join }).result?.kind, 'accepted')
      resolve()
    }),
}
