/**
 * A typed table of the state. The record index lists its rows. A row that is not in memory is read from the state store
 * on demand, and checked against the record index and the state map.
 *
 * Rows are immutable: an update stores a new row. A row that is read again may be another object. Nothing may depend on
 * the order of a scan.
 */
import type { Hex32 } from '../../approval/types.js'
import { recordHashHex } from '../../audit/state-map-proof.js'
import { CountersignError } from '../../../base/errors.js'
import { keptResult, spend } from '../../../base/pacing.js'
import { encodeCanonical } from '../../signing/canonical-json.js'
import type { Json } from '../../signing/json.js'
import { StoreCache } from './cache.js'
import type { RecordIndex, IndexItem } from './record-index.js'
import { toBigInt } from './digest.js'
import { byId, type KeyLayout } from './key-layout.js'
import type { Journal, RowSink } from './journal.js'
import type { RowCodec } from './records.js'
import { checksumDigits, type RecordReader, type StateWrite } from './record-reader.js'

export type { StateWrite }

/** Updates a derived index. It is called for each write, and also when a transaction is dropped. */
type RowListener<Row> = (id: string, before: Row | undefined, after: Row | undefined) => void

/** The parts that all tables of a state share. */
export interface TableParts {
  readonly journal: Journal
  readonly recordIndex: RecordIndex
  readonly recordReader: RecordReader
  /** Checks a record that was read and matches the record index. Throws STORE_DAMAGED. */
  readonly confirm: (key: string, hash: Hex32) => void
}

export interface TableOptions<Row> {
  readonly codec?: RowCodec<Row>
  /** A faster encoder for the canonical JSON of a row. */
  readonly encode?: (row: Row) => Uint8Array
  /** Matching rows stay in memory once they are read or written. */
  readonly isResident?: (row: Row) => boolean
  readonly layout?: KeyLayout<Row>
  /** Measured in stored bytes. Decoded rows take about three times as much. */
  readonly cacheBytes?: number
  /**
   * Set if rows are deleted by the thousand. The record index then has their full hashes, so a deletion needs no read.
   */
  readonly isDeletedUnread?: boolean
  /** Keeps written rows cached. Set it if they are soon read again and hold no part of a message. */
  readonly isReadSoon?: boolean
  /** Set if rows are written by the thousand, and only this table scans their keys in the record index. */
  readonly isListedLate?: boolean
}

interface CachedRow<Row> {
  /** Undefined until the row is read, and bytes until it is decoded. */
  row: Row | Uint8Array | undefined
  /**
   * The record's hash. Until the row is read, only the digits in the record index. Empty during the transaction that
   * wrote it.
   */
  hash: string
  bytes: number
}

const listedAtOnceMax = 64
const usualCacheBytes = 1024 * 1024
/** Looking up and checking a row takes as long as parsing this many bytes. */
const lookupBytes = 4096

export class Table<Row extends object> {
  readonly name: string
  private readonly journal: Journal
  private readonly recordIndex: RecordIndex
  private readonly recordReader: RecordReader
  private readonly confirm: TableParts['confirm']
  private readonly codec: RowCodec<Row> | undefined
  private readonly layout: KeyLayout<Row>
  private readonly isDeletedUnread: boolean
  private readonly isReadSoon: boolean
  private readonly isListedLate: boolean
  /** Rows that a large transaction has added (true) or deleted. If it is dropped, the record index is never touched. */
  private readonly unlisted = new Map<string, boolean>()
  private readonly cache: StoreCache<string, CachedRow<Row>>
  private readonly encodeRow: TableOptions<Row>['encode']
  private readonly isResident: TableOptions<Row>['isResident']
  private readonly resident = new Map<string, CachedRow<Row>>()
  private readonly listeners: RowListener<Row>[] = []

  constructor(name: string, parts: TableParts, options: TableOptions<Row> = {}) {
    this.name = name
    this.journal = parts.journal
    this.recordIndex = parts.recordIndex
    this.recordReader = parts.recordReader
    this.confirm = parts.confirm
    this.codec = options.codec
    this.encodeRow = options.encode
    this.isResident = options.isResident
    this.layout = options.layout ?? byId(name)
    this.isDeletedUnread = options.isDeletedUnread ?? false
    this.isReadSoon = options.isReadSoon ?? false
    this.isListedLate = options.isListedLate ?? false
    this.cache = new StoreCache(this.recordReader.cacheBytes(options.cacheBytes ?? usualCacheBytes))
  }

  /** With `isDeletedUnread`, a listener does not get the previous row. */
  listen(listener: RowListener<Row>): void {
    this.listeners.push(listener)
  }

  /** Called with the id of each row that is added or removed. Unlike a listener, it makes no row be read. */
  onListed: (id: string) => void = () => undefined

  get(id: string): Row | undefined {
    return this.loadRow(id, this.lookUp(id))
  }

  has(id: string): boolean {
    return this.lookUp(id) !== undefined
  }

  /** Scans all ids, so use it only on a small table. */
  get size(): number {
    return [...this.ids()].length
  }

