/** Adds what the records of services say about their next start to what their replicas have reported. */
import { isWithin, type ServiceRecord } from '../../../../core/approval/index.js'
import { groupedBy } from '../../../../base/grouped-by.js'
import type { ChangeScene } from '../../../../domain/queries/index.js'
import { overlap, type KnownReader } from './known-readers.js'

export function withExpectedReaders(
  heard: readonly KnownReader[],
  { before, after }: ChangeScene,
): readonly KnownReader[] {
  const ofPerson = groupedBy(heard, ({ person }) => person)
  const expected = [...after.services.values()].flatMap((next) => {
    const old = before.services.get(next.name)
    const own = ofPerson.get(next.name) ?? []
    const joined = readersOfDefaults(old, next, own)
    return [
      ...joined,
      ...(old?.status === 'active' ? readersOfScope(old, next, [...own, ...joined]) : []),
    ]
  })
  // A stopped `exec` comes back with the prefixes that its service has got since.
  const isOutgrown = ({ person, mode, reads, isRunning }: KnownReader): boolean => {
    const { defaultPrefixes = [] } = before.services.get(person ?? '') ?? {}
    const isPart =
      reads.length < defaultPrefixes.length && reads.every((one) => defaultPrefixes.includes(one))
    return after === before && mode?.kind === 'environment' && isRunning !== true && isPart
  }
  return [...heard.filter((one) => !isOutgrown(one)), ...expected]
}

/** Returns the prefixes that a change adds to a service's default ones. Without those, it had its own alone. */
export function gainedPrefixes(
  old: ServiceRecord | undefined,
  { defaultPrefixes = [] }: ServiceRecord,
): readonly string[] {
  const had = old?.defaultPrefixes ?? defaultPrefixes.slice(0, 1)
  return defaultPrefixes.filter((prefix) => !had.includes(prefix))
}

const isReadBy = ({ reads }: KnownReader, prefix: string): boolean =>
  reads.some((at) => overlap(at, prefix))

/** Returns a reader of the default prefixes, unless replicas have told how they read all of them. */
function readersOfDefaults(
  old: ServiceRecord | undefined,
  next: ServiceRecord,
  own: readonly KnownReader[],
): readonly KnownReader[] {
  const { name: person, status, defaultPrefixes: reads = [] } = next
  if (status !== 'active' || reads.length < 2) return []
  const execs = own.filter(({ mode }) => mode?.kind === 'environment')
  const told = execs.length > 0 ? execs : own.filter(({ mode }) => mode !== undefined)
  if (told.some((one) => reads.every((prefix) => isReadBy(one, prefix)))) return []
  const mode = told.find((one) => one.mode?.kind !== 'files')?.mode
  return [{ person, reads, mode, gained: gainedPrefixes(old, next) }]
}

/** Returns a reader for the folders in the scope that no other one reads. */
function readersOfScope(
  { name, prefixes }: ServiceRecord,
  { prefixes: next }: ServiceRecord,
  own: readonly KnownReader[],
): readonly KnownReader[] {
  const isAdded = (prefix: string): boolean => !isWithin(prefixes, prefix)
  const added = next.filter(
    (prefix) => isAdded(prefix) && !own.some(({ reads }) => reads.includes(prefix)),
  )
  const unread = next.filter(
    (prefix) => !isAdded(prefix) && !own.some((one) => isReadBy(one, prefix)),
  )
  // `exec` takes its prefix from the record, so a new replica reads a folder that replaces the old one.
  const mode =
    next.length === 1 ? own.find((one) => one.mode?.kind === 'environment')?.mode : undefined
  return [
    ...(unread.length > 0
      ? [{ person: name, reads: unread, mode: undefined, isGuess: own.length > 0 }]
      : []),
    ...(added.length > 0 ? [{ person: name, reads: added, mode }] : []),
  ]
}
