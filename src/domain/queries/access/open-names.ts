/**
 * Which names in a layout a reader may learn. A name is open if an open value lies at it or below it, or has it inside, so the
 * open part of a layout gives every open value the same order and type as the whole. A name is hidden if only
 * restricted values do. Deleted values count, because old layouts name them.
 *
 * Two kinds of layout are served whole to those who may read their path, since a cut one has no receipt: one from below
 * feature level 15, and one from level 16 on whose named paths are all open.
 */
import {
  folderOfLayout,
  globCovers,
  predates,
  pathsNamedBy,
  isLayoutPath,
  isRestrictedBy,
  layoutValue,
  namesOfPlace,
  overlapsSome,
  parsedGlobs,
  parseGlob,
  parseLayout,
  segmentsOfName,
  isWithin,
  type Layout,
  type Path,
  type Restriction,
} from '../../../core/approval/index.js'
import { isObject } from '../../../base/unknown-json.js'
import { canonicalText, type Json } from '../../../core/signing/index.js'

export interface WrittenTree {
  /** Returns the index of the latest write. */
  revision(): number
  /** Yields the path itself and then those below it, each only if it ever had a value. */
  writtenFrom(path: Path): Iterable<Path>
  /** Returns the path's latest values, which readers may still have. A sealed one is undefined. */
  valuesAt(path: Path): readonly (Json | undefined)[]
  /** Yields the path's writes, newest first. */
  writesOf(path: Path): Iterable<{ readonly revision: number; read(): Json | undefined }>
  /** Returns the feature level just before this revision. */
  levelAt(revision: number): number
}

export const isOpenBelow = (restrictions: readonly Restriction[], prefix: string): boolean =>
  !overlapsSome(restrictions, `${prefix.replace(/\/$/, '')}/**`)

/**
 * `open` and `hidden` hold for all below a name too. Below a `mixed` name, each is decided by itself. `shared` is
 * a mixed name that also holds a restricted value, to which any name without a value of its own belongs.
 */
type NameVisibility = 'open' | 'hidden' | 'mixed' | 'shared'

/** The most values that are searched for an open one. The name of a larger folder is decided by its own path. */
const scannedMax = 1000

/** The most versions of a layout that are searched, under the rules of each feature level, for the one that is asked for. */
const versionsMax = 64

const latest = Number.MAX_SAFE_INTEGER

type Era = 'whole' | 'by values' | 'by paths'

function eraOf(level: number): Era {
  if (predates(level, 'effects')) return 'whole'
  if (predates(level, 'sameReaders')) return 'by values'
  return 'by paths'
}

/** Many watchers get the same layout at once. The results are kept for one revision, by path and restrictions. */
const openParts = new WeakMap<object, { revision: number; parts: Map<string, Json> }>()

export class OpenNames {
  readonly #restrictions: readonly Restriction[]
  readonly #tree: WrittenTree
  readonly #layoutPath: Path
  /** Without the final slash. */
  readonly #folder: string
  readonly #verdicts = new Map<Path, NameVisibility>()
  /** The open values that have no other value below them, each as text once it is needed. */
  readonly #openValues = new Map<Path, string | undefined>()

  constructor(restrictions: readonly Restriction[], tree: WrittenTree, layoutPath: Path) {
    this.#restrictions = restrictions
    this.#tree = tree
    this.#layoutPath = layoutPath
    this.#folder = folderOfLayout(layoutPath)
  }

