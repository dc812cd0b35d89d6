/**
 * Under which key the rows of a table stand in the catalogue. Rows that are written together stand together there, so
 * that an entry changes few of its pages.
 */
import { digestOfSeenRowId, seenRowId, type SeenRow } from './records.js'

export interface Filing<Row> {
  /** Every key of the table begins with one of these. */
  readonly prefixes: readonly string[]
  /** Also of the beginning of an id, where rows are looked for by it. */
  keyOf(id: string): string
  /** Undefined for a key of another table. */
  idOf(key: string): string | undefined
  /** Where the id of a row says more than the key of its record. */
  readonly record?: {
    nameOf(id: string): string
    idOf(name: string, row: Row): string
  }
}

/** In the order of the ids. */
export function byId(table: string): Filing<unknown> {
  const prefix = `${table}/`
  return {
    prefixes: [prefix],
    keyOf: (id) => prefix + id,
    idOf: (key) => (key.startsWith(prefix) ? key.slice(prefix.length) : undefined),
  }
}

/** For ids that are that of a change, or begin with it and `@`: beside all else about it. `tag`: a letter a table. */
export function byChange(tag: string): Filing<unknown> {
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

/** Most subjects are changes. */
export function bySubject(): Filing<unknown> {
  const [changes, others] = [byChange('s'), byId('subject')]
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

/** The replay set in the order in which it is forgotten, which is nearly that in which it is written. */
export function byNotAfter(): Filing<SeenRow> {
  return {
    ...byId('seen'),
    record: {
      nameOf: digestOfSeenRowId,
      idOf: (digest, { notAfter }) => seenRowId(notAfter, digest),
    },
  }
}
