/** Compares lists of globs for a description, with bounded work. */
import {
  globCovers,
  globsOverlap,
  parseGlob,
  type ParsedGlob,
} from '../../core/approval/forms/path.js'
import type { Glob } from '../../core/approval/types.js'

/** Pairs of segments, about 50 ms. Beyond it, only equal globs cover each other, which can only add weakenings. */
const workMax = 1_000_000

/** Use one for all comparisons of a change, because they share the limit. */
export class Globs {
  readonly #parsed = new Map<Glob, ParsedGlob>()
  #work = 0

  /** Returns the globs of `inner` that no glob of `outer` covers. */
  outside(inner: readonly Glob[], outer: readonly Glob[]): readonly Glob[] {
    return inner.filter((glob) => !this.covers(outer, glob))
  }

  covers(outer: readonly Glob[], inner: Glob): boolean {
    return outer.includes(inner) || this.#some(outer, inner, globCovers)
  }

  overlap(some: readonly Glob[], others: readonly Glob[]): boolean {
    return others.some((glob) => this.#some(some, glob, globsOverlap) || this.#work > workMax)
  }

  #some(globs: readonly Glob[], glob: Glob, holds: typeof globCovers): boolean {
    for (const each of globs) {
      if (this.#work > workMax) return false
      const one = this.#parse(each)
      const other = this.#parse(glob)
      this.#work += (one.length + 1) * (other.length + 1)
      if (holds(one, other)) return true
    }
    return false
  }

  #parse(glob: Glob): ParsedGlob {
    const parsed = this.#parsed.get(glob) ?? parseGlob(glob) ?? []
    this.#parsed.set(glob, parsed)
    return parsed
  }
}
