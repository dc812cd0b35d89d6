/**
 * What is in memory of something that lies in the state store: what has changed, until the store has it, and
 * what was read recently. The latter is kept in two generations, so that a hit costs one lookup and no bookkeeping.
 */

export interface Weighed {
  /** As it is stored. */
  readonly bytes: number
}

/** What has changed since it was asked for last. */
export interface Changed<Key, Value> {
  readonly values: ReadonlyMap<Key, Value>
  /** The store has them: they may be forgotten. In the order in which they were taken. */
  readonly saved: () => void
}

export class Cache<Key, Value extends Weighed> {
  readonly #generationBytes: number
  #changed = new Map<Key, Value>()
  /** The newest first. */
  #onTheirWay: readonly Map<Key, Value>[] = []
  #recent = new Map<Key, Value>()
  #older = new Map<Key, Value>()
  #recentBytes = 0

  /** Of what the store has, about so many bytes are kept at most. */
  constructor(bytesMax: number) {
    this.#generationBytes = bytesMax / 2
  }

  get(key: Key): Value | undefined {
    const value = this.unsaved(key) ?? this.#recent.get(key)
    if (value !== undefined) return value
    const older = this.#older.get(key)
    if (older !== undefined) this.add(key, older)
    return older
  }

  /** Only a value that the store may not have. */
  unsaved(key: Key): Value | undefined {
    let value = this.#changed.get(key)
    for (let at = 0; value === undefined && at < this.#onTheirWay.length; at++) {
      value = this.#onTheirWay[at]?.get(key)
    }
    return value
  }

  /** A value that the store has. */
  add(key: Key, value: Value): void {
    if (this.#recentBytes > this.#generationBytes) {
      this.#older = this.#recent
      this.#recent = new Map()
      this.#recentBytes = 0
    }
    this.#recentBytes += value.bytes - (this.#recent.get(key)?.bytes ?? 0)
    this.#recent.set(key, value)
  }

  /** A value that the store does not have yet. */
  change(key: Key, value: Value): void {
    this.#changed.set(key, value)
  }

  delete(key: Key): void {
    this.#changed.delete(key)
    for (const values of this.#onTheirWay) values.delete(key)
    this.#recent.delete(key)
    this.#older.delete(key)
  }

  /** `isKept`: they stay in the cache once they are saved. */
  takeChanged(isKept = false): Changed<Key, Value> {
    const values = this.#changed
    if (values.size === 0) return nothingChanged
    this.#changed = new Map()
    this.#onTheirWay = [values, ...this.#onTheirWay]
    const saved = (): void => {
      this.#onTheirWay = this.#onTheirWay.filter((other) => other !== values)
      // Most are never read again, and as they were made they hold on to the message that they came with.
      for (const [key, value] of values) {
        if (isKept || this.#recent.has(key) || this.#older.has(key)) this.add(key, value)
      }
    }
    return { values, saved }
  }
}

const nothingChanged: Changed<never, never> = {
  values: new Map<never, never>(),
  saved: () => undefined,
}
