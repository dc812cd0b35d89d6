/**
 * Caches values of the state store: changed ones until the store has them, and recently read ones. The latter are kept
 * in two generations, so that a hit costs one lookup and no bookkeeping.
 */
import { caches } from '../../../base/caches.js'

export interface Sized {
  /** The stored size. */
  readonly bytes: number
}

/** The values that have changed since the last call of `takeChanged`. */
export interface Changed<Key, Value> {
  readonly values: ReadonlyMap<Key, Value>
  /** Call this once the store has them, so that they can be evicted. Keep the order of the batches. */
  readonly saved: () => void
}

export class StoreCache<Key, Value extends Sized> {
  readonly #generationBytes: number
  #changed = new Map<Key, Value>()
  /** The batches that are being saved, newest first. */
  #saving: readonly Map<Key, Value>[] = []
  #recent = new Map<Key, Value>()
  #older = new Map<Key, Value>()
  #recentBytes = 0

  /** `bytesMax` roughly limits the values that the store already has. */
  constructor(bytesMax: number) {
    this.#generationBytes = bytesMax / 2
  }

  get(key: Key): Value | undefined {
    // Without a store there is no limit, and this holds the only copy of each value.
    if (!caches.isOn && this.#generationBytes !== Infinity) return this.unsaved(key)
    const value = this.unsaved(key) ?? this.#recent.get(key)
    if (value !== undefined) return value
    const older = this.#older.get(key)
    if (older !== undefined) this.add(key, older)
    return older
  }

  /** Returns the value only if the store may not have it yet. */
  unsaved(key: Key): Value | undefined {
    let value = this.#changed.get(key)
    for (let at = 0; value === undefined && at < this.#saving.length; at++) {
      value = this.#saving[at]?.get(key)
    }
    return value
  }

  /** Caches a value that the store has. */
  add(key: Key, value: Value): void {
    if (this.#recentBytes > this.#generationBytes) {
      this.#older = this.#recent
      this.#recent = new Map()
      this.#recentBytes = 0
    }
    this.#recentBytes += value.bytes - (this.#recent.get(key)?.bytes ?? 0)
    this.#recent.set(key, value)
  }

  /** Holds a value that the store does not have yet. */
  change(key: Key, value: Value): void {
    this.#changed.set(key, value)
  }

  delete(key: Key): void {
    this.#changed.delete(key)
    for (const values of this.#saving) values.delete(key)
    this.#recent.delete(key)
    this.#older.delete(key)
  }

  /** With `isKept`, the values stay cached after they are saved. */
  takeChanged(isKept = false): Changed<Key, Value> {
    const values = this.#changed
    if (values.size === 0) return nothingChanged
    this.#changed = new Map()
    this.#saving = [values, ...this.#saving]
    const saved = (): void => {
      this.#saving = this.#saving.filter((other) => other !== values)
      // Keep only values that were read: most never are again, and a new one holds its whole message in memory.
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
