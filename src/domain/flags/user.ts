/** The attributes of the user for whom a flag is evaluated. */
import { keyHasherOf, type KeyHasher } from './key-hasher.js'

/** The attributes of a user, including `targetingKey`. */
export type UserContext = Readonly<Record<string, unknown>>

/** A context whose attributes are read once, however many rules and flags ask for them. */
export class User {
  /** Undefined if the context has none. */
  readonly targetingKey: string | undefined
  readonly #context: UserContext
  #hashKey: KeyHasher | undefined
  #items: Map<string, ReadonlySet<unknown>> | undefined
  #read: Map<string, Map<unknown, readonly unknown[]>> | undefined

  constructor(context: UserContext) {
    const given = context['targetingKey']
    const key = typeof given === 'boolean' ? undefined : comparable(given)
    this.targetingKey = typeof key === 'string' && key !== '' ? key : undefined
    this.#context = context
  }

  /** Undefined without a targeting key. */
  get hashKey(): KeyHasher | undefined {
    if (this.targetingKey === undefined) return undefined
    return (this.#hashKey ??= keyHasherOf(this.targetingKey))
  }

  /** An attribute that is a list, such as a user's roles, needs one accepted item. */
  has(attribute: string, accepted: ReadonlySet<unknown>): boolean {
    const given = this.#context[attribute]
    if (!Array.isArray(given)) return accepted.has(comparable(given))
    this.#items ??= new Map()
    const items = this.#items.get(attribute) ?? new Set(given.map(comparable))
    this.#items.set(attribute, items)
    const isFewer = items.size < accepted.size
    const many = isFewer ? accepted : items
    return [...(isFewer ? items : accepted)].some((item) => many.has(item))
  }

  /** Returns what `read` makes of the attribute, or of each item of a list. `read` must be the same function each time. */
  read<Item>(attribute: string, read: (item: unknown) => Item | undefined): readonly Item[] {
    this.#read ??= new Map()
    const byReader = this.#read.get(attribute) ?? new Map<unknown, readonly unknown[]>()
    const given = this.#context[attribute]
    const items =
      byReader.get(read) ??
      [...new Set(Array.isArray(given) ? given : [given])].flatMap((item) => read(item) ?? [])
    this.#read.set(attribute, byReader.set(read, items))
    return items as readonly Item[]
  }
}

/**
 * A number or boolean counts as its text, because a targeting key is always a string and YAML reads 4711 as a number.
 * A number beyond 2^53 has lost digits, so its text could be the id of another user.
 */
export function comparable(value: unknown): unknown {
  const isExact = typeof value === 'number' && Math.abs(value) <= Number.MAX_SAFE_INTEGER
  return isExact || typeof value === 'boolean' || typeof value === 'bigint' ? String(value) : value
}
