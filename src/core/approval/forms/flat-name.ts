/**
 * Environments and flat files join the segments of a path, so `db/port`, `db.port` and `DB_PORT` can be one setting. A
 * flat name is what they have in common: the words in lower case, as `<db><port>`. It treats more names as equal than
 * any one format does, so that the core need not know the formats.
 */
import type { Glob, Path } from '../types.js'

/** In a path, some of these are escaped (layouts/names.ts). */
const separator = /[-./_ :[]|~(?:20|2e|2f|3a|5b)/

/** `]` and the empty name add no word. */
export const splitWords = (text: string): string[] =>
  text
    .toLowerCase()
    .replace(/\]|~5d|~empty/g, '')
    .split(separator)

export function flattenPath(path: Path): string {
  return `<${splitWords(path.slice(1)).join('><')}>`
}

/** The literal texts between the wildcards of a flat glob. A wildcard can span words, as `*` spans `read-replica`. */
type Pattern = readonly string[]

export interface FlatGlob {
  readonly whole: Pattern
  /** Each place at which the path of a value can end, and the names of its members go on. */
  readonly splits: readonly Split[]
}

interface Split {
  readonly before: Pattern
  /** `before` ends with a folder that is only a wildcard, which any name fits. */
  readonly isAnywhere: boolean
  /** The words that members must have. Wildcards, indexes of lists and escapes are taken to be there. */
  readonly after: readonly string[]
}

export function flattenGlob(glob: Glob): FlatGlob {
  const segments = glob
    .replace(/(\/\*\*)+$/, '')
    .split('/')
    .slice(1)
  const words = segments.flatMap(splitWords)
  const splits: Split[] = []
  let text = ''
  for (const segment of segments) {
    for (const word of splitWords(segment)) {
      const flat = word === '**' ? '*' : `<${word}>`
      splits.push({
        before: (text + flat.replace(/\*.*/, '*')).split('*'),
        isAnywhere: segment === '*' || segment === '**',
        after: words.slice(splits.length + 1).filter((later) => /^[a-z][a-z0-9]*$/.test(later)),
      })
      text += flat
    }
  }
  return { whole: text.split('*'), splits }
}

/** Returns the length of the longest beginning of a flat name that the pattern matches, or -1. */
export function matchBeginning(pattern: Pattern, name: string): number {
  const first = pattern[0] ?? ''
  if (!name.startsWith(first)) return -1
  let end = first.length
  for (let at = 1; at < pattern.length; at++) {
    const text = pattern[at] ?? ''
    const found = at === pattern.length - 1 ? name.lastIndexOf(text) : name.indexOf(text, end)
    if (found < end) return -1
    end = found + text.length
  }
  return end
}
