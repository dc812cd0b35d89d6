/**
 * Finds each setting whose name, type or position in a file differs after a change, from before or from what its row of
 * the diff shows. A row shows the names of its path, the stored types, and sorted names. Reviews and risk both ask here.
 */
import {
  folderOfLayout,
  isLayoutPath,
  isPositionPath,
  layoutPathOf,
} from '../../core/approval/layout-path.js'
import { listOfPart } from '../../core/approval/part-path.js'
import {
  emptyLayout,
  inOrder,
  parseLayout,
  type Quote,
} from '../../core/approval/layouts/layout.js'
import { nameOfSegment, pathOfName } from '../../core/approval/layouts/names.js'
import {
  folderOfPath,
  layoutPathsOver,
  placeOf,
  stepsTo,
  type Layouts,
} from '../../core/approval/layouts/place.js'
import { positionedNames } from '../../core/approval/layouts/positions.js'
import { byFolders, foldersOver } from '../../base/folders-over.js'
import { isSame } from '../wording/index.js'
import type { DocumentEdit } from '../governance/index.js'
import {
  LayoutDelivery,
  hasJoinedNames,
  layoutsIn,
  withSide,
  type Mapping,
  type Markable,
  type MarkField,
  type LayoutValues,
} from './delivery.js'
import { IdleEntries, type IdleEffect } from './idle-entries.js'

interface Located {
  /** The path of a value or a folder. */
  readonly path: string
  /** A JSON Pointer into that value. */
  readonly inside: string
  /** Set if a reader of everything does not see this, but one of this folder does. */
  readonly from?: string
}

/** The names lead from the root to the setting. `before` is undefined for a new setting. */
interface NameEffect extends Located {
  readonly kind: 'name'
  readonly before: readonly string[] | undefined
  readonly after: readonly string[]
}

/** Each side says whether the mark holds. `before` is undefined if there was nothing that it could change. */
interface TypeEffect extends Located {
  readonly kind: MarkField
  readonly before: boolean | Quote | undefined
  readonly after: boolean | Quote
}

/** Old names change places, a new name comes before an old one or after all, or written names are just not sorted. */
interface OrderEffect extends Located {
  readonly kind: 'reordered' | 'inserted' | 'appended' | 'unsorted'
  readonly before: readonly string[]
  readonly after: readonly string[]
  /** Set if the items of a list share the order: their place, and all names of that order. */
  readonly shared?: { readonly inside: string; readonly order: readonly string[] }
}

type SettingEffect = NameEffect | TypeEffect | OrderEffect

/** `cause` is the written path that the effect is shown with. */
export type LayoutEffect = (SettingEffect | IdleEffect) & { readonly cause: string }

/** `values` are the other values and layouts: all, or those of `readAround`. A sealed value counts as an empty string. */
export function layoutEffects(
  edits: readonly DocumentEdit[],
  values: LayoutValues,
): readonly LayoutEffect[] {
  const before = withSide(values, edits, 'before')
  const after = withSide(values, edits, 'after')
  const was = layoutsIn(before)
  const is = layoutsIn(after)
  if (was.size + is.size === 0) return []
  const written = new Set(edits.map(({ path }) => path))
  const paths = [...new Set([...before.keys(), ...written])].filter(
    (path) => !isLayoutPath(path) && listOfPart(path) === undefined,
  )
  const idle = new IdleEntries()
  const found = new Map<string, SettingEffect>()
  for (const { folder, below, visible } of readersOf(paths, written, [was, is])) {
    const old = new LayoutDelivery(folder, below, before, visible(was))
    const now = new LayoutDelivery(folder, below, after, visible(is), old)
    const effects = [
      ...nameEffects(folder, old, now, written),
      ...typeEffects(old, now, written, idle),
      ...[...now.mappings].flatMap(([key, mapping]) =>
        orderEffects(old.mappings.get(key), mapping, written),
      ),
    ]
    for (const mapping of [...old.mappings.values(), ...now.mappings.values()])
      idle.noteOrder(mapping)
    for (const effect of effects) {
      const key = JSON.stringify({ ...effect, shared: undefined })
      if (!found.has(key)) found.set(key, folder === '' ? effect : { ...effect, from: folder })
    }
  }
  const idleEffects = [...written]
    .filter(isLayoutPath)
    .flatMap((path) => idle.between(path, was.get(path), is.get(path)))
  const causeOf = causesAmong(edits)
  return [...found.values(), ...idleEffects].map((effect) => ({
    ...effect,
    cause: causeOf(effect.path),
  }))
}

interface Reader {
  readonly folder: string
  readonly below: readonly string[]
  readonly visible: (layouts: Layouts) => Layouts
}

/**
 * Most readers get a part of what a reader of everything gets. Two do not: one whose folder a joined name skips, and one
 * that does not read the layouts above its folder, as `exec` and the library do not.
 */