  /** Yields ids in no defined order. `start` filters by prefix, in a table with a single key prefix. */
  *ids(start = ''): Generator<string, void, undefined> {
    this.settle()
    for (const prefix of this.layout.prefixes) {
      for (const { key } of this.recordIndex.ascending(prefix + start)) {
        const id = this.layout.idOf(key)
        if (id !== undefined) yield id
      }
    }
  }

  /** Yields rows in no defined order. */
  *entries(): IterableIterator<[string, Row]> {
    for (const id of this.ids()) {
      const row = this.get(id)
      if (row !== undefined) yield [id, row]
    }
  }

  /** Returns the first `limit` ids with the prefix, in code-unit order. */
  firstIds(prefix: string, limit?: number): string[] {
    this.settle()
    return this.recordIndex.first(this.layout.keyOf(prefix), limit).map(this.idOf)
  }

  /** Returns the last `limit` ids with the prefix, in descending order. */
  lastIds(prefix: string, limit: number): string[] {
    this.settle()
    return this.recordIndex.last(this.layout.keyOf(prefix), limit).map(this.idOf)
  }

  /** Yields the ids with the prefix in code-unit order, starting at `from`. */
  *idsFrom(prefix: string, from = prefix): Generator<string, void, undefined> {
    const { recordIndex, layout } = this
    this.settle()
    for (const listed of recordIndex.ascending(layout.keyOf(prefix), layout.keyOf(from))) {
      yield this.idOf(listed)
    }
  }

  /** Like {@link idsFrom}, backwards from just under `below`. */
  *idsBelow(prefix: string, below: string): Generator<string, void, undefined> {
    const { recordIndex, layout } = this
    this.settle()
    for (const listed of recordIndex.descending(layout.keyOf(prefix), layout.keyOf(below))) {
      yield this.idOf(listed)
    }
  }

  put(id: string, row: Row): void {
    const before = this.lookUp(id)
    this.loadRow(id, before)
    this.journal.note(this, id, before)
    this.set(id, before, { row, hash: '', bytes: 0 })
  }

  delete(id: string): void {
    const before = this.lookUp(id)
    if (before === undefined) return
    if (!this.isDeletedUnread) this.loadRow(id, before)
    this.journal.note(this, id, before)
    this.set(id, before, undefined)
  }

  /**
   * Loads a stored record, without a transaction or a write. `name` is its key without the table's prefix. Without a
   * store, the bytes are kept in memory. The caller updates the digest.
   */
  load(name: string, bytes: Uint8Array, hash: Hex32): void {
    const { record } = this.layout
    const isNeeded = this.listeners.length > 0 || record !== undefined
    const row = isNeeded ? this.decode(`${this.name}/${name}`, bytes) : undefined
    const id = (row && record?.idOf(name, row)) ?? name
    this.list(id, hash)
    if (!this.recordReader.isStored)
      this.cache.add(id, { row: row ?? bytes, hash, bytes: bytes.length })
    for (const listener of this.listeners) listener(id, undefined, row)
  }

  /** Passes the existing rows with this prefix to the listeners, to fill their indexes at startup. */
  notifyListeners(prefix: string): void {
    for (const id of this.idsFrom(prefix)) {
      const row = this.get(id)
      for (const listener of this.listeners) listener(id, undefined, row)
    }
  }

  /** Yields every record as it is stored, in no defined order. */
  *records(): IterableIterator<readonly [key: string, value: Uint8Array]> {
    for (const id of this.ids()) {
      const cached = this.lookUp(id)
      if (cached === undefined) continue
      const { row = this.read(id, cached) } = cached
      yield [this.keyOf(id), row instanceof Uint8Array ? row : this.encode(row)]
    }
  }

  /** Reads the record for this key of the record index to detect damage, if it is a saved row of this table. */
  verify(listedAs: string): void {
    const id = this.layout.idOf(listedAs)
    if (id === undefined || this.cache.unsaved(id) !== undefined) return
    const cached = this.listed(id)
    if (cached !== undefined) this.read(id, cached)
  }

  /** Updates the checksums in the record index. Call the returned function once the store has the rows. */
  listChanged(): () => void {
    const { values, saved } = this.cache.takeChanged(this.isReadSoon)
    for (const [id, { hash }] of values) this.list(id, hash)
    return saved
  }

  restoreRow(id: string, before: unknown): void {
    this.set(id, this.lookUp(id), before as CachedRow<Row> | undefined)
  }

  unsavedRow(id: string): unknown {
    return this.cache.unsaved(id)
  }

  finishRow(id: string, noted: unknown, written: unknown, sink: RowSink): StateWrite | undefined {
    const before = noted as CachedRow<Row> | undefined
    const after = written as CachedRow<Row> | undefined
    if (after === undefined ? before === undefined : after.row === before?.row) {
      if (before !== undefined) this.cache.change(id, before)
      this.reside(id, before)
      return undefined
    }
    const key = this.keyOf(id)
    if (before !== undefined) sink.digest.remove(toBigInt(before.hash))
    if (after === undefined) {
      sink.changed(this, key, null)
      return { key, value: null, replaced: before?.hash }
    }
    const value = this.encode(after.row as Row)
    after.hash = recordHashHex(key, value)
    after.bytes = value.length
    sink.digest.add(toBigInt(after.hash))
    sink.changed(this, key, after.hash)
    return { key, value, replaced: before?.hash }
  }

