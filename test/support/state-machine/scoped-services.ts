/** Registers a service with a scope. */
import type { Person, PersonKey } from '../../../src/core/approval/index.js'
import { json, person, type ProposeFields, type StateMachineHarness } from './harness.js'

export function joiningShop(
  harness: StateMachineHarness,
  own: Partial<Person> = { scope: ['/prod/shop/**'] },
  uses: PersonKey['uses'] = ['report'],
): ProposeFields {
  const key = { ...harness.newKey('shop'), uses }
  const documents = {
    [`/sys/keys/${key.keyId}`]: json(key),
    '/sys/people/shop': json(person('shop', { kind: 'service', ...own })),
    '/sys/services/shop': { name: 'shop', reads: own.scope ?? [], calls: [] },
  }
  return { by: 'alice', kind: 'identity', set: documents }
}
