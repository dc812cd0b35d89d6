/** Makes the smallest layout that gives a file back as it was written. */
import {
  boundMark,
  inOrder,
  isAmbiguousName,
  LayoutPlace,
  looksLikeOtherType,
  looksWhole,
  nameOfSegment,
  segmentsOfName,
  type Layout,
  type Quote,
} from '../../../core/approval/index.js'
import type { Json } from '../../../core/signing/index.js'
import { isRawMap, PlainValue, RestoredValue, type RawValue } from './raw-value.js'
import { spellingOf, type Spelling } from './spelling.js'

/** One value of a file. */
export interface PlacedSetting {
  /** The names that lead to it from the top of the file. */
  readonly names: readonly string[]
  /** The spelling of each of `names`. */
  readonly spellings: readonly (Spelling | undefined)[]
  readonly written: RawValue
  /** The value as it is stored. Undefined if it is sealed: a layout says nothing about what is inside a secret. */
  readonly value: Json | undefined
  /** False in formats such as .env, where quotes do not decide a type. */
  readonly isTyped: boolean
  /** Set for a sealed part. Its place is laid out with the value that it belongs in. */
  readonly partOf?: string
}

type Places = Pick<LayoutPlace, 'exact' | 'general'>

/** What was found at the places that share a general place, by exact place. */
type Found<Kind> = Map<string, Map<string, Kind>>

/**
 * `kept` is an earlier layout. What it says about names that are not in `values` stays. With `bindsMarks`, a mark that
 * changes a type holds only for the value that the file has. `orders` has the names of each folder by its place,
 * if they are not just those of `values`.
 */
export function makeLayout(
  values: readonly PlacedSetting[],
  kept?: Layout,
  bindsMarks = false,
  orders?: ReadonlyMap<string, Iterable<string>>,
): Layout {
  const folders = new Map<string, Set<string>>()
  const mappings: Found<readonly string[]> = new Map()
  const strings: Found<boolean> = new Map()
  const numbers: Found<boolean> = new Map()
  const ambiguousNames: Found<boolean> = new Map()
  const quotes = new Map<string, Quote>()
  const ownPlaces = new Set<string>()
  for (const { names, spellings, written, value, isTyped, partOf } of values) {
    if (partOf !== undefined) continue
    let place = new LayoutPlace()
    for (const [index, name] of names.entries()) {
      folders.set(place.exact, (folders.get(place.exact) ?? new Set<string>()).add(name))
      place = place.member(name)
      noteSpelling(name, spellings[index], place)
    }
    ownPlaces.add(place.exact)
    if (value !== undefined) visit(written, value, place, isTyped)
  }
  const isForeign = (place: string): boolean => {
    const steps = place.split('/')
    return !steps.some((_, end) => ownPlaces.has(steps.slice(0, end + 1).join('/')))
  }
  const order = new Map([...(kept?.order ?? [])].filter(([place]) => isForeign(place)))
  for (const [place, [...names]] of orders ?? folders) {
    if (needsOrder(names)) order.set(place, names)
    else order.delete(place)
  }
  for (const [general, found] of mappings) {
    if ([...found.values()].every((names) => isInOrder(names, []))) continue
    const shared = merged(found.values())
    order.set(general, shared)
    for (const [exact, names] of found) if (!isInOrder(names, shared)) order.set(exact, names)
  }
  return {
    order,
    bare: new Set([...marked(strings), ...[...(kept?.bare ?? [])].filter(isForeign)]),
    float: new Set([...marked(numbers), ...[...(kept?.float ?? [])].filter(isForeign)]),
    bareNames: new Set([
      ...marked(ambiguousNames),
      ...[...(kept?.bareNames ?? [])].filter((place) => isForeign(place) && !folders.has(place)),
    ]),
    quotes: new Map([
      ...quotes,
      ...[...(kept?.quotes ?? [])].filter(([place]) => isForeign(place)),
    ]),
  }

  function noteSpelling(name: string, spelling: Spelling | undefined, place: LayoutPlace): void {
    if (isAmbiguousName(name)) note(ambiguousNames, place, spelling?.isBareName === true)
    if (spelling?.quote !== undefined) quotes.set(place.exact, spelling.quote)
  }

  /** Older readers know only the plain mark, so it is written beside the bound one. */
  function noteMark(found: Found<boolean>, at: Places, value: string | number, has: boolean): void {
    note(found, at, has)
    if (!bindsMarks) return
    note(found, { exact: boundMark(at.exact, value), general: boundMark(at.general, value) }, has)
  }

  function visit(written: RawValue, value: Json, place: LayoutPlace, isTyped: boolean): void {
    const text =
      written instanceof (isTyped ? PlainValue : RestoredValue) ? written.text : undefined
    if (typeof value === 'string') {
      if (looksLikeOtherType(value)) noteMark(strings, place, value, text !== undefined)
    } else if (typeof value === 'number') {
      if (looksWhole(value)) noteMark(numbers, place, value, /^[-+]?[\d_]+[.e]/i.test(text ?? ''))
    } else if (isRawMap(written)) {
      note(mappings, place, [...written.keys()])
      const members = new Map<string, Json>(Object.entries(value ?? {}))
      for (const [name, item] of written) {
        const inner = place.member(name)
        noteSpelling(name, spellingOf(written, name), inner)
        visit(item, members.get(name) ?? null, inner, isTyped)
      }
    } else if (Array.isArray(written) && Array.isArray(value)) {
      for (const [index, item] of (written as readonly RawValue[]).entries()) {
        visit(item, (value as readonly Json[])[index] ?? null, place.item(index), isTyped)
      }
    }
  }
}

function note<Kind>(found: Found<Kind>, { general, exact }: Places, what: Kind): void {
  found.set(general, (found.get(general) ?? new Map<string, Kind>()).set(exact, what))
}

function marked(found: Found<boolean>): readonly string[] {
  return [...found].flatMap(([general, places]) => {
    const exact = [...places].filter(([, isMarked]) => isMarked).map(([place]) => place)
    return exact.length === places.size ? [general] : exact
  })
}

/** Reports whether paths alone would give other names, or another order. */
export const needsOrder = (names: readonly string[]): boolean =>
  !isInOrder(names, []) || !names.every(comesBack)

const comesBack = (name: string): boolean => nameOfSegment(segmentsOfName(name)[0] ?? '') === name

const isInOrder = (names: readonly string[], order: readonly string[]): boolean =>
  inOrder(names, order).every((name, index) => name === names[index])

/** One order for all items of a list: a name that the earlier items lack goes after the name that it follows. */
function merged(orders: Iterable<readonly string[]>): readonly string[] {
  const next = new Map<string | null, string | undefined>([[null, undefined]])
  for (const names of orders) {
    for (const [index, name] of names.entries()) {
      if (next.has(name)) continue
      const before = names[index - 1] ?? null
      next.set(name, next.get(before))
      next.set(before, name)
    }
  }
  const all: string[] = []
  for (let name = next.get(null); name !== undefined; name = next.get(name)) all.push(name)
  return all
}
