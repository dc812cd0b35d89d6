/**
 * Finds the changed entries of a layout that no setting accounts for. They may apply to a later value, or to one that is
 * sealed, restricted or left out by a node, so they are shown as they are.
 */
import { emptyLayout, inOrder, type Layout } from '../../core/approval/layouts/layout.js'
import { isPositionMark } from '../../core/approval/layouts/positions.js'
import type { Json, JsonObject } from '../../core/signing/index.js'
import { isSame } from '../wording/index.js'
import type { Mapping, Markable } from './delivery.js'
import { isReviewMark } from './syntax.js'

export interface IdleEffect {
  readonly kind: 'idle'
  /** The path of the layout. */
  readonly path: string
  readonly field: keyof Layout
  /** The entries by their places. */
  readonly before: JsonObject
  readonly after: JsonObject
}

export const layoutFields = ['order', 'bare', 'float', 'bareNames', 'quotes'] as const

export class IdleEntries {
  readonly #used = new Map<Layout, Set<string>>()

  noteOrder({ place, names }: Mapping): void {
    for (const name of names) {
      const position = place.positionOf(name)
      if (position !== undefined) this.#usedOf(position.layout).add(keyOf('order', '', name))
    }
    if (place.order.length === 0) return
    // A sorted order moves none of its names, but it puts them in front of those that are written before it activates.
    const all = new Set([...place.order, ...names])
    if (isSame(inOrder(all, place.order), inOrder(all, []))) return
    for (const name of names) this.#usedOf(place.layout).add(keyOf('order', place.orderKey, name))
  }

  noteMark({ place, field, mark }: Markable): void {
    if (mark === undefined) return
    // A bound mark accounts for the plain one that says the same to older readers.
    const plain = [place.exact, place.general]
    for (const each of plain.includes(mark) ? [mark] : [mark, ...plain])
      this.#usedOf(place.layout).add(keyOf(field, each))
  }

  between(path: string, was = emptyLayout, is = emptyLayout): readonly IdleEffect[] {
    return layoutFields.flatMap((field): readonly IdleEffect[] => {
      const places = changedPlaces(was, is, field).filter((place) =>
        [was, is].some((layout) => this.#isIdle(layout, field, place)),
      )
      if (places.length === 0) return []
      const entriesOf = (layout: Layout): JsonObject =>
        Object.fromEntries(
          places
            .filter((place) => layout[field].has(place))
            .map((place) => [place, entryOf(layout, field, place)]),
        )
      return [{ kind: 'idle', path, field, before: entriesOf(was), after: entriesOf(is) }]
    })
  }

  #isIdle(layout: Layout, field: keyof Layout, place: string): boolean {
    if (!layout[field].has(place)) return false
    if (field === 'bareNames' && (isReviewMark(place) || isPositionMark(place))) return false
    const used = this.#usedOf(layout)
    if (field !== 'order') return !used.has(keyOf(field, place))
    const names = layout.order.get(place) ?? []
    return names.length === 0 || names.some((name) => !used.has(keyOf(field, place, name)))
  }

  #usedOf(layout: Layout): Set<string> {
    const used = this.#used.get(layout) ?? new Set<string>()
    this.#used.set(layout, used)
    return used
  }
}

export function changedPlaces(was: Layout, is: Layout, field: keyof Layout): readonly string[] {
  return [...new Set([...was[field].keys(), ...is[field].keys()])].filter(
    (place) => !isSame(entryOf(was, field, place), entryOf(is, field, place)),
  )
}

const keyOf = (...parts: readonly string[]): string => JSON.stringify(parts)

function entryOf(layout: Layout, field: keyof Layout, place: string): Json {
  return field === 'order' || field === 'quotes'
    ? (layout[field].get(place) ?? null)
    : layout[field].has(place)
}
