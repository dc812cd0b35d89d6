/**
 * Says whether the word of one service is too little to decide about a change. A key can invent any number of replicas, so
 * this counts the change's paths, and asks the register whose they are.
 */
import { globMatches, type Id, type Path, type ServiceRecord } from '../../core/approval/index.js'
import { eachInSteps } from '../../base/lists-in-steps.js'
import type { Steps } from '../../base/steps.js'
import type { Reach } from './reach.js'
import type { ReplicaProgress } from './replica-progress.js'
import { allOf, type Reporters } from './stage-evidence.js'

export interface WeightRegister {
  services(): readonly ServiceRecord[]
}

/**
 * True if all these replicas report with the key of one service with a scope, and more paths of the change concern others
 * than it. Paths that nobody reads count for neither side. A key without a scope may speak for any service, so it is
 * never outweighed.
 */
export function* isOutweighed(
  witnesses: readonly Pick<ReplicaProgress, 'unit'>[],
  reach: Reach,
  reporters: Reporters,
  register: WeightRegister,
): Steps<boolean> {
  const person = witnesses[0]?.unit.person
  if (person === undefined || witnesses.some(({ unit }) => unit.person !== person)) return false
  const services = register.services()
  const own = services.find(({ name }) => name === person)
  if (own === undefined || own.status === 'described') return false
  const others = services.filter((one) => one !== own && mayRead(one, reach))
  const unscoped = yield* readsOfUnscopedKeys(reporters, services)
  if (others.length + unscoped.size === 0) return false
  let lead = 0
  for (const path of reach.change.paths) {
    const registered = others.filter(({ reads }) => reads.some((glob) => globMatches(glob, path)))
    const places = placesOf(path)
    const [ownPlace] = places.filter((place) => own.prefixes.includes(place))
    // A reader of a wider folder, such as a proxy, does not make a service's own settings shared ones.
    const near = places.filter(({ length }) => length >= (ownPlace?.length ?? 0))
    const readers = new Set([
      ...registered
        .filter(({ reads }) => reads.some((glob) => near.includes(folderOf(glob))))
        .map(({ name }) => name),
      ...near.flatMap((place) => [...(unscoped.get(place) ?? [])]),
    ])
    const hasCloserOwner = registered.some(({ prefixes }) =>
      prefixes.some((prefix) => prefix !== ownPlace && near.includes(prefix)),
    )
    if (ownPlace !== undefined && !hasCloserOwner && readers.size <= 1) lead -= 1
    else if (readers.size > 0) lead += 1
    yield 0
  }
  return lead > 0
}

function mayRead({ status, reads }: ServiceRecord, reach: Reach): boolean {
  const isInUse = status === 'active' || status === 'described'
  return (
    isInUse &&
    reach.isReadBy({ reads: reads.map(folderOf).flatMap((one) => [one, one.slice(0, -1)]) })
  )
}

/** The register does not say what a key without a scope reads, so its replicas do. Returns the keys of each prefix. */
function* readsOfUnscopedKeys(
  reporters: Reporters,
  services: readonly ServiceRecord[],
): Steps<ReadonlyMap<string, ReadonlySet<Id>>> {
  const scoped = new Set(
    services.flatMap(({ name, status }) => (status === 'described' ? [] : name)),
  )
  const keys = new Map<string, Set<Id>>()
  yield* eachInSteps(allOf(reporters), ({ state, unit: { person, reads } }) => {
    if (state === 'elsewhere' || scoped.has(person)) return
    for (const read of reads) keys.set(read, (keys.get(read) ?? new Set<Id>()).add(person))
  })
  return keys
}

/** Returns what can be read to get the path, the nearest first. A scope includes a mapping at its own folder. */
function placesOf(path: Path): readonly string[] {
  const folders = [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index + 1))
  return [`${path}/`, path, ...folders.reverse()]
}

/** Returns the deepest folder that a glob spells out. */
function folderOf(glob: string): string {
  const [literal = ''] = glob.split('*')
  return literal.slice(0, literal.lastIndexOf('/') + 1)
}