  /** A layout at a restricted path is served only while it names an open one. */
  isServed(): boolean {
    if (isOpenBelow(this.#restrictions, this.#folder)) return true
    const [last] = this.#tree.writesOf(this.#layoutPath)
    if (this.#isPathOpen(this.#layoutPath)) {
      return eraOf(this.#tree.levelAt(last?.revision ?? latest)) !== 'by values' || this.#isOpen([])
    }
    if (!this.#isOpen([])) return false
    return last === undefined || pathsNamedBy(this.#layoutPath, last.read()).some(this.#isPathOpen)
  }

  readonly #isPathOpen = (path: Path): boolean => !isRestrictedBy(this.#restrictions, path)

  #isServedWhole(value: Json | undefined): boolean {
    if (!this.#isPathOpen(this.#layoutPath)) return false
    const eras = this.#erasOf(value)
    if (eras.has('whole')) return true
    return eras.has('by paths') && pathsNamedBy(this.#layoutPath, value).every(this.#isPathOpen)
  }

  /** A layout is found by its value, because rollbacks and receipts repeat earlier ones. A proposed one counts as new. */
  #erasOf(value: Json | undefined): ReadonlySet<Era> {
    const now = eraOf(this.#tree.levelAt(latest))
    if (now === eraOf(this.#tree.levelAt(1))) return new Set([now])
    const text = canonicalText(value ?? null)
    const searched = { whole: 0, 'by values': 0, 'by paths': 0 }
    const eras = new Set<Era>()
    for (const write of this.#tree.writesOf(this.#layoutPath)) {
      const era = eraOf(this.#tree.levelAt(write.revision))
      if (eras.has(era) || ++searched[era] > versionsMax) continue
      if (canonicalText(write.read() ?? null) === text) eras.add(era)
    }
    if (eras.size > 0) return eras
    return new Set([searched['by values'] > versionsMax ? 'by values' : now])
  }

  /** Returns `value` itself if it hides nothing. Readers ignore what is no layout, so that can become null. */
  openPartOf(value: Json | undefined): Json | undefined {
    if (isOpenBelow(this.#restrictions, this.#folder)) return value
    if (!isObject(value)) return this.#isServedWhole(value) ? value : null
    const revision = this.#tree.revision()
    const known = openParts.get(value)
    const parts = known?.revision === revision ? known.parts : new Map<string, Json>()
    openParts.set(value, { revision, parts })
    const key = JSON.stringify([
      this.#layoutPath,
      this.#restrictions.map(({ paths, except }) => [paths, except]),
    ])
    if (!parts.has(key)) {
      const layout = parseLayout(value)
      const cut = layout === undefined ? null : this.#cut(layout)
      parts.set(key, cut === undefined || this.#isServedWhole(value) ? value : cut)
    }
    return parts.get(key)
  }

  /** Returns undefined if every name is open. */
  #cut(layout: Layout): Json | undefined {
    let hidden = 0
    const isOpen = (place: string, ...further: readonly string[]): boolean => {
      const isKept = this.#isOpen([...namesOfPlace(place), ...further])
      if (!isKept) hidden += 1
      return isKept
    }
    const marks = (places: ReadonlySet<string>): ReadonlySet<string> =>
      new Set([...places].filter((place) => isOpen(place)))
    const orders = [...layout.order]
      .filter(([place]) => isOpen(place))
      .map(([place, names]) => [place, names.filter((name) => isOpen(place, name))] as const)
    const open = layoutValue({
      order: new Map(orders),
      bare: marks(layout.bare),
      float: marks(layout.float),
      bareNames: marks(layout.bareNames),
      quotes: new Map([...layout.quotes].filter(([place]) => isOpen(place))),
    })
    return hidden === 0 ? undefined : open
  }

  #isOpen(names: readonly string[]): boolean {
    let path = this.#folder
    let verdict = this.#verdictAt(path, 'mixed')
    let around: Path | undefined
    for (const name of names) {
      for (const segment of segmentsOfName(name)) {
        if (verdict === 'open' || verdict === 'hidden') return verdict === 'open'
        if (this.#openValues.has(path)) around = path
        path = `${path}/${segment}`
        verdict = this.#verdictAt(path, verdict)
        if (verdict === 'hidden' && around !== undefined) return this.#isPartOf(around, name)
      }
    }
    return verdict !== 'hidden'
  }

  /** A place in a list, or the text to which a mark is bound, is no name. */
  #isPartOf(path: Path, name: string): boolean {
    if (/^=|^\P{L}*$/u.test(name)) return true
    const text = this.#openValues.get(path) ?? JSON.stringify(this.#tree.valuesAt(path))
    this.#openValues.set(path, text)
    return text.includes(`${JSON.stringify(name)}:`)
  }

  #verdictAt(path: Path, above: NameVisibility): NameVisibility {
    const verdict = this.#verdicts.get(path) ?? this.#decide(path, above)
    this.#verdicts.set(path, verdict)
    return verdict
  }

  #decide(path: Path, above: NameVisibility): NameVisibility {
    const restrictions = this.#restrictions
    if (above === 'mixed' && isOpenBelow(restrictions, path)) return 'open'
    if (this.#isAllRestricted(path)) return 'hidden'
    const isRestricted = isRestrictedBy(restrictions, path)
    let isValue = false
    let hiddenBelow = 0
    for (const written of this.#tree.writtenFrom(path)) {
      if (written === path) isValue = true
      else if (isLayoutPath(written)) continue
      else if (!isRestrictedBy(restrictions, written)) {
        return above === 'shared' || (isValue && isRestricted) ? 'shared' : 'mixed'
      } else if (++hiddenBelow > scannedMax) return isRestricted ? 'hidden' : above
    }
    if (isValue && !isRestricted) {
      if (hiddenBelow === 0) this.#openValues.set(path, undefined)
      return 'mixed'
    }
    return isRestricted || hiddenBelow > 0 || above === 'shared' ? 'hidden' : 'mixed'
  }

  #isAllRestricted(path: Path): boolean {
    const below = parseGlob(`${path}/**`)
    return this.#restrictions.some(
      ({ paths, except = [] }) =>
        !except.some((prefix) => isWithin([prefix], path) || prefix.startsWith(`${path}/`)) &&
        parsedGlobs(paths).some((glob) => below !== null && globCovers(glob, below)),
    )
  }
}
