import { pushAll } from './lists.js'

/** A change can have thousands of paths, and a node limits the concurrent calls of a caller. */
const callsAtOnce = 16

/** Calls `ask` for several items at a time, and returns the answers in order. */
export async function mapInGroups<Item, T>(
  items: readonly Item[],
  ask: (item: Item) => Promise<T>,
  size = callsAtOnce,
): Promise<T[]> {
  const answers: T[] = []
  for (let from = 0; from < items.length; from += size) {
    pushAll(answers, await Promise.all(items.slice(from, from + size).map(ask)))
  }
  return answers
}
