/**
 * A sorted set of numbers, or of strings by code units. Appending is cheap. Items that arrive out of order are merged
 * in at the next read, or once there are many, so filling the list in any order is cheap too.
 */
export class SortedList<Item extends string | number> {
  private sorted: Item[] = []
  private readonly late = new Set<Item>()

  get items(): readonly Item[] {
    if (this.late.size > 0) this.settle()
    return this.sorted
  }

  add(item: Item): void {
    const last = this.sorted[this.sorted.length - 1]
    if (last === undefined || last < item) this.sorted.push(item)
    else if (last !== item && this.late.add(item).size >= lateMax) this.settle()
  }

  remove(item: Item): void {
    this.late.delete(item)
    const at = this.positionOf(item)
    if (this.sorted[at] === item) this.sorted.splice(at, 1)
  }

  /** Returns the position of the first item that is not below `item`, or the length if there is none. */
  firstAtOrAfter(item: Item): number {
    if (this.late.size > 0) this.settle()
    return this.positionOf(item)
  }

  private positionOf(item: Item): number {
    const { sorted } = this
    const last = sorted[sorted.length - 1]
    if (last === undefined || last < item) return sorted.length
    let low = 0
    let high = sorted.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((sorted[middle] as Item) < item) low = middle + 1
      else high = middle
    }
    return low
  }

  /** Sorts only the late items, and merges them in one pass. */
  private settle(): void {
    const late = [...this.late].sort((a, b) => (a < b ? -1 : 1))
    this.late.clear()
    if (late.length <= insertedOneByOneMax) {
      for (const item of late) {
        const at = this.positionOf(item)
        if (this.sorted[at] !== item) this.sorted.splice(at, 0, item)
      }
      return
    }
    const { sorted } = this
    const merged: Item[] = []
    let from = 0
    for (const item of late) {
      for (const to = this.positionOf(item); from < to; from++) merged.push(sorted[from] as Item)
      if (sorted[from] !== item) merged.push(item)
    }
    this.sorted = merged.concat(sorted.slice(from))
  }
}

/** Above this many items, copying the list is faster than inserting each. */
const insertedOneByOneMax = 64
/** Sorting this many takes a few milliseconds. */
const lateMax = 4096