function* readersOf(
  paths: readonly string[],
  written: ReadonlySet<string>,
  sides: readonly Layouts[],
): Iterable<Reader> {
  const below = byFolders(paths)
  const starts = new Set([''])
  for (const layouts of sides.filter(hasJoinedNames)) {
    const root = placeOf('', layouts)
    for (const path of paths) {
      const steps = stepsTo(path, '', root, layouts)
      const joined = steps.findIndex((step) => folderOfPath(step.path) !== step.folder)
      if (joined >= 0)
        for (const folder of foldersOver(path).slice(1, -1 - joined)) starts.add(folder)
    }
  }
  const read = [...below].filter(
    ([folder]) => starts.has(folder) || written.has(layoutPathOf(`${folder}/`)),
  )
  for (const [folder, its] of read.sort(([a], [b]) => a.length - b.length)) {
    if (starts.has(folder)) yield { folder, below: its, visible: (layouts) => layouts }
    if (!written.has(layoutPathOf(`${folder}/`))) continue
    const above = layoutPathsOver(folder).slice(1)
    if (!above.some((path) => sides.some((layouts) => layouts.has(path)))) continue
    const visible = (layouts: Layouts): Layouts =>
      new Map([...layouts].filter(([path]) => !above.includes(path)))
    yield { folder, below: its, visible }
  }
}

const namesOfPath = (path: string): readonly string[] => path.split('/').slice(1).map(nameOfSegment)

function* nameEffects(
  folder: string,
  old: LayoutDelivery,
  now: LayoutDelivery,
  written: ReadonlySet<string>,
): Iterable<NameEffect> {
  const start = namesOfPath(folder)
  for (const [path, names] of now.names) {
    const earlier = old.names.get(path)
    const before = earlier && [...start, ...earlier]
    const after = [...start, ...names]
    const isChanged = before !== undefined && !isSame(before, after)
    if (isChanged || (written.has(path) && !isSame(after, namesOfPath(path)))) {
      yield { kind: 'name', path, inside: '', before, after }
    }
  }
}

function* typeEffects(
  old: LayoutDelivery,
  now: LayoutDelivery,
  written: ReadonlySet<string>,
  idle: IdleEntries,
): Iterable<TypeEffect> {
  for (const [key, gone] of old.markables) if (!now.markables.has(key)) idle.noteMark(gone)
  for (const [key, markable] of now.markables) {
    const { field, path, inside } = markable
    const earlier = old.markables.get(key)
    const before = earlier && spellingOf(earlier)
    const after = spellingOf(markable)
    if (after === (before ?? false) && (after === false || !written.has(path))) continue
    if (earlier !== undefined) idle.noteMark(earlier)
    idle.noteMark(markable)
    yield { kind: field, path, inside: inside.exact, before, after }
  }
}

function spellingOf({ field, mark, place }: Markable): boolean | Quote {
  if (mark === undefined) return false
  return field === 'quotes' ? (place.layout.quotes.get(mark) ?? false) : true
}

function orderEffects(
  old: Mapping | undefined,
  { path, inside, place, names }: Mapping,
  written: ReadonlySet<string>,
): readonly OrderEffect[] {
  if (place.names.length + (old?.place.names.length ?? 0) === 0) return []
  const before = old === undefined ? [] : old.place.sort(old.names)
  const after = place.sort(names)
  const kept = before.filter((name) => names.has(name))
  const effect = { path, inside: inside.exact, before, after }
  if (!isSame(kept, place.sort(kept))) return [{ kind: 'reordered', ...effect }]
  if (!isSame(kept, after.slice(0, kept.length))) return [{ kind: 'inserted', ...effect }]
  if (isSame(after, inOrder(names, []))) return []
  if (kept.length > 0 && !written.has(path)) {
    return kept.length === after.length ? [] : [{ kind: 'appended', ...effect }]
  }
  const shared = { inside: inside.general, order: place.order }
  return [{ kind: 'unsorted', ...effect, ...(place.orderKey !== place.exact && { shared }) }]
}

/** The cause is the nearest written layout. Without one, it is a position, the setting's own write, or a new path in the folder. */
function causesAmong(edits: readonly DocumentEdit[]): (path: string) => string {
  const causes = new Map<string, string>()
  for (const { path, before } of edits) {
    if (before === undefined)
      for (const folder of foldersOver(path)) causes.set(folder || '/', path)
  }
  for (const { path } of edits) causes.set(path, path)
  for (const { path, before, after } of edits.filter((edit) => isPositionPath(edit.path))) {
    const folder = folderOfLayout(path)
    causes.set(folder || '/', path)
    for (const name of positionedNames(parseLayout(after ?? before) ?? emptyLayout))
      causes.set(pathOfName(folder, name), path)
  }
  return (path) =>
    layoutPathsOver(path).find((each) => causes.get(each) === each) ??
    causes.get(path) ??
    edits[0]?.path ??
    path
}
