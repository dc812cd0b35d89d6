/** Compares the latest values of a folder with those of its source. It counts as `countersign diff` does, without layouts. */
import { isLayoutPath, type Path } from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { eachInSteps, filterInSteps, sortInSteps } from '../../../base/lists-in-steps.js'
import { mapInSteps, sharedSteps, type Steps } from '../../../base/steps.js'
import { canonicalText, compareCodeUnits } from '../../../core/signing/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import type { EntryContent } from '../../../core/state-machine/events.js'
import type { FleetFolder, Folders } from './folders.js'
import { serviceItemsMax, shownValueLengthMax } from './limits.js'
import type { ServiceCell, SettingDifference } from './types.js'

interface Sides {
  readonly from: string
  readonly to: string
}

/** The prefixes that a service reads beside its own folder, on each side. */
export interface SharedSides {
  readonly from: readonly string[]
  readonly to: readonly string[]
}

/** The lists hold the ends of paths, after the folder. */
interface Compared {
  readonly differing: readonly string[]
  readonly sealed: readonly string[]
}

/** A comparison holds as long as neither folder changes. */
const comparisons = new WeakMap<FleetFolder, WeakMap<FleetFolder, () => Steps<Compared>>>()

/** Returns the same text for the same value, whether it is inline or detached. */
export function comparableText(content: EntryContent | undefined): string | undefined {
  if (content === undefined) return undefined
  return content.kind === 'sealed' ? `sealed ${content.ciphertext}` : canonicalText(content.value)
}

/** Only paths that the caller may read on both sides count. Returns undefined if it sees no write in the source. */
function* compareFolders(folders: Folders, sides: Sides): Steps<Compared | undefined> {
  const { from, to } = sides
  if ((yield* folders.visible(from)).length === 0) return undefined
  const source = yield* folders.unfiltered(from)
  const target = yield* folders.unfiltered(to)
  const bySource = comparisons.get(target) ?? new WeakMap<FleetFolder, () => Steps<Compared>>()
  const compare =
    bySource.get(source) ??
    sharedSteps(compareAll.bind(null, folders.current, sides, source, target))
  comparisons.set(target, bySource.set(source, compare))
  const { differing, sealed } = yield* compare()
  const isVisible = (end: string): boolean => [from + end, to + end].every(folders.access.sees)
  return {
    differing: yield* filterInSteps(differing, isVisible),
    sealed: yield* filterInSteps(sealed, isVisible),
  }
}

/** A program sees one set of names, so a setting is compared under whichever prefix it lies. */
export function* compareSettings(
  folders: Folders,
  sides: Sides,
  shared: SharedSides,
): Steps<Compared | undefined> {
  const own = yield* compareFolders(folders, sides)
  if (own === undefined) return undefined
  const ends = new Set<string>()
  for (const prefix of [...shared.from, ...shared.to]) {
    for (const { paths } of yield* folders.visible(prefix))
      yield* eachInSteps(paths, (one) => ends.add(one.slice(prefix.length)))
  }
  if (ends.size === 0) return own
  const differing = [...(yield* filterInSteps(own.differing, (end) => !ends.has(end)))]
  const sealed = [...(yield* filterInSteps(own.sealed, (end) => !ends.has(end)))]
  const both = [
    [sides.from, ...shared.from],
    [sides.to, ...shared.to],
  ]
  for (const end of ends) {
    yield 0
    if (isLayoutPath(sides.to + end)) continue
    if (!both.flat().every((prefix) => folders.access.sees(prefix + end))) continue
    const [there, here] = both.map((prefixes) => findSetting(folders, prefixes, end)?.content)
    if (there?.kind === 'sealed' && here?.kind === 'sealed') sealed.push(end)
    else if (comparableText(there) !== comparableText(here)) differing.push(end)
  }
  return { differing, sealed }
}

function findSetting(
  { current, access }: Folders,
  prefixes: readonly string[],
  end: string,
): { readonly path: Path; readonly content: EntryContent } | undefined {
  for (const path of prefixes.map((prefix) => prefix + end).filter(access.sees)) {
    const content = current().state.entries.get(path)?.content
    if (content !== undefined) return { path, content }
  }
  return undefined
}

function* compareAll(
  current: () => ReadContext,
  { from, to }: Sides,
  source: FleetFolder,
  target: FleetFolder,
): Steps<Compared> {
  const ends = new Set<string>()
  for (const { paths } of source)
    yield* eachInSteps(paths, (one) => ends.add(one.slice(from.length)))
  for (const { paths } of target) yield* eachInSteps(paths, (one) => ends.add(one.slice(to.length)))
  const differing: string[] = []
  const sealed: string[] = []
  for (const end of ends) {
    if (isLayoutPath(to + end)) continue
    const [there, here] = [from, to].map((side) => current().state.entries.get(side + end)?.content)
    if (there?.kind === 'sealed' && here?.kind === 'sealed') sealed.push(end)
    else if (comparableText(there) !== comparableText(here)) differing.push(end)
    yield 0
  }
  return { differing, sealed }
}

export function* listDifferences(
  folders: Folders,
  { environment, folder: to, source }: ServiceCell,
  shared: SharedSides,
): Steps<readonly SettingDifference[]> {
  if (source === undefined) return []
  const compared = yield* compareSettings(folders, { from: source.folder, to }, shared)
  const all = yield* mapInSteps(compared?.differing ?? [], (end) => ({ end }))
  const sorted = yield* sortInSteps(all, (a, b) => compareCodeUnits(a.end, b.end))
  const differences: SettingDifference[] = []
  for (const { end } of sorted.slice(0, serviceItemsMax)) {
    const here = findSetting(folders, [to, ...shared.to], end)
    const there = findSetting(folders, [source.folder, ...shared.from], end)
    const sharedPath = here?.path === to + end ? undefined : here?.path
    const value = here && shownValue(folders.current(), here.path)
    const sourceValue = there && shownValue(folders.current(), there.path)
    differences.push({
      environment,
      path: to + end,
      ...definedFields({ value, sourceValue, sharedPath }),
    })
    yield 0
  }
  return differences
}

/** A value is not cut short, because a client could then not find and mask a password in it. */
export function shownValue({ state }: ReadContext, path: Path): string | undefined {
  const content = state.entries.get(path)?.content
  if (content?.kind === 'sealed') return '(sealed)'
  const text = comparableText(content)
  return text !== undefined && text.length > shownValueLengthMax ? '(long value)' : text
}
