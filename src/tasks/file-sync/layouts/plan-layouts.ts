/** Decides which layouts an import writes or deletes, and which active paths stand in the way of the files' trees. */
import {
  folderOfLayout,
  isLayoutPath,
  isPositionPath,
  isSystemPath,
  layoutPathOf,
  layoutValue,
  pathOfName,
  positionedNames,
  saysNothing,
  type Layout,
  type Layouts,
  type NamedPolicy,
  type Path,
  type Readership,
} from '../../../core/approval/index.js'
import { extended } from '../../../base/extended.js'
import { foldersOver } from '../../../base/folders-over.js'
import { CountersignError } from '../../../base/errors.js'
import { badInput } from '../../../base/failures.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { pushAll } from '../../../base/lists.js'
import { isPartOfFile, knownValueOf, layoutsIn, withSyntax } from '../../../domain/layouts/index.js'
import { treeOf, valueAt } from '../../../domain/formats/index.js'
import { canonicalText, type Json } from '../../../core/signing/index.js'
import type { DiffView, EntryView } from '../../../domain/queries/index.js'
import { fileOf, type FileValue, type ImportedFile } from './file-layouts.js'
import { planFileLayouts } from './plan-file-layouts.js'
import { plainOf } from '../read/read-settings.js'
import type { Setting } from '../read/setting.js'
import { lostLines } from './split-layout.js'
import { makeWholeLayout } from './whole-layout.js'

export interface LayoutPlan {
  readonly differences: readonly DiffView[]
  readonly remarks: readonly string[]
}

/** The files as they were when they were last based on the cluster. */
export interface LayoutBase {
  /** Their paths, in their order. */
  readonly order: readonly string[]
  /** The paths whose written form, with quotes and inner order, is still the same. */
  readonly unedited: ReadonlySet<string>
}

export interface Comparing {
  /** Without those whose value or deletion in the cluster is kept. */
  readonly settings: readonly Setting[]
  /** With those, in the order of the files, since a new name may follow one of them. */
  readonly allSettings?: readonly Setting[]
  readonly base?: LayoutBase | undefined
  readonly entries: readonly EntryView[]
  /** What the import does to the settings. */
  readonly differences: readonly DiffView[]
  /** `--keep-order` or `--no-keep-order`. Without either, layouts are written too. */
  readonly keepOrder: boolean | undefined
  readonly governed: { policies(): readonly NamedPolicy[] }
  readonly readership: Readership
  /** What holds for a file that has no layout of its own. */
  readonly inherited?: Layouts
  /** The positions in the open changes of an earlier run. */
  readonly waiting?: Layouts
  /** The layouts that can be promoted to the files' prefixes. */
  readonly promoted?: Layouts
}

/** An active layout stays as long as it gives the file back, so that adding or removing a last name does not write it. */
export function planLayouts(comparing: Comparing): LayoutPlan {
  const { settings, allSettings = settings, entries, keepOrder, governed, readership } = comparing
  if (keepOrder === false) return { differences: [], remarks: [] }
  const active = new Map(entries.map((entry) => [entry.path, entry]))
  const changed = new Map(comparing.differences.map(({ path, after }) => [path, after]))
  const inFiles = new Set(settings.map(({ path }) => path))
  const remaining = [...active.keys()].filter(
    (path) => !isLayoutPath(path) && !inFiles.has(path) && !changed.has(path),
  )
  const shared = new Set(remaining.flatMap(prefixesOver))
  const staying = byPrefixes([...inFiles, ...remaining])
  const files = groupedBy(
    allSettings.filter(
      ({ path, partOf }) =>
        partOf === undefined && !isSystemPath(path) && (inFiles.has(path) || active.has(path)),
    ),
    ({ prefix }) => prefix,
  )
  const values = new Map(entries.map(({ path, content }) => [path, knownValueOf(content)]))
  const stored = new Map([...(comparing.inherited ?? []), ...layoutsIn(values)])
  const isUsed = (path: Path, layout: Layout): boolean =>
    subjectsOf(path, layout).some((prefix) => staying.has(prefix))
  const activeOf = byFile(stored, files)
  const waitingOf = byFile(comparing.waiting ?? [], files)
  const promotedOf = byFile(
    [...(comparing.promoted ?? [])].filter((one) => isUsed(...one)),
    files,
  )
  const base = comparing.base && {
    indexes: new Map(comparing.base.order.map((path, index) => [path, index])),
    unedited: comparing.base.unedited,
  }
  const rules = governed.policies().flatMap(({ document }) => document.rules)

  function valueOf(setting: Setting): FileValue {
    const { path, written } = setting
    const content = active.get(path)?.content
    if (!inFiles.has(path))
      return extended(setting, { value: plainOf(content), fate: 'kept' } as const)
    const isSealed = (changed.get(path) ?? content)?.kind === 'sealed'
    const value = isSealed ? undefined : valueAt(path, written, plainOf(content))
    const fate = content === undefined ? 'added' : changed.has(path) ? 'changed' : 'same'
    return extended(setting, { value, fate } as const)
  }

  const next = new Map<Path, Layout | undefined>()
  const unnamed: string[] = []
  const warnings: string[] = []
  for (const [prefix, own] of files) {
    const file = fileOf(prefix.slice(0, -1), own.map(valueOf))
    const main = layoutPathOf(prefix)
    const layouts = activeOf(file)
    const promoted = promotedOf(file)
    const paths = new Set(own.map(({ path }) => path))
    const others = (staying.get(prefix) ?? []).filter((path) => !paths.has(path))
    // A file whose order has not been kept so far is sorted in the cluster, although nobody reordered it.
    const wasKept = layouts.size > 0 || keepOrder !== true
    const { layout, contested } = makeWholeLayout(file, {
      active: layouts,
      others,
      isShared: shared.has(prefix),
      base: wasKept ? base : undefined,
    })
    const isEmpty = saysNothing(layout)
    if (!isEmpty || active.has(main)) requireTree(prefix, own, layout)
    const written = withSyntax(layout, own[0]?.format ?? '')
    const plan = planFileLayouts(file, {
      whole: isEmpty && comparing.inherited?.has(main) !== true ? undefined : written,
      active: layouts,
      waiting: waitingOf(file),
      // The source's layouts could move the names that are in no file.
      promoted: promoted.size > 0 && !shared.has(prefix) ? promoted : undefined,
      others,
      rules,
      readership,
    })
    const decided = [main, ...plan.before.keys(), ...plan.after.keys()].filter(
      (path) => path === main || !files.has(prefixOf(path)),
    )
    for (const path of decided) next.set(path, plan.after.get(path))
    pushAll(unnamed, plan.lost)
    pushAll(warnings, contested.map(contestedLine))
  }
  const deleted = byPrefixes([...changed.keys()].filter((path) => changed.get(path) === undefined))
  for (const path of [...active.keys()].filter(isLayoutPath)) {
    const layout = stored.get(path)
    // A layout goes with the last of its values. That of a whole file would otherwise overrule the layouts above it.
    const isGone =
      layout !== undefined && isPartOfFile(path, layout)
        ? !isUsed(path, layout) && subjectsOf(path, layout).some((prefix) => deleted.has(prefix))
        : !next.has(path) && !shared.has(prefixOf(path))
    if (isGone) next.set(path, undefined)
  }
  const differences = [...next]
    .filter(([path, layout]) => layout === undefined || layout !== stored.get(path))
    .flatMap(([path, layout]) => editOf(path, active.get(path), layout))
  return { differences, remarks: [...warnings, ...lostLines(unnamed)] }
}

