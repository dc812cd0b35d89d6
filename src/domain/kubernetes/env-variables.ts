/** Charts often set a variable of a container twice. The later one wins, but server-side apply refuses the list. */
import { membersOf, textOf } from '../../base/unknown-json.js'

/** Leaves out each variable that has no effect, because a later one replaces it before anything reads it. */
export function withoutOverridden(variables: readonly unknown[]): readonly unknown[] {
  const overridden = new Set<string>()
  const kept: unknown[] = []
  for (const variable of variables.toReversed()) {
    const { name, value, valueFrom } = membersOf(variable)
    if (overridden.has(textOf(name))) continue
    kept.push(variable)
    const sources = Object.values(membersOf(valueFrom)).map(membersOf)
    if (!sources.some(({ optional }) => optional === true)) overridden.add(textOf(name))
    for (const [, read = ''] of textOf(value).matchAll(/\$\(([^()]*)\)/g)) overridden.delete(read)
  }
  return kept.reverse()
}
