/** Follows layouts down a tree, and says what they have for each place. Readers and reviews both ask here. */
import { caches } from '../../../base/caches.js'
import { layoutPathOf } from '../layout-path.js'
import { emptyLayout, inOrder, placeIn, ranksIn, type Layout } from './layout.js'
import { nameOfSegment, segmentsOfName } from './names.js'
import { inPositions, positionsByFolder, type Position, type Positions } from './positions.js'

/** What YAML 1.1, YAML 1.2, TOML or JSON reads as a boolean, a number or a time. None of it can end a scalar early. */
const otherTypes = [
  /^(y|n|yes|no|on|off|true|false)$/i,
  /^[-+]?(\d[\d_]*(\.[\d_]*)?|\.\d[\d_]*)(e[-+]?\d[\d_]*)?$/i,
  /^[-+]?(0[xob][\da-f_]+|\.?(inf|nan))$/i,
  /^[-+]?\d[\d_]*(:[0-5]?\d)+(\.[\d_]*)?$/,
  /^\d{4}-\d\d?-\d\d?([T ]\d\d?:\d\d(:\d\d(\.\d*)?)?( ?(Z|[-+]\d\d?(:\d\d)?))?)?$/i,
]

const isOtherType = (text: string): boolean => otherTypes.some((pattern) => pattern.test(text))

/**
 * Only such a string can be marked as bare. A mark on any other string does nothing. A bare `true` or `false` is stored
 * as a boolean, so that string was approved as a string on purpose.
 */
export const looksLikeOtherType = (text: string): boolean =>
  text !== 'true' && text !== 'false' && isOtherType(text)

/** Only such a name can be marked as bare. */
export const isAmbiguousName = (name: string): boolean =>
  isOtherType(name) || /^(~|null)$/i.test(name)

/** Only such a number can be marked as a float: any other shows that it is one. */
export const looksWhole = (value: number): boolean => /^-?\d+$/.test(String(value))

/** A mark that holds only for this value. It has the form of a place, so that older readers still parse its layout. */
export const boundMark = (place: string, value: string | number): string =>
  placeIn(place, `=${value}`)

const boundPlaces = caches.memoize(
  (marks: ReadonlySet<string>): ReadonlySet<string> =>
    new Set([...marks].filter((mark) => /\/=[^/]*$/.test(mark)).map(folderOfPath)),
)

const noNames: readonly string[] = []

const namesWith = caches.memoize((positions: Positions) =>
  caches.memoize((order: readonly string[]) => [...new Set([...order, ...positions.keys()])]),
)

/** Well-formed layouts by their paths. What follows from such a map is cached, so it must not change after its first use. */
export type Layouts = ReadonlyMap<string, Layout>

export class LayoutPlace {
  readonly layout: Layout
  readonly exact: string
  /** The place with `*` for each index. */
  readonly general: string
  /** Only a folder can have some. */
  readonly #positions: Positions | undefined

  constructor(layout: Layout = emptyLayout, exact = '', general = '', positions?: Positions) {
    this.#positions = positions
    this.layout = layout
    this.exact = exact
    this.general = general
  }

  /** The key of `order` that decides here. */
  get orderKey(): string {
    return this.layout.order.has(this.exact) ? this.exact : this.general
  }

  get order(): readonly string[] {
    return this.layout.order.get(this.orderKey) ?? noNames
  }

  /** All names that layouts have here, not in their order. */
  get names(): readonly string[] {
    return this.#positions === undefined ? this.order : namesWith(this.#positions)(this.order)
  }

  /** Returns the place of `path`, to which this one leads unless the path has layouts of its own. */
  at(path: string, layouts: Layouts): LayoutPlace {
    const own = layouts.get(layoutPathOf(`${path}/`))
    const positions = positionsByFolder(layouts).get(path)
    return own === undefined
      ? new LayoutPlace(this.layout, this.exact, this.general, positions)
      : new LayoutPlace(own, '', '', positions)
  }

