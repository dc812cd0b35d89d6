/** Lists the names that the values around a change define, and the places that mention them. */
import { groupedBy } from '../../base/grouped-by.js'
import type { Json, JsonObject } from '../../signing/index.js'
import { isList, isRecord, type Differences } from '../changes/differences.js'
import { openList, openText } from '../changes/open-value.js'
import { newYamlBudget } from '../changes/read-documents.js'
import { vocabulary, wordsIn } from './meanings.js'

export interface Mention {
  readonly text: string
  readonly key: string
  /** The names from the path down to `key`, joined by `/`. */
  readonly trail: string
  /** The name of the enclosing entry. */
  readonly owner: string | undefined
  /** The entry that leads here, if this is its dependency, its fallback or its alias. */
  readonly origin: string | undefined
  readonly path: string
  /** True within an item of a list. */
  readonly isListed?: boolean | undefined
}

export interface Mentions {
  /** For each name of an entry, the key of the collection that has it. */
  readonly defined: ReadonlyMap<string, string>
  readonly byText: ReadonlyMap<string, readonly Mention[]>
  readonly all: readonly Mention[]
  /** False if the values were too large to be read to their end. */
  readonly isComplete: boolean
}

/** One side of a change is read up to this many values, so that large neighbours cost a bounded time. */
const valuesMax = 2000
const textLengthMax = 200
const documentLengthMax = 16_000

export const isNameKey = (key: string): boolean => /^(name|id)$/i.test(key)

/** Reads the written paths and their siblings. */
export function mentionsOf({ records }: Differences, side: 'before' | 'after'): Mentions {
  const defined = new Map<string, string>()
  const all: Mention[] = []
  const budget = newYamlBudget()
  let left = valuesMax
  let depth = 0
  const visit = (value: Json | undefined, at: Omit<Mention, 'text'>, isFolder = false): void => {
    if (value === undefined || value === null || typeof value === 'boolean' || left-- <= 0) return
    if (isList(value)) {
      const record = openList(value)
      if (record !== undefined) visit(record, at)
      else for (const item of value) visit(item, { ...at, isListed: true })
    } else if (isRecord(value)) {
      const own = value['name'] ?? value['id']
      if (typeof own === 'string' && !/ref$/i.test(at.key)) defined.set(own, at.key)
      const owner = typeof own === 'string' ? own : at.key
      for (const [whole, inner] of Object.entries(value)) {
        if (left <= 0) return
        const key = whole.slice(0, textLengthMax)
        // A block such as `upstream api { ... }` defines its last word.
        defined.set(key.slice(key.lastIndexOf(' ') + 1), defined.get(key) ?? at.key)
        const path = isFolder ? `${at.path}/${key}` : at.path
        const trail = `${at.trail}/${key}`.slice(-textLengthMax)
        visit(
          inner,
          { key, trail, owner, origin: originOf(value, key, owner), path, isListed: at.isListed },
          isFolder && isRecord(inner) && Object.getPrototypeOf(inner) === null,
        )
      }
    } else {
      const text = String(value)
      const isDocument = text.length < documentLengthMax && /\n|^[[{]|,/.test(text) && depth < 3
      const opened = isDocument ? openText(text, budget) : undefined
      if (opened !== undefined) {
        depth++
        visit(opened.value, at)
        depth--
      } else if (text !== '' && text.length <= textLengthMax) all.push({ ...at, text })
    }
  }
  const folders = records.filter(({ ofPaths }) => ofPaths !== undefined)
  const roots = new Set(folders.map(({ path }) => path))
  const hasRootAbove = (path: string): boolean => {
    for (let at = path.lastIndexOf('/'); at > 0; at = path.lastIndexOf('/', at - 1))
      if (roots.has(path.slice(0, at))) return true
    return false
  }
  for (const folder of folders.filter(({ path }) => !hasRootAbove(path))) {
    const path = folder.path === '/' ? '' : folder.path
    visit(
      folder[side],
      { key: folder.key, trail: path, owner: undefined, origin: undefined, path },
      true,
    )
  }
  return { defined, all, byText: groupedBy(all, ({ text }) => text), isComplete: left > 0 }
}

const isLinking = vocabulary(`
  depend dependency need require after fallback failover next parent extend inherit redirect alias cname forward
  deadletter dlq follow replicaof replicate`)

function originOf(record: JsonObject, key: string, owner: string): string | undefined {
  const from = record['from'] ?? record['source'] ?? record['src'] ?? record['old']
  if (/^(to|target|destination|dest|dst|new)$/.test(key) && typeof from === 'string') return from
  const isAlias = record['type'] === 'CNAME' && /^(value|target|content|data|records)$/.test(key)
  if (isAlias || isLinking(wordsIn(key))) return isNameKey(key) ? undefined : owner
  // In a table of redirects or aliases, each name leads to its value.
  return isLinking(wordsIn(owner).slice(-1)) && !isNameKey(key) && from === undefined
    ? key
    : undefined
}

export const wordsOfTrail = ({ trail }: Mention): readonly string[] =>
  wordsIn(trail.split('/').slice(-3).join(' '))
