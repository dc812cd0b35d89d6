/** From feature level 11, what a proposal tells its approvers about its rollback and its sponsor is checked. */
import t from 'tap'
import type { Op } from '../../../../src/core/approval/index.js'
import { encodeDetached, type Json } from '../../../../src/core/signing/index.js'
import { AuditHarness, quorum } from '../../../support/state-machine/audit-harness.js'
import {
  group,
  json,
  minute,
  outcome,
  person,
  type ProposeFields,
} from '../../../support/state-machine/harness.js'

const put = (path: string, value: Json): Op => ({ action: 'put', path, value })
const plan = (...ops: Op[]) => ({ rollback: { plan: 'ops', ops } }) as const

function harnessAt(level: number): AuditHarness {
  const harness = new AuditHarness({ humans: ['alice', 'bob', 'carol', 'dave', 'erin'] }, level)
  harness.tick(minute)
  const schema = { paths: ['/prod/pool'], schema: { type: 'integer', maximum: 10 } }
  harness.carry({ by: 'alice', set: { '/sys/schemas/pool': schema } }, quorum)
  const dave = json(person('dave', { status: 'suspended' }))
  harness.carry({ by: 'alice', set: { '/sys/people/dave': dave } }, quorum)
  return harness
}

const { bytes, digest, size } = encodeDetached(11, '22'.repeat(16))
const pool = { set: { '/prod/pool': 5 } }
const auditors = { set: { '/sys/groups/auditors': json(group('auditors', ['bob'])) } }

const cases: readonly (readonly [string, Omit<ProposeFields, 'by'>, string])[] = [
  ['a plan within the schema', { ...pool, ...plan(put('/prod/pool', 10)) }, 'OPEN'],
  ['a plan against the schema', { ...pool, ...plan(put('/prod/pool', 11)) }, 'SCHEMA_INVALID'],
  [
    'a detached value against the schema',
    {
      ...pool,
      ...plan({ action: 'put', path: '/prod/pool', detached: { digest, size } }),
      detached: [bytes],
    },
    'SCHEMA_INVALID',
  ],
  [
    'a plan that deletes the new group',
    { ...auditors, ...plan({ action: 'delete', path: '/sys/groups/auditors' }) },
    'OPEN',
  ],
  [
    'a plan that is no group',
    { ...auditors, ...plan(put('/sys/groups/auditors', 1)) },
    'BODY_INVALID',
  ],
  ['a sponsor who is an active human', { sponsor: 'bob' }, 'OPEN'],
  ['a sponsor whom nobody knows', { sponsor: 'the-boss' }, 'BODY_INVALID'],
  ['a suspended sponsor', { sponsor: 'dave' }, 'BODY_INVALID'],
  ['an agent as sponsor', { sponsor: 'agent' }, 'BODY_INVALID'],
]

const old = harnessAt(10)
const current = harnessAt(11)
for (const [name, fields, wanted] of cases) {
  const outcomes = [old, current].map((harness) =>
    outcome(harness.propose({ by: 'alice', ...fields })),
  )
  t.same(outcomes, ['OPEN', wanted], `${name}: at levels 10 and 11`)
}

t.match(
  current.propose({ by: 'alice', ...pool, ...plan(put('/prod/pool', 11)) }).result,
  { refusal: { message: /^In the rollback plan: \/prod\/pool: the value must be at most 10/ } },
  'the refusal says where the value is',
)
