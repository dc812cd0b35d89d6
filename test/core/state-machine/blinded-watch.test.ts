import t from 'tap'
import type { ChangeKind, Metric } from '../../../src/core/approval/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { StateMachineHarness, json } from '../../support/state-machine/harness.js'

const errors: Metric = {
  name: 'errors',
  unit: '1/s',
  direction: 'up',
  critical: 'no',
  interval: '5s',
  sources: [{ id: 'prom', kind: 'prometheus', query: 'errors' }],
  threshold: { milli: 500, of: 3, samples: 5 },
}
const deaf = { ...errors, threshold: { milli: 900_000, of: 3, samples: 5 } }
const shop = { name: 'shop', reads: ['/prod/shop/**'], calls: [], signals: ['errors'] }

interface Case {
  readonly kind: ChangeKind
  readonly path: string
  readonly before: Json
  readonly after: Json
}

const cases: readonly Case[] = [
  { kind: 'policy', path: '/sys/signals/errors', before: json(errors), after: json(deaf) },
  {
    kind: 'policy',
    path: '/sys/services/shop',
    before: json(shop),
    after: json({ ...shop, signals: [] }),
  },
]

function stateAfterBlinding({ kind, path, before, after }: Case, featureLevel: number): string {
  const harness = new StateMachineHarness({
    genesis: { featureLevel },
    governance: { weakeningDelay: '24h' },
    humans: ['alice', 'bob', 'carol'],
    prod: { bake: { for: '5m', watch: ['errors'] } },
  })
  // To watch more is no weakening: it does not wait.
  harness.carry({ by: 'alice', kind, set: { [path]: before } }, ['bob', 'carol'])
  const { changeId } = harness.propose({ by: 'alice', kind, set: { [path]: after } })
  for (const approver of ['bob', 'carol']) harness.approve(approver, changeId)
  return harness.state(changeId)
}

for (const each of cases) {
  await t.test(`${each.path}: to blind what watches changes waits, from level 7 on`, async (t) => {
    t.equal(stateAfterBlinding(each, 6), 'ACTIVE')
    t.equal(stateAfterBlinding(each, 7), 'APPROVED')
  })
}

await t.test('to turn automation off never waits', async (t) => {
  const path = '/sys/cluster/automation'
  t.equal(stateAfterBlinding({ kind: 'node', path, before: 'on', after: 'off' }, 7), 'ACTIVE')
})
