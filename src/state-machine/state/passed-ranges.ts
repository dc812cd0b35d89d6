/**
 * Which ranges of paths have passed a check, and how much work that took. A schema is checked against all values under
 * it when it is proposed, whenever it is shown and when it takes effect. With this, only the ranges that were written
 * in between are read again. Derived; never stored.
 */
import type { Path, Work } from '../../approval/index.js'
import type { Refusal } from '../../base/errors.js'
import { spend, unpaced } from '../../base/pacing.js'
import type { EntryRow } from './records.js'
import type { Table } from './table.js'

/** It ends where the next one begins. */
interface Range {
  readonly from: Path
  /** Steps of work. Undefined: not checked yet, failed, or written since. */
  steps: number | undefined
}

interface Ranges {
  /** What all their paths begin with. */
  readonly start: string
  readonly all: Range[]
}

/** A range is checked in one go, so it ends at so many paths, or characters of large values. */
const rangePathsMax = 32
const rangeBytesMax = 256 * 1024
/** What a path and a step of the check count as, beside the bytes of a large value. */
const pathBytes = 4096
const stepBytes = 16
/** Twice the globs that the schemas of a cluster may have. */
const checksMax = 2000
/** Ranges kept for all checks together; a schema that uses up its work has 3,000. */
const rangesMax = 50_000

export class PassedRanges {
  readonly #entries: Table<EntryRow>
  /** The least recently used first. */
  readonly #byCheck = new Map<string, Ranges>()
  #count = 0

  constructor(entries: Table<EntryRow>) {
    this.#entries = entries
    entries.listen((path) => {
      for (const { start, all } of this.#byCheck.values()) {
        if (path.startsWith(start)) rangeOf(all, path).steps = undefined
      }
    })
  }

  /**
   * The first fault among the paths that begin with `start`, and the same use of `work`, as if `check` were called for
   * each in order. `name` stands for all that `check` depends on beside the path and its value.
   */
  firstFault(
    { name, start }: { readonly name: string; readonly start: string },
    work: Work,
    check: (path: Path, row: EntryRow | undefined) => Refusal | null,
  ): Refusal | null {
    const key = `${name} ${start}`
    const all = this.#rangesOf(key, start)
    for (const [at, range] of all.entries()) {
      if (range.steps !== undefined && range.steps <= work.left) {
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

  /** `rest`: the first path before `end` that there was no room for. */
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

/** The first range begins before every path. */
function rangeOf(all: readonly Range[], path: Path): Range {
  let low = 0
  let high = all.length - 1
  while (low < high) {
    const middle = (low + high + 1) >>> 1
    if ((all[middle] as Range).from <= path) low = middle
    else high = middle - 1
  }
  return all[low] as Range
}