  /** A name that `order` lists has no position. */
  positionOf(name: string): (Position & { readonly layout: Layout }) | undefined {
    const position = this.#positions?.get(name)
    if (position === undefined) return undefined
    const listed = ranksIn(this.order)
    if (listed.has(name)) return undefined
    const { previous } = position
    return previous !== undefined && listed.has(previous)
      ? { ...position, after: previous }
      : position
  }

  sort(names: Iterable<string>): readonly string[] {
    return this.#positions === undefined
      ? inOrder(names, this.order)
      : inPositions(names, this.order, (name) => this.positionOf(name))
  }

  /** Returns the place that has a member's `bareNames` and `quotes`. */
  ofName(name: string): LayoutPlace {
    const position = this.positionOf(name)
    return (position === undefined ? this : new LayoutPlace(position.layout)).member(name)
  }

  member(name: string): LayoutPlace {
    return new LayoutPlace(this.layout, placeIn(this.exact, name), placeIn(this.general, name))
  }

  item(index: number): LayoutPlace {
    return new LayoutPlace(this.layout, `${this.exact}/${index}`, `${this.general}/*`)
  }

  /** Returns the mark of `field` that holds here. Beside a bound mark, a plain one is only for older readers. */
  mark(field: 'bare' | 'float' | 'bareNames', value?: string | number): string | undefined {
    const marks = this.layout[field]
    if (marks.size === 0) return undefined
    const places = [this.exact, this.general]
    const isBound = value !== undefined && places.some((place) => boundPlaces(marks).has(place))
    const wanted = isBound ? places.map((place) => boundMark(place, value)) : places
    return wanted.find((mark) => marks.has(mark))
  }
}

/** The paths of the layouts that can apply to a path or prefix as a whole, the nearest first. */
export function layoutPathsOver(pathOrPrefix: string): readonly string[] {
  const segments = pathOrPrefix.replace(/\/$/, '').split('/')
  return segments.map((_, up) =>
    layoutPathOf(`${segments.slice(0, segments.length - up).join('/')}/`),
  )
}

/** One name on the way to a path. Folders have no "/" at their end, so the root is "". */
export interface NameStep {
  readonly folder: string
  /** The place of `folder`. */
  readonly place: LayoutPlace
  readonly name: string
  /** The path that the name leads to, and its place. */
  readonly path: string
  readonly inner: LayoutPlace
}

/** Finds the place of `path` in the nearest layout at or above it. */
export function placeOf(path: string, layouts: Layouts): LayoutPlace {
  const nearest = layoutPathsOver(path).find((each) => layouts.has(each))
  if (nearest === undefined) return new LayoutPlace().at(path, layouts)
  const top = new LayoutPlace().at(folderOfPath(nearest), layouts)
  return stepsTo(path, folderOfPath(nearest), top, layouts).at(-1)?.inner ?? top
}

export const folderOfPath = (path: string): string => path.slice(0, path.lastIndexOf('/'))

/** Returns the names under which a reader of `folder`, whose place is `place`, finds `target`. */
export function stepsTo(
  target: string,
  folder: string,
  place: LayoutPlace,
  layouts: Layouts,
): readonly NameStep[] {
  if (folder === target) return []
  const listed = listedNames(place.names)
  // The name with the most segments wins, so `a/b` is taken out of the folder `a`.
  let rest = target.slice(folder.length + 1)
  while (rest.includes('/') && !listed.has(rest)) rest = folderOfPath(rest)
  const name = listed.get(rest) ?? nameOfSegment(rest)
  const path = `${folder}/${rest}`
  const inner = place.member(name).at(path, layouts)
  return [{ folder, place, name, path, inner }, ...stepsTo(target, path, inner, layouts)]
}

/** Returns the names by their relative paths. Of two names with one path, the first counts. */
const listedNames = caches.memoize(
  (order: readonly string[]): ReadonlyMap<string, string> =>
    new Map(order.toReversed().map((name) => [segmentsOfName(name).join('/'), name])),
)
