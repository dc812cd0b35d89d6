/** A realistic few days in a cluster: changes of every kind, an emergency and a rollback. */
import type { Json } from '../../src/core/signing/index.js'
import { AuditHarness } from '../support/state-machine/audit-harness.js'
import { breakGlass, emergency } from '../support/state-machine/emergencies.js'
import { detectors, watched } from '../support/state-machine/watched-changes.js'
import {
  day,
  group,
  hour,
  minute,
  person,
  policy,
  rule,
  second,
} from '../support/state-machine/harness.js'
import type { ProposeFields } from '../support/state-machine/harness.js'
import { sha256Hex } from '../../src/core/signing/index.js'

const humans = ['alice', 'bob', 'carol', 'dave', 'erin']

/** Its log time ends a few minutes behind the real clock. */
export function busyHarness() {
  const harness = new AuditHarness(
    {
      humans,
      people: [
        ...humans.map((id) => person(id)),
        ...detectors.map((id) =>
          person(id, { kind: 'service', node: id.replace('detector', 'node') }),
        ),
      ],
      groups: [
        group('oncall', ['alice', 'bob', 'dave']),
        group('detectors', detectors),
        group('leads', ['carol', 'dave', 'erin']),
      ],
      prod: { ...watched, bake: { for: '15m', watch: ['checkout-errors'] } },
      policies: [
        { name: 'break-glass', document: breakGlass },
        { name: 'deployments', document: policy(rule('deployments', ['/deployments/**'])) },
      ],
      genesis: { createdAt: Date.now() - 2 * day - 5 * hour },
    },
    6,
  )
  const fieldsOf = (by: string, title: string, set: Readonly<Record<string, Json>>) => ({
    by,
    title,
    set,
    changeId: sha256Hex(new TextEncoder().encode(title)).slice(0, 32),
  })
  const propose = (fields: ProposeFields, approvers: readonly string[] = []): string => {
    const { changeId } = harness.propose(fields)
    for (const by of approvers) harness.approve(by, changeId)
    harness.tick(second)
    return changeId
  }

  harness.tick(minute)
  const old = propose(
    fieldsOf('erin', 'Move the sessions to Zürich', { '/prod/sessions/region': 'zrh' }),
    ['bob'],
  )
  propose(fieldsOf('alice', 'Set the checkout timeout', { '/prod/checkout/timeout_ms': 1500 }), [
    'bob',
    'carol',
  ])
  harness.tick(day)
  const weights = Object.fromEntries(
    ['eu', 'us', 'ap'].map((at) => [`/prod/routing/${at}/weight`, 33]),
  )
  propose(fieldsOf('dave', 'Spread traffic evenly over the three regions 🌍', weights), [
    'alice',
    'erin',
  ])
  const withdrawn = propose(
    fieldsOf('bob', 'Turn off rate limits for partners', { '/prod/api/limits/partners': 0 }),
  )
  harness.reject('carol', withdrawn)
  harness.withdraw('bob', withdrawn)
  harness.tick(day + 4 * hour)
  const urgent = fieldsOf('alice', 'Stop the payout job', { '/prod/payouts/enabled': 'no' })
  propose({ ...emergency(urgent.set), ...urgent }, ['bob'])
  harness.tick(30 * minute)
  const undone = propose(
    fieldsOf('alice', 'Lower the checkout timeout to 200 ms', { '/prod/checkout/timeout_ms': 200 }),
    ['bob', 'dave'],
  )
  const from = harness.now + 10 * second
  harness.tick(35 * second)
  for (const by of detectors.slice(0, 2))
    harness.detect(by, undone, { from, trigger: 'checkout-errors' })
  harness.tick(10 * minute)
  propose(fieldsOf('bob', 'Raise the payments pool to 40', { '/prod/payments/pool': 40 }), [
    'alice',
  ])
  propose({
    ...fieldsOf('dave', 'Rotate the search index', { '/prod/search/index': 'v7' }),
    open: '50m',
  })
  propose(fieldsOf('carol', 'הגדלת המטמון של הקטלוג', { '/prod/catalog/cache_mb': 512 }))
  harness.tick(10 * minute)
  harness.approve('dave', old)
  return { harness, old, undone, fieldsOf, propose }
}
