import type { Json } from '../../../../src/core/signing/index.js'

export interface Mutation {
  readonly name: string
  readonly changed: Json
}

/** Yields a copy of `value` for each of its members, with that member changed or removed. */
export function* mutations(value: Json, name = ''): Generator<Mutation> {
  if (typeof value === 'string') {
    const middle = Math.floor(value.length / 2)
    const other = value[middle] === 'A' ? 'B' : 'A'
    yield { name, changed: value.slice(0, middle) + other + value.slice(middle + 1) }
  } else if (typeof value === 'number') yield { name, changed: value + 1 }
  else if (typeof value === 'boolean' || value === null) yield { name, changed: 0 }
  else {
    const entries = Object.entries<Json>(value)
    const rebuilt = (members: readonly (readonly [string, Json])[]): Json =>
      Array.isArray(value) ? members.map(([, member]) => member) : Object.fromEntries<Json>(members)
    for (const [at, [key, member]] of entries.entries()) {
      yield { name: `${name}/${key} left out`, changed: rebuilt(entries.toSpliced(at, 1)) }
      for (const inner of mutations(member, `${name}/${key}`)) {
        yield { name: inner.name, changed: rebuilt(entries.with(at, [key, inner.changed])) }
      }
    }
  }
}
