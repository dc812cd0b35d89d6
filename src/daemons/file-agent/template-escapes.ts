/** Writes what the tags of a format stand for, such as `{{ yaml PATH }}`. `tree` is nested JSON. */
import { quotedFor, quotedTreeFor, treeOf, writeSettings } from '../../formats/index.js'
import type { Found, Values } from './template-scope.js'

export type Escape = 'tree' | 'env' | 'shell' | 'yaml' | 'toml' | 'properties' | 'ini'

/** Returns one value on one line, unless the format quotes a line break as itself. */
export function valueIn(form: Escape, { value, tree }: Found): string {
  const format = form === 'tree' ? 'json' : form
  return tree === undefined ? quotedFor(format, value) : quotedTreeFor(format, tree)
}

/** Returns a whole file without its last line break, which the tag's own line has. */
export function prefixIn(form: Escape, prefix: string, values: Values): string {
  const format = form === 'tree' ? 'json' : form === 'shell' ? 'env' : form
  return writeSettings(treeOf(prefix, values), format).replace(/\n$/, '')
}
