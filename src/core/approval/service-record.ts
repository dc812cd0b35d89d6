/**
 * What the cluster knows about one service. It is stored as two documents, and each fact has one home: the scope and the
 * status are in `/sys/people/<name>`, and the recipient and the default prefixes are in `/sys/services/<name>`.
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
  /** The prefixes that `exec` gives its program together, with its own first. Absent unless it shares values. */
  readonly defaultPrefixes?: readonly string[]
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
    const { id: name, status, scope: reads } = person
    const defaultPrefixes = defaultPrefixesIn(document).filter((one) => prefixes.includes(one))
    const sharing = defaultPrefixes.length > 0 && { defaultPrefixes }
    return { name, status, prefixes, ...sharing, reads, ...key }
  }
  if (document === undefined) return undefined
  return { name: document.name, status: 'described', prefixes: [], reads: document.reads, ...key }
}

/**
 * Returns the `reads` of a document that gives a service these default prefixes. They are plain folders, such as
 * `/prod/shop`, because the globs that were approved there before must not give a program new values.
 */
export const readsOfDefaultPrefixes = (prefixes: readonly string[]): readonly Glob[] =>
  prefixes.map((prefix) => prefix.slice(0, -1))

/** They count only as far as the scope has them. */
export const defaultPrefixesIn = (document: Service | undefined): readonly string[] =>
  document?.reads.filter((read) => !read.includes('*')).map((folder) => `${folder}/`) ?? []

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

/** Only then is it added to a secret unasked. A service that merely has the scope may have been left out on purpose. */
export function sharesPlace(record: ServiceRecord, place: string): boolean {
  return ownsPlace(record, place) && isWithin(record.defaultPrefixes, place)
}
