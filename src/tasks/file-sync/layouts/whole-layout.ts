/** Makes one layout for a whole file: with the order and spelling that its author edited, and the cluster's for the rest. */
import {
  emptyLayout,
  folderOfLayout,
  isPositionMark,
  isPositionPath,
  layoutPathOf,
  layoutValue,
  limits,
  placeIn,
  placeOf,
  type Layout,
  type Layouts,
  type Path,
} from '../../../core/approval/index.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { isReviewMark, withSyntax } from '../../../domain/layouts/index.js'
import { makeLayout, needsOrder } from '../../../domain/formats/index.js'
import {
  fileOf,
  isSameLayout,
  spelledText,
  spellingsOn,
  wayTo,
  type FileValue,
  type ImportedFile,
} from './file-layouts.js'
import { among, isReordered, mergeOrder } from '../../../client/api/internal.js'

export interface WholeLayoutBase {
  /** The index of each path in the files as they were. */
  readonly indexes: ReadonlyMap<Path, number>
  readonly unedited: ReadonlySet<Path>
}

interface Merging {
  /** The layouts of the file's folders and values. */
  readonly active: Layouts
  /** The other settings under the file's prefix. */
  readonly others: readonly Path[]
  /** True if one of those is in no file. What the layouts say about unknown names then stays. */
  readonly isShared: boolean
  readonly base: WholeLayoutBase | undefined
}

export interface WholeLayout {
  readonly layout: Layout
  /** The folders that both the author and the cluster have reordered. */
  readonly contested: readonly string[]
}

export function makeWholeLayout(file: ImportedFile, merging: Merging): WholeLayout {
  const { orders, contested } = mergeFolders(file, merging)
  const values = spelledByAuthor(file, merging)
  const keepsSome = merging.isShared || values.length < file.values.length
  const kept = keepsSome ? joinLayouts(file, merging.active) : undefined
  const bound = makeLayout(values, kept, true, orders)
  const isBound = fitsChange([bound])
  return { layout: isBound ? bound : makeLayout(values, kept, false, orders), contested }
}

/** Bound marks repeat their values, so those of a long list of dates can be much larger than their file. */
export const fitsChange = (layouts: readonly Layout[]): boolean =>
  Buffer.byteLength(JSON.stringify(layouts.map(layoutValue))) <= limits.commandBytesMax / 2

function mergeFolders(
  { top, values, folders }: ImportedFile,
  { active, others, isShared, base }: Merging,
): { orders: ReadonlyMap<string, readonly string[]>; contested: readonly string[] } {
  const indexOf = ({ path }: FileValue): number => base?.indexes.get(path) ?? -1
  const based = values.filter((one) => indexOf(one) >= 0).sort((a, b) => indexOf(a) - indexOf(b))
  const earlier = fileOf(top, based).folders
  const beside = groupedBy(
    others.flatMap((path) => wayTo(path, top, active)),
    ({ folder }) => folder,
  )
  const orders = new Map<string, readonly string[]>()
  const contested: string[] = []
  for (const [path, { place, members }] of folders) {
    const now = placeOf(path, active)
    const inFile = [...members.keys()]
    const inCluster = now.sort(
      new Set([
        ...inFile.filter((name) => members.get(name)?.some(({ fate }) => fate !== 'added')),
        ...(beside.get(path) ?? []).map(({ name }) => name),
        ...(isShared ? now.order.filter((name) => !members.has(name)) : []),
      ]),
    )
    const inBase = base === undefined ? inCluster : [...(earlier.get(path)?.members.keys() ?? [])]
    const shared = among(inBase, inCluster)
    if (
      isReordered(shared, inFile) &&
      isReordered(shared, inCluster) &&
      isReordered(inFile, inCluster)
    )
      contested.push(path)
    const merged = mergeOrder(inBase, inFile, inCluster)
    const unmoved = now.sort(merged)
    const names = isReordered(among(merged, inFile), unmoved) ? merged : unmoved
    // Other names that come last without being listed stay out of the layout.
    const listed = new Set([...inFile, ...now.names])
    const shortest = names.slice(0, names.findLastIndex((name) => listed.has(name)) + 1)
    orders.set(place, needsOrder(shortest) ? shortest : names)
  }
  return { orders, contested }
}

/** Leaves out the values that only the cluster has respelled. */
function spelledByAuthor(file: ImportedFile, { active, base }: Merging): readonly FileValue[] {
  const { top, folders } = file
  const values = file.values.filter(({ fate }) => fate !== 'kept')
  if (base === undefined) return values
  const main = layoutPathOf(`${top}/`)
  // Usually the only active layout is the one that these values would write again, so none needs a look.
  const only = active.size === 1 ? active.get(main) : undefined
  if (only && isSameLayout(withSyntax(only, ''), makeLayout(values, undefined, true))) return values
  const asWritten = new Map([[main, makeLayout(values)]])
  const respelled = new Set(
    values.filter(
      (one) =>
        one.fate === 'same' &&
        base.unedited.has(one.path) &&
        spelledText(one, top, active) !== spelledText(one, top, asWritten),
    ),
  )
  if (respelled.size === 0) return values
  // The author has not edited the names above such a value either.
  const above = new Set(fileOf(top, [...respelled]).folders.keys())
  return values
    .filter((one) => !respelled.has(one))
    .map((one) => {
      const way = wayTo(one.path, top, active)
      const theirs = spellingsOn(way)
      const spellings = one.spellings.map((own, depth) => {
        const path = way[depth]?.path ?? one.path
        return above.has(path) && folders.get(path)?.depth === depth + 1 ? theirs[depth] : own
      })
      return { ...one, spellings }
    })
}

/** Returns what the layouts say, by the places of the file's own layout. */
function joinLayouts({ top, values, folders }: ImportedFile, layouts: Layouts): Layout {
  const places = new Map([
    [top, ''],
    ...values.map(({ path, names }) => [path, names.reduce(placeIn, '')] as const),
    ...[...folders].map(([path, { place }]) => [path, place] as const),
  ])
  const parts = [...layouts].map(([path, layout]) => ({
    start: places.get(folderOfLayout(path)) ?? '',
    isPosition: isPositionPath(path),
    layout,
  }))
  const starts = new Set(parts.flatMap(({ start, isPosition }) => (isPosition ? [] : start)))
  function entries<Entry>(
    of: (layout: Layout) => Iterable<readonly [string, Entry]>,
    isOfName = false,
  ): Map<string, Entry> {
    const joined = new Map<string, Entry>()
    for (const { start, isPosition, layout } of parts) {
      for (const [place, entry] of of(isPosition && !isOfName ? emptyLayout : layout)) {
        // A nearer layout decides everything but the spelling of the name that leads to it.
        const steps = place.split('/').slice(0, isOfName ? -1 : undefined)
        const isOverruled = steps.some(
          (_, end) => end > 0 && starts.has(start + steps.slice(0, end + 1).join('/')),
        )
        if (!isOverruled) joined.set(start + place, entry)
      }
    }
    return joined
  }
  const ofNames = ({ bareNames }: Layout): Iterable<[string, string]> =>
    [...bareNames.entries()].filter(([mark]) => !isReviewMark(mark) && !isPositionMark(mark))
  return {
    order: entries(({ order }) => order),
    bare: new Set(entries(({ bare }) => bare.entries()).keys()),
    float: new Set(entries(({ float }) => float.entries()).keys()),
    bareNames: new Set(entries(ofNames, true).keys()),
    quotes: entries(({ quotes }) => quotes, true),
  }
}
