/**
 * A typed table of the state. The catalogue says which rows there are; a row that is not in memory is read from the
 * state store when it is asked for, and checked against the catalogue and the state map.
 *
 * Rows are immutable: a change of a row is a new row. One that is read again may be another object. Nothing may depend
 * on the order of a scan.
 */
import type { Hex32 } from '../../approval/index.js'
import { recordHashHex } from '../../audit/index.js'
import { CountersignError } from '../../base/errors.js'
import { keptResult, spend } from '../../base/pacing.js'
import { encodeCanonical, type Json } from '../../signing/index.js'
import { Cache } from './cache.js'
import type { Catalogue, Listed } from './catalogue.js'
import { numberOf } from './digest.js'
import { byId, type Filing } from './filing.js'
import type { Journal } from './journal.js'
import type { RowCodec } from './records.js'
import { checksumDigits, type Shelf, type StateWrite } from './shelf.js'

export type { StateWrite }

/** Keeps a derived index in step; called for each write, also when a draft is dropped. */
type RowListener<Row> = (id: string, before: Row | undefined, after: Row | undefined) => void

/** What the tables of one state share. */
export interface TableParts {
  readonly journal: Journal
  readonly catalogue: Catalogue
  readonly shelf: Shelf
  /** Of each record that was read and fits the catalogue. Throws STORE_DAMAGED. */
  readonly confirm: (key: string, hash: Hex32) => void
}

export interface TableOptions<Row> {
  readonly codec?: RowCodec<Row>
  /** A faster way to the canonical JSON of a row. */
  readonly encode?: (row: Row) => Uint8Array
  /** Such rows stay in memory once they were read or written. */
  readonly isResident?: (row: Row) => boolean
  readonly filing?: Filing<Row>
  /** Of rows as they are stored; decoded they take about three times as much. */
  readonly cacheBytes?: number
  /** Rows are deleted by the thousand: the catalogue has their whole hashes, so that they need not be read for it. */
  readonly isDeletedUnread?: boolean
  /** A row that was written is soon read again, and holds no part of a message: it stays in the cache. */
  readonly isReadSoon?: boolean
}

interface Held<Row> {
  /** Undefined until it is read; as it was stored until somebody asks for it. */
  row: Row | Uint8Array | undefined
  /** Of the record. Until it is read, as much as the catalogue has; empty within the draft that wrote it. */
  hash: string
  bytes: number
}

const usualCacheBytes = 1024 * 1024
/** To find a row in the store and to check it takes as long as to parse so many bytes. */
const lookupBytes = 4096

export class Table<Row extends object> {
  readonly name: string
  private readonly journal: Journal
  private readonly catalogue: Catalogue
  private readonly shelf: Shelf
  private readonly confirm: TableParts['confirm']
  private readonly codec: RowCodec<Row> | undefined
  private readonly filing: Filing<Row>
  private readonly isDeletedUnread: boolean
  private readonly isReadSoon: boolean
  private readonly cache: Cache<string, Held<Row>>
  private readonly encodeRow: TableOptions<Row>['encode']
  private readonly isResident: TableOptions<Row>['isResident']
  private readonly resident = new Map<string, Held<Row>>()
  private readonly listeners: RowListener<Row>[] = []

  constructor(name: string, parts: TableParts, options: TableOptions<Row> = {}) {
    this.name = name
    this.journal = parts.journal
    this.catalogue = parts.catalogue
    this.shelf = parts.shelf
    this.confirm = parts.confirm
    this.codec = options.codec
    this.encodeRow = options.encode
    this.isResident = options.isResident
    this.filing = options.filing ?? byId(name)
    this.isDeletedUnread = options.isDeletedUnread ?? false
    this.isReadSoon = options.isReadSoon ?? false
    this.cache = new Cache(this.shelf.cacheBytes(options.cacheBytes ?? usualCacheBytes))
  }

  /** Where rows are deleted unread, a listener is not told what stood before. */
  listen(listener: RowListener<Row>): void {
    this.listeners.push(listener)
  }

  get(id: string): Row | undefined {
    return this.rowIn(id, this.held(id))
  }

