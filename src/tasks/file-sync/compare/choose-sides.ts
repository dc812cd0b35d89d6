/** Decides for each difference whether the file's value or the cluster's counts. */
import { foldersOver } from '../../../base/folders-over.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { listOfPart } from '../../../domain/formats/index.js'
import type { Traced } from './trace-writes.js'
import type { FileComparison } from './compare-files.js'
import type { ComparedSettings } from '../read/named-settings.js'

export type SyncSide = 'file' | 'cluster'

/** Differences that need one decision by the author. */
export type Conflict = readonly [Traced, ...Traced[]]

export interface Choosing {
  /** Gives the side that the author has named for a path. Throws if a name fits no setting. */
  readonly sidesAmong: (compared: ComparedSettings) => (path: string) => SyncSide | undefined
  /** Returns a side for each conflict, or throws. It does not show the file's values at `secrets`. */
  readonly ask: (
    conflicts: readonly Conflict[],
    secrets: ReadonlySet<string>,
  ) => Promise<readonly SyncSide[]>
}

export interface SideChoice extends Traced {
  readonly side: SyncSide
  /** True if the author has made the choice. */
  readonly isDecided: boolean
}

/** `usualSide` returns undefined where the author must be asked. The base notes each decision, so it is made once. */
export async function chooseSides(
  { base, settings, entries }: FileComparison,
  divergences: readonly Traced[],
  { sidesAmong, ask }: Choosing,
  usualSide: (divergence: Traced) => SyncSide | undefined,
): Promise<readonly SideChoice[]> {
  const named = sidesAmong({ settings, entries })
  const choices: SideChoice[] = []
  const conflicts: Conflict[] = []
  for (const group of tiedGroups(divergences)) {
    const given = group.flatMap(({ item }) => named(item.path) ?? [])
    const [side, ...others] = new Set(given.length > 0 ? given : group.map(usualSide))
    if (side === undefined || others.length > 0) conflicts.push(group)
    else for (const one of group) choices.push({ ...one, side, isDecided: given.length > 0 })
  }
  const answers = conflicts.length === 0 ? [] : await ask(conflicts, base.secrets)
  for (const [at, side] of answers.entries()) {
    for (const one of conflicts[at] ?? []) choices.push({ ...one, side, isDecided: true })
  }
  const inFiles = new Map(settings.map((setting) => [setting.path, setting]))
  for (const { item, side } of choices.filter(({ isDecided }) => isDecided)) {
    if (side === 'file') base.overrule(item)
    else base.settle(item.path, inFiles.get(item.path), item.before)
  }
  return choices
}

/**
 * A value and the paths beneath it come from one side if their shape differs. Otherwise a name could end as both a
 * value and a mapping, or a list with the secrets of another version of it. A secret that both versions have belongs to
 * the same item in each, so it does not follow the items that come or go beside it.
 */
function tiedGroups(divergences: readonly Traced[]): readonly Conflict[] {
  const paths = new Set(divergences.map(({ item }) => item.path))
  const topOf = ({ item: { path } }: Traced): string =>
    foldersOver(path).findLast((above) => paths.has(above)) ?? path
  const sorted = divergences.toSorted((a, b) => (a.item.path < b.item.path ? -1 : 1))
  return [...groupedBy(sorted, topOf).values()].flatMap((group): Conflict[] => {
    const isContested = group.some(({ verdict }) => verdict === 'both')
    const isReshaped = group.some(({ item }) => !item.before || !item.after)
    const isTied = ({ item: { path, before, after } }: Traced): boolean =>
      isContested || (isReshaped && (listOfPart(path) === undefined || !before || !after))
    const [top, ...rest] = group.filter(isTied)
    const single = group.filter((one) => !isTied(one)).map((one): Conflict => [one])
    return top === undefined ? single : [[top, ...rest], ...single]
  })
}
