/** Virtual time, as a binary heap of callbacks. Callbacks with equal times run in the order they were scheduled. */
interface Planned {
  readonly atMs: number
  readonly order: number
  readonly run: () => void
}

export class Schedule {
  nowMs = 0
  private readonly heap: Planned[] = []
  private order = 0

  after(ms: number, run: () => void): void {
    this.order += 1
    this.heap.push({ atMs: this.nowMs + ms, order: this.order, run })
    this.up(this.heap.length - 1)
  }

  /** Runs callbacks until `endMs`, or until `isOver` returns true. */
  runUntil(endMs: number, isOver: () => boolean = () => false): void {
    while (!isOver() && this.runNext(endMs));
    if (!isOver()) this.nowMs = endMs
  }

  /** Runs the next callback if it is due by `endMs`. Returns false if none is. */
  runNext(endMs: number): boolean {
    const first = this.heap[0]
    if (first === undefined || first.atMs > endMs) return false
    this.removeFirst()
    this.nowMs = first.atMs
    first.run()
    return true
  }

  /** Sifts the element at `start` up to its position. */
  private up(start: number): void {
    const { heap } = this
    const moved = heap[start]
    if (moved === undefined) return
    let child = start
    while (child > 0) {
      const place = (child - 1) >>> 1
      const parent = heap[place]
      if (parent === undefined || !isBefore(moved, parent)) break
      heap[child] = parent
      child = place
    }
    heap[child] = moved
  }

  /** Removes the root, and sifts the last element down from there. */
  private removeFirst(): void {
    const { heap } = this
    const moved = heap.pop()
    if (moved === undefined || heap.length === 0) return
    let hole = 0
    for (;;) {
      let place = 2 * hole + 1
      let least = heap[place]
      if (least === undefined) break
      const right = heap[place + 1]
      if (right !== undefined && isBefore(right, least)) {
        least = right
        place += 1
      }
      if (!isBefore(least, moved)) break
      heap[hole] = least
      hole = place
    }
    heap[hole] = moved
  }
}

function isBefore(one: Planned, other: Planned): boolean {
  return one.atMs < other.atMs || (one.atMs === other.atMs && one.order < other.order)
}
