/** Finds out which of the new members, items or lines continue which of the old ones. A full diff would be quadratic. */
import { isRawMap, type RawValue } from '../raw-value.js'
import { signatureOf, type EditedCollection } from './compare.js'

/** For each new position the old one, or undefined for something new. */
type Origins = readonly (number | undefined)[]

export interface MatchedMember {
  /** Its name or new index. */
  readonly step: string | number
  readonly value: RawValue
  /** Its old position. */
  readonly from: number | undefined
}

/** Matches the members of mappings by name, and the items of lists by content. */
export function matchMembers(
  old: EditedCollection,
  wanted: EditedCollection,
): readonly MatchedMember[] {
  if (isRawMap(wanted)) {
    const positions = new Map([...old.keys()].map((name, at) => [name, at]))
    return Array.from(wanted, ([step, value]) => ({ step, value, from: positions.get(step) }))
  }
  const origins =
    old === wanted ? [...wanted.keys()] : match([...old.values()], wanted, signatureOf, traitsOf)
  return wanted.map((value, step) => ({ step, value, from: origins[step] }))
}

/** An edited item is recognised by its `id` or `name`, by another member, or by its start, such as `--port`. */
function traitsOf(item: RawValue): readonly string[] {
  if (!isRawMap(item)) return signatureOf(item).split(/[=:<>@ ]/, 1)
  const names = new Set(['id', 'name', ...item.keys()].filter((name) => item.has(name)))
  return Array.from(names, (name) => `${name} ${signatureOf(item.get(name) ?? null)}`)
}

/** Items with one key are equal. `traits` says, best first, what else may identify an item. */
export function match<Item>(
  old: readonly Item[],
  wanted: readonly Item[],
  keyOf: (item: Item) => string,
  traits: (item: Item) => readonly string[],
): Origins {
  const oldKeys = old.map(keyOf)
  const keys = wanted.map(keyOf)
  const origins = wanted.map((): number | undefined => undefined)
  const free = new Set(old.keys())
  const link = (at: number, from: number | undefined): void => {
    if (origins[at] === undefined && from !== undefined && free.delete(from)) origins[at] = from
  }
  const isEqual = (at: number, from: number): boolean => keys[at] === oldKeys[from]
  linkUnique(
    oldKeys.map((key) => [key]),
    keys.map((key) => [key]),
  )
  linkNeighbours(isEqual)
  linkUnique(
    old.map((item, from) => (free.has(from) ? traits(item) : [])),
    wanted.map((item, at) => (origins[at] === undefined ? traits(item) : [])),
  )
  linkNeighbours(isEqual)
  linkNeighbours(() => true)
  return origins

  function linkUnique(before: readonly (readonly string[])[], after: typeof before): void {
    const oldOwners = soleOwners(before)
    const owners = soleOwners(after)
    const pairs = after.flatMap((all, at) => all.map((trait, rank) => ({ trait, rank, at })))
    for (const { trait, at } of pairs.sort((a, b) => a.rank - b.rank)) {
      if (owners.get(trait) === at) link(at, oldOwners.get(trait))
    }
  }

  /** Extends the matches, and both ends of the lists, to the items next to them. */
  function linkNeighbours(fits: (at: number, from: number) => boolean): void {
    for (let at = 0; at < wanted.length; at++) {
      const before = at === 0 ? -1 : origins[at - 1]
      if (before !== undefined && fits(at, before + 1)) link(at, before + 1)
    }
    for (let at = wanted.length - 1; at >= 0; at--) {
      const after = at === wanted.length - 1 ? old.length : origins[at + 1]
      if (after !== undefined && fits(at, after - 1)) link(at, after - 1)
    }
  }
}

function soleOwners(
  traits: readonly (readonly string[])[],
): ReadonlyMap<string, number | undefined> {
  const owners = new Map<string, number | undefined>()
  for (const [at, all] of traits.entries()) {
    for (const trait of all) owners.set(trait, owners.has(trait) ? undefined : at)
  }
  return owners
}

/** Returns the old positions that need not move: a longest increasing subsequence. */
export function unmovedOf(origins: Origins): ReadonlySet<number> {
  const ends: number[] = []
  const before = new Map<number, number | undefined>()
  for (const from of origins) {
    if (from === undefined) continue
    let low = 0
    let high = ends.length
    while (low < high) {
      const middle = (low + high) >> 1
      if ((ends[middle] ?? 0) < from) low = middle + 1
      else high = middle
    }
    before.set(from, ends[low - 1])
    ends[low] = from
  }
  const unmoved = new Set<number>()
  for (let from = ends.at(-1); from !== undefined; from = before.get(from)) unmoved.add(from)
  return unmoved
}

/** Cuts a text into the old parts with which it still begins and ends, and one part between them. */
export function cutLike(parts: readonly string[], text: string): readonly string[] {
  let first = 0
  let last = parts.length
  let rest = text
  for (; first < last - 1 && rest.startsWith(parts[first] ?? ''); first++) {
    rest = rest.slice(parts[first]?.length)
  }
  for (; last > first && rest.endsWith(parts[last - 1] ?? ''); last--) {
    rest = rest.slice(0, rest.length - (parts[last - 1]?.length ?? 0))
  }
  return [...parts.slice(0, first), ...(rest === '' ? [] : [rest]), ...parts.slice(last)]
}
