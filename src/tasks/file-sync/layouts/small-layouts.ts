/** Gives added settings layouts of their own, so that their change leaves the file's layout alone. */
import {
  compareRanks,
  emptyLayout,
  layoutPathOf,
  marksOfPosition,
  placeOf,
  positionsPrefixOf,
  type Layout,
  type LayoutPlace,
  type Layouts,
  type Path,
  type Position,
  type Rank,
} from '../../../core/approval/index.js'
import { asPartOfFile } from '../../../domain/layouts/index.js'
import { makeLayout, needsOrder, spellingAt } from '../../../domain/formats/index.js'
import { canonicalText, sha256OfText } from '../../../core/signing/index.js'
import { innerText, type LayoutFolder, type ImportedFile } from './file-layouts.js'
import { isReordered } from '../../../client/api/internal.js'

/**
 * Adds to `active` what the written values need to come out as with `wanted`. That may not be enough, as when old names
 * change places, so the caller checks the result.
 */
export function withSmallLayouts(file: ImportedFile, active: Layouts, wanted: Layouts): Layouts {
  const positioned = new Map(active)
  for (const [path, folder] of file.folders) {
    const positions = positionsIn(path, folder, placeOf(path, active), placeOf(path, wanted))
    for (const [at, layout] of positions) positioned.set(at, layout)
  }
  const all = new Map(positioned)
  for (const value of file.values) {
    if (value.fate === 'same' || value.fate === 'kept' || value.names.length === 0) continue
    if (innerText(value, positioned) === innerText(value, wanted)) continue
    const layout = makeLayout([{ ...value, names: [] }], undefined, true)
    all.set(layoutPathOf(`${value.path}/`), asPartOfFile(layout))
  }
  return all
}

/** Yields one layout for each run of new names. */
function* positionsIn(
  path: string,
  { members }: LayoutFolder,
  now: LayoutPlace,
  wanted: LayoutPlace,
): Iterable<readonly [Path, Layout]> {
  const names = wanted.sort(members.keys())
  const isInOrder = !isReordered(names, now.sort(names))
  const placed = new Set(now.names)
  const isNew = (name = ''): boolean =>
    !placed.has(name) && members.get(name)?.every(({ fate }) => fate === 'added') === true
  for (let start = 0, end = 0; start < names.length; start = ++end) {
    while (end < names.length && isNew(names[end])) end += 1
    const run = names.slice(start, end)
    const { bareNames, quotes } = makeLayout(
      run.map((name) => ({
        names: [name],
        spellings: [spellingAt(wanted.ofName(name), name)],
        written: null,
        value: undefined,
        isTyped: false,
      })),
    )
    const isPlain = bareNames.size + quotes.size === 0 && !run.some((name) => needsOrder([name]))
    if (run.length === 0 || (isInOrder && isPlain)) continue
    // Two people may add the same section with different settings. Two environments must get the same digest.
    const firsts = run.map((name) => members.get(name)?.[0]?.path.slice(path.length) ?? '')
    const digest = sha256OfText(canonicalText(firsts))
    const seed = 1 + Number.parseInt(digest.slice(0, 6), 16)
    const position = positionBetween(now, names[start - 1], names[end], seed)
    yield [
      layoutPathOf(`${positionsPrefixOf(path)}${digest.slice(0, 12)}/`),
      {
        ...emptyLayout,
        order: new Map([['', run]]),
        bareNames: new Set([...bareNames, ...marksOfPosition(position)]),
        quotes,
      },
    ]
  }
}

function positionBetween(
  place: LayoutPlace,
  previous: string | undefined,
  next: string | undefined,
  seed: number,
): Position {
  const [low, high] = [previous, next].map((name) =>
    name === undefined ? undefined : place.positionOf(name),
  )
  const after = low === undefined ? (previous ?? null) : low.after
  const rank = rankBetween(low?.rank, high?.after === after ? high.rank : undefined, seed)
  return { after, rank, previous: low && previous }
}

/** `seed` keeps the runs of two people at the same spot from being interleaved. */
function rankBetween(low: Rank | undefined, high: Rank | undefined, seed: number): Rank {
  if (high === undefined) return [(low?.[0] ?? 0) + seed]
  if (low === undefined) return [(high[0] ?? 0) - seed]
  const isInside = compareRanks(low, high.slice(0, low.length)) === 0
  return [...low, isInside ? (high[low.length] ?? 0) - seed : seed]
}
