// @integration
/** Schemas at apply (feature level 5): whatever stands at a path passes every schema over it. */
import fc from 'fast-check'
import t from 'tap'
import { validateAgainst, workOfEntry, type ValueSchema } from '../../../src/core/approval/index.js'
import { LogReplay } from '../../../src/domain/queries/audit/log-replay.js'
import { restoreMachine } from '../../../src/domain/queries/machine.js'
import { encodeDetached, verifyStrict, type Json } from '../../../src/core/signing/index.js'
import '../../support/property-seed.js'
import { AuditHarness } from '../../support/state-machine/audit-harness.js'
import { json, minute, outcome } from '../../support/state-machine/harness.js'

const quorum = ['bob', 'carol']
const put = (
  name: string,
  paths: readonly string[],
  schema: ValueSchema,
): Record<string, Json> => ({
  [`/sys/schemas/${name}`]: json({ paths, schema }),
})
const upTo = (maximum: number): ValueSchema => ({ type: 'integer', maximum })

function atLevelFive(): AuditHarness {
  const harness = new AuditHarness({}, 5)
  harness.tick(minute)
  return harness
}

await t.test('a value is judged by every schema over its path', async (t) => {
  const harness = atLevelFive()
  harness.carry({ by: 'alice', set: put('limits', ['/prod/*/limit'], upTo(10)) }, quorum)
  harness.carry({ by: 'alice', set: put('odd', ['/prod/odd/**'], { enum: [1, 3, 11] }) }, quorum)
  const say = (set: Record<string, Json>): string => {
    const { result } = harness.propose({ by: 'alice', set })
    return result?.kind === 'refused' ? `${result.refusal.code} ${result.refusal.message}` : 'ok'
  }
  t.equal(say({ '/prod/a/limit': 10, '/prod/a/other': 'x' }), 'ok')
  t.equal(
    say({ '/prod/a/limit': 11 }),
    'SCHEMA_INVALID /prod/a/limit: the value must be at most 10 (schema limits).',
  )
  t.match(say({ '/prod/odd/limit': 2 }), /must be one of 1, 3, 11 \(schema odd\)/)
  t.match(say({ '/prod/odd/limit': 11 }), /schema limits/)
  t.equal(say({ '/prod/odd/limit': 3 }), 'ok')
  t.equal(harness.machine.recomputeDigest(), harness.machine.status().stateDigest)
})

await t.test('detached values are judged, sealed ones cannot be', async (t) => {
  const harness = atLevelFive()
  harness.carry(
    { by: 'alice', set: put('limits', ['/prod/**'], { additionalProperties: upTo(1) }) },
    quorum,
  )
  const propose = (value: Json) => {
    const { bytes, digest, size } = encodeDetached(value, '11'.repeat(16))
    const ops = [{ action: 'put', path: '/prod/a', detached: { digest, size } }] as const
    return harness.propose({ by: 'alice', ops, detached: [bytes] })
  }
  t.equal(outcome(propose({ a: 1 })), 'OPEN')
  t.match(propose({ hidden: 2 }).result, {
    refusal: {
      code: 'SCHEMA_INVALID',
      message: /^\/prod\/a: \* must be at most 1 \(schema limits\)/,
    },
  })
  const sealed = { ciphertext: 'AAAA', keyReference: 'vault' }
  const ops = [{ action: 'put', path: '/prod/a', sealed }] as const
  t.equal(outcome(harness.propose({ by: 'alice', ops })), 'OPEN')
})

await t.test('a schema is refused while a value that stands there fails it', async (t) => {
  const harness = atLevelFive()
  harness.carry({ by: 'alice', set: { '/prod/a/limit': 7, '/prod/b/limit': 20 } }, quorum)
  const schema = put('limits', ['/prod/*/limit'], upTo(10))
  t.match(harness.propose({ by: 'alice', set: schema }).result, {
    refusal: { code: 'SCHEMA_INVALID', message: /stands there would fail: \/prod\/b\/limit: / },
  })
  harness.carry({ by: 'alice', set: { '/prod/b/limit': 10 } }, quorum)
  const late = harness.propose({ by: 'alice', set: schema })
  harness.carry({ by: 'alice', set: { '/prod/c/limit': 11 } }, quorum)
  for (const by of quorum) harness.approve(by, late.changeId)
  t.equal(harness.state(late.changeId), 'APPROVED')
  t.match(harness.change(late.changeId).explanation.blocked, [{ code: 'SCHEMA_INVALID' }])
  harness.carry({ by: 'alice', set: { '/prod/c/limit': null } }, quorum)
  harness.tick(minute)
  t.equal(harness.state(late.changeId), 'ACTIVE')
})

await t.test('a change does not become active when a schema came in between', async (t) => {
  const harness = atLevelFive()
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/a/limit': 50 } })
  harness.carry({ by: 'alice', set: put('limits', ['/prod/**'], upTo(10)) }, quorum)
  for (const by of quorum) harness.approve(by, changeId)
  t.equal(harness.state(changeId), 'APPROVED')
  t.match(harness.change(changeId).explanation.blocked, [
    { code: 'SCHEMA_INVALID', details: { path: '/prod/a/limit', schema: 'limits' } },
  ])
  harness.carry({ by: 'alice', set: { '/sys/schemas/limits': null } }, quorum)
  t.equal(harness.state(changeId), 'ACTIVE', 'once the schema is gone')
})

