/**
 * Transactions over all tables. A command writes directly to the tables, while the journal remembers the previous rows.
 * `commit` turns the journal into state writes and updates the digest; `drop` restores the rows. So preview, the
 * leader's check and apply run the same code, and an exception in a command leaves no trace.
 */
import type { Hex32 } from '../../approval/types.js'
import { invariant } from '../../../base/invariant.js'
import { MultisetDigest } from './digest.js'
import type { RecordReader, StateWrite } from './record-reader.js'

interface AnyTable {
  readonly name: string
  keyOf(id: string): string
  restoreRow(id: string, before: unknown): void
  settle(): void
  unsavedRow(id: string): unknown
  finishRow(id: string, before: unknown, after: unknown, sink: RowSink): StateWrite | undefined
}

/** Takes the hashes of finished rows. */
export type RowSink = Pick<Journal, 'digest' | 'changed'>

export interface TouchedRow {
  readonly table: AnyTable
  readonly id: string
  readonly before: unknown
  readonly after: unknown
}

/** Called at commit for each changed record. A null hash means that it was deleted. */
type RecordListener = (table: string, key: string, hash: Hex32 | null) => void

export class Journal {
  private touched = new Map<AnyTable, Map<string, unknown>>()
  private open = false
  private listener: RecordListener = () => undefined
  private readonly recordReader: RecordReader
  /** Counts the writes of the open transaction. */
  writeCount = 0
  readonly digest = new MultisetDigest()

  constructor(recordReader: RecordReader) {
    this.recordReader = recordReader
  }

  listen(listener: RecordListener): void {
    this.listener = listener
  }

  get isOpen(): boolean {
    return this.open
  }

  begin(): void {
    this.recordReader.requireUndamaged()
    invariant(!this.open, 'A draft of the state is begun while another one is open.')
    this.open = true
  }

  /** Remembers the row that `id` had when the transaction began. */
  note(table: AnyTable, id: string, before: unknown): void {
    invariant(this.open, 'The state is written outside a draft.', { table: table.name, id })
    this.writeCount += 1
    let rows = this.touched.get(table)
    if (rows === undefined) {
      rows = new Map()
      this.touched.set(table, rows)
    }
    if (!rows.has(id)) rows.set(id, before)
  }

  /** Reports whether the transaction has written to a table whose name matches. */
  hasTouched(matches: (table: string) => boolean): boolean {
    for (const [table, rows] of this.touched) if (rows.size > 0 && matches(table.name)) return true
    return false
  }

  /** A table calls this during {@link commit} for each record that changed. */
  changed(table: AnyTable, key: string, hash: Hex32 | null): void {
    this.listener(table.name, key, hash)
  }

  /** Lists the records that the transaction has written, if they are at least `countMin`. */
  *touchedKeys(countMin: number): Generator<readonly [table: string, key: string]> {
    let count = 0
    for (const rows of this.touched.values()) count += rows.size
    if (count < countMin) return
    for (const [table, rows] of this.touched) {
      for (const id of rows.keys()) yield [table.name, table.keyOf(id)]
    }
  }

  /** Returns what the transaction has written so far. */
  rows(): readonly TouchedRow[] {
    const all: TouchedRow[] = []
    for (const [table, rows] of this.touched) {
      for (const [id, before] of rows) all.push({ table, id, before, after: table.unsavedRow(id) })
    }
    return all
  }

  commit(): readonly StateWrite[] {
    const writes: StateWrite[] = []
    for (const [table, rows] of this.touched) {
      for (const [id, before] of rows) {
        const write = table.finishRow(id, before, table.unsavedRow(id), this)
        if (write !== undefined) writes.push(write)
      }
      table.settle()
    }
    this.end()
    return writes
  }

  drop(): void {
    for (const [table, rows] of this.touched) {
      for (const [id, before] of rows) table.restoreRow(id, before)
      table.settle()
    }
    this.end()
  }

  private end(): void {
    // In V8 a cleared map links to its next content, so all replaced rows would live until a full collection.
    this.touched = new Map()
    this.writeCount = 0
    this.open = false
  }
}
