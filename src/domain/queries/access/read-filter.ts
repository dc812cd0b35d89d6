/**
 * The one filter for restricted values and all that is derived from them (docs/operating/read-access.md). Nodes, edges, notices
 * and risk reports ask it. It answers for the moment at which it was made.
 */
import {
  isLayoutPath,
  isRestrictedBy,
  overlapsSome,
  type Path,
  type Restriction,
} from '../../../core/approval/index.js'
import type { Refusal } from '../../../base/errors.js'
import type { Json } from '../../../core/signing/index.js'
import type { WrittenPath } from '../../../core/state-machine/events.js'
import { isOpenBelow, OpenNames, type WrittenTree } from './open-names.js'

/** What signed bytes show. They cannot be cut, so a reader gets all of it or nothing. */
export interface Shown {
  readonly paths: readonly Path[]
  /** A layout names other paths, so its value counts too. It is undefined if it is sealed. */
  readonly layouts: readonly (readonly [path: Path, value: Json | undefined])[]
}

export interface FilteredState extends WrittenTree {
  /** An unknown change shows nothing. */
  shownBy(changeId: string): Shown
}

/** Stands for a title or a path. */
export const restrictedText = '(restricted)'

/** Also matches globs, so that a part of one is not taken for a path. A final period ends the sentence. */
const pathInText = /(?<![\w.~*/-])(?:\/[\w.~*-]*[\w~*-])+/g

export class ReadFilter {
  /** True if this reader may read every path. */
  readonly seesAll: boolean
  readonly #restrictions: readonly Restriction[]
  readonly #state: FilteredState

  /** `restrictions` are those that do not name the reader. */
  constructor(restrictions: readonly Restriction[], state: FilteredState) {
    this.seesAll = restrictions.length === 0
    this.#restrictions = restrictions
    this.#state = state
  }

  /** The reader of a value needs the layout above it, or the value would come in another order or type. */
  readonly sees = (path: Path): boolean =>
    isLayoutPath(path)
      ? new OpenNames(this.#restrictions, this.#state, path).isServed()
      : !isRestrictedBy(this.#restrictions, path)

  /** Reports whether this reader may read the path or prefix, and every path that could exist below it. */
  readonly seesAllBelow = (prefix: string): boolean => isOpenBelow(this.#restrictions, prefix)

  /** Reports whether this reader may read all that a watch of this path or prefix delivers. */
  readonly seesAllOf = (watched: string): boolean =>
    watched.endsWith('/') ? this.seesAllBelow(watched) : this.sees(watched)

  /** A prefix counts as its folder, because `/prod/**` also restricts `/prod`. */
  readonly mayWatch = (prefix: string): boolean =>
    prefix === '/' || this.sees(prefix.replace(/\/$/, ''))

  readonly seesChange = (changeId: string): boolean =>
    this.seesAll || this.seesWhole(this.#state.shownBy(changeId))

  seesPartOf(changeId: string): boolean {
    return this.#state.shownBy(changeId).paths.some(this.sees)
  }

  /** Reports whether a value that the glob matches may be hidden from this reader. */
  hidesSomeOf(glob: string): boolean {
    return overlapsSome(this.#restrictions, glob)
  }

  seesWhole({ paths, layouts }: Shown): boolean {
    return (
      paths.every(this.sees) && layouts.every(([path, value]) => this.value(path, value) === value)
    )
  }

  /** Cuts a layout down to its open names. Returns the same object if nothing in it is hidden. */
  value(path: Path, value: Json | undefined): Json | undefined {
    if (this.seesAll || !isLayoutPath(path)) return value
    return new OpenNames(this.#restrictions, this.#state, path).openPartOf(value)
  }

  /** Like `value`, for an entry or a write at a path that this reader sees. */
  readonly entry = <Entry extends Pick<WrittenPath, 'path' | 'content'>>(entry: Entry): Entry => {
    const { path, content } = entry
    if (content.kind === 'deleted') return entry
    const whole = 'value' in content ? content.value : undefined
    const value = this.value(path, whole)
    return value === whole ? entry : { ...entry, content: { kind: 'value', value } }
  }

  /** A title may say what its change writes, so it is as restricted as the change. */
  readonly titled = <Row extends { readonly changeId: string; readonly title: string }>(
    row: Row,
  ): Row => (this.seesChange(row.changeId) ? row : { ...row, title: restrictedText })

  /** `known` are paths that the reader has named. */
  isHiddenNamedIn(text: string, known: readonly Path[] = []): boolean {
    if (this.seesAll) return false
    const paths = text.match(pathInText) ?? []
    return paths.some((path) => !path.includes('*') && !known.includes(path) && !this.sees(path))
  }

  /** A sentence that names a hidden path may also describe its value, so all of it is replaced. */
  reason(text: string): string {
    return this.isHiddenNamedIn(text) ? hiddenReason : text
  }

  refusal(refusal: Refusal, known: readonly Path[] = []): Refusal {
    const { code, message, details = {} } = refusal
    if (!this.isHiddenNamedIn(`${message} ${JSON.stringify(details)}`, known)) return refusal
    const next = 'Ask a reader of the restricted paths. See: countersign list /sys/readers/'
    return { code, message: hiddenReason, details: { next } }
  }
}

const hiddenReason = 'The reason is at a path that you may not read.'
