/** What layouts make of values for the reader of one folder: their names, their order and their spelling. */
import { isLayoutPath } from '../../core/approval/layout-path.js'
import { parseLayout, placeIn, type Layout } from '../../core/approval/layouts/layout.js'
import {
  folderOfPath,
  isAmbiguousName,
  LayoutPlace,
  looksLikeOtherType,
  looksWhole,
  placeOf,
  stepsTo,
  type Layouts,
} from '../../core/approval/layouts/place.js'
import { extended } from '../../base/extended.js'
import type { Json } from '../../core/signing/index.js'
import type { DocumentEdit } from '../governance/index.js'

export type LayoutValues = ReadonlyMap<string, Json>
export type MarkField = Exclude<keyof Layout, 'order'>

interface Spot {
  /** The path of a value or a folder. */
  readonly path: string
  /** Where it is inside that value. */
  readonly inside: LayoutPlace
  /** Identifies `inside`, and stays short under long names. Absent at the top. */
  readonly key?: string
  /** Where it is in its layout. */
  readonly place: LayoutPlace
}

export interface Mapping extends Spot {
  readonly names: Set<string>
}

/** A name or a scalar that a mark of `field` would change. */
export interface Markable extends Spot {
  readonly field: MarkField
  readonly mark: string | undefined
}

/** A folder, with its place and the names that lead to it. */
interface Entered {
  readonly folder: string
  readonly place: LayoutPlace
  readonly names: readonly string[]
}

/** A longer name gets a number, because the key of each item under it would repeat it. */
const keyedNameLengthMax = 32

const top = new LayoutPlace()

export class LayoutDelivery {
  /** The names that lead from the folder to each path. */
  readonly names = new Map<string, readonly string[]>()
  readonly mappings = new Map<string, Mapping>()
  readonly markables = new Map<string, Markable>()
  readonly #longNames: Map<string, number>

  /** The keys of the maps are comparable with those of `other`. */
  constructor(
    folder: string,
    paths: readonly string[],
    values: LayoutValues,
    layouts: Layouts,
    other?: LayoutDelivery,
  ) {
    this.#longNames = other === undefined ? new Map<string, number>() : other.#longNames
    const start = placeOf(folder, layouts)
    const root: Entered = { folder, place: start, names: [] }
    // The paths of a folder share the way to it, unless a joined name takes one of them out.
    const entered = hasJoinedNames(layouts) ? undefined : new Map<string, Entered>()
    for (const path of paths) {
      const value = values.get(path)
      if (value === undefined) continue
      const from = entered?.get(folderOfPath(path)) ?? root
      const steps = stepsTo(path, from.folder, from.place, layouts)
      for (const step of steps) {
        const { name, place } = step
        const member = { path: step.path, inside: top, place: place.ofName(name) }
        const isText = step.path === path && typeof value === 'string'
        this.#addMember({ path: step.folder || '/', inside: top, place }, name, member, isText)
      }
      const names = [...from.names, ...steps.map(({ name }) => name)]
      this.names.set(path, names)
      const last = steps.at(-1)
      if (last !== undefined && from === root)
        entered?.set(last.folder, {
          folder: last.folder,
          place: last.place,
          names: names.slice(0, -1),
        })
      // Positions order the names of a folder, and not those inside a value at its path.
      const { layout, exact, general } = last?.inner ?? start
      this.#addValue({ path, inside: top, place: new LayoutPlace(layout, exact, general) }, value)
    }
  }

  #addValue(spot: Spot, value: Json): void {
    const { path, inside, place, key = '' } = spot
    if (typeof value === 'string') {
      if (looksLikeOtherType(value)) this.#addMarkable(spot, 'bare', place.mark('bare', value))
    } else if (typeof value === 'number') {
      if (looksWhole(value)) this.#addMarkable(spot, 'float', place.mark('float', value))
    } else if (Array.isArray(value)) {
      for (const [index, item] of (value as readonly Json[]).entries()) {
        this.#addValue(
          { path, key: `${key}/${index}`, inside: inside.item(index), place: place.item(index) },
          item,
        )
      }
    } else if (typeof value === 'object' && value !== null) {
      for (const [name, item] of Object.entries(value)) {
        const member = {
          path,
          key: this.#keyIn(key, name),
          inside: inside.member(name),
          place: place.member(name),
        }
        this.#addMember(spot, name, member, typeof item === 'string')
        this.#addValue(member, item)
      }
    }
  }

  #keyIn(key: string, name: string): string {
    if (name.length <= keyedNameLengthMax) return placeIn(key, name)
    const number = this.#longNames.get(name) ?? this.#longNames.size
    this.#longNames.set(name, number)
    return `${key}/~#${number}`
  }

  #addMember(parent: Spot, name: string, member: Spot, isText: boolean): void {
    const key = keyOf(parent)
    const mapping = this.mappings.get(key) ?? { ...parent, names: new Set<string>() }
    this.mappings.set(key, mapping)
    mapping.names.add(name)
    const { layout, exact } = member.place
    if (isText) this.#addMarkable(member, 'quotes', layout.quotes.has(exact) ? exact : undefined)
    if (isAmbiguousName(name))
      this.#addMarkable(member, 'bareNames', member.place.mark('bareNames'))
  }

  #addMarkable(spot: Spot, field: MarkField, mark: string | undefined): void {
    this.markables.set(`${field} ${keyOf(spot)}`, extended(spot, { field, mark }))
  }
}

const keyOf = ({ path, key = '' }: Spot): string => `${path} ${key}`

/** Returns false if no name has several segments, as `prometheus.io/port` does. */
export const hasJoinedNames = (layouts: Layouts): boolean =>
  [...layouts.values()].some(({ order }) =>
    [...order.values()].some((names) => names.some((name) => name.includes('/'))),
  )

/** Readers ignore a malformed layout. */
export function layoutsIn(values: LayoutValues): Layouts {
  const layouts = new Map<string, Layout>()
  for (const [path, value] of values) {
    const layout = isLayoutPath(path) ? parseLayout(value) : undefined
    if (layout !== undefined) layouts.set(path, layout)
  }
  return layouts
}

/** Returns the values with one side of these edits. */
export function withSide(
  values: LayoutValues,
  edits: readonly DocumentEdit[],
  side: 'before' | 'after',
): LayoutValues {
  const result = new Map(values)
  for (const { path, [side]: value } of edits) {
    if (value === undefined) result.delete(path)
    else result.set(path, value)
  }
  return result
}
