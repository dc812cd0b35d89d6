/**
 * Who can read and open what, before and after some documents are written (docs/reference/approval-model.md#access). The rules that bind
 * a change, the delay of a weakening, the review and rollbacks all take their answer from {@link findWidenings}.
 */
import { admitsNewLogins } from './documents/login-readers.js'
import { compareCodeUnits } from '../signing/json.js'
import { pathOf, type GovernedDocument } from './documents/registry.js'
import type { Group, Person, PersonKey, Readers, Service } from './documents/types.js'
import { globCovers, parsedGlobs } from './forms/path.js'
import { isMember, sortedIds, type Governed } from './governed.js'
import { documentsAgainst, everyLogin, everyMember, overlapsSome } from './read-rights.js'
import { isWithin, serviceScopeOf } from './service-scope.js'
import type { Glob, Id, Path } from './types.js'

/** The documents that decide access. */
export interface AccessRegister extends Pick<Governed, 'person' | 'key' | 'group'> {
  readonly readers: ReadonlyMap<Id, Readers>
  readonly services: Pick<ReadonlyMap<Id, Service>, 'get'>
}

export interface ReadWidening {
  readonly kind: 'read'
  /** The name of the document under `/sys/readers/` that kept them out. */
  readonly restriction: Id
  /** Null if the restriction no longer covers these paths at all. */
  readonly who: Id | null
  readonly globs: readonly Glob[]
  /** The person could read already, and the holder of their new key can too. */
  readonly isByKey: boolean
  /** The written documents that bring it about. */
  readonly by: readonly Path[]
}

/** Another identity opens what is sealed for a service, or it gets the secrets of further folders. */
interface OpenWidening {
  readonly kind: 'open'
  readonly who: Id
  /** The further folders. Empty for another identity. */
  readonly globs: readonly Glob[]
  readonly by: readonly Path[]
}

export type Widening = ReadWidening | OpenWidening

type Place = Pick<GovernedDocument, 'kind' | 'name'>

export const decidesAccess = (path: Path): boolean =>
  /^\/sys\/(people|keys|groups|readers|services)\//.test(path)

export function registerAfter(
  before: AccessRegister,
  documents: readonly GovernedDocument[],
): AccessRegister {
  const written = new Map(documents.map((one) => [pathOf(one), one.value as unknown]))
  const lookUp =
    <Document>(kind: Place['kind'], old: (name: string) => Document | undefined) =>
    (name: string): Document | undefined => {
      const value = written.get(pathOf({ kind, name })) ?? old(name)
      return value === 'deleted' ? undefined : (value as Document | undefined)
    }
  const readers = new Map(before.readers)
  for (const { kind, name, value } of documents) {
    if (kind !== 'readers') continue
    if (value === 'deleted') readers.delete(name)
    else readers.set(name, value)
  }
  return {
    person: lookUp<Person>('person', (id) => before.person(id)),
    key: lookUp<PersonKey>('key', (id) => before.key(id)),
    group: lookUp<Group>('group', (name) => before.group(name)),
    services: { get: lookUp<Service>('service', (name) => before.services.get(name)) },
    readers,
  }
}

/**
 * Compares two registers that differ only at `places`. Each restriction counts by itself, even while another one still
 * keeps the reader out: otherwise the last of several changes would be the only one to need consent.
 */
export function findWidenings(
  before: AccessRegister,
  after: AccessRegister,
  places: readonly Place[],
): readonly Widening[] {
  return [
    ...[...before.readers]
      .sort(([a], [b]) => compareCodeUnits(a, b))
      .flatMap(([name, old]) => findNewReaders({ before, after, name, old }, places)),
    ...places.flatMap((place) => findNewOpener(before, after, place)),
  ]
}

/** For each written document, the paths of the restrictions that it lets somebody past. */
export type PassedRestrictions = ReadonlyMap<Path, ReadonlySet<Path>>

export function passedRestrictionsOf(widenings: readonly Widening[]): PassedRestrictions {
  const passed = new Map<Path, Set<Path>>()
  for (const widening of widenings) {
    if (widening.kind !== 'read') continue
    const restriction = pathOf({ kind: 'readers', name: widening.restriction })
    for (const path of widening.by)
      passed.set(path, (passed.get(path) ?? new Set<Path>()).add(restriction))
  }
  return passed
}

/** One restriction that existed before. */
interface Comparison {
  readonly before: AccessRegister
  readonly after: AccessRegister
  readonly name: Id
  readonly old: Readers
}