  has(id: string): boolean {
    return this.held(id) !== undefined
  }

  /** Counts them: for a table that is small. */
  get size(): number {
    return [...this.ids()].length
  }

  /** In no defined order. `start`: only ids that begin so, of a table whose keys have one prefix. */
  *ids(start = ''): Generator<string, void, undefined> {
    for (const prefix of this.filing.prefixes) {
      for (const { key } of this.catalogue.ascending(prefix + start)) {
        const id = this.filing.idOf(key)
        if (id !== undefined) yield id
      }
    }
  }

  /** In no defined order. */
  *entries(): IterableIterator<[string, Row]> {
    for (const id of this.ids()) {
      const row = this.get(id)
      if (row !== undefined) yield [id, row]
    }
  }

  /** The first so many ids that begin so, in code-unit order. */
  firstIds(prefix: string, limit?: number): string[] {
    return this.catalogue.first(this.filing.keyOf(prefix), limit).map(this.idOf)
  }

  /** The last so many, the very last first. */
  lastIds(prefix: string, limit: number): string[] {
    return this.catalogue.last(this.filing.keyOf(prefix), limit).map(this.idOf)
  }

  /** Ids that begin so, in code-unit order, from one on. */
  *idsFrom(prefix: string, from = prefix): Generator<string, void, undefined> {
    const { catalogue, filing } = this
    for (const listed of catalogue.ascending(filing.keyOf(prefix), filing.keyOf(from))) {
      yield this.idOf(listed)
    }
  }

  /** The same backwards, from below one on. */
  *idsBelow(prefix: string, below: string): Generator<string, void, undefined> {
    const { catalogue, filing } = this
    for (const listed of catalogue.descending(filing.keyOf(prefix), filing.keyOf(below))) {
      yield this.idOf(listed)
    }
  }

  put(id: string, row: Row): void {
    const before = this.held(id)
    this.rowIn(id, before)
    this.journal.note(this, id, before)
    this.set(id, before, { row, hash: '', bytes: 0 })
  }

  delete(id: string): void {
    const before = this.held(id)
    if (before === undefined) return
    if (!this.isDeletedUnread) this.rowIn(id, before)
    this.journal.note(this, id, before)
    this.set(id, before, undefined)
  }

  /**
   * Takes in a stored record that is not here yet: no draft, no write. `name` is its key behind that of the table.
   * Without a store the bytes are kept. The digest is the caller's business.
   */
  load(name: string, bytes: Uint8Array, hash: Hex32): void {
    const { record } = this.filing
    const isNeeded = this.listeners.length > 0 || record !== undefined
    const row = isNeeded ? this.decode(`${this.name}/${name}`, bytes) : undefined
    const id = (row && record?.idOf(name, row)) ?? name
    this.list(id, hash)
    if (!this.shelf.isStored) this.cache.add(id, { row: row ?? bytes, hash, bytes: bytes.length })
    for (const listener of this.listeners) listener(id, undefined, row)
  }

  /** Tells the listeners of rows that are there, as a start needs it. */
  announce(prefix: string): void {
    for (const id of this.idsFrom(prefix)) {
      const row = this.get(id)
      for (const listener of this.listeners) listener(id, undefined, row)
    }
  }

  /** Every record as it is stored, in no defined order. */
  *records(): IterableIterator<readonly [key: string, value: Uint8Array]> {
    for (const id of this.ids()) {
      const held = this.held(id)
      if (held === undefined) continue
      const { row = this.read(id, held) } = held
      yield [this.keyOf(id), row instanceof Uint8Array ? row : this.encode(row)]
    }
  }

  /** To find damage: reads what the catalogue has at this key, if that is a row of this table and in the store. */
  verify(listedAs: string): void {
    const id = this.filing.idOf(listedAs)
    if (id === undefined || this.cache.unsaved(id) !== undefined) return
    const held = this.listed(id)
    if (held !== undefined) this.read(id, held)
  }

  /** Brings the checksums in the catalogue up to date. What it returns says that the store has the rows. */
  listChanged(): () => void {
    const { values, saved } = this.cache.takeChanged(this.isReadSoon)
    for (const [id, { hash }] of values) this.list(id, hash)
    return saved
  }

