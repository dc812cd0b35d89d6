/** Decides which layouts an import writes or deletes, and which active paths stand in the way of the files' trees. */
import {
  hasFeature,
  isLayoutPath,
  isSystemPath,
  layoutPathOf,
  layoutRefusal,
  layoutValue,
  limits,
  parseLayout,
  ruleAroundLayout,
  type Layout,
  type NamedPolicy,
  type Readership,
} from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { groupedBy } from '../../base/grouped-by.js'
import { withSyntax } from '../../describe/index.js'
import {
  makeLayout,
  spellingOf,
  treeAt,
  treeOf,
  valueAt,
  type Placed,
  type RawMap,
} from '../../formats/index.js'
import { canonicalText, type Json } from '../../signing/index.js'
import type { DiffView, EntryView } from '../../queries/index.js'
import { plainOf, type Setting } from './read-settings.js'
import { lostLines, splitLayout } from './split-layout.js'
import { pushAll } from '../../base/lists.js'

export interface OrderChoice {
  /** `--keep-order` or `--no-keep-order`. */
  readonly asked: boolean | undefined
  readonly isNewCluster: boolean
  /** Leaves out a layout that rules for other paths would bind, since older readers cannot verify that. */
  readonly suitsOlderReaders?: boolean
}

export interface LayoutPlan {
  readonly differences: readonly DiffView[]
  /** Active layouts that differ from the files, and that the rules do not let anybody write below level 15. */
  readonly blocked: readonly DiffView[]
  readonly remarks: readonly string[]
}

/** The files as they were when they were last based on the cluster. */
export interface LayoutBase {
  /** Their paths, in their order. */
  readonly order: readonly string[]
  /** The paths whose written form, with quotes and inner order, is still the same. */
  readonly unedited: ReadonlySet<string>
}

interface Comparing {
  /** Without those whose value or deletion in the cluster is kept. */
  readonly settings: readonly Setting[]
  /** With those, in the order of the files, since a new name may follow one of them. */
  readonly allSettings?: readonly Setting[]
  readonly base?: LayoutBase | undefined
  readonly entries: readonly EntryView[]
  /** What the import does to the settings. */
  readonly differences: readonly DiffView[]
  readonly order: OrderChoice
  readonly governed: { policies(): readonly NamedPolicy[] }
  readonly level: number
  readonly readership: Readership
}

export const writesLayouts = (
  { asked, isNewCluster }: OrderChoice,
  entries: readonly EntryView[],
): boolean => asked ?? (isNewCluster || entries.some(({ path }) => isLayoutPath(path)))

/** An active layout stays as long as it gives the file back, so that adding or removing a last name does not write it. */
export function planLayouts({
  settings,
  entries,
  differences,
  order,
  governed,
  level,
  readership,
}: Comparing): LayoutPlan {
  const active = new Map(entries.map((entry) => [entry.path, entry]))
  const changed = new Map(differences.map(({ path, after }) => [path, after]))
  const inFiles = new Set(settings.map(({ path }) => path))
  const remaining = entries.filter(
    ({ path }) => !isLayoutPath(path) && !inFiles.has(path) && !changed.has(path),
  )
  const shared = new Set(remaining.flatMap(({ path }) => prefixesOver(path)))
  const files = groupedBy(
    settings.filter(({ path }) => !isSystemPath(path)),
    ({ prefix }) => prefix,
  )
  const isWriting = writesLayouts(order, entries)
  const hasEffects = hasFeature(level, 'effects')
  const planned: DiffView[] = []
  const lost: string[] = []
  const unnamed: string[] = []
  const nested = new Set<string>()
  for (const [prefix, own] of files) {
    const path = layoutPathOf(prefix)
    const entry = active.get(path)
    const before = parseLayout(plainOf(entry?.content))
    const values = own.map((setting) => {
      const content = active.get(setting.path)?.content
      const isSealed = content?.kind === 'sealed' || changed.get(setting.path)?.kind === 'sealed'
      const value = isSealed ? undefined : valueAt(setting.path, setting.written, plainOf(content))
      return { ...setting, value }
    })
    const kept = shared.has(prefix) ? before : undefined
    const bound = hasEffects ? makeLayout(values, kept, true) : undefined
    const wanted = bound !== undefined && fitsChange(bound) ? bound : makeLayout(values, kept)
    if (entry === undefined && saysNothing(wanted)) continue
    if (!isWriting) {
      lost.push(own[0]?.file ?? prefix)
      continue
    }
    const tree = treeText(prefix, values, wanted)
    if (tree === undefined) throw unclearNames(own)
    const written = hasEffects ? withSyntax(wanted, own[0]?.format ?? '') : wanted
    const split =
      readership.documents.length === 0 || saysNothing(wanted)
        ? null
        : splitLayout(
            path,
            written,
            [...own, ...remaining]
              .map((one) => one.path)
              .filter((at) => `${at}/`.startsWith(prefix)),
            (at) => readership.of(at).key,
          )
    if (split !== null) {
      const inner = [...split.parts.keys()].filter((at) => !files.has(prefixOf(at)))
      const edits = [path, ...inner].flatMap((at) =>
        editOf(at, active.get(at), split.parts.get(at)),
      )
      for (const at of inner) nested.add(at)
      pushAll(planned, edits)
      if (edits.length > 0) pushAll(unnamed, split.lost)
      continue
    }
    if (before !== undefined && treeText(prefix, values, before) === tree) continue
    planned.push({
      ...(entry === undefined ? { path, modRevision: 0 } : deletionOf(entry)),
      ...(!saysNothing(wanted) && { after: { kind: 'value', value: layoutValue(written) } }),
    })
  }
  // The layout of a file that is gone goes with the last of its values, or it would overrule the layouts above it.
  for (const entry of isWriting ? entries : []) {
    const prefix = prefixOf(entry.path)
    if (
      isLayoutPath(entry.path) &&
      !files.has(prefix) &&
      !shared.has(prefix) &&
      !nested.has(entry.path)
    ) {
      planned.push(deletionOf(entry))
    }
  }
  const allowed: DiffView[] = []
  const remarks = order.asked === false ? [] : [...lossLines(lost), ...lostLines(unnamed)]
  for (const item of planned) {
    const mayReach = hasEffects && order.suitsOlderReaders !== true
    const around = mayReach ? undefined : ruleAroundLayout(governed, item.path)
    if (around === undefined) allowed.push(item)
    else remarks.push(`The order of names is not kept: ${layoutRefusal(item.path, around).message}`)
  }
  const isAllowed = new Set(allowed)
  const blocked = planned.filter((item) => item.before !== undefined && !isAllowed.has(item))
  return { differences: allowed, blocked, remarks }
}

