/** The values of a replica at one revision. */
import { isAtOrBelow, isLayoutPath } from '../../../core/approval/index.js'
import { prefixesIn, type PathRange } from '../../../base/prefixes.js'
import { sealedIn } from '../../api/secrets/sealed-mark.js'
import { canonicalText, type Json } from '../../../core/signing/index.js'

export interface VersionedValue {
  readonly value: Json
  /** The revision that wrote the value. */
  readonly revision: number
}

/** New values by path. Null deletes the path. */
export type Edits = ReadonlyMap<string, VersionedValue | null>

/** Compares the content, whichever revisions wrote it. */
export function isSame(a: VersionedValue | null | undefined, b: typeof a): boolean {
  if (!a || !b) return !a && !b
  if (a.value === b.value) return true
  if ((sealedIn(a.value) === null) !== (sealedIn(b.value) === null)) return false
  return canonicalText(a.value) === canonicalText(b.value)
}

/** True if there is no value. A layout is none. */
export function isUnset(values: Iterable<readonly [path: string, value: unknown]>): boolean {
  for (const [path] of values) if (!isLayoutPath(path)) return false
  return true
}

export const isReadBy = (range: PathRange, path: string): boolean =>
  prefixesIn(range).some((prefix) => isAtOrBelow(path, prefix))

/** Returns the paths that have the same name under the other prefixes. */
export function twinsOf({ within = [] }: PathRange, path: string): readonly string[] {
  const own = within.find((prefix) => path.startsWith(prefix))
  if (own === undefined || isLayoutPath(path)) return []
  return within.filter((one) => one !== own).map((prefix) => prefix + path.slice(own.length))
}

/** An immutable map from paths to values. */
export class Values {
  /** The latest delivery that they include. */
  readonly revision: number
  readonly #stored: Map<string, VersionedValue>

  constructor(revision = 0, stored: Iterable<readonly [string, VersionedValue]> = []) {
    this.revision = revision
    this.#stored = new Map(stored)
  }

  get(path: string): VersionedValue | undefined {
    return this.#stored.get(path)
  }

  [Symbol.iterator](): MapIterator<[string, VersionedValue]> {
    return this.#stored.entries()
  }

  plain(): readonly (readonly [path: string, value: Json])[] {
    return Array.from(this.#stored, ([path, { value }]) => [path, value])
  }

  with(edits: Edits, revision = this.revision): Values {
    const edited = new Values(revision, this.#stored)
    for (const [path, stored] of edits) {
      if (stored === null) edited.#stored.delete(path)
      else edited.#stored.set(path, stored)
    }
    return edited
  }

  /** Returns the edits that give these values the content of the others. */
  editsTo(other: Values): Edits {
    const edits = new Map<string, VersionedValue | null>()
    if (other === this) return edits
    for (const [path, stored] of other) if (!isSame(stored, this.get(path))) edits.set(path, stored)
    for (const [path] of this) if (other.get(path) === undefined) edits.set(path, null)
    return edits
  }

  equals(other: Values | undefined): boolean {
    return other !== undefined && this.editsTo(other).size === 0
  }
}
