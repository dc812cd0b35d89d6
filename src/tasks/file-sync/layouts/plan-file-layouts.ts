/** Chooses the layouts of one file: the active ones if they do, else those and small ones, else one for the whole file. */
import {
  folderOfLayout,
  isPath,
  isPositionPath,
  layoutPathOf,
  ruleMatches,
  type Layout,
  type Layouts,
  type Path,
  type Readership,
  type Rule,
} from '../../../core/approval/index.js'
import { isPartOfFile } from '../../../domain/layouts/index.js'
import { deliversAlike, type ImportedFile } from './file-layouts.js'
import { withSmallLayouts } from './small-layouts.js'
import { splitLayout, type SplitLayout } from './split-layout.js'
import { fitsChange } from './whole-layout.js'

/** Layouts that one import adds for the new settings of a file. Exceeded: it writes the file's layout instead. See docs/reference/limits.md#printing-a-file. Unlisted. */
const smallLayoutsMax = 100

interface Choosing {
  /** One layout that says all. Undefined if there is nothing to say. */
  readonly whole: Layout | undefined
  readonly active: Layouts
  /** The positions that the author's open changes give to the added names. */
  readonly waiting: Layouts
  /** The layouts of the same file in the environment that it is promoted from. */
  readonly promoted: Layouts | undefined
  /** The other settings under the file's prefix. */
  readonly others: readonly Path[]
  readonly rules: readonly Rule[]
  readonly readership: Readership
}

export interface FileLayouts {
  /** The active layouts that `after` replaces. */
  readonly before: Layouts
  readonly after: Layouts
  readonly lost: SplitLayout['lost']
}

export function planFileLayouts(file: ImportedFile, choosing: Choosing): FileLayouts {
  const { whole, active, waiting, promoted, others, rules, readership } = choosing
  const main = layoutPathOf(`${file.top}/`)
  const paths = [...file.values.map(({ path }) => path), ...others]
  const split = (path: Path, layout: Layout): SplitLayout | null =>
    readership.documents.length === 0
      ? null
      : splitLayout(path, layout, paths, (at) => readership.of(at).key)
  const divided = whole === undefined ? null : split(main, whole)
  const wanted = divided?.parts ?? new Map(whole === undefined ? [] : [[main, whole]])
  const before = only(
    active,
    (path, layout) => divided !== null || path === main || isPartOfFile(path, layout),
  )
  const mainRules = rules.filter((rule) => ruleMatches(rule, main))

  function serves(layouts: Layouts): boolean {
    const fresh = only(layouts, (path, layout) => before.get(path) !== layout)
    const named = divided === null ? fresh : layouts
    return (
      fresh.size <= smallLayoutsMax &&
      fitsChange([...fresh.values()]) &&
      [...fresh.keys()].every(
        (path) => isPath(path) && mainRules.every((rule) => ruleMatches(rule, path)),
      ) &&
      deliversAlike(file, layouts, wanted) &&
      [...named].every(([path, layout]) => split(path, layout) === null)
    )
  }

  function* candidates(): Iterable<Layouts> {
    // The layout of a single value goes with that value, since its marks repeat it.
    const written = new Set(
      file.values.flatMap(({ path, fate }) => (fate === 'added' || fate === 'changed' ? path : [])),
    )
    const staying = only(
      before,
      (path) => path === main || isPositionPath(path) || !written.has(folderOfLayout(path)),
    )
    const mayAdd = isGrowing(file, before)
    // An open change keeps its positions, whatever has become active since, or it would have to be revised.
    if (mayAdd && waiting.size > 0)
      yield withSmallLayouts(file, new Map([...staying, ...waiting]), wanted)
    yield staying
    // A promotion demands the very values of its source, and those depend on the order in which names were added.
    if (promoted !== undefined) yield promoted
    if (mayAdd) yield withSmallLayouts(file, staying, wanted)
  }

  for (const after of candidates()) if (serves(after)) return { before, after, lost: [] }
  return { before, after: wanted, lost: divided?.lost ?? [] }
}

/** A new file gets one layout, and a file keeps that as its only one until a setting is added. */
function isGrowing({ values }: ImportedFile, active: Layouts): boolean {
  const added = values.filter(({ fate }) => fate === 'added').length
  if (added > 0) return added < values.length || active.size > 0
  return [...active].some(([path, layout]) => isPartOfFile(path, layout))
}

const only = (layouts: Layouts, test: (path: Path, layout: Layout) => boolean): Layouts =>
  new Map([...layouts].filter(([path, layout]) => test(path, layout)))
