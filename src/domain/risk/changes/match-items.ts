/** Matches the items of two lists by identity, then by content, then by similarity. */
import { compareCodeUnits, type Json } from '../../../core/signing/index.js'
import { wordsOf } from '../values/names.js'
import { contentOf, isList, isRecord, memberOf } from './differences.js'

interface Matching {
  /** The old and new positions of the items that are in both lists, in their new order. */
  readonly matches: readonly { readonly from: number; readonly to: number }[]
  readonly added: readonly number[]
  readonly removed: readonly number[]
  /** The field that identifies the items, if they have one. */
  readonly identity: string | undefined
  readonly isReordered: boolean
}

export function matchItems(before: readonly Json[], after: readonly Json[]): Matching {
  const identity = identityField(before, after)
  /** For each new position, the old one. */
  const origins = new Map<number, number>()
  const taken = new Set<number>()
  const join = (from: number, to: number): void => {
    origins.set(to, from)
    taken.add(from)
  }
  const removed = (): number[] => [...before.keys()].filter((from) => !taken.has(from))
  const added = (): number[] => [...after.keys()].filter((to) => !origins.has(to))
  const joinBy = (keyOf: (item: Json) => string): void => {
    const waiting = new Map<string, number[]>()
    for (const from of removed().reverse()) {
      const key = keyOf(before[from] ?? null)
      const same = waiting.get(key)
      if (same === undefined) waiting.set(key, [from])
      else same.push(from)
    }
    for (const to of added()) {
      const from = waiting.get(keyOf(after[to] ?? null))?.pop()
      if (from !== undefined) join(from, to)
    }
  }
  joinBy(contentOf)
  if (identity !== undefined) joinBy((item) => identityOf(item, identity) ?? '')
  for (const [from, to] of similarPairs(before, after, removed(), added())) {
    if (!taken.has(from) && !origins.has(to)) join(from, to)
  }
  // Without an identity, an item that takes the place of another is an edit of it.
  if (identity === undefined && before.length === after.length) {
    for (const at of added()) if (!taken.has(at)) join(at, at)
  }
  const matches = [...origins].map(([to, from]) => ({ from, to })).sort((a, b) => a.to - b.to)
  const isReordered = matches.some(({ from }, at) => from < (matches[at - 1]?.from ?? -1))
  return { matches, added: added(), removed: removed(), identity, isReordered }
}

/** The last words of names that identify an item, the most telling first. */
const identityWords = [
  'name',
  'id',
  'key',
  'alert',
  'term',
  'sid',
  'host',
  'hostname',
  'domain',
  'path',
  'prefix',
  'address',
  'url',
  'region',
  'zone',
  'topic',
  'queue',
  'table',
  'user',
  'label',
  'title',
]

/** Returns a field that every item has, and whose values are unique in the old list. */
function identityField(before: readonly Json[], after: readonly Json[]): string | undefined {
  const sample = before.length > 0 ? before : after
  const [first] = sample
  if (!isRecord(first)) return undefined
  const rankOf = (key: string): number => {
    const rank = identityWords.indexOf(wordsOf(key).at(-1) ?? '')
    return rank >= 0 ? rank : identityWords.length
  }
  const candidates = Object.keys(first)
    .filter((key) => rankOf(key) < identityWords.length || sample.length > 1)
    .filter((key) => rankOf(key) < identityWords.length || /^[a-z]/i.test(textAt(first, key)))
    .sort(compareCodeUnits)
    .sort((a, b) => rankOf(a) - rankOf(b))
  return candidates.slice(0, candidatesMax).find((key) => {
    const known = new Set(sample.map((item) => identityOf(item, key)))
    if (known.has(undefined) || known.size < sample.length) return false
    return after.every((item) => identityOf(item, key) !== undefined)
  })
}

const candidatesMax = 8

function textAt(item: Json, key: string): string {
  const value = isRecord(item) ? memberOf(item, key) : undefined
  return typeof value === 'string' ? value : ''
}

export function identityOf(item: Json | undefined, field: string | undefined): string | undefined {
  const value = isRecord(item) && field !== undefined ? memberOf(item, field) : undefined
  return typeof value === 'string' || typeof value === 'number' ? String(value) : undefined
}

/** Every pair is compared, so larger remainders stay unmatched. */
const unmatchedMax = 24
const traitsMax = 48

/** Returns the pairs that share at least half of their traits, the most similar first. */
function similarPairs(
  before: readonly Json[],
  after: readonly Json[],
  removed: readonly number[],
  added: readonly number[],
): readonly (readonly [from: number, to: number])[] {
  if (removed.length === 0 || added.length === 0) return []
  if (Math.max(removed.length, added.length) > unmatchedMax) return []
  const traits = added.map((to) => [to, traitsOf(after[to] ?? null)] as const)
  return removed
    .flatMap((from) => {
      const old = [...traitsOf(before[from] ?? null)]
      return traits.map(([to, now]) => {
        const shared = old.filter((trait) => now.has(trait)).length
        return { from, to, share: shared / Math.max(old.length, now.size, 1) }
      })
    })
    .filter(({ share }) => share >= 0.5)
    .sort((a, b) => b.share - a.share)
    .map(({ from, to }) => [from, to])
}

function traitsOf(item: Json): ReadonlySet<string> {
  if (typeof item === 'string') return new Set(item.split(/[\s,;=|]+/, traitsMax))
  if (isList(item)) return new Set(item.slice(0, traitsMax).map(contentOf))
  if (!isRecord(item)) return new Set()
  const keys = Object.keys(item).sort(compareCodeUnits).slice(0, traitsMax)
  return new Set(keys.map((key) => `${key}=${contentOf(item[key])}`))
}
