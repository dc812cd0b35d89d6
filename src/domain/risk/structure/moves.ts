/** Tells a value that a change moves or renames from one that it removes. */
import type { Json } from '../../../core/signing/index.js'
import {
  isList,
  isRecord,
  type Differences,
  type Node,
  type ComparedScalar,
} from '../changes/differences.js'

const written = new WeakMap<Differences, ReadonlySet<string>>()

/** Small numbers and switches recur by chance, so they count only together with their name. */
function traitOf(key: string, value: ComparedScalar): string {
  const text = String(value)
  return typeof value === 'string' && text.length > 5 ? text : `${key}=${text}`
}

function* traitsOf(key: string, value: Json | undefined): Iterable<string> {
  if (isList(value)) for (const item of value) yield* traitsOf(key, item)
  else if (isRecord(value))
    for (const name of Object.keys(value)) yield* traitsOf(name, value[name])
  else if (value !== undefined) yield traitOf(key, value)
}

/** The first values of a large collection are a large enough sample. */
const sampleMax = 200

/** Returns true if the change writes most of these old values somewhere else. */
export function isMoved(
  differences: Differences,
  removed: readonly Pick<Node, 'key' | 'before'>[],
): boolean {
  const traits =
    written.get(differences) ??
    new Set([
      ...differences.leaves.flatMap(({ key, after }) =>
        after === undefined ? [] : traitOf(key, after),
      ),
      ...differences.texts.flatMap(({ after }) => after ?? []),
    ])
  written.set(differences, traits)
  let all = 0
  let found = 0
  for (const { key, before } of removed) {
    for (const trait of traitsOf(key, before)) {
      if (++all > sampleMax) return found * 2 > sampleMax
      if (traits.has(trait)) found++
    }
  }
  return found * 2 > all
}
