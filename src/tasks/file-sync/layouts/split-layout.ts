/** A layout shows the paths that it names. So the names of other readers move into layouts in their own folders. */
import {
  folderOfLayout,
  layoutValue,
  parsePosition,
  pathsNamedBy,
  isPositionPath,
  pathOfName,
  positionedNames,
  layoutPathOf,
  namesOfPlace,
  pathsAlong,
  type Layout,
  type Path,
} from '../../../core/approval/index.js'

export interface SplitLayout {
  /** By path. The layout's own path is missing if nothing is left there. */
  readonly parts: ReadonlyMap<Path, Layout>
  /** The paths that have lost their position among their neighbours, or their spelling. */
  readonly lost: readonly Path[]
}

interface Part extends Layout {
  readonly order: Map<string, readonly string[]>
  readonly bare: Set<string>
  readonly float: Set<string>
  readonly bareNames: Set<string>
  readonly quotes: Map<string, NonNullable<ReturnType<Layout['quotes']['get']>>>
}

/**
 * `keyOf` is equal for paths with the same readers. `values` are the paths of the settings under the layout. Returns
 * null if the layout can stay whole.
 */
export function splitLayout(
  layoutPath: Path,
  layout: Layout,
  values: Iterable<Path>,
  keyOf: (path: Path) => string,
): SplitLayout | null {
  const top = folderOfLayout(layoutPath)
  const keysBelow = keysByFolder(values, keyOf)
  // The name of a folder is as restricted as its values.
  const holds = (path: string, key: string): boolean => keysBelow.get(path)?.has(key) !== false
  const mayName = (path: Path, key: string): boolean => keyOf(path) === key && holds(path, key)
  if (isPositionPath(layoutPath))
    return trimPosition(layoutPath, layout, (path) => mayName(path, keyOf(layoutPath)))
  const parts = new Map<Path, Part>()
  const lost = new Set<Path>()

  /** Finds the outermost layout that may name the place, and the place as that layout writes it. */
  function findHome(place: string): { part: Part; inner: string; key: string } | undefined {
    const way = [top, ...pathsAlong(top, namesOfPlace(place))]
    let depth = 0
    let key = keyOf(layoutPath)
    for (const [at, path] of way.entries()) {
      if (at > 0 && !mayName(path, key)) {
        depth = at
        key = keyOf(layoutPathOf(`${path}/`))
      }
    }
    const folder = way[depth] ?? top
    // A layout without a value of its readers would only give its folder's name away.
    if (depth === 0 ? !holds(folder, key) : keysBelow.get(folder)?.has(key) !== true) {
      lost.add(way.at(-1) ?? top)
      return undefined
    }
    const path = layoutPathOf(`${folder}/`)
    const part = parts.get(path) ?? emptyPart()
    parts.set(path, part)
    return { part, key, inner: ['', ...place.split('/').slice(depth + 1)].join('/') }
  }

  for (const [place, names] of layout.order) {
    const home = findHome(place)
    if (home === undefined) continue
    const above = namesOfPlace(place)
    const kept = names.filter((name) => {
      const path = pathsAlong(top, [...above, name])[above.length]
      if (path === undefined || mayName(path, home.key)) return true
      lost.add(path)
      return false
    })
    home.part.order.set(home.inner, kept)
  }
  for (const field of ['bare', 'float', 'bareNames'] as const) {
    for (const place of layout[field]) {
      const home = findHome(place)
      home?.part[field].add(home.inner)
    }
  }
  for (const [place, quote] of layout.quotes) {
    const home = findHome(place)
    home?.part.quotes.set(home.inner, quote)
  }
  const isWhole = lost.size === 0 && [...parts.keys()].every((path) => path === layoutPath)
  return isWhole ? null : { parts, lost: [...lost].filter((path) => keysBelow.has(path)) }
}

/** A position cannot move into a folder. It loses the names of other readers, and goes if it follows one of them. */
function trimPosition(
  path: Path,
  layout: Layout,
  mayName: (path: Path) => boolean,
): SplitLayout | null {
  const top = folderOfLayout(path)
  if (pathsNamedBy(path, layoutValue(layout)).every(mayName)) return null
  const isOpen = (place: string): boolean => pathsAlong(top, namesOfPlace(place)).every(mayName)
  const names = positionedNames(layout)
  const trimmed = {
    ...emptyPart(),
    order: new Map([['', names.filter((name) => mayName(pathOfName(top, name)))]]),
    bareNames: new Set([...layout.bareNames].filter(isOpen)),
    quotes: new Map([...layout.quotes].filter(([place]) => isOpen(place))),
  }
  const kept = new Set(parsePosition(trimmed) && positionedNames(trimmed))
  return {
    parts: new Map(kept.size === 0 ? [] : [[path, trimmed]]),
    lost: names.filter((name) => !kept.has(name)).map((name) => pathOfName(top, name)),
  }
}

export function lostLines([first, ...others]: readonly Path[]): readonly string[] {
  if (first === undefined) return []
  const more = others.length === 0 ? '' : ` and ${others.length} more`
  return [
    `${first}${more}: left out of the file's layout, which has other readers. Such a name comes last in its mapping, and a single value may lose its spelling, such as quotes or the ".0" of 1.0.`,
  ]
}

/** A value counts for its own path too. */
function keysByFolder(
  values: Iterable<Path>,
  keyOf: (path: Path) => string,
): ReadonlyMap<string, ReadonlySet<string>> {
  const keys = new Map<string, Set<string>>()
  for (const path of values) {
    const key = keyOf(path)
    for (const { index } of `${path}/`.matchAll(/\//g)) {
      const folder = path.slice(0, index)
      keys.set(folder, (keys.get(folder) ?? new Set<string>()).add(key))
    }
  }
  return keys
}

const emptyPart = (): Part => ({
  order: new Map(),
  bare: new Set(),
  float: new Set(),
  bareNames: new Set(),
  quotes: new Map(),
})
