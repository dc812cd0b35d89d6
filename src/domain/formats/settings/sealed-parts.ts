/**
 * A list or mapping that is one value keeps each of its secrets in a sealed *part* beneath it, so that approvers can read
 * the rest. `/shop/upstreams` has the placeholder `{"~sealed": "bank/password"}` where the value of
 * `/shop/upstreams/~sealed/bank/password` belongs. The library imports this file, so it must not import a parser.
 */
import {
  isLayoutPath,
  isPlaceholder,
  listOfPart,
  partsName,
  pathOfPart,
  segmentsOfName,
} from '../../../core/approval/index.js'
import { badInput } from '../../../base/failures.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { isObject } from '../../../base/unknown-json.js'
import { canonicalText, sha256Hex, type Json } from '../../../core/signing/index.js'
import { Undeliverable } from './undeliverable.js'
import type { WrittenPlace } from './write/places.js'

export { isPlaceholder, listOfPart }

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
 * An index alone would give a secret to whichever item comes to stand there. So it is followed by a digest of the item
 * without its secrets, or of the whole list if that does not tell the item from the others.
 */
function boundSteps(items: readonly Json[]): readonly string[] {
  const steps = stepsOfItems(items)
  const texts = items.map((item, at) =>
    steps[at] === String(at) && hasPlaceholder(item) ? plainText(item) : undefined,
  )
  const alike = groupedBy(texts, (text) => text)
  let ofList: string | undefined
  return steps.map((step, at) => {
    const text = texts[at]
    if (text === undefined) return step
    const isDistinct = alike.get(text)?.length === 1 && !isPlaceholder(items[at] ?? null)
    return `${step}~~${isDistinct ? digestOf(text) : (ofList ??= digestOf(plainText(items)))}`
  })
}

/** It leaves out types, because an unquoted word of a file takes its type from the active value. */
function plainText(value: Json): string {
  if (typeof value !== 'object' || value === null)
    return JSON.stringify(String(value).replace(/^(true|false)$/i, (word) => word.toLowerCase()))
  if (isPlaceholder(value)) return '?'
  if (Array.isArray(value)) return `[${(value as readonly Json[]).map(plainText).join()}]`
  const members = Object.entries(value).map(
    ([name, item]) => JSON.stringify(name) + plainText(item),
  )
  return `{${members.sort().join()}}`
}

const digestOf = (text: string): string => sha256Hex(new TextEncoder().encode(text)).slice(0, 8)

/** The path of a part without its digest. A field has this path before it is known which of its neighbours are secrets. */
export function fieldPathOf(path: string): string {
  const list = listOfPart(path) ?? path
  return list + path.slice(list.length).replace(/(\/\d+)~~[\da-f]{8}(?=\/|$)/, '$1')
}

export interface Gap {
  /** The path of the part. It follows from the place alone, so no placeholder can fetch the secret of another field. */
  readonly path: string
  readonly place: WrittenPlace
  /** False if the placeholder names another place: its item was moved or changed without its secret. */
  readonly isInPlace: boolean
}

/** Replaces each placeholder of the value at `list` for which `fill` returns something. */
export function fillGaps(list: string, whole: Json, fill: (gap: Gap) => Json | undefined): Json {
  const visit = (value: Json, steps: readonly string[], place: WrittenPlace): Json => {
    if (typeof value !== 'object' || value === null) return value
    if (isPlaceholder(value)) {
      const name = steps.join('/')
      const isInPlace = value[partsName] === name
      return fill({ path: pathOfPart(list, name), place, isInPlace }) ?? value
    }
    if (Array.isArray(value)) {
      const items = value as readonly Json[]
      // One digest covers all that is inside its item.
      const isBound = steps.some((step) => /^\d+~~[\da-f]{8}$/.test(step))
      return (isBound ? stepsOfItems : boundSteps)(items).map((step, at) =>
        visit(items[at] ?? null, [...steps, step], [...place, at]),
      )
    }
    return Object.fromEntries(
      Object.entries(value).map(([name, item]) => [
        name,
        visit(item, [...steps, stepOfName(name)], [...place, name]),
      ]),
    )
  }
  return hasPlaceholder(whole) && !isLayoutPath(list) ? visit(whole, [], []) : whole
}

/** Joins the value at `list` with its parts. A placeholder stays if its part is missing. */
export const joinParts = (
  list: string,
  value: Json,
  partAt: (path: string) => Json | undefined,
): Json => fillGaps(list, value, ({ path, isInPlace }) => (isInPlace ? partAt(path) : undefined))

export function gapsIn(list: string, value: Json): readonly Gap[] {
  const gaps: Gap[] = []
  fillGaps(list, value, (gap) => void gaps.push(gap))
  return gaps
}

/** Returns the paths of a value's parts. Throws {@link Undeliverable} if one is missing. */
export function requireParts(
  list: string,
  value: Json,
  isSet: (path: string) => boolean,
): readonly string[] {
  return gapsIn(list, value).map(({ path, isInPlace }) => {
    if (isInPlace && isSet(path)) return path
    const why = isInPlace
      ? `${list} needs the secret ${path}, which is not set.`
      : `In ${list}, an item was moved or changed without its secret.`
    const error = badInput(why, 'Import the file that has this value with its secrets.')
    throw new Undeliverable(error, { paths: [list, path] })
  })
}

/** A list or mapping in a part would bring names that no approver has seen. */
export function requireScalar(path: string, part: Json): Json {
  if (typeof part !== 'object') return part
  const why = badInput(`${path} must be one text or number.`, 'Seal only the secret there.')
  throw new Undeliverable(why, { paths: [path] })
}

/** Returns the value with its opened parts, as the JSON text that it would be if it were sealed whole. */
export async function openWithParts<Part>(
  list: string,
  value: Json,
  partAt: (path: string) => Part | undefined,
  open: (path: string, part: Part) => Promise<Json>,
): Promise<string> {
  // All parts are taken before the first is opened, so that they are of one revision.
  const paths = requireParts(list, value, (path) => partAt(path) !== undefined)
  const parts = paths.map((path) => [path, partAt(path) as Part] as const)
  const opened = new Map<string, Json>()
  for (const [path, part] of parts) opened.set(path, requireScalar(path, await open(path, part)))
  return canonicalText(joinParts(list, value, (path) => opened.get(path)))
}
