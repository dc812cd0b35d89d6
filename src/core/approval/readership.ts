/**
 * Compares the readers of paths (docs/reference/access-rules.md#the-same-readers). Groups count by their names and not by their
 * members, so no later edit of a group alters an answer.
 */
import { caches } from '../../base/caches.js'
import { groupedBy } from '../../base/grouped-by.js'
import { sha256OfText } from '../signing/hash.js'
import { compareCodeUnits, type Json } from '../signing/json.js'
import type { Person, Readers } from './documents/types.js'
import { folderOfLayout } from './layout-path.js'
import { namesOfPlace, parseLayout } from './layouts/layout.js'
import { pathOfName } from './layouts/names.js'
import { limits } from './limits.js'
import { isRestrictedBy, overlapsSome } from './read-rights.js'
import { serviceScopeOf } from './service-scope.js'
import type { Glob, Id, Path } from './types.js'

type Named = Pick<Readers, 'people' | 'groups' | 'members'>

export interface PathReaders {
  /** Equal for two paths if they have the same readers. */
  readonly key: string
  /** Each of these must name a reader. An open path has none. */
  readonly lists: readonly Named[]
  /** The services that may read the path only because of their scope. */
  readonly byScope: readonly Id[]
}

/** Who may read which path, under one version of the restrictions and scopes. */
export class Readership {
  /** Two readerships with the same digest give the same answers. */
  readonly digest: string
  readonly documents: readonly Readers[]
  /** Only the folders that a restriction overlaps. A suspended service counts, because it may come back. */
  readonly scopes: readonly (readonly [service: Id, prefix: string])[]
  /** A large company has hundreds of scopes, so they are looked up and not matched. */
  readonly #scopesAt: ReadonlyMap<string, Readership['scopes']>
  readonly #prefixLengths: readonly number[]
  readonly #known = caches.bounded<string, PathReaders>(4096)

  constructor(documents: Iterable<Readers>, people: Iterable<Person>) {
    this.documents = [...documents]
    this.scopes = [...people]
      .filter(({ status }) => status !== 'removed')
      .flatMap((one) => (serviceScopeOf(one) ?? []).map((prefix) => [one.id, prefix] as const))
      .filter(([, prefix]) => overlapsSome(this.documents, `${prefix}**`))
    this.#scopesAt = groupedBy(this.scopes, ([, prefix]) => prefix)
    this.#prefixLengths = [...new Set(this.scopes.map(([, prefix]) => prefix.length))]
    const restrictions = this.documents.map((one) => `${one.paths.join()} ${textOf(one)}`)
    this.digest = sha256OfText(sorted([...restrictions, ...this.scopes.map(String)]).join('\n'))
  }

  of(path: Path): PathReaders {
    const isOver = this.documents.map((one) => isRestrictedBy([one], path))
    const folder = `${path}/`
    const services = this.#prefixLengths
      .filter((length) => length <= folder.length)
      .flatMap((length) => this.#scopesAt.get(folder.slice(0, length)) ?? [])
      .map(([id]) => id)
    return this.#known.of([...isOver, ...services].join(), () => {
      const over = this.documents.filter((_, at) => isOver[at])
      // A list adds nothing beside a narrower one.
      const lists = over.filter((a) => !over.some((b) => isPartOf(b, a) && !isPartOf(a, b)))
      const byScope = sorted(services.filter((id) => !mayServiceRead(id, { lists, byScope: [] })))
      return { key: JSON.stringify([sorted(lists.map(textOf)), byScope]), lists, byScope }
    })
  }
}

/** A path that none of these globs matches has the same readers under both. */
export const globsThatDiffer = (one: Readership, other: Readership): readonly Glob[] =>
  sorted([...globsOnlyIn(one, other), ...globsOnlyIn(other, one)])

function globsOnlyIn(one: Readership, other: Readership): readonly Glob[] {
  const grantsOf = ({ documents, scopes }: Readership): readonly (readonly [Glob, string])[] => [
    ...documents.flatMap(({ paths, people, groups, members }) =>
      paths.map((glob) => [glob, JSON.stringify([people, groups, members])] as const),
    ),
    ...scopes.map(([service, prefix]) => [`${prefix}**`, service] as const),
  ]
  const shared = new Set(grantsOf(other).map(String))
  return grantsOf(one).flatMap((grant) => (shared.has(String(grant)) ? [] : grant[0]))
}

/** Reports whether each of the readers `some` is one of `all`, under any later edit of the groups. */
export function areAmong(some: PathReaders, all: PathReaders): boolean {
  return (
    all.lists.every((outer) => some.lists.some((inner) => isPartOf(inner, outer))) &&
    some.byScope.every((id) => mayServiceRead(id, all))
  )
}

/** For a service with a scope, whose groups do not count. */
export const mayServiceRead = (id: Id, { lists, byScope }: Omit<PathReaders, 'key'>): boolean =>
  byScope.includes(id) || lists.every(({ people }) => people.includes(id))

export const isPartOf = (inner: Named, outer: Named): boolean =>
  (inner.members === undefined || outer.members === true) &&
  inner.people.every((id) => outer.people.includes(id)) &&
  inner.groups.every((id) => outer.groups.includes(id))

const textOf = ({ people, groups, members }: Named): string =>
  `${sorted(people).join()};${sorted(groups).join()}${members ? ';members' : ''}`

const sorted = (texts: readonly string[]): string[] => [...new Set(texts)].sort(compareCodeUnits)

/** Returns the paths that a layout shows by naming them, including the folders on their way. */
export function pathsNamedBy(layoutPath: Path, value: Json | undefined): readonly Path[] {
  const layout = parseLayout(value)
  if (layout === undefined) return []
  const { order, bare, float, bareNames, quotes } = layout
  const folder = folderOfLayout(layoutPath)
  const paths = new Set<Path>()
  for (const place of [...order.keys(), ...bare, ...float, ...bareNames, ...quotes.keys()]) {
    const names = namesOfPlace(place)
    const way = pathsAlong(folder, names)
    for (const path of way) paths.add(path)
    for (const name of way.length < names.length ? [] : (order.get(place) ?? [])) {
      for (const path of pathsAlong(way.at(-1) ?? folder, [name])) paths.add(path)
    }
  }
  return [...paths].sort(compareCodeUnits)
}

/** Ends at the items of a list and at the text to which a mark is bound, since those lie inside a value. */
export function pathsAlong(folder: string, names: readonly string[]): readonly Path[] {
  const paths: Path[] = []
  for (const name of names) {
    if (name === '*' || name.startsWith('=')) break
    const path = pathOfName(paths.at(-1) ?? folder, name)
    if (path.length > limits.pathBytesMax) break
    paths.push(path)
  }
  return paths
}
