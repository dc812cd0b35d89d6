/**
 * Distinct strings (by code units) or numbers in rising order; appending at the end is cheap. What
 * comes out of order waits until somebody looks or there is much of it, so that filling the list in
 * any order costs little.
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

  /** Position of the first item that is not below `item`; the length when all are. */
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

  /** Only what is late is sorted; one pass merges it in. */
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

/** A list of any length is sooner copied than opened up so often. */
const insertedOneByOneMax = 64
/** Sorting so many takes a few milliseconds. */
const lateMax = 4096
