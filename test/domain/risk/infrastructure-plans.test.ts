import t from 'tap'
import type { PlanSummary } from '../../../src/core/approval/index.js'
import { findPlanRisks } from '../../../src/domain/risk/index.js'

const approval = `/deployments/prod/net/sha256-${'a'.repeat(64)}`
const found = (plan: PlanSummary, path = approval) =>
  findPlanRisks({ edits: [{ path, before: undefined, after: { plan } }] })

await t.test('destroying is high, and what the summary cannot show is medium', (t) => {
  const cases = [
    [{ create: ['a'], update: ['b'], move: ['c'], import: ['d'], read: ['e'], output: ['f'] }, []],
    [{ destroy: ['a'] }, ['high']],
    [{ destroyThenCreate: ['a'] }, ['high']],
    [{ createThenDestroy: ['a'] }, ['medium']],
    [{ other: ['ephemeral.a.b (open)'] }, ['low']],
    [{ forget: ['a'], provision: ['b'], other: ['c'] }, ['medium', 'medium', 'medium']],
  ] as const
  for (const [plan, severities] of cases) {
    t.same(
      found(plan).map(({ severity }) => severity),
      severities,
    )
  }
  t.match(found({ destroy: ['a', 'b', 'c', 'd', 'e'] }), [
    { message: 'The plan destroys a, b, c and 2 more' },
  ])
  t.same(found({ destroy: ['a'] }, '/prod/settings'), [])
  t.end()
})
