/** Conditions become warnings once they have lasted, and go away again. */
import t from 'tap'
import type { NodeStatus } from '../../../../src/server/node/ports/index.js'
import type { LogIndex } from '../../../../src/core/raft/index.js'
import {
  LastingWarnings,
  type WarningFacts,
} from '../../../../src/server/api/cluster-health/warnings.js'
import { FakeNode } from '../../../support/fake-admin-node.js'

const minute = 60_000
const fake = new FakeNode().status()
const machine = { ...fake.machine, rollouts: [], unratified: [] }
const status: NodeStatus = { ...fake, machine, ready: true, audit: null, witnesses: [] }
const calm: WarningFacts = { status, webhooks: [], logLinesLost: 0 }
const audit = {
  size: 9,
  flushed: 9,
  missing: null,
  differing: [],
  certified: { size: 9, ageMs: 0 },
}

function watch(): (minutes: number, own: Partial<WarningFacts>) => string {
  const warnings = new LastingWarnings()
  return (minutes, own) => {
    warnings.update({ ...calm, ...own }, minutes * minute)
    return [...new Set(warnings.current.map(({ kind }) => kind))].join()
  }
}

await t.test('a condition must last without a break', async (t) => {
  const cases: readonly (readonly [string, number, Partial<NodeStatus>])[] = [
    ['not-certified', 2, { audit: { ...audit, certified: { size: 1, ageMs: 6 * minute } } }],
    ['audit-incomplete', 10, { audit: { ...audit, missing: { from: 0, to: 5 } } }],
    [
      'witness-silent',
      2,
      { witnesses: [{ name: 'w', url: '', cosigned: null, problem: 'down', alarm: null }] },
    ],
    [
      'witness-silent',
      2,
      {
        witnesses: [
          {
            name: 'w',
            url: '',
            cosigned: { size: 1, ageMs: 0 },
            problem: 'it knows none of the log keys',
            alarm: null,
          },
        ],
      },
    ],
    ['rollout-held', 30, { machine: { ...machine, rollouts: fake.machine.rollouts } }],
    ['lagging', 3, { raft: { ...fake.raft, lastIndex: 50_000 as LogIndex } }],
  ]
  for (const [kind, after, own] of cases) {
    const at = watch()
    const bad = { status: { ...status, ...own } }
    t.same(
      [at(0, bad), at(after - 1, bad), at(after, bad), at(40, {}), at(41, bad)],
      ['', '', kind, '', ''],
    )
  }
})

await t.test('a loss is shown for a while, and a webhook that is gone for good', async (t) => {
  const webhook = { name: 'chat', waiting: 0, taken: 0, failed: 9, givenUp: 1, isGone: false }
  const at = watch()
  const lost = { webhooks: [webhook], logLinesLost: 3 }
  t.same([at(0, lost), at(10, lost), at(60, lost)], ['webhook,log-lines-lost', 'webhook', ''])
  t.equal(at(600, { webhooks: [{ ...webhook, isGone: true }] }), 'webhook')
})

await t.test('an overdue emergency is shown at once', async (t) => {
  t.equal(watch()(0, { status: { ...status, machine: fake.machine } }), 'emergency-overdue')
})
