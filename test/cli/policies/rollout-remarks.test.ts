/** `policy check` warns of rules about rollouts that would block changes, or protect less than they seem to. */
import t from 'tap'
import { governedBy, overlay, type Rule } from '../../../src/core/approval/index.js'
import { rolloutRemarks } from '../../../src/cli/policies/rollout-remarks.js'
import { genesisOf, group, person, policy } from '../../support/state-machine/harness.js'
import {
  canary,
  everybody,
  stages,
  undoable,
} from '../../support/state-machine/required-rollouts.js'

const cluster = governedBy(
  genesisOf({
    people: [person('alice'), person('detector', { kind: 'service', node: 'node-1' })],
    groups: [group('detectors', ['detector']), group('units', [])],
  }),
)
const reports = (from: string) => ({ bake: { for: '5m', reports: { from: [from] } } })
const byDetectors = {
  rollback: { plan: 'inverse', by: [{ count: 2, group: 'detectors' }] },
} as const
const promote = (from: string, to: string) => ({ promote: { from, to, stood: '1h' } })

const cases: readonly (readonly [readonly Partial<Rule>[], RegExp])[] = [
  [[{ stages, ...byDetectors, ...reports('operators'), ...promote('/a/', '/prod/') }], /^$/],
  [
    [{ stages }, { ...undoable, paths: ['/other/**'] }],
    /^stages: .*no rule for these paths has one/,
  ],
  [
    [{ stages, ...undoable }, { rollback: { plan: 'none' } }],
    /^stages: .*rule r1 turns it off[^\n]*$/,
  ],
  [
    [{ stages, ...undoable }, { stages: [canary, everybody] }],
    /^stages: .*begin otherwise: canary=yes:5m 10%/,
  ],
  [[{ ...undoable, ...reports('operators') }], /^bake.reports: failing replicas will not roll/],
  [[{ ...byDetectors, ...reports('units') }], /^bake.reports: nobody active is in units/],
  [[promote('/a/', '/b/')], /^promote: no path of the rule lies under \/b\//],
  [[promote('/a/', '/prod/'), promote('/prod/', '/a/')], /rule r1 promotes the other way/],
]

for (const [rules, told] of cases) {
  await t.test(String(told), async (t) => {
    const value = policy(
      ...rules.map((fields, at) => ({ id: `r${at}`, paths: ['/prod/**'], ...fields })),
    )
    const remarks = rolloutRemarks(value, overlay(cluster, [{ kind: 'policy', name: 'p', value }]))
    t.match(remarks.map(({ field, message }) => `${field}: ${message}`).join('\n'), told)
  })
}
