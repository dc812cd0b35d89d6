/** What `filter`, `toSorted` and `groupedBy` do, for lists that are too long for one step (steps.ts). */
import type { Steps } from './steps.js'

const itemsPerStep = 64

export function* eachInSteps<Item>(
  items: Iterable<Item>,
  visit: (item: Item) => void,
): Steps<void> {
  let count = 0
  for (const item of items) {
    visit(item)
    if (++count % itemsPerStep === 0) yield 0
  }
}

export function* filterInSteps<Item>(
  items: Iterable<Item>,
  isKept: (item: Item) => boolean,
): Steps<Item[]> {
  const kept: Item[] = []
  yield* eachInSteps(items, (item) => {
    if (isKept(item)) kept.push(item)
  })
  return kept
}

/** Keys and items keep their original order. */
export function* groupInSteps<Key, Item>(
  items: Iterable<Item>,
  keyOf: (item: Item) => Key,
): Steps<ReadonlyMap<Key, readonly Item[]>> {
  const groups = new Map<Key, Item[]>()
  yield* eachInSteps(items, (item) => {
    const key = keyOf(item)
    const group = groups.get(key)
    if (group === undefined) groups.set(key, [item])
    else group.push(item)
  })
  return groups
}

const sortedPerStep = 2048

export function* sortInSteps<Item extends object>(
  items: readonly Item[],
  compare: (a: Item, b: Item) => number,
): Steps<Item[]> {
  if (items.length <= sortedPerStep) return items.toSorted(compare)
  const half = Math.floor(items.length / 2)
  const left = yield* sortInSteps(items.slice(0, half), compare)
  const right = yield* sortInSteps(items.slice(half), compare)
  const merged: Item[] = []
  for (let l = 0, r = 0; ;) {
    const a = left[l]
    const b = right[r]
    if (a === undefined || b === undefined) return merged.concat(left.slice(l), right.slice(r))
    const isLeft = compare(a, b) <= 0
    if (isLeft) l += 1
    else r += 1
    if (merged.push(isLeft ? a : b) % itemsPerStep === 0) yield 0
  }
}