const prefixOf = (path: string): string => path.slice(0, path.lastIndexOf('/') + 1)

/** Returns the prefixes of what a layout speaks of. */
function subjectsOf(path: Path, layout: Layout): readonly string[] {
  const folder = folderOfLayout(path)
  if (!isPositionPath(path)) return [`${folder}/`]
  return positionedNames(layout).map((name) => `${pathOfName(folder, name)}/`)
}

function byPrefixes(paths: readonly Path[]): ReadonlyMap<string, readonly Path[]> {
  const under = new Map<string, Path[]>()
  for (const path of paths) {
    for (const prefix of prefixesOver(path)) {
      if (!under.has(prefix)) under.set(prefix, [])
      under.get(prefix)?.push(path)
    }
  }
  return under
}

/** Returns a function that finds the layouts of a file's folders and values, apart from those of a file inside it. */
function byFile(
  layouts: Iterable<readonly [Path, Layout]>,
  files: ReadonlyMap<string, unknown>,
): (file: ImportedFile) => Layouts {
  const nearest = groupedBy([...layouts], ([path]) =>
    prefixesOver(folderOfLayout(path)).findLast((prefix) => files.has(prefix)),
  )
  return ({ top, values, folders }) => {
    const own = new Set([...folders.keys(), ...values.map(({ path }) => path)])
    return new Map(nearest.get(`${top}/`)?.filter(([path]) => own.has(folderOfLayout(path))))
  }
}

const contestedLine = (folder: string): string =>
  `warning: the names in ${folder}/ were reordered both in the file and in the cluster. The file's order replaces the cluster's.`

function editOf(
  path: string,
  entry: EntryView | undefined,
  layout: Layout | undefined,
): readonly DiffView[] {
  const value = layout === undefined ? null : layoutValue(layout)
  const isSame =
    value === null
      ? entry === undefined
      : canonicalText(value) === canonicalText(plainOf(entry?.content) ?? null)
  if (isSame) return []
  const before = entry === undefined ? { path, modRevision: 0 } : deletionOf(entry)
  return [value === null ? before : { ...before, after: { kind: 'value', value } }]
}

const deletionOf = ({ path, modRevision, content }: EntryView): DiffView => ({
  path,
  modRevision,
  before: content,
})

/** Includes the path itself as a prefix, where the layout of a whole file lies. */
const prefixesOver = (path: string): readonly string[] =>
  foldersOver(path)
    .map((folder) => `${folder}/`)
    .reverse()

function requireTree(prefix: string, own: readonly Setting[], layout: Layout): void {
  const values = own.map(({ path }): [string, Json] => [path, null])
  try {
    treeOf(prefix, [...values, [layoutPathOf(prefix), layoutValue(layout)]])
  } catch (error) {
    throw error instanceof CountersignError ? unclearNames(own) : error
  }
}

function unclearNames(own: readonly Setting[]): CountersignError {
  const files = [...new Set(own.map(({ file }) => file))].join(' and ')
  return badInput(
    `In ${files}, one name is both a value and a mapping.`,
    'Rename one of the two, or use --no-keep-order.',
  )
}

/** Returns the active paths that the files replace: a value that is now a mapping, or the members of a former mapping. */
export function reshapedPaths(
  settings: readonly Setting[],
  gone: readonly DiffView[],
): ReadonlySet<string> {
  if (gone.length === 0) return new Set()
  const values = new Set(settings.map(({ path }) => path))
  const folders = new Set(settings.flatMap(({ path }) => foldersOver(path)))
  return new Set(
    gone
      .map(({ path }) => path)
      .filter((path) => folders.has(path) || foldersOver(path).some((each) => values.has(each))),
  )
}