function findNewReaders(comparison: Comparison, places: readonly Place[]): readonly ReadWidening[] {
  const { before, after, name, old } = comparison
  const now = after.readers.get(name)
  const common = { kind: 'read', restriction: name, isByKey: false } as const
  const found: ReadWidening[] = []
  const lifted = now === old ? [] : notCoveredBy(now?.paths ?? [], old.paths)
  if (lifted.length > 0) {
    found.push({ ...common, who: null, globs: lifted, by: [pathOf({ kind: 'readers', name })] })
  }
  if (now === undefined) return found
  const byItself = { ...common, globs: old.paths, by: [pathOf({ kind: 'readers', name })] }
  if (now.members && !old.members) found.push({ ...byItself, who: everyMember })
  if (admitsNewLogins(old.login, now.login)) found.push({ ...byItself, who: everyLogin })
  const causes = new Map<Id, Place[]>()
  for (const place of places) {
    for (const id of whoMayGain(comparison, now, place)) {
      causes.set(id, [...(causes.get(id) ?? []), place])
    }
  }
  for (const who of sortedIds(causes.keys())) {
    // What the restriction did not cover before was open to them anyway.
    const readable = readableBy(after, { ...now, paths: old.paths }, who)
    const gained = notCoveredBy(readableBy(before, old, who), readable)
    const isByKey = gained.length === 0
    const by = (causes.get(who) ?? []).filter(({ kind }) => !isByKey || kind === 'key').map(pathOf)
    if (readable.length === 0 || by.length === 0) continue
    found.push({ ...common, who, globs: isByKey ? readable : gained, isByKey, by })
  }
  return found
}

/** Returns the people whom one written document can let past the restriction, so that nobody else is compared. */
function whoMayGain(
  { before, after, name: restriction }: Comparison,
  { people, groups }: Readers,
  { kind, name }: Place,
): Iterable<Id> {
  const members = (group: Id): readonly Id[] => after.group(group)?.members ?? []
  if (kind === 'person') return [name]
  if (kind === 'readers' && name === restriction)
    return new Set([...people, ...groups.flatMap(members)])
  if (kind === 'group' && groups.includes(name))
    return members(name).filter((id) => !isMember(before, name, id))
  const key = kind === 'key' ? after.key(name) : undefined
  return key?.status === 'active' && before.key(name)?.status !== 'active' ? [key.person] : []
}

/** Returns the restriction's own globs for a named reader, and for a service the folders of its scope that they meet. */
function readableBy(register: AccessRegister, readers: Readers, id: Id): readonly Glob[] {
  const person = register.person(id)
  if (person?.status !== 'active') return []
  const group = (name: Id): Group | undefined => register.group(name)
  const [against] = documentsAgainst({ readers: [readers], person: () => person, group }, id)
  if (against === undefined) return readers.paths
  const { except = [] } = against
  const whole = readers.paths.filter((glob) => isWithin(except, glob))
  const rest = { ...readers, paths: readers.paths.filter((glob) => !whole.includes(glob)) }
  const folders = except.map((prefix) => `${prefix}**`)
  return [...whole, ...folders.filter((glob) => overlapsSome([rest], glob))]
}

function notCoveredBy(outer: readonly Glob[], globs: readonly Glob[]): readonly Glob[] {
  if (outer === globs) return []
  const covering = parsedGlobs(outer)
  const parsed = parsedGlobs(globs)
  return globs.filter((_, at) => !covering.some((one) => globCovers(one, parsed[at] ?? [])))
}

function findNewOpener(
  before: AccessRegister,
  after: AccessRegister,
  place: Place,
): readonly OpenWidening[] {
  const { kind, name: who } = place
  const recipient = after.services.get(who)?.recipient
  if (recipient === undefined) return []
  const common = { kind: 'open', who, by: [pathOf(place)] } as const
  if (kind === 'service')
    return recipient === before.services.get(who)?.recipient ? [] : [{ ...common, globs: [] }]
  const scopeIn = (register: AccessRegister): readonly Glob[] => {
    const person = register.person(who)
    const prefixes = person?.status === 'active' ? serviceScopeOf(person) : undefined
    return prefixes?.map((prefix) => `${prefix}**`) ?? []
  }
  const globs = kind === 'person' ? notCoveredBy(scopeIn(before), scopeIn(after)) : []
  return globs.length === 0 ? [] : [{ ...common, globs }]
}
