/** Compares the widenings of a change with what each person may read before and after it. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import t from 'tap'
import {
  findWidenings,
  registerAfter,
  type AccessRegister,
} from '../../../src/core/approval/access.js'
import type { GovernedDocument } from '../../../src/core/approval/documents/registry.js'
import { isRestrictedBy, restrictionsAgainst } from '../../../src/core/approval/read-rights.js'
import { casesOf } from '../../support/property-seed.js'
import { group, person } from '../../support/state-machine/harness.js'

const ids = ['ann', 'ben', 'shop']
const paths = ['/a/x/1', '/a/y/1', '/b/x/1', '/b/y/1']
const folders = ['/a/**', '/a/x/**', '/b/**']
const status = fc.constantFrom('active' as const, 'suspended' as const)

const document: fc.Arbitrary<GovernedDocument> = fc.oneof(
  status.map(
    (one) => ({ kind: 'person', name: 'ann', value: person('ann', { status: one }) }) as const,
  ),
  fc.record({ status, scope: fc.subarray(folders, { minLength: 1 }) }).map(
    (fields) =>
      ({
        kind: 'person',
        name: 'shop',
        value: person('shop', { kind: 'service', ...fields }),
      }) as const,
  ),
  fc
    .subarray(ids)
    .map((members) => ({ kind: 'group', name: 'team', value: group('team', members) }) as const),
  fc.record({
    kind: fc.constant('readers' as const),
    name: fc.constantFrom('one', 'two'),
    value: fc.option(
      fc.record({
        paths: fc.subarray([...folders, '/*/x/*'], { minLength: 1 }),
        people: fc.subarray(ids),
        groups: fc.subarray(['team']),
      }),
      { nil: 'deleted' as const },
    ),
  }),
)

const founding: AccessRegister = {
  person: (id) => (id === 'shop' ? undefined : person(id)),
  key: () => undefined,
  group: () => undefined,
  readers: new Map(),
  services: new Map(),
}

function reads(register: AccessRegister, id: string, path: string): boolean {
  const caller = register.person(id)?.status === 'active' ? id : null
  return !isRestrictedBy(restrictionsAgainst(register, caller), path)
}

await t.test('nobody comes to read a value without a widening that says so', (t) => {
  let gains = 0
  const holds = (earlier: GovernedDocument[], written: GovernedDocument[]): void => {
    const before = registerAfter(founding, earlier)
    const after = registerAfter(before, written)
    const named = findWidenings(before, after, written).map(({ who }) => who)
    for (const id of ids) {
      if (!paths.some((path) => reads(after, id, path) && !reads(before, id, path))) continue
      gains++
      assert.ok(named.includes(id) || named.includes(null))
    }
    const again = registerAfter(after, structuredClone(written))
    assert.deepEqual(findWidenings(after, again, written), [], 'the same documents widen nothing')
  }
  const lists = [
    fc.array(document, { minLength: 6 }),
    fc.array(document, { maxLength: 3 }),
  ] as const
  fc.assert(fc.property(...lists, holds), { numRuns: casesOf(1000) })
  t.ok(gains > 0)
  t.end()
})
