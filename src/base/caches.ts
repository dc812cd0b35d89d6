/**
 * Every cache of the core (docs/internals/core.md#caches) comes from the one object in this file, which can switch them all off.
 * Tests replay the recorded logs and check the recorded receipts both ways, and demand the same results.
 */

/** Any lookup may miss, so the caller must always be able to compute the value again. */
export interface Cache<Key, Value> {
  get(key: Key): Value | undefined
  set(key: Key, value: Value): void
  delete(key: Key): void
  /** Returns the cached value, or calls `make` and caches its result. */
  of(key: Key, make: () => Value): Value
}

let isOn = true

export const caches = {
  /** Returns a cache that keeps each value as long as its key lives. The keys must not change. */
  byObject<Key extends object, Value>(): Cache<Key, Value> {
    return new SwitchedCache(new WeakMap<Key, Value>())
  },

  /** Returns a cache that keeps the few values that were used last. */
  recent<Key, Value>(countMax: number): Cache<Key, Value> {
    return new SwitchedCache(new LeastRecentlyUsed<Key, Value>(countMax))
  },

  /** Returns a cache that starts again when it is full. Each value counts as 1, unless `sizeOf` says otherwise. */
  bounded<Key, Value>(sizeMax: number, sizeOf: SizeOf<Key, Value> = () => 1): Cache<Key, Value> {
    return new SwitchedCache(new ClearedWhenFull(sizeMax, sizeOf))
  },

  /** Returns a cache that keeps each value until its owner deletes it. */
  untilDeleted<Key, Value>(): Cache<Key, Value> {
    return new SwitchedCache(new Map<Key, Value>())
  },

  /** Returns `compute` with its result cached for each object. The objects must not change. */
  memoize<Input extends object, Result>(
    compute: (input: Input) => Result,
  ): (input: Input) => Result {
    // The result is wrapped, because it may be undefined.
    const known = caches.byObject<Input, { readonly result: Result }>()
    return (input) => known.of(input, () => ({ result: compute(input) })).result
  },

  /** Returns a function that computes a constant when it is first needed. */
  lazy<Result>(compute: () => Result): () => Result {
    let known: Result | undefined
    return () => (isOn ? (known ??= compute()) : compute())
  },

  /** A cache with a structure of its own must ask this before it uses an entry. */
  get isOn(): boolean {
    return isOn
  },

  /** Runs synchronous work during which every lookup misses. */
  whileOff<Result>(work: () => Result): Result {
    const before = isOn
    isOn = false
    try {
      return work()
    } finally {
      isOn = before
    }
  },
}

interface Entries<Key, Value> {
  get(key: Key): Value | undefined
  set(key: Key, value: Value): unknown
  delete(key: Key): unknown
}

/** Writes go on while the caches are off, so that no entry is out of date when they are on again. */
class SwitchedCache<Key, Value> implements Cache<Key, Value> {
  readonly #entries: Entries<Key, Value>

  constructor(entries: Entries<Key, Value>) {
    this.#entries = entries
  }

  get(key: Key): Value | undefined {
    return isOn ? this.#entries.get(key) : undefined
  }

  set(key: Key, value: Value): void {
    this.#entries.set(key, value)
  }

  delete(key: Key): void {
    this.#entries.delete(key)
  }

  of(key: Key, make: () => Value): Value {
    const known = this.get(key)
    if (known !== undefined) return known
    const value = make()
    this.set(key, value)
    return value
  }
}

class LeastRecentlyUsed<Key, Value> implements Entries<Key, Value> {
  /** A map keeps the order of insertion, so the first entry is the one that was used longest ago. */
  readonly #values = new Map<Key, Value>()
  readonly #countMax: number

  constructor(countMax: number) {
    this.#countMax = countMax
  }

  get(key: Key): Value | undefined {
    const value = this.#values.get(key)
    if (value !== undefined) this.set(key, value)
    return value
  }

  set(key: Key, value: Value): void {
    this.#values.delete(key)
    this.#values.set(key, value)
    const [oldest = key] = this.#values.keys()
    if (this.#values.size > this.#countMax) this.#values.delete(oldest)
  }

  delete(key: Key): void {
    this.#values.delete(key)
  }
}

type SizeOf<Key, Value> = (value: Value, key: Key) => number

/** A hit needs no bookkeeping here, which matters for thousands of small values. */
class ClearedWhenFull<Key, Value> implements Entries<Key, Value> {
  readonly #values = new Map<Key, Value>()
  readonly #sizeMax: number
  readonly #sizeOf: SizeOf<Key, Value>
  #size = 0

  constructor(sizeMax: number, sizeOf: SizeOf<Key, Value>) {
    this.#sizeMax = sizeMax
    this.#sizeOf = sizeOf
  }

  get(key: Key): Value | undefined {
    return this.#values.get(key)
  }

  set(key: Key, value: Value): void {
    this.delete(key)
    if (this.#size >= this.#sizeMax) {
      this.#values.clear()
      this.#size = 0
    }
    this.#values.set(key, value)
    this.#size += this.#sizeOf(value, key)
  }

  delete(key: Key): void {
    const value = this.#values.get(key)
    if (this.#values.delete(key)) this.#size -= this.#sizeOf(value as Value, key)
  }
}
