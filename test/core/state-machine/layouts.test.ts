/** Layouts under rules and schemas (feature level 13). */
import t from 'tap'
import type { Json } from '../../../src/core/signing/index.js'
import { AuditHarness } from '../../support/state-machine/audit-harness.js'
import { hour, json, minute, outcome, policy, rule } from '../../support/state-machine/harness.js'
import {
  proposeLayout,
  quorum as approvers,
  withOpenRollback,
} from '../../support/state-machine/mark-stories.js'

const layout = { order: { '/access': ['b', 'a'] } }

function harnessWith(paths: string[], level = 13): AuditHarness {
  const policies = [{ name: 'narrow', document: policy(rule('access', paths)) }]
  const harness = new AuditHarness({ policies }, level)
  harness.tick(minute)
  return harness
}

const proposed = (harness: AuditHarness, set: Record<string, Json>): string =>
  outcome(harness.propose({ by: 'alice', set }))

await t.test('a layout cannot order values whose rule does not cover it', async (t) => {
  const rows: readonly (readonly [paths: string[], level: number, expected: string])[] = [
    [['/prod/app/access/**'], 13, 'AUTHOR_NOT_ALLOWED'],
    [['/prod/*/access'], 13, 'AUTHOR_NOT_ALLOWED'],
    [['/prod/app'], 13, 'AUTHOR_NOT_ALLOWED'],
    [['/prod/app/access/**', '/prod/app/~layout'], 13, 'OPEN'],
    [['/prod/app/**'], 13, 'OPEN'],
    [['/prod/other/**'], 13, 'OPEN'],
    [['/prod/app/access/**'], 12, 'OPEN'],
  ]
  for (const [paths, level, expected] of rows) {
    const set = { '/prod/app/~layout': layout }
    t.equal(proposed(harnessWith(paths, level), set), expected, `${paths.join(' ')} at ${level}`)
  }
})

await t.test('a schema does not apply to a layout, new or active', async (t) => {
  const quorum = ['bob', 'carol']
  const schema = { '/sys/schemas/all': json({ paths: ['/prod/**'], schema: { type: 'integer' } }) }
  for (const level of [12, 13]) {
    const expected = level === 13 ? 'OPEN' : 'SCHEMA_INVALID'
    const withSchema = harnessWith(['/other/**'], level)
    withSchema.carry({ by: 'alice', set: schema }, quorum)
    t.equal(proposed(withSchema, { '/prod/app/~layout': layout }), expected)
    t.equal(proposed(withSchema, { '/prod/app/layout': layout }), 'SCHEMA_INVALID')
    const withLayout = harnessWith(['/other/**'], level)
    withLayout.carry({ by: 'alice', set: { '/prod/app/~layout': layout } }, quorum)
    t.equal(proposed(withLayout, schema), expected)
  }
})

await t.test('no mark for any value is added where a rollback can bring one back', async (t) => {
  const harness = withOpenRollback()
  const plain = { bare: ['/geo/land'] }
  for (const marks of [plain, { float: ['/geo/land/*/size'] }, { bare: ['/geo~1land'] }])
    t.equal(proposeLayout(harness, marks), 'BODY_INVALID', JSON.stringify(marks))
  t.equal(proposeLayout(harness, { bare: ['/geo/land', '/geo/land/=off'] }), 'OPEN', 'bound')
  t.equal(proposeLayout(harness, plain, { '/prod/app/geo/land': 'se' }), 'OPEN', 'with its value')
  t.equal(proposeLayout(harness, { bare: ['/tls', '/new'] }), 'OPEN', 'no earlier value')
  t.equal(proposeLayout(withOpenRollback(15), plain), 'OPEN', 'at level 15')
  const many = (length: number): Json => ({
    bare: Array.from({ length }, (_, at) => `/${at.toString(36)}`),
  })
  t.equal(proposeLayout(harness, many(2499)), 'OPEN')
  t.equal(proposeLayout(harness, many(2500)), 'TOO_LARGE')
  harness.tick(hour)
  t.equal(proposeLayout(harness, plain), 'OPEN', 'after the bake time')
})

await t.test('a plain mark that is active can be kept, also in an inner layout', async (t) => {
  const harness = withOpenRollback()
  const set = { '/prod/app/~layout': { bare: ['/geo/land'] }, '/prod/app/geo/land': 'off' }
  harness.carry({ by: 'alice', set }, approvers)
  t.equal(proposeLayout(harness, { bare: ['/geo/land'], order: { '': ['tls'] } }), 'OPEN')
  t.equal(proposed(harness, { '/prod/app/geo/~layout': { bare: ['/land'] } }), 'OPEN')
})
