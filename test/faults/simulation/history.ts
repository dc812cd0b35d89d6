/**
 * Checks the linearizability of registers, using the log as the known order of writes. A write's position is its log
 * index, and a read's is that of the write it saw. No operation may come before one on the same register that completed
 * before it began. This finds stale reads, lost writes and values that reappear.
 */
export class HistoryViolation extends Error {
  override readonly name = 'HistoryViolation'
}

export class History {
  /** For each register, the highest position that any client has observed. */
  private readonly known = new Map<number, number>()
  private readonly placeOfValue = new Map<number, number>([[0, 0]])
  private readonly invoked = new Set<number>([0])
  writesAcknowledged = 0
  readsAnswered = 0

  /** Returns the lowest position that an operation which begins now may observe. */
  begin(key: number): number {
    return this.known.get(key) ?? 0
  }

  invokeWrite(value: number): void {
    this.invoked.add(value)
  }

  /** Records that the write of this value was committed. */
  committed(index: number, value: number): void {
    const before = this.placeOfValue.get(value)
    if (before !== undefined && before !== index) {
      throw new HistoryViolation(`value ${value} is committed at ${before} and at ${index}`)
    }
    if (!this.invoked.has(value)) {
      throw new HistoryViolation(`value ${value} was never written by anybody`)
    }
    this.placeOfValue.set(value, index)
  }

  acknowledgeWrite(write: {
    readonly key: number
    readonly value: number
    readonly begunAt: number
  }): void {
    const place = this.placeOfValue.get(write.value)
    if (place === undefined) {
      throw new HistoryViolation(`value ${write.value} was acknowledged, not committed`)
    }
    if (place <= write.begunAt) {
      throw new HistoryViolation(
        `value ${write.value} stands at ${place}, before what was known when it began`,
      )
    }
    this.writesAcknowledged += 1
    this.learn(write.key, place)
  }

  answerRead(read: {
    readonly key: number
    readonly value: number
    readonly begunAt: number
  }): void {
    const place = this.placeOfValue.get(read.value)
    if (place === undefined) {
      throw new HistoryViolation(`value ${read.value} was read, never committed`)
    }
    if (place < read.begunAt) {
      throw new HistoryViolation(
        `a read of register ${read.key} saw place ${place}, but ` +
          `${read.begunAt} was known when it began`,
      )
    }
    this.readsAnswered += 1
    this.learn(read.key, place)
  }

  private learn(key: number, place: number): void {
    if (place > (this.known.get(key) ?? 0)) this.known.set(key, place)
  }
}