  restoreRow(id: string, before: unknown): void {
    this.set(id, this.held(id), before as Held<Row> | undefined)
  }

  finishRow(id: string, noted: unknown): StateWrite | undefined {
    const before = noted as Held<Row> | undefined
    const after = this.cache.unsaved(id)
    if (after === undefined ? before === undefined : after.row === before?.row) {
      if (before !== undefined) this.cache.change(id, before)
      this.reside(id, before)
      return undefined
    }
    const key = this.keyOf(id)
    if (before !== undefined) this.journal.digest.remove(numberOf(before.hash))
    if (after === undefined) {
      this.journal.changed(this, key, null)
      return { key, value: null }
    }
    const value = this.encode(after.row as Row)
    after.hash = recordHashHex(key, value)
    after.bytes = value.length
    this.journal.digest.add(numberOf(after.hash))
    this.journal.changed(this, key, after.hash)
    return { key, value }
  }

  private readonly idOf = ({ key }: Listed): string => this.filing.idOf(key) as string

  private held(id: string): Held<Row> | undefined {
    return this.resident.get(id) ?? this.cache.get(id) ?? this.listed(id)
  }

  private listed(id: string): Held<Row> | undefined {
    const hash = this.catalogue.get(this.filing.keyOf(id))
    return hash === undefined ? undefined : { row: undefined, hash, bytes: 0 }
  }

  private list(id: string, hash: string): void {
    const listed = this.isDeletedUnread ? hash : hash.slice(0, checksumDigits)
    this.catalogue.set(this.filing.keyOf(id), listed)
  }

  private rowIn(id: string, held: Held<Row> | undefined): Row | undefined {
    if (held === undefined) return undefined
    if (held.row === undefined) this.fetch(id, held)
    if (held.row instanceof Uint8Array) held.row = this.decode(this.keyOf(id), held.row)
    return held.row
  }

  /** Paced work may be broken off here. Its next attempt does not read the row again, unless it has changed. */
  private fetch(id: string, held: Held<Row>): void {
    const key = this.keyOf(id)
    const kept = keptResult(key) as Held<Row> | undefined
    if (kept?.hash.startsWith(held.hash) === true) {
      Object.assign(held, kept)
      return
    }
    held.row = this.decode(key, this.read(id, held))
    this.cache.add(id, held)
    this.reside(id, held)
    spend(key, lookupBytes + held.bytes, held)
  }

  private reside(id: string, held: Held<Row> | undefined): void {
    if (this.isResident === undefined) return
    const isDecoded = held?.row !== undefined && !(held.row instanceof Uint8Array)
    if (isDecoded && this.isResident(held.row as Row)) this.resident.set(id, held)
    else this.resident.delete(id)
  }

  /** Completes the hash and the size of `held`. */
  private read(id: string, held: Held<Row>): Uint8Array {
    const key = this.keyOf(id)
    const bytes = this.shelf.get(key)
    if (bytes === undefined) throw this.shelf.damaged(key, 'is missing')
    const hash = recordHashHex(key, bytes)
    if (!hash.startsWith(held.hash)) throw this.shelf.damaged(key, 'is not what was written')
    this.confirm(key, hash)
    held.hash = hash
    held.bytes = bytes.length
    return bytes
  }

  private set(id: string, before: Held<Row> | undefined, after: Held<Row> | undefined): void {
    const isHeard = this.listeners.length > 0
    const was = isHeard && !this.isDeletedUnread ? this.rowIn(id, before) : undefined
    if (after === undefined) {
      this.cache.delete(id)
      this.catalogue.delete(this.filing.keyOf(id))
    } else {
      this.cache.change(id, after)
      // Its checksum follows when it is saved: some rows change with every entry.
      if (before === undefined) this.list(id, '')
    }
    this.reside(id, after)
    if (!isHeard) return
    const is = this.rowIn(id, after)
    for (const listener of this.listeners) listener(id, was, is)
  }

  private keyOf(id: string): string {
    return `${this.name}/${this.filing.record?.nameOf(id) ?? id}`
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
