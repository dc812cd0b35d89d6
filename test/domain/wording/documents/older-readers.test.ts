import t from 'tap'
import type { ProposeBody } from '../../../../src/core/approval/index.js'
import {
  warnOfRoutineChange,
  whyOlderReadersStop,
} from '../../../../src/domain/wording/documents/index.js'
import { manySettings } from '../../../support/state-machine/many-settings.js'
import {
  policy,
  rule,
  StateMachineHarness,
  type ProposeFields,
} from '../../../support/state-machine/harness.js'

function why(
  set: object,
  { kind = 'config', bytes = 900, glob = '/**', featureLevel = 15, rollouts = [1] } = {},
) {
  const ops = Object.entries(set).map(([path, value]: [string, unknown]) => ({ path, value }))
  const rules = [{ policy: 'p', rule: rule('r', [glob]) }]
  return whyOlderReadersStop({ kind, ops } as unknown as ProposeBody, bytes, rules, {
    featureLevel,
    rollouts,
  })
}

await t.test('only what older readers cannot verify gets a warning', async (t) => {
  const one = { '/prod/db.port': 1 }
  t.equal(why(manySettings(256, 1), { bytes: 40 * 1024 }), null)
  t.match(why(manySettings(257, 1)), 'this size')
  t.match(why(one, { bytes: 40 * 1024 + 1 }), 'this size')
  t.match(why(one, { glob: '/prod/db/**' }), 'a rule for other paths')
  t.match(why(one, { kind: 'emergency' }), 'not ratified')
  t.equal(why(one, { kind: 'emergency', rollouts: [] }), null)
  t.equal(why({ '/sys/cluster/featureLevel': 14 }, { featureLevel: 13 }), null)
  t.match(why({ '/sys/cluster/featureLevel': 15 }, { featureLevel: 13 }), 'this raise')
  const promoting = (more: object) => {
    const promote = { from: '/test/', to: '/prod/', stood: '1h', ...more }
    return { '/sys/policies/p': policy(rule('r', ['/prod/**'], { promote })) }
  }
  t.equal(why(promoting({})), null)
  t.match(why(promoting({ except: ['/prod/url'] })), 'every later change')
})

await t.test(
  'standing approvals, their uses and temporary changes get a warning too',
  async (t) => {
    const harness = new StateMachineHarness()
    const warning = (fields: Partial<ProposeFields>) =>
      warnOfRoutineChange(harness.proposeBody({ by: 'alice', ...fields }), 'The edge west')
    t.equal(warning({}), undefined)
    t.equal(warning({ set: { '/sys/standing/flags': null } }), undefined)
    t.match(
      warning({ set: { '/sys/standing/flags': {} } }),
      /^The edge west runs .* edges stop as soon as/,
    )
    t.match(warning({ standing: 'flags' }), 'stop at a pre-approved change')
    t.match(warning({ lasts: '1h' }), 'stop at a temporary change')
    t.match(warning({ lasts: '1h', set: { '/sys/groups/oncall': {} } }), 'every later change')
  },
)
