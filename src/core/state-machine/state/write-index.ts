/** Ordered lookups in the record index: paths, the writes of each path, and activations. */
import type { Path, Revision } from '../../approval/types.js'
import { caches } from '../../../base/caches.js'
import type { Activation } from '../events.js'
import { writeOfRowId, writeRowId, type EntryRow, type WriteRow } from './records.js'
import type { Table } from './table.js'

const latestKeptMax = 16_384

export class WriteIndex {
  private readonly entries: Table<EntryRow>
  private readonly writes: Table<WriteRow>
  private readonly activations: Table<Activation>
  /** The last two revisions of paths, newest first. A rollback asks for them many times. */
  private readonly latest = caches.bounded<Path, readonly Revision[]>(latestKeptMax)

  constructor(entries: Table<EntryRow>, writes: Table<WriteRow>, activations: Table<Activation>) {
    this.entries = entries
    this.writes = writes
    this.activations = activations
    writes.onListed = (id) => this.latest.delete(id.slice(0, id.lastIndexOf('@')))
  }

  /** Returns the existing paths that begin with `start`, in code-unit order, starting at `from`. */
  paths(start: string, from?: string): Iterable<Path> {
    return this.entries.idsFrom(start, from)
  }

  /** Like {@link paths}, backwards from just under `before`. */
  pathsBefore(start: string, before: string): Iterable<Path> {
    return this.entries.idsBelow(start, before)
  }

  /** Reports whether any path under this one was ever written. */
  isWrittenBelow(path: Path): boolean {
    return this.writes.firstIds(`${path}/`, 1).length > 0
  }

  /**
   * Yields each path under this one that was ever written, starting behind `after`. The state may change between two
   * of them.
   */
  *writtenBelow(path: Path, after = path): Generator<Path> {
    for (let from = after === path ? `${path}/` : `${after}A`; ;) {
      const [id] = this.writes.idsFrom(`${path}/`, from)
      if (id === undefined) return
      const { path: written } = writeOfRowId(id)
      yield written
      // `A` is the character after `@`, so this skips the path's other writes.
      from = `${written}A`
    }
  }

  /** Returns the next folder at the top, such as `/prod`, under which a path was ever written. Start with ''. */
  topFolderAfter(top: string): string | undefined {
    // `0` is the character after `/`, so this skips all that is in the folder.
    for (const id of this.writes.idsFrom('/', top === '' ? '/' : `${top}0`)) {
      const end = id.indexOf('/', 1)
      if (end > 0) return id.slice(0, end)
    }
    return undefined
  }

  /**
   * Returns all revisions at which the path was written or deleted, oldest first. Use it only for rarely written paths.
   */
  revisions(path: Path): readonly Revision[] {
    return this.writes.firstIds(`${path}@`).map(revisionIn)
  }

  /** Yields the path's revisions earlier than `before`, newest first. */
  *revisionsBefore(path: Path, before = Number.MAX_SAFE_INTEGER): Generator<Revision> {
    const below = writeRowId(path, Math.min(before, Number.MAX_SAFE_INTEGER))
    for (const id of this.writes.idsBelow(`${path}@`, below)) yield revisionIn(id)
  }

  /** Returns undefined if the path was never written. */
  lastRevision(path: Path): Revision | undefined {
    return this.lastTwo(path)[0]
  }

  /** Returns the first of {@link revisionsBefore}. */
  revisionBefore(path: Path, before: Revision): Revision | undefined {
    const [last, previous] = this.lastTwo(path)
    if (last === undefined || last < before) return last
    if (previous === undefined || previous < before) return previous
    const [earlier] = this.revisionsBefore(path, before)
    return earlier
  }

  private lastTwo(path: Path): readonly Revision[] {
    return this.latest.of(path, () => this.writes.lastIds(`${path}@`, 2).map(revisionIn))
  }

  /** Returns the revision of the path's next write, or undefined if there is none. */
  revisionAfter(path: Path, revision: Revision): Revision | undefined {
    if (this.latest.get(path)?.[0] === revision) return undefined
    const [id] = this.writes.idsFrom(`${path}@`, writeRowId(path, revision + 1))
    return id === undefined ? undefined : revisionIn(id)
  }

  /** Returns the ids of the latest activation rows, in log order. */
  latestActivations(count: number): readonly string[] {
    return this.activations.lastIds('', count).reverse()
  }

  /** Returns the ids of activation rows in log order, starting at `id`. */
  activationsFrom(id: string): Iterable<string> {
    return this.activations.idsFrom('', id)
  }
}

const revisionIn = (id: string): Revision => writeOfRowId(id).modRevision
