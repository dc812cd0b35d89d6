import type { Json, JsonObject } from '../../../src/core/signing/index.js'
import { mutations, type Mutation } from '../../core/audit/receipt/mutations.js'

/** Yields copies of `value` with one member changed, removed, added or of another type. */
export function* wrongForms<T extends Json>(value: T): Generator<readonly [string, T]> {
  for (const { name, changed } of [...mutations(value), ...misfits(value, '')]) {
    const isSameType = typeof changed === 'object' && changed !== null
    if (isSameType && Array.isArray(changed) === Array.isArray(value)) yield [name, changed as T]
  }
}

function* misfits(value: Json, at: string): Generator<Mutation> {
  for (const [name, changed] of othersFor(value)) yield { name: `${at} ${name}`, changed }
  if (typeof value !== 'object' || value === null) return
  for (const [key, member] of Object.entries<Json>(value)) {
    for (const { name, changed } of misfits(member, `${at}/${key}`)) {
      const whole = Array.isArray(value)
        ? (value as readonly Json[]).with(Number(key), changed)
        : { ...(value as JsonObject), [key]: changed }
      yield { name, changed: whole }
    }
  }
}

function othersFor(value: Json): readonly (readonly [string, Json])[] {
  if (typeof value === 'string') {
    return Object.entries({ empty: '', long: value.padEnd(600, 'a'), 'with a line': `${value}\n` })
  }
  if (typeof value === 'number') return Object.entries({ zero: 0, true: true, half: value + 0.5 })
  if (typeof value !== 'object' || value === null) return []
  if (!Array.isArray(value))
    return Object.entries({ null: null, more: { ...(value as JsonObject), more: 1 } })
  const list = value as readonly Json[]
  return Object.entries({ empty: [], twice: [...list, ...list], reversed: list.toReversed() })
}
