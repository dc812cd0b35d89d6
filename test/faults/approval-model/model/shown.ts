/** Readers get a setting as its signers saw it: under the name of its path and with its type, unless they were told. */
import { nameOf } from './effect.js'
import { isSame } from './terms.js'
import type { Contents, Difference, Json, Objections, Setting, Sheet } from './terms.js'

export function leavesOf(
  value: Json,
  names: readonly string[],
): readonly Pick<Setting, 'names' | 'value'>[] {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return [{ names, value }]
  return Object.entries(value).flatMap(([name, inner]) => leavesOf(inner, [...names, name]))
}

export function namesOf(path: string): readonly string[] {
  return decodeURIComponent(path.replaceAll('~', '%')).split('/').slice(1)
}

/** Returns how a setting differs from what anybody would expect who reads its path and value. */
function surprisesIn(
  { source, format, names, value }: Setting,
  values: Contents,
): readonly ('name' | 'type' | 'content')[] {
  const content = values[source]
  if (!content) return ['content']
  const expected = leavesOf('value' in content ? content.value : content.sealed, namesOf(source))
  if (format === 'env') {
    const fits = (one: Json): boolean =>
      one === value || one === Number(value) || JSON.stringify(one) === value
    return expected.some((leaf) => fits(leaf.value)) ? [] : ['content']
  }
  const named = expected.find((leaf) => isSame(leaf.names, names))
  if (named !== undefined) return isSame(named.value, value) ? [] : ['type']
  return expected.some((leaf) => isSame(leaf.value, value)) ? ['name'] : ['name', 'type']
}

export class Shown {
  /** The surprising settings that have been checked. A rollback may bring them back. */
  readonly #known = new Set<string>();

  /** Each approver must have been told of each difference in a file. */
  *checkDifferences(differences: readonly Difference[], tells: Sheet): Objections {
    for (const difference of differences) {
      const { what, setting } = difference
      if (setting.format === 'env' || tells(difference)) continue
      yield [`new ${what} not shown`, describe(setting)]
    }
  }

  *checkSettings(settings: readonly Setting[], values: Contents, tells: Sheet): Objections {
    for (const setting of settings) {
      const { source, format, value } = setting
      for (const what of surprisesIn(setting, values)) {
        // One change can give a stored value its name, and another its type. Each has to tell only of its own part.
        const part = what === 'name' ? nameOf(setting) : value
        const key = JSON.stringify([what, source, format, values[source], part])
        if (this.#known.has(key)) continue
        this.#known.add(key)
        if (what === 'content') yield ['plain value opened as sealed', describe(setting)]
        else if (!tells({ what, setting }))
          yield [`delivered with another ${what}`, describe(setting)]
      }
    }
  }
}

function describe({ source, format, names, value }: Setting): string {
  return `${source} is ${names.join(' > ')} = ${JSON.stringify(value)} in ${format}`
}
