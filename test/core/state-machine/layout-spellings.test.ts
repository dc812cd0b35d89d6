// @integration
/** A layout can turn `1` into `1.0` at `db/port`, which a rule may guard as `db.port` (feature level 16). */
import t from 'tap'
import { encodeDetached, type Json } from '../../../src/core/signing/index.js'
import { AuditHarness } from '../../support/state-machine/audit-harness.js'
import {
  day,
  minute,
  outcome,
  policy,
  rule,
  type ProposeFields,
} from '../../support/state-machine/harness.js'

const outer = '/prod/app/~layout'
const inner = '/prod/app/db/~layout'
const approvers = ['bob', 'carol', 'erin']
const marked = { float: ['/db/port'] }

/** The rule `port` needs a third approval. */
function harnessWith(set: Readonly<Record<string, Json>>, level = 16): AuditHarness {
  const port = rule('port', ['/prod/app/db.port'], { need: [{ count: 3, group: 'operators' }] })
  const policies = [{ name: 'port', document: policy(port) }]
  const harness = new AuditHarness({ humans: ['alice', 'dave', ...approvers], policies }, level)
  harness.tick(minute)
  activate(harness, { '/prod/app/db/port': 1, ...set })
  return harness
}

function activate(harness: AuditHarness, set: Readonly<Record<string, Json>>): void {
  const { changeId } = harness.propose({ by: 'alice', set })
  for (const by of approvers) harness.approve(by, changeId)
  harness.tick(minute)
  if (harness.state(changeId) !== 'ACTIVE') throw new Error('The change is not active.')
}

/** Returns the refusal, or the state after two approvals. */
function withTwoApprovals(harness: AuditHarness, fields: Omit<ProposeFields, 'by'>): unknown {
  const proposed = harness.propose({ by: 'dave', ...fields })
  if (outcome(proposed) !== 'OPEN') return outcome(proposed)
  for (const by of ['bob', 'carol']) harness.approve(by, proposed.changeId)
  return harness.state(proposed.changeId)
}

function hideFromDave(harness: AuditHarness): AuditHarness {
  const people = ['alice', ...approvers]
  const set = { '/sys/readers/app': { paths: ['/prod/app/**'], people, groups: [] } }
  harness.carry({ by: 'alice', kind: 'policy', set }, ['bob', 'carol'])
  return harness
}

await t.test('the marks of a detached layout count like those of any other', async (t) => {
  const states = ['/port', '/share'].map((mark) => {
    const { digest, size, bytes } = encodeDetached({ float: [mark] }, '11'.repeat(16))
    return withTwoApprovals(harnessWith({}), {
      ops: [{ action: 'put', path: inner, detached: { digest, size } }],
      detached: [bytes],
    })
  })
  t.strictSame(states, ['OPEN', 'ACTIVE'])
})

await t.test('an inner layout neither hides nor uncovers a guarded mark', async (t) => {
  type Values = Readonly<Record<string, Json>>
  const rows: readonly (readonly [active: Values, set: Values, expected: string])[] = [
    [{ [outer]: marked }, { [inner]: {} }, 'BODY_INVALID'],
    [{ [outer]: { quotes: { '/db/port': '"' } } }, { [inner]: {} }, 'BODY_INVALID'],
    [{ '/prod/~layout': { float: ['/app~1db/port/=1'] } }, { [inner]: {} }, 'BODY_INVALID'],
    [{ [outer]: marked, [inner]: {} }, { [inner]: null }, 'BODY_INVALID'],
    [{ [outer]: marked, [inner]: {} }, { [inner]: 'no layout' }, 'BODY_INVALID'],
    [{ [outer]: marked }, { [inner]: {}, [outer]: marked }, 'OPEN'],
    [{ [outer]: marked }, { [inner]: { float: ['/port'] } }, 'OPEN'],
    [{ [outer]: marked }, { '/prod/app/db/port/~layout': {} }, 'OPEN'],
    [{ [outer]: marked }, { '/prod/app/db/host/~layout': {} }, 'ACTIVE'],
    [{ [outer]: { float: ['/db/share', '/mail/port'] } }, { [inner]: {} }, 'ACTIVE'],
    [{}, { [inner]: {} }, 'ACTIVE'],
  ]
  for (const [active, set, expected] of rows)
    t.equal(withTwoApprovals(harnessWith(active), { set }), expected, JSON.stringify([active, set]))
  const older = harnessWith({ [outer]: marked }, 15)
  t.equal(withTwoApprovals(older, { set: { [inner]: {} } }), 'ACTIVE', 'at level 15')
})

await t.test('an open change does not hide a mark that was approved meanwhile', async (t) => {
  const harness = harnessWith({})
  const { changeId } = harness.propose({ by: 'dave', set: { [inner]: {} } })
  activate(harness, { [outer]: marked })
  for (const by of ['bob', 'carol']) harness.approve(by, changeId)
  t.equal(harness.state(changeId), 'APPROVED')
  activate(harness, { [outer]: null })
  t.equal(harness.state(changeId), 'ACTIVE')
})

await t.test('a freeze guards a mark as a rule does', async (t) => {
  const harness = harnessWith({ [outer]: { float: ['/db/share'] } })
  const times = { from: harness.now, until: harness.now + day }
  const freeze = { paths: ['/prod/app/DB_SHARE'], ...times, stops: ['ordinary'], reason: 'Audit' }
  activate(harness, { '/sys/freezes/share': freeze })
  t.equal(withTwoApprovals(harness, { set: { [inner]: {} } }), 'BODY_INVALID')
})

await t.test('no answer tells an author what a hidden layout marks', async (t) => {
  const set = { [inner]: {} }
  for (const name of ['port', 'share']) {
    const replaced = hideFromDave(harnessWith({ [inner]: { float: [`/${name}`] } }))
    t.equal(withTwoApprovals(replaced, { set }), 'OPEN')
    const above = hideFromDave(harnessWith({ [outer]: { float: [`/db/${name}`] } }))
    t.equal(withTwoApprovals(above, { set }), 'BODY_INVALID')
  }
})
