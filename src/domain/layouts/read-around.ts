/**
 * Decides what `layoutEffects` has to know beside the edits. It only asks, so a node answers from its state and a client
 * over the network. A change of existing values needs nothing but the layouts over them.
 */
import { isDeploymentPath } from '../../core/approval/deployment-path.js'
import { isPath, isSystemPath } from '../../core/approval/forms/path.js'
import {
  folderOfLayout,
  isLayoutPath,
  isPositionPath,
  positionsPrefixOf,
} from '../../core/approval/layout-path.js'
import { namesOfPlace, parseLayout } from '../../core/approval/layouts/layout.js'
import { pathOfName } from '../../core/approval/layouts/names.js'
import {
  folderOfPath,
  layoutPathsOver,
  placeOf,
  stepsTo,
  type Layouts,
} from '../../core/approval/layouts/place.js'
import { commonStart } from '../../base/common-start.js'
import type { Json } from '../../core/signing/index.js'
import type { EntryContent } from '../../core/state-machine/index.js'
import type { DocumentEdit } from '../governance/index.js'
import { layoutsIn, withSide, type LayoutValues } from './delivery.js'
import { changedPlaces, layoutFields } from './idle-entries.js'
import { layoutPathOf } from '../../core/approval/index.js'

/** Values that are read to show what layouts do in one change. Exceeded: the review says so. See docs/reference/limits.md#printing-a-file. */
export const comparedValuesMax = 2000

/** Asks for the values at these paths, or for the first ones under a prefix. */
export type LayoutQuestion =
  | { readonly paths: readonly string[] }
  | { readonly prefix: string; readonly limit: number }

type Asking<Result> = Generator<LayoutQuestion, Result, LayoutValues>

export interface LayoutSurroundings {
  readonly values: LayoutValues
  /** True if there are values that matter and were not read. */
  readonly isPartial: boolean
}

/** Documents and approvals of deployments are read by their paths, and not as files. */
export const isSettingPath = (path: string): boolean =>
  !isSystemPath(path) && !isDeploymentPath(path)

/** A sealed value counts as an empty string, because only its name is known. */
export const knownValueOf = (content: EntryContent): Json =>
  content.kind === 'sealed' ? '' : content.value

/** `earlier` are edits that are not active yet and come first, as a change does before its rollback plan. */
export function* readAround(
  edits: readonly DocumentEdit[],
  earlier: readonly DocumentEdit[] = [],
): Asking<LayoutSurroundings> {
  const settings = edits.filter(({ path }) => isSettingPath(path))
  const changed = settings.filter(({ path }) => isLayoutPath(path))
  const tops = changed.flatMap(partsChangedBy).filter((top) => top === '' || isPath(top))
  // A layout also applies to a value at its own folder.
  const wholes = changed.map(({ path }) => folderOfLayout(path))
  const plain = settings.map(({ path }) => path).filter((path) => !isLayoutPath(path))
  const folders = new Set([...plain.map(folderOfPath), ...wholes, ...tops])
  const over = [
    ...plain.map((path) => layoutPathOf(`${path}/`)),
    ...[...folders].flatMap(layoutPathsOver),
  ]
  const paths = [...new Set([...over, ...wholes, ...tops])].filter((path) => isPath(path))
  const reading = new Reading(yield { paths })
  for (const top of tops) yield* reading.list(top)
  const added = settings.filter(({ path, before }) => before === undefined && !isLayoutPath(path))
  yield* reading.listPositions(added.map(({ path }) => path))
  const layouts = layoutsIn(withSide(reading.values, [...earlier, ...edits], 'after'))
  for (const { path } of reading.coversAll(layouts) ? [] : added)
    yield* reading.listBeside(path, layouts)
  return { values: withSide(reading.values, earlier, 'after'), isPartial: reading.isPartial }
}

/** With more changed sections, one list of the whole file is cheaper. */
const sectionsMax = 8

/** Returns the paths at and under which an edit of a layout can matter. */
function partsChangedBy({ path, before, after }: DocumentEdit): readonly string[] {
  const top = folderOfLayout(path)
  const was = parseLayout(before)
  const is = parseLayout(after)
  if (was === undefined || is === undefined || isPositionPath(path)) return [top]
  const places = layoutFields.flatMap((field) => changedPlaces(was, is, field))
  const sections = new Set(places.map((place) => pathOfName(top, namesOfPlace(place)[0] ?? '')))
  return places.includes('') || sections.size > sectionsMax ? [top] : [...sections]
}

class Reading {
  readonly values: Map<string, Json>
  isPartial = false
  readonly #listed = new Set<string>()
  readonly #samples = new Map<string, LayoutValues>()
  #left = comparedValuesMax

  constructor(values: LayoutValues) {
    this.values = new Map(values)
  }

  *list(folder: string): Asking<void> {
    if (this.#isListed(folder)) return
    this.#listed.add(folder)
    yield* this.#first(this.#left + 1, folder)
  }

  /** A position can outlast its setting, and then holds for a new one of that name. */
  *listPositions(paths: readonly string[]): Asking<void> {
    const over = [...new Set(paths.map(folderOfPath))].flatMap(layoutPathsOver)
    const folders = [...new Set(over)].map(folderOfPath).filter((one) => !this.#isListed(one))
    const start = commonStart(paths)
    const above = folders.filter((folder) => start.startsWith(`${folder}/`))
    const areMany = folders.length - above.length > sectionsMax
    if (areMany) {
      const found = yield { prefix: `${above[0] ?? ''}/`, limit: comparedValuesMax }
      for (const [path, value] of found) if (isPositionPath(path)) this.values.set(path, value)
    }
    for (const folder of areMany ? above : folders) {
      const positions = positionsPrefixOf(folder).slice(0, -1)
      if (isPath(positions)) yield* this.list(positions)
    }
  }

  /** A new path adds a name to the nearest folder that exists. If a layout orders that folder, its other names matter. */
  *listBeside(path: string, layouts: Layouts): Asking<void> {
    const wayTo = (target: string) => stepsTo(target, '', placeOf('', layouts), layouts)
    const steps = wayTo(path)
    const outermost = steps.findIndex(({ place }) => place.names.length > 0)
    if (outermost < 0 || this.#isListed(steps[outermost]?.folder ?? '')) return
    for (const { folder, place } of steps.slice(outermost).reverse()) {
      if (place.names.length > 0) yield* this.list(folder)
      const sample = this.#samples.get(folder) ?? (yield* this.#first(1, folder))
      const isInFolder = (other: string): boolean =>
        !isLayoutPath(other) && wayTo(other).some((step) => step.folder === folder)
      if ([...sample.keys()].some(isInFolder)) return
    }
  }

  /** Reports whether all that these layouts order has been listed, as when a whole file is new. */
  coversAll(layouts: Layouts): boolean {
    return [...layouts.keys()].every((path) => this.#isListed(folderOfLayout(path)))
  }

  #isListed(folder: string): boolean {
    return layoutPathsOver(folder).some((each) => this.#listed.has(folderOfPath(each)))
  }

  *#first(limit: number, folder: string): Asking<LayoutValues> {
    const found: LayoutValues = this.isPartial ? new Map() : yield { prefix: `${folder}/`, limit }
    for (const [path, value] of found) this.values.set(path, value)
    this.#samples.set(folder, found)
    this.#left -= found.size
    this.isPartial = this.#left < 0
    return found
  }
}
