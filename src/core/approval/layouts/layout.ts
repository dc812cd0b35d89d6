/**
 * A layout: what paths and canonical JSON lose of an imported file (docs/guides/files.md#layouts). It is flat, so that a deep
 * file does not give a deep value. A place in the file is a JSON Pointer (RFC 6901) of true names, and "" is the top.
 * A place with `*` for each index stands for all items of its lists.
 */
import { caches } from '../../../base/caches.js'
import { isObject } from '../../../base/unknown-json.js'
import { compareCodeUnits, type Json } from '../../signing/json.js'

const allQuotes = ['"', "'", '"""'] as const

export type Quote = (typeof allQuotes)[number]

export interface Layout {
  /** The names of a mapping in their order, by its place. A mapping without an entry is sorted. */
  readonly order: ReadonlyMap<string, readonly string[]>
  /** Strings that had no quotes, although some readers then take them for another type. */
  readonly bare: ReadonlySet<string>
  /** Whole numbers that were written as floats, such as `1.0`. */
  readonly float: ReadonlySet<string>
  /** Names such as `on` and `404` that had no quotes in YAML. */
  readonly bareNames: ReadonlySet<string>
  /** The quotes around values in INI, which some readers take for a part of the value. */
  readonly quotes: ReadonlyMap<string, Quote>
}

export const emptyLayout: Layout = {
  order: new Map(),
  bare: new Set(),
  float: new Set(),
  bareNames: new Set(),
  quotes: new Map(),
}

export const saysNothing = ({ order, bare, float, bareNames, quotes }: Layout): boolean =>
  order.size + bare.size + float.size + bareNames.size + quotes.size === 0

export const placeIn = (place: string, name: string): string =>
  `${place}/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`

export const namesOfPlace = (place: string): readonly string[] =>
  place
    .split('/')
    .slice(1)
    .map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'))

/** The items of a list share one order, so its ranks are computed once. */
export const ranksIn = caches.memoize(
  (order: readonly string[]) => new Map(order.map((name, index) => [name, index])),
)

/** Names that `order` lacks come last, sorted. */
export function inOrder(names: Iterable<string>, order: readonly string[]): readonly string[] {
  const rank = ranksIn(order)
  const rankOf = (name: string): number => rank.get(name) ?? order.length
  return [...names].sort((a, b) => rankOf(a) - rankOf(b) || compareCodeUnits(a, b))
}

/** Returns undefined for anything but a layout, so that a value that parses has nothing else to show. */
export function parseLayout(value: Json | undefined): Layout | undefined {
  if (!isObject(value)) return undefined
  const {
    order = {},
    bare = [],
    float = [],
    bareNames = [],
    quotes = {},
    ...others
  } = value as Readonly<Record<string, Json>>
  if (Object.keys(others).length > 0 || !isObject(order) || !isObject(quotes)) return undefined
  if (!isDistinctTexts(bare) || !isDistinctTexts(float) || !isDistinctTexts(bareNames))
    return undefined
  const orders = new Map<string, readonly string[]>()
  for (const [place, names] of Object.entries(order)) {
    if (!isDistinctTexts(names)) return undefined
    orders.set(place, names)
  }
  const quoted = new Map<string, Quote>()
  for (const [place, given] of Object.entries(quotes)) {
    const quote = allQuotes.find((each) => each === given)
    if (quote === undefined) return undefined
    quoted.set(place, quote)
  }
  const places = [...orders.keys(), ...bare, ...float, ...bareNames, ...quoted.keys()]
  if (!places.every(isPlace)) return undefined
  return {
    order: orders,
    bare: new Set(bare),
    float: new Set(float),
    bareNames: new Set(bareNames),
    quotes: quoted,
  }
}

/** Leaves out the parts that are empty. */
export function layoutValue({ order, bare, float, bareNames, quotes }: Layout): Json {
  return {
    ...(order.size > 0 && { order: Object.fromEntries(order) }),
    ...(bare.size > 0 && { bare: [...bare] }),
    ...(float.size > 0 && { float: [...float] }),
    ...(bareNames.size > 0 && { bareNames: [...bareNames] }),
    ...(quotes.size > 0 && { quotes: Object.fromEntries(quotes) }),
  }
}

const isPlace = (text: string): boolean =>
  text === '' || (text.startsWith('/') && !/~(?![01])/.test(text))

const isDistinctTexts = (value: unknown): value is readonly string[] =>
  Array.isArray(value) &&
  value.every((item) => typeof item === 'string') &&
  new Set(value).size === value.length
