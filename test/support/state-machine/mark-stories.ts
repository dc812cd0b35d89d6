/** A setting whose earlier value, the text `no`, a rollback can still bring back. */
import type { Json } from '../../../src/core/signing/index.js'
import { AuditHarness } from './audit-harness.js'
import { minute, outcome, policy, rule } from './harness.js'

export const quorum = ['bob', 'carol']

export function withOpenRollback(level = 16): AuditHarness {
  const undoable = {
    ...rule('app', ['/prod/**']),
    bake: { for: '30m', overlap: 'allow' },
    rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
  } as const
  const policies = [{ name: 'app', document: policy(undoable) }]
  const harness = new AuditHarness({ policies }, level)
  harness.tick(minute)
  harness.carry({ by: 'alice', set: { '/prod/app/geo/land': 'no', '/prod/app/tls': 'on' } }, quorum)
  harness.carry({ by: 'alice', set: { '/prod/app/geo/land': 'se' } }, quorum)
  harness.tick(minute)
  return harness
}

export const proposeLayout = (
  harness: AuditHarness,
  layout: Json,
  others: Readonly<Record<string, Json>> = {},
): string =>
  outcome(harness.propose({ by: 'alice', set: { ...others, '/prod/app/~layout': layout } }))
