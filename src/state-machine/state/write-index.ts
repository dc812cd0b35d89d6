/** Paths in order, the writes of each path, and activations in log order: as the catalogue has their rows. */
import type { Path, Revision } from '../../approval/index.js'
import type { Activation } from '../events.js'
import { writeOfRowId, writeRowId, type EntryRow, type WriteRow } from './records.js'
import type { Table } from './table.js'

export class WriteIndex {
  private readonly entries: Table<EntryRow>
  private readonly writes: Table<WriteRow>
  private readonly activations: Table<Activation>

  constructor(entries: Table<EntryRow>, writes: Table<WriteRow>, activations: Table<Activation>) {
    this.entries = entries
    this.writes = writes
    this.activations = activations
  }

  /** Paths that exist and begin so, in code-unit order, from one on. */
  paths(start: string, from?: string): Iterable<Path> {
    return this.entries.idsFrom(start, from)
  }

  /** The same backwards, from before one on. */
  pathsBefore(start: string, before: string): Iterable<Path> {
    return this.entries.idsBelow(start, before)
  }

  /** Whether any path below this one was ever written. */
  isWrittenBelow(path: Path): boolean {
    return this.writes.firstIds(`${path}/`, 1).length > 0
  }

  /** Revisions at which a path was written, deletions too, oldest first. All of them: for paths that are rarely written. */
  revisions(path: Path): readonly Revision[] {
    return this.writes.firstIds(`${path}@`).map(revisionIn)
  }

  /** The same, newest first. */
  *revisionsBefore(path: Path, before = Number.MAX_SAFE_INTEGER): Generator<Revision> {
    const below = writeRowId(path, Math.min(before, Number.MAX_SAFE_INTEGER))
    for (const id of this.writes.idsBelow(`${path}@`, below)) yield revisionIn(id)
  }

  /** Undefined: it was never written. */
  lastRevision(path: Path): Revision | undefined {
    const [id] = this.writes.lastIds(`${path}@`, 1)
    return id === undefined ? undefined : revisionIn(id)
  }

  /** Of the next write of the path; undefined: this one was the last. */
  revisionAfter(path: Path, revision: Revision): Revision | undefined {
    const [id] = this.writes.idsFrom(`${path}@`, writeRowId(path, revision + 1))
    return id === undefined ? undefined : revisionIn(id)
  }

  /** Ids of the latest activation rows, in log order. */
  latestActivations(count: number): readonly string[] {
    return this.activations.lastIds('', count).reverse()
  }

  /** Ids of activation rows in log order, from one on. */
  activationsFrom(id: string): Iterable<string> {
    return this.activations.idsFrom('', id)
  }
}

const revisionIn = (id: string): Revision => writeOfRowId(id).modRevision