const prefixOf = (path: string): string => path.slice(0, path.lastIndexOf('/') + 1)

function editOf(
  path: string,
  entry: EntryView | undefined,
  layout: Layout | undefined,
): readonly DiffView[] {
  const value = layout === undefined ? null : layoutValue(layout)
  if (canonicalText(value) === canonicalText(plainOf(entry?.content) ?? null)) return []
  const before = entry === undefined ? { path, modRevision: 0 } : deletionOf(entry)
  return [value === null ? before : { ...before, after: { kind: 'value', value } }]
}

/** Bound marks repeat their values, so those of a long list of dates can be much larger than their file. */
const fitsChange = (layout: Layout): boolean =>
  Buffer.byteLength(JSON.stringify(layoutValue(layout))) <= limits.commandBytesMax / 2

const deletionOf = ({ path, modRevision, content }: EntryView): DiffView => ({
  path,
  modRevision,
  before: content,
})

const saysNothing = ({ order, bare, float, bareNames, quotes }: Layout): boolean =>
  order.size + bare.size + float.size + bareNames.size + quotes.size === 0

/** Includes the path itself as a prefix, where the layout of a whole file lies. */
const prefixesOver = (path: string): readonly string[] =>
  [...`${path}/`.matchAll(/\//g)].map(({ index }) => `${path.slice(0, index)}/`)

/** Returns a text that is the same for the same trees, or undefined if the paths give no tree. */
function treeText(
  prefix: string,
  values: readonly (Placed & { readonly path: string })[],
  layout: Layout,
): string | undefined {
  const all = values.map(({ path, value }): [string, Json] => [path, value ?? null])
  all.push([layoutPathOf(prefix), layoutValue(layout)])
  try {
    const tree = [treeAt(prefix.slice(0, -1), all), treeOf(prefix, all)]
    return JSON.stringify(tree, (_, item: unknown) =>
      item instanceof Map ? { map: spelledMembers(item as RawMap) } : item,
    )
  } catch (error) {
    if (error instanceof CountersignError) return undefined
    throw error
  }
}

const spelledMembers = (mapping: RawMap): readonly unknown[] =>
  [...mapping].map(([name, item]) => [name, item, spellingOf(mapping, name)])

function unclearNames(own: readonly Setting[]): CountersignError {
  const files = [...new Set(own.map(({ file }) => file))].join(' and ')
  return badInput(
    `In ${files}, one name is both a value and a mapping.`,
    'Rename one of the two, or use --no-keep-order.',
  )
}

function lossLines([first, ...others]: readonly string[]): readonly string[] {
  if (first === undefined) return []
  const more = others.length === 0 ? '' : ` and ${others.length} more files`
  return [
    `${first}${more}: readers get the names sorted, and the file may not come back as it is written. Use --keep-order.`,
  ]
}

/** Returns the active paths that the files replace: a value that is now a mapping, or the members of a former mapping. */
export function reshapedPaths(
  settings: readonly Setting[],
  gone: readonly DiffView[],
): ReadonlySet<string> {
  const values = new Set(settings.map(({ path }) => `${path}/`))
  const folders = new Set(settings.flatMap(({ path }) => prefixesOver(path)))
  return new Set(
    gone
      .map(({ path }) => path)
      .filter(
        (path) => folders.has(`${path}/`) || prefixesOver(path).some((each) => values.has(each)),
      ),
  )
}
