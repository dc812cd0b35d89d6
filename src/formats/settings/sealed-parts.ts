/**
 * A list or mapping that is one value keeps each of its secrets in a sealed *part* beneath it, so that approvers can read
 * the rest. `/shop/upstreams` has the placeholder `{"~sealed": "bank/password"}` where the value of
 * `/shop/upstreams/~sealed/bank/password` belongs. The library imports this file, so it must not import a parser.
 */
import { segmentsOfName } from '../../approval/index.js'
import { isObject } from '../../base/unknown-json.js'
import type { Json } from '../../signing/index.js'

export const partsName = '~sealed'

/** Returns the path of the value that a part belongs to, or undefined if `path` is no part's. */
export function listOfPart(path: string): string | undefined {
  const end = path.indexOf(`/${partsName}/`)
  return end > 0 ? path.slice(0, end) : undefined
}

export const pathOfPart = (list: string, name: string): string => `${list}/${partsName}/${name}`

export const isPlaceholder = (value: Json): value is { readonly [partsName]: string } =>
  isObject(value) && typeof value[partsName] === 'string' && Object.keys(value).length === 1

export function hasPlaceholder(value: Json): boolean {
  if (typeof value !== 'object' || value === null) return false
  return isPlaceholder(value) || Object.values<Json>(value as Json[]).some(hasPlaceholder)
}

/** One segment for each name, so that `a/b` and `b` in `a` are different parts. */
export const stepOfName = (name: string): string =>
  segmentsOfName(name.replaceAll('%', '%25').replaceAll('~', '%7E').replaceAll('/', '%2F')).join('')

/** An item goes by its `id` or `name`, so that it keeps its parts when it moves. Without one of its own, it goes by its index. */
export function stepsOfItems(items: readonly Json[]): readonly string[] {
  const names = items.map((item) => {
    const name = (isObject(item) ? [item['id'], item['name']] : []).find(
      (one) => typeof one === 'string' || typeof one === 'number',
    )
    return name === undefined ? undefined : stepOfName(String(name).replace(/^\d+$/, 'id-$&'))
  })
  const isUnique = new Map<string | undefined, boolean>()
  for (const name of names) isUnique.set(name, !isUnique.has(name))
  return names.map((name, at) => (isUnique.get(name) === true ? name : undefined) ?? String(at))
}

/**
 * Joins the value at `list` with its parts. A placeholder's place decides which part it gets, so it cannot fetch the secret
 * of another field. `partAt` is told if the placeholder names another place: its item was moved without its secret.
 */
export function joinParts(
  list: string,
  whole: Json,
  partAt: (path: string, isInPlace: boolean) => Json | undefined,
): Json {
  const join = (value: Json, steps: readonly string[]): Json => {
    if (typeof value !== 'object' || value === null) return value
    if (isPlaceholder(value)) {
      const name = steps.join('/')
      return partAt(pathOfPart(list, name), value[partsName] === name) ?? value
    }
    if (Array.isArray(value)) {
      const items = value as readonly Json[]
      return stepsOfItems(items).map((step, at) => join(items[at] ?? null, [...steps, step]))
    }
    return Object.fromEntries(
      Object.entries(value).map(([name, item]) => [name, join(item, [...steps, stepOfName(name)])]),
    )
  }
  return hasPlaceholder(whole) ? join(whole, []) : whole
}