await t.test('work is bounded: a schema over too much has to be narrower', async (t) => {
  const harness = atLevelFive()
  const long = Array.from({ length: 2000 }, (_, i) => i)
  const { bytes, digest, size } = encodeDetached(long, '11'.repeat(16))
  const ops = [{ action: 'put', path: '/prod/a', detached: { digest, size } }] as const
  harness.carry({ by: 'alice', ops, detached: [bytes] }, quorum)
  const dear = { items: { enum: long } }
  t.equal(outcome(harness.propose({ by: 'alice', set: put('s', ['/prod/**'], dear) })), 'TOO_LARGE')
  t.equal(outcome(harness.propose({ by: 'alice', set: put('s', ['/prod/b/**'], dear) })), 'OPEN')
})

await t.test('to pass by sealed values is work too', async (t) => {
  const harness = atLevelFive()
  const numbers = (length: number): string[] =>
    Array.from({ length }, (_, i) => String(i).padStart(3, '0'))
  const sealed = { ciphertext: 'AAAA', keyReference: 'vault' }
  const ops = numbers(256).map((i) => ({ action: 'put', path: `/prod/${i}`, sealed }) as const)
  harness.carry({ by: 'alice', ops }, quorum)
  const globs = numbers(32).map((i) => `/prod/**/${i}`)
  const many = (count: number) =>
    Object.assign({}, ...numbers(count).map((i) => put(`s-${i}`, globs, true))) as Record<
      string,
      Json
    >
  t.equal(outcome(harness.propose({ by: 'alice', set: many(31) })), 'TOO_LARGE')
  t.equal(outcome(harness.propose({ by: 'alice', set: many(20) })), 'OPEN')
})

await t.test('patterns need level 12, and then hold for old and new values', async (t) => {
  const harness = new AuditHarness({}, 11)
  harness.tick(minute)
  const say = (set: Record<string, Json>): string => {
    const { result } = harness.propose({ by: 'alice', set })
    return result?.kind === 'refused' ? `${result.refusal.code} ${result.refusal.message}` : 'ok'
  }
  const set = put('waits', ['/prod/*'], { pattern: '^\\d+s$', 'x-unit': 's' } as ValueSchema)
  t.equal(
    say(set),
    'BODY_INVALID /sys/schemas/waits.schema.pattern is not judged: use enum, const, minLength and maxLength',
  )
  harness.carry({ by: 'alice', set: { '/sys/cluster/featureLevel': 12 } }, quorum)
  harness.carry({ by: 'alice', set: { '/prod/a': '5m' } }, quorum)
  t.match(say(set), /^SCHEMA_INVALID .*\/prod\/a: the value must match the pattern/)
  harness.carry({ by: 'alice', set: { '/prod/a': '300s' } }, quorum)
  harness.carry({ by: 'alice', set }, quorum)
  t.equal(say({ '/prod/b': '1s' }), 'ok')
  t.match(say({ '/prod/b': '1h' }), /^SCHEMA_INVALID/)
  harness.carry({ by: 'alice', set: { '/prod/c': `${'1'.repeat(30_000)}s` } }, quorum)
  t.match(say(put('dear', ['/prod/c'], { pattern: '(1|2){500}x' })), /^TOO_LARGE/)
})

await t.test('there are none at level 4', async (t) => {
  const harness = new AuditHarness({}, 4)
  const set = put('limits', ['/prod/**'], upTo(10))
  t.equal(outcome(harness.propose({ by: 'alice', set })), 'FEATURE_LEVEL')
})

await t.test(
  'a log with schemas gives the same state when it is judged again, or restored',
  async (t) => {
    const harness = atLevelFive()
    harness.carry({ by: 'alice', set: put('z', ['/prod/**'], upTo(10)) }, quorum)
    harness.carry({ by: 'alice', set: put('a', ['/prod/a'], upTo(10)) }, quorum)
    harness.propose({ by: 'alice', set: { '/prod/a': 11 } })
    const { genesis, clusterId } = harness
    const replay = new LogReplay({
      genesis,
      clusterId,
      verify: verifyStrict,
      part: () => undefined,
    })
    for (const { bytes } of harness.leaves) t.equal(replay.take(bytes), null)

    // In a store the records are in the order of their keys, not in that of the log.
    const restored = restoreMachine(genesis, clusterId, [...harness.records].sort())
    const command = harness.proposeCommand({ by: 'alice', set: { '/prod/a': 12 } })
    const entry = { index: harness.index + 1, term: 1, command }
    t.same(restored.apply(entry, verifyStrict).result, harness.apply(command).result)
    t.equal(restored.status().stateDigest, harness.machine.status().stateDigest)
  },
)

await t.test('no order of changes leaves a value that a schema refuses', async (t) => {
  const number = fc.integer({ min: 1, max: 4 })
  const kind = fc.constantFrom('value', 'schema', 'approve', 'approve')
  let stood = 0
  fc.assert(
    fc.property(fc.array(fc.tuple(kind, number), { minLength: 6, maxLength: 14 }), (steps) => {
      const harness = atLevelFive()
      const open: string[] = []
      for (const [what, n] of steps) {
        if (what === 'approve') {
          const [changeId] = open.splice(n % Math.max(open.length, 1), 1)
          if (changeId !== undefined) for (const by of quorum) harness.approve(by, changeId)
          continue
        }
        const set = what === 'value' ? { '/prod/a': n } : put('a', ['/prod/a'], upTo(n))
        open.push(harness.propose({ by: 'alice', set }).changeId)
      }
      const schema = harness.value('/sys/schemas/a') as { schema: ValueSchema } | undefined
      const value = harness.value('/prod/a')
      if (schema === undefined || value === undefined) return true
      stood++
      return validateAgainst(schema.schema, value, workOfEntry()).faults.length === 0
    }),
    { numRuns: 25 },
  )
  t.ok(stood > 2, `${stood} values stood under a schema`)
})
