/**
 * Remembers which ranges of paths have passed a check, and how much work that took. A schema is checked against all
 * values under it when it is proposed, shown and activated. With this cache, only the ranges written in between are
 * read again. It is never stored.
 */
import type { Work } from '../../approval/schemas/work.js'
import type { Path } from '../../approval/types.js'
import { caches } from '../../../base/caches.js'
import type { Refusal } from '../../../base/errors.js'
import { spend, unpaced } from '../../../base/pacing.js'
import type { EntryRow } from './records.js'
import type { Table } from './table.js'

/** A range ends where the next one begins. */
interface Range {
  readonly from: Path
  /** The work that the check took. Undefined if the range is unchecked, failed, or was written since. */
  steps: number | undefined
}

interface Ranges {
  /** The prefix of all their paths. */
  readonly start: string
  readonly all: Range[]
}

/** A range is checked without a pause, so it is limited in paths and in bytes. */
const rangePathsMax = 32
const rangeBytesMax = 256 * 1024
/** The cost of a path and of a step of the check, in the same unit as the bytes of a large value. */
const pathBytes = 4096
const stepBytes = 16
/** Twice the number of globs that the schemas of a cluster may have. */
const checksMax = 2000
/** The limit for all checks together. A schema that uses all its allowed work has 3,000 ranges. */
const rangesMax = 50_000

export class PassedRanges {
  readonly #entries: Table<EntryRow>
  /** Ordered from least to most recently used. */
  readonly #byCheck = new Map<string, Ranges>()
  #count = 0

  constructor(entries: Table<EntryRow>) {
    this.#entries = entries
    entries.listen((path) => {
      for (const { start, all } of this.#byCheck.values()) {
        if (path.startsWith(start)) findRange(all, path).steps = undefined
      }
    })
  }

  /**
   * Returns the first fault among the paths that begin with `start`. The result and the use of `work` are the same as
   * if `check` were called for each path in order. `name` must identify all that `check` depends on besides the path
   * and its value.
   */
  firstFault(
    { name, start }: { readonly name: string; readonly start: string },
    work: Work,
    check: (path: Path, row: EntryRow | undefined) => Refusal | null,
  ): Refusal | null {
    const key = `${name} ${start}`
    const all = this.#rangesOf(key, start)
    for (const [at, range] of all.entries()) {
      if (caches.isOn && range.steps !== undefined && range.steps <= work.left) {
        work.left -= range.steps
        continue
      }
      const before = work.left
      const end = all[at + 1]?.from
      const { fault, rest, bytes } = unpaced(() => this.#checkFrom(start, range.from, end, check))
      if (fault !== null) return fault
      range.steps = before - work.left
      if (rest !== undefined) {
        all.splice(at + 1, 0, { from: rest, steps: undefined })
        this.#count += 1
      }
      spend(`${key} ${range.from}`, bytes + range.steps * stepBytes)
    }
    return null
  }

  /** `rest` is the first path before `end` that did not fit into the range. */
  #checkFrom(
    start: string,
    from: Path,
    end: Path | undefined,
    check: (path: Path, row: EntryRow | undefined) => Refusal | null,
  ): { readonly fault: Refusal | null; readonly rest?: Path; readonly bytes: number } {
    let paths = 0
    let bytes = 0
    for (const path of this.#entries.idsFrom(start, from)) {
      if (end !== undefined && path >= end) break
      if (paths === rangePathsMax || bytes >= rangeBytesMax)
        return { fault: null, rest: path, bytes }
      const row = this.#entries.get(path)
      const fault = check(path, row)
      if (fault !== null) return { fault, bytes }
      paths += 1
      bytes += pathBytes + (row?.content.kind === 'detached' ? row.content.size : 0)
    }
    return { fault: null, bytes }
  }

  #rangesOf(key: string, start: string): Range[] {
    const known = this.#byCheck.get(key)
    const ranges = known ?? { start, all: [{ from: start, steps: undefined }] }
    if (known === undefined) this.#count += 1
    this.#byCheck.delete(key)
    for (const [oldest, { all }] of this.#byCheck) {
      if (this.#byCheck.size < checksMax && this.#count < rangesMax) break
      this.#byCheck.delete(oldest)
      this.#count -= all.length
    }
    this.#byCheck.set(key, ranges)
    return ranges.all
  }
}

/** Returns the range that contains the path. The first range begins before every path. */
function findRange(all: readonly Range[], path: Path): Range {
  let low = 0
  let high = all.length - 1
  while (low < high) {
    const middle = (low + high + 1) >>> 1
    if ((all[middle] as Range).from <= path) low = middle
    else high = middle - 1
  }
  return all[low] as Range
}
