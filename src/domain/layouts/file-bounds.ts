/** Says which settings make one file: those under the same nearest layout, or many that have none. */
import { folderOfLayout, isLayoutPath, layoutPathOf } from '../../core/approval/layout-path.js'
import {
  folderOfPath,
  layoutPathsOver,
  placeOf,
  stepsTo,
} from '../../core/approval/layouts/place.js'
import type { DocumentEdit } from '../governance/index.js'
import { layoutsIn, withSide, type LayoutValues } from './delivery.js'
import { isPartOfFile } from './syntax.js'

/** A sorted file has no layout. Fewer settings than this are as easy to read one by one. */
const settingsWithoutLayoutMin = 5

const prefixOf = (path: string): string => `${folderOfPath(path)}/`

export class FileBounds {
  readonly #sides: Readonly<Record<'before' | 'after', LayoutValues>>
  readonly #layouts: ReadonlySet<string>
  readonly #withoutLayout: ReadonlySet<string>
  readonly #commonPrefix: string | undefined

  constructor(edits: readonly DocumentEdit[], others: LayoutValues) {
    const before = withSide(others, edits, 'before')
    const after = withSide(others, edits, 'after')
    this.#sides = { before, after }
    const all = [...layoutsIn(before), ...layoutsIn(after)].map(([path, layout]) => ({
      path: layoutPathOf(`${folderOfLayout(path)}/`),
      isPart: isPartOfFile(path, layout),
    }))
    const laidOut = new Set(all.map(({ path }) => path))
    const isOutermost = (path: string): boolean =>
      layoutPathsOver(folderOfPath(path)).every((over) => over === path || !laidOut.has(over))
    this.#layouts = new Set(
      all.flatMap(({ path, isPart }) => (!isPart || isOutermost(path) ? path : [])),
    )
    const paths = edits
      .map(({ path }) => path)
      .filter((path) => this.laidOutOver(path).length === 0)
    this.#withoutLayout = new Set(paths.length < settingsWithoutLayoutMin ? [] : paths)
    // Edits across a whole environment are no file, but a first import may lie right under one.
    const depthMin = edits.every((edit) => edit.before === undefined) ? 1 : 2
    this.#commonPrefix = layoutPathsOver(paths[0] ?? '')
      .slice(0, -depthMin)
      .map(prefixOf)
      .find((prefix) => paths.every((path) => path.startsWith(prefix)))
  }

  /** Returns the prefix of the file that holds a path or folder. */
  fileOf(path: string): string | undefined {
    return this.#withoutLayout.has(path) ? this.#commonPrefix : this.laidOutOver(path)[0]
  }

  /** Returns the prefixes at and above a path that have a layout, the nearest first. */
  laidOutOver(path: string): readonly string[] {
    return layoutPathsOver(isLayoutPath(path) ? folderOfLayout(path) : path)
      .filter((layout) => this.#layouts.has(layout))
      .map(prefixOf)
  }

  /** Returns the files that lie directly in this one and have a setting. */
  filesIn(prefix: string, side: 'before' | 'after'): ReadonlySet<string> {
    const inner = new Set<string>()
    for (const path of this.#sides[side].keys()) {
      if (!path.startsWith(prefix) || isLayoutPath(path)) continue
      const over = this.laidOutOver(path)
      const file = over[over.indexOf(prefix) - 1]
      if (file !== undefined) inner.add(file)
    }
    return inner
  }

  /** Reports whether a name such as `a/b` takes a setting out of the file at `a`. Readers then disagree about its file. */
  overlap(): boolean {
    if (this.#layouts.size < 2) return false
    return Object.values(this.#sides).some((values) => {
      const layouts = layoutsIn(values)
      return [...values.keys()].some((path) => {
        const steps = stepsTo(path, '', placeOf('', layouts), layouts)
        const passed = new Set(['/', ...steps.map((step) => `${step.path}/`)])
        return this.laidOutOver(path).some((prefix) => !passed.has(prefix))
      })
    })
  }
}
