/**
 * Maps the row ids of a table to keys in the record index. Rows that are written together get adjacent keys, so that an
 * entry changes few pages.
 */
import { digestOfSeenRowId, seenRowId, type SeenRow } from './records.js'

export interface KeyLayout<Row> {
  /** Every key of the table begins with one of these. */
  readonly prefixes: readonly string[]
  /** Also accepts the prefix of an id, for a lookup by prefix. */
  keyOf(id: string): string
  /** Returns undefined for a key of another table. */
  idOf(key: string): string | undefined
  /** Set if a row's id holds more than the key of its record. */
  readonly record?: { nameOf(id: string): string; idOf(name: string, row: Row): string }
}

export function byId(table: string): KeyLayout<unknown> {
  const prefix = `${table}/`
  return {
    prefixes: [prefix],
    keyOf: (id) => prefix + id,
    idOf: (key) => (key.startsWith(prefix) ? key.slice(prefix.length) : undefined),
  }
}

/**
 * Groups all rows about one change, for ids of the form `<changeId>` or `<changeId>@...`. `tag` is one letter that
 * identifies the table.
 */
export function byChange(tag: string): KeyLayout<unknown> {
  const mark = ` ${tag}`
  return {
    prefixes: ['#'],
    keyOf: (id) => {
      const at = id.indexOf('@')
      return at < 0 ? `#${id}${mark}` : `#${id.slice(0, at)}${mark}${id.slice(at)}`
    },
    idOf: (key) => {
      const at = key.startsWith('#') ? key.indexOf(mark) : -1
      return at < 0 ? undefined : key.slice(1, at) + key.slice(at + mark.length)
    },
  }
}

/** Most subjects are changes, and are grouped with their change. */
export function bySubject(): KeyLayout<unknown> {
  const changes = byChange('s')
  const others = byId('subject')
  const change = 'change/'
  return {
    prefixes: [...changes.prefixes, ...others.prefixes],
    keyOf: (id) =>
      id.startsWith(change) ? changes.keyOf(id.slice(change.length)) : others.keyOf(id),
    idOf: (key) => {
      const changeId = changes.idOf(key)
      return changeId === undefined ? others.idOf(key) : change + changeId
    },
  }
}

/** Orders the replay set by expiry, which is nearly the order of writing. */
export function byNotAfter(): KeyLayout<SeenRow> {
  return {
    ...byId('seen'),
    record: {
      nameOf: digestOfSeenRowId,
      idOf: (digest, { notAfter }) => seenRowId(notAfter, digest),
    },
  }
}
