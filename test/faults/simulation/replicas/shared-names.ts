/** What a replica with two prefixes may do with a name, by what the cluster has delivered to it so far. */
import { canTake, twinOf } from './natures.js'
import { settingsAfter, type Delivery, type Settings } from './sim-log.js'

/** Returns a path of the first values whose name these settings lack, although one of the prefixes has always had it. */
export function findMissing(
  deliveries: readonly Delivery[],
  settings: Settings,
): string | undefined {
  const set = new Set<string>()
  let lasting = deliveries[0]?.entries.map(({ path }) => path) ?? []
  for (const { entries } of deliveries) {
    for (const { path, value } of entries) set[value === null ? 'delete' : 'add'](path)
    lasting = lasting.filter((path) => set.has(path) || set.has(twinOf(path)))
  }
  // Once a copy is rolled back, the deletion that relied on it is a plain one.
  const standing = deliveries.map(({ change }) => change).filter(({ over }) => !over)
  for (const at of standing.keys()) {
    const then = settingsAfter(standing.slice(0, at + 1))
    lasting = lasting.filter((path) => then.has(path) || then.has(twinOf(path)))
  }
  return lasting.find((path) => !settings.has(path) && !settings.has(twinOf(path)))
}

/** Returns a path that loses its name to a different value, although it is set, and has been since before the other was. */
export function findDisplaced(
  deliveries: readonly Delivery[],
  before: Settings,
  after: Settings,
): string | undefined {
  const entries = deliveries.flatMap((one) => one.entries)
  return [...before.keys()].find((path) => {
    const other = after.get(twinOf(path))
    if (after.has(path) || other === undefined || other === before.get(path)) return false
    const own = entries.filter((one) => one.path === path)
    const { revision: since = Infinity } =
      own[own.findLastIndex(({ value }) => value === null) + 1] ?? {}
    const others = entries.filter((one) => one.path === twinOf(path))
    const earlier = others.slice(
      0,
      others.findIndex(({ value }) => value === other),
    )
    // The rollback of a deletion makes a path no younger.
    const deleted = earlier.findLastIndex(({ value, change }) => value === null && !change.over)
    return since < (others[deleted + 1]?.revision ?? 0)
  })
}

/** True if the oldest change that still sets this path could not be taken even if its name were free. */
export function isHeldAnyway(
  deliveries: readonly Delivery[],
  path: string,
  settings: Settings,
): boolean {
  const changes = deliveries
    .map(({ change }) => change)
    .filter(({ over, writes }) => !over && writes.has(path))
  const first = changes[changes.findLastIndex(({ writes }) => writes.get(path) === null) + 1]
  const freed = { writes: new Map([[twinOf(path), null]]) }
  return first !== undefined && !canTake(settingsAfter([{ writes: settings }, first, freed]))
}
