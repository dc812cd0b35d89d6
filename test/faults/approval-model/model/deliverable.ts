/** What each kind of reader can give its program, as docs/exec.md and docs/file-formats.md say. */
import type { Json } from './terms.js'

export type Value =
  | { readonly plain: Json }
  /** A binary secret is its text after a byte that is not UTF-8. */
  | { readonly secret: string; readonly sealedFor: string; readonly isBinary?: true }

export interface Reader {
  /** Without it, the reader has no key and no identity. */
  readonly service?: string
  readonly prefix: string
  readonly way: 'exec' | 'env file' | 'json file' | 'library'
  readonly isCanary: boolean
}

/** Stands for a secret that the library holds and cannot open. */
export const unopened = '(sealed)'

const hasVariables = ({ way }: Reader): boolean => way === 'exec' || way === 'env file'

export function nameOf(reader: Reader, path: string): string {
  const name = path.slice(reader.prefix.length)
  return hasVariables(reader) ? name.replace(/[/.-]/g, '_') : name
}

export function textOf({ service }: Reader, value: Value): string {
  if ('plain' in value)
    return typeof value.plain === 'string' ? value.plain : JSON.stringify(value.plain)
  if (value.sealedFor !== service) return unopened
  return value.isBinary ? `\ufffd${value.secret}` : value.secret
}

export function canDeliver(
  reader: Reader,
  values: readonly { readonly path: string; readonly value: Value | null }[],
): boolean {
  if (reader.way === 'library') return true
  const set = values.flatMap(({ path, value }) => (value === null ? [] : { path, value }))
  const clash = (a: string, b: string): boolean =>
    a !== b && (b.startsWith(`${a}/`) || nameOf(reader, a) === nameOf(reader, b))
  return set.every(
    ({ path, value }) => fits(reader, path, value) && !set.some((other) => clash(path, other.path)),
  )
}

function fits(reader: Reader, path: string, value: Value): boolean {
  if ('secret' in value && (value.sealedFor !== reader.service || value.isBinary)) return false
  if (!hasVariables(reader)) return true
  const name = nameOf(reader, path)
  if (reader.way === 'exec' && name === 'NODE_OPTIONS') return false
  return !/^\d/.test(name) && !('plain' in value && value.plain === null)
}
