/** The values under a prefix. What the cluster sends only moves them forward: an older write is ignored. */
import { epochStartIndex, isLayoutPath } from '../approval/index.js'
import { canonicalText, type Json } from '../signing/index.js'
import { sealedIn } from '../client/held-sealed.js'
import { valueOf, type WatchEvent } from '../client/index.js'

type Snapshot = Pick<Extract<WatchEvent, { readonly kind: 'snapshot' }>, 'revision' | 'entries'>
type Write = Extract<WatchEvent, { readonly kind: 'batch' }>['written'][number]

export interface VersionedValue {
  readonly value: Json
  /** The revision that wrote the value. */
  readonly revision: number
}

export interface ConfigChange {
  readonly revision: number
  readonly paths: readonly string[]
}

/** New values by path. Null deletes the path. */
export type Edits = ReadonlyMap<string, VersionedValue | null>

/** Values that can only be read. */
export interface ValuesView extends Iterable<readonly [string, VersionedValue]> {
  readonly revision: number
  get(path: string): VersionedValue | undefined
}

export function isSame(a: VersionedValue | null | undefined, b: typeof a): boolean {
  if (!a || !b) return !a && !b
  if ((sealedIn(a.value) === null) !== (sealedIn(b.value) === null)) return false
  return a.value === b.value || canonicalText(a.value) === canonicalText(b.value)
}

/** True if there is no value. A layout is none. */
export function isUnset(values: Iterable<readonly [path: string, value: unknown]>): boolean {
  for (const [path] of values) if (!isLayoutPath(path)) return false
  return true
}

export class Values implements ValuesView {
  readonly #held: Map<string, VersionedValue>
  #revision: number

  constructor(revision = 0, held: Iterable<readonly [string, VersionedValue]> = []) {
    this.#held = new Map(held)
    this.#revision = revision
  }

  /** The values include every write up to this revision. */
  get revision(): number {
    return this.#revision
  }

  get(path: string): VersionedValue | undefined {
    return this.#held.get(path)
  }

  [Symbol.iterator](): MapIterator<[string, VersionedValue]> {
    return this.#held.entries()
  }

  /** Shows the values as they would be after the edits, without copying them. */
  with(revision: number, edits: Edits): ValuesView {
    const held = this.#held
    return {
      revision,
      get: (path) => (edits.has(path) ? (edits.get(path) ?? undefined) : held.get(path)),
      *[Symbol.iterator]() {
        for (const [path, before] of held) {
          const after = edits.get(path)
          if (after !== null) yield [path, after ?? before]
        }
        for (const [path, after] of edits)
          if (after !== null && !held.has(path)) yield [path, after]
      },
    }
  }

  /** Applies the edits whatever their age, and returns those that undo them. */
  edit(revision: number, edits: Edits): Edits {
    const undo = this.editsOf(edits.keys())
    for (const [path, held] of edits) {
      if (held === null) this.#held.delete(path)
      else this.#held.set(path, held)
    }
    this.#revision = revision
    return undo
  }

  /** Returns the edits that give other values the state that these paths have here. */
  editsOf(paths: Iterable<string>): Edits {
    return new Map(Array.from(paths, (path) => [path, this.#held.get(path) ?? null]))
  }

  take(revision: number, written: readonly Omit<Write, 'previousModRevision'>[]): ConfigChange {
    const paths = written
      .filter(({ path, modRevision }) => modRevision > (this.#held.get(path)?.revision ?? 0))
      .filter(({ path, modRevision, content }) => this.#put(path, modRevision, valueOf(content)))
      .map(({ path }) => path)
    this.#revision = Math.max(this.#revision, revision)
    return { revision: this.#revision, paths }
  }

  /**
   * Applies a full listing. A path missing from it counts as deleted, unless its value is newer than everything listed:
   * then the listing may be stale. After a restore of the cluster, any value may have been undone.
   */
  replace({ revision, entries }: Snapshot): ConfigChange {
    if (epochStartIndex(revision) > epochStartIndex(this.#revision)) {
      for (const [path, { value }] of this.#held) this.#held.set(path, { value, revision: 0 })
    }
    const listed = new Set(entries.map(({ path }) => path))
    const newest = entries.reduce((latest, { modRevision }) => Math.max(latest, modRevision), 0)
    const gone = [...this.#held].filter(
      ([path, held]) => !listed.has(path) && held.revision <= newest,
    )
    for (const [path] of gone) this.#held.delete(path)
    const { paths } = this.take(revision, entries)
    return { revision: this.#revision, paths: [...gone.map(([path]) => path), ...paths] }
  }

  /** Sets or deletes a value, and reports whether it changed. */
  #put(path: string, revision: number, value: Json | undefined): boolean {
    const before = this.#held.get(path)
    if (value === undefined) return this.#held.delete(path)
    this.#held.set(path, { value, revision })
    return !isSame(before, { value, revision })
  }
}
