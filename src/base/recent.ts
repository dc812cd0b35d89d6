/** Keeps the values that were used last. */
export class Recent<Key, Value> {
  readonly #values = new Map<Key, Value>()
  readonly #countMax: number

  constructor(countMax: number) {
    this.#countMax = countMax
  }

  /** Calls `make` unless the key's value is kept. */
  of(key: Key, make: () => Value): Value {
    const value = this.#values.get(key) ?? make()
    this.#values.delete(key)
    this.#values.set(key, value)
    const [oldest = key] = this.#values.keys()
    if (this.#values.size > this.#countMax) this.#values.delete(oldest)
    return value
  }
}
