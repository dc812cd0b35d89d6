import pMap from 'p-map'

/** A change can have thousands of paths, and a node limits the concurrent calls of a caller. */
const callsAtOnce = 16

/** Calls `ask` for several items at a time, and returns the answers in order. */
export function mapInGroups<Item, T>(
  items: readonly Item[],
  ask: (item: Item) => Promise<T>,
  size = callsAtOnce,
): Promise<T[]> {
  return pMap(items, (item) => ask(item), { concurrency: size })
}
