/**
 * Names that are added to a file get their position from a small layout of their own, so that two changes that add
 * names write no common path (docs/reference/file-formats.md#added-settings). This one puts `idle` after `timeout`:
 *
 *     {"order": {"": ["idle"]}, "bareNames": ["/timeout/=then 7"]}
 *
 * No position depends on another, so their changes can be activated and rolled back in any order.
 */
import { caches } from '../../../base/caches.js'
import { compareCodeUnits } from '../../signing/json.js'
import { folderOfLayout, isPositionPath } from '../layout-path.js'
import { inOrder, namesOfPlace, placeIn, type Layout } from './layout.js'

/** Compared number by number, so there is always room between two. */
export type Rank = readonly number[]

export interface Position {
  /** The nearest earlier name that has no position itself. It need not exist any more. Null is the top of the mapping. */
  readonly after: string | null
  /** Orders the names with the same `after`. */
  readonly rank: Rank
  /** The name just before, if that has a position. It replaces `after` once the file's layout lists it. */
  readonly previous?: string | undefined
}

/** By name. The layout also has the name's spelling. */
export type Positions = ReadonlyMap<string, Position & { readonly layout: Layout }>

const afterMark = /^(\/[^/]*)?\/=then (-?\d{1,15}(?:\.-?\d{1,15}){0,31})$/
const previousMark = /^(\/[^/]*)\/=previous$/

export const isPositionMark = (mark: string): boolean =>
  afterMark.test(mark) || previousMark.test(mark)

export const marksOfPosition = ({ after, rank, previous }: Position): readonly string[] => [
  `${after === null ? '' : placeIn('', after)}/=then ${rank.join('.')}`,
  ...(previous === undefined ? [] : [`${placeIn('', previous)}/=previous`]),
]

export const positionedNames = (layout: Layout): readonly string[] => layout.order.get('') ?? []

export function parsePosition({ bareNames }: Layout): Position | undefined {
  const find = (mark: RegExp): readonly (string | undefined)[] =>
    mark.exec([...bareNames].find((one) => mark.test(one)) ?? '') ?? []
  const [, after = '', rank] = find(afterMark)
  const [, previous = ''] = find(previousMark)
  if (rank === undefined) return undefined
  return {
    after: namesOfPlace(after)[0] ?? null,
    rank: rank.split('.').map(Number),
    previous: namesOfPlace(previous)[0],
  }
}

/** If two layouts have the same name, the one with more names counts, and then the first by path. */
export const positionsByFolder = caches.memoize(
  (layouts: ReadonlyMap<string, Layout>): ReadonlyMap<string, Positions> => {
    const size = (layout: Layout): number => positionedNames(layout).length
    const folders = new Map<string, Map<string, Position & { layout: Layout }>>()
    const weakestFirst = [...layouts]
      .filter(([path]) => isPositionPath(path))
      .sort(([a, one], [b, other]) => size(one) - size(other) || compareCodeUnits(b, a))
    for (const [path, layout] of weakestFirst) {
      const position = parsePosition(layout)
      if (position === undefined) continue
      const folder = folderOfLayout(path)
      if (!folders.has(folder)) folders.set(folder, new Map())
      for (const [index, name] of positionedNames(layout).entries())
        folders.get(folder)?.set(name, { ...position, rank: [...position.rank, index], layout })
    }
    return folders
  },
)

export function compareRanks(one: Rank, other: Rank): number {
  const at = one.findIndex((number, index) => number !== other[index])
  const mine = one[at]
  const theirs = other[at]
  return mine === undefined || theirs === undefined ? one.length - other.length : mine - theirs
}

/** Like `inOrder`, with the names that have a position put in between. */
export function inPositions(
  names: Iterable<string>,
  order: readonly string[],
  positionOf: (name: string) => Position | undefined,
): readonly string[] {
  const groups = new Map<string | null, { name: string; rank: Rank }[]>()
  for (const name of names) {
    // The empty rank is the lowest, so a name leads those that come after it.
    const { after = name, rank = [] } = positionOf(name) ?? {}
    if (!groups.has(after)) groups.set(after, [])
    groups.get(after)?.push({ name, rank })
  }
  const leaders = [...groups.keys()].filter((name) => name !== null)
  return [null, ...inOrder(leaders, order)].flatMap((leader) =>
    (groups.get(leader) ?? [])
      .sort((a, b) => compareRanks(a.rank, b.rank) || compareCodeUnits(a.name, b.name))
      .map(({ name }) => name),
  )
}
