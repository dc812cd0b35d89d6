/**
 * What the cluster knows about one service. It is stored as two documents, and each fact has one home: the scope and the
 * status are in `/sys/people/<name>`, and the recipient is in `/sys/services/<name>`.
 */
import { compareCodeUnits } from '../signing/json.js'
import type { Person, Service } from './documents/types.js'
import { isWithin, serviceScopeOf } from './service-scope.js'
import type { Glob, Id } from './types.js'

export interface ServiceRecord {
  readonly name: Id
  /** `described` is a service without a scope, which only has a document under `/sys/services/`. */
  readonly status: Person['status'] | 'described'
  /** The folders of its scope, each with a slash at the end. Empty if it is only described. */
  readonly prefixes: readonly string[]
  /** Its scope. The `reads` of its document count only if it has none. */
  readonly reads: readonly Glob[]
  /** The public key for which its secrets are sealed. */
  readonly recipient?: string
}

/** Takes the two documents of one name. Returns undefined if there is neither a service with a scope nor a description. */
export function serviceRecordOf(
  person: Person | undefined,
  document?: Service,
): ServiceRecord | undefined {
  const key = document?.recipient === undefined ? {} : { recipient: document.recipient }
  const prefixes = serviceScopeOf(person)
  if (person?.scope !== undefined && prefixes !== undefined) {
    return { name: person.id, status: person.status, prefixes, reads: person.scope, ...key }
  }
  if (document === undefined) return undefined
  return { name: document.name, status: 'described', prefixes: [], reads: document.reads, ...key }
}

/** Returns the records of all services, sorted by name. */
export function serviceRecordsOf(
  people: Iterable<Person>,
  documents: Iterable<Service>,
): readonly ServiceRecord[] {
  const scoped = new Map<Id, Person>()
  for (const one of people) if (serviceScopeOf(one) !== undefined) scoped.set(one.id, one)
  const described = new Map([...documents].map((one) => [one.name, one]))
  return [...new Set([...scoped.keys(), ...described.keys()])]
    .sort(compareCodeUnits)
    .flatMap((name) => serviceRecordOf(scoped.get(name), described.get(name)) ?? [])
}

/** Reports whether the secrets at a path or prefix are meant for this service. A description alone gives it none. */
export function ownsPlace(record: ServiceRecord | undefined, place: string): boolean {
  return record?.status === 'active' && isWithin(record.prefixes, place)
}