  private readonly idOf = ({ key }: IndexItem): string => this.layout.idOf(key) as string

  private lookUp(id: string): CachedRow<Row> | undefined {
    return this.resident.get(id) ?? this.cache.get(id) ?? this.listed(id)
  }

  private listed(id: string): CachedRow<Row> | undefined {
    if (this.unlisted.get(id) === false) return undefined
    const hash = this.recordIndex.get(this.layout.keyOf(id))
    return hash === undefined ? undefined : { row: undefined, hash, bytes: 0 }
  }

  private relist(id: string, exists: boolean): void {
    this.onListed(id)
    // Adding and deleting cancel each other out.
    if (this.unlisted.delete(id)) return
    if (this.isListedLate && this.journal.writeCount > listedAtOnceMax)
      this.unlisted.set(id, exists)
    else this.listNow(id, exists)
  }

  /** Brings the record index up to date. */
  settle(): void {
    if (this.unlisted.size === 0) return
    for (const [id, exists] of this.unlisted) this.listNow(id, exists)
    this.unlisted.clear()
  }

  private listNow(id: string, exists: boolean): void {
    // The checksum is set only when the row is saved, because some rows change with every entry.
    if (exists) this.list(id, '')
    else this.recordIndex.delete(this.layout.keyOf(id))
  }

  private list(id: string, hash: string): void {
    const listed = this.isDeletedUnread ? hash : hash.slice(0, checksumDigits)
    this.recordIndex.set(this.layout.keyOf(id), listed)
  }

  private loadRow(id: string, cached: CachedRow<Row> | undefined): Row | undefined {
    if (cached === undefined) return undefined
    if (cached.row === undefined) this.fetch(id, cached)
    if (cached.row instanceof Uint8Array) cached.row = this.decode(this.keyOf(id), cached.row)
    return cached.row
  }

  /** The caller may be interrupted here and retried (base/pacing.ts). The retry reuses the row if unchanged. */
  private fetch(id: string, cached: CachedRow<Row>): void {
    const key = this.keyOf(id)
    const kept = keptResult(key) as CachedRow<Row> | undefined
    if (kept?.hash.startsWith(cached.hash) === true) {
      Object.assign(cached, kept)
      return
    }
    cached.row = this.decode(key, this.read(id, cached))
    this.cache.add(id, cached)
    this.reside(id, cached)
    spend(key, lookupBytes + cached.bytes, cached)
  }

  private reside(id: string, cached: CachedRow<Row> | undefined): void {
    if (this.isResident === undefined) return
    const isDecoded = cached?.row !== undefined && !(cached.row instanceof Uint8Array)
    if (isDecoded && this.isResident(cached.row as Row)) this.resident.set(id, cached)
    else this.resident.delete(id)
  }

  /** Reads and checks the record, and fills in the hash and size of `cached`. */
  private read(id: string, cached: CachedRow<Row>): Uint8Array {
    const key = this.keyOf(id)
    const bytes = this.recordReader.get(key)
    if (bytes === undefined) throw this.recordReader.damaged(key, 'is missing')
    const hash = recordHashHex(key, bytes)
    if (!hash.startsWith(cached.hash))
      throw this.recordReader.damaged(key, 'is not what was written')
    this.confirm(key, hash)
    cached.hash = hash
    cached.bytes = bytes.length
    return bytes
  }

  private set(
    id: string,
    before: CachedRow<Row> | undefined,
    after: CachedRow<Row> | undefined,
  ): void {
    const hasListeners = this.listeners.length > 0
    const was = hasListeners && !this.isDeletedUnread ? this.loadRow(id, before) : undefined
    if (after === undefined) this.cache.delete(id)
    else this.cache.change(id, after)
    if ((before === undefined) !== (after === undefined)) this.relist(id, after !== undefined)
    this.reside(id, after)
    if (!hasListeners) return
    const is = this.loadRow(id, after)
    for (const listener of this.listeners) listener(id, was, is)
  }

  keyOf(id: string): string {
    return `${this.name}/${this.layout.record?.nameOf(id) ?? id}`
  }

  private encode(row: Row): Uint8Array {
    if (this.encodeRow !== undefined) return this.encodeRow(row)
    return encodeCanonical(this.codec?.encode(row) ?? (row as unknown as Json))
  }

  private decode(key: string, bytes: Uint8Array): Row {
    const json = parseRecord(key, bytes)
    return this.codec?.decode(json) ?? (json as unknown as Row)
  }
}

const utf8 = new TextDecoder('utf-8', { fatal: true })

function parseRecord(key: string, bytes: Uint8Array): Json {
  try {
    return JSON.parse(utf8.decode(bytes)) as Json
  } catch (cause) {
    throw new CountersignError('STORE_DAMAGED', `The state record ${key} is not JSON.`, {
      cause,
      details: { key },
    })
  }
}
