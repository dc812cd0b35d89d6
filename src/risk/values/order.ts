import { inSameUnit, readQuantity } from '../quantities/read-quantity.js'
import type { Finding } from '../subject.js'
import { wordsOf } from './names.js'
import { amountOf, readValue } from './read-value.js'
import type { Setting } from './setting.js'

/** Two names that differ only in such a pair of words are a lower and an upper bound. */
const opposites: readonly (readonly [less: string, more: string])[] = [
  ['min', 'max'],
  ['minimum', 'maximum'],
  ['low', 'high'],
  ['lower', 'upper'],
  ['soft', 'hard'],
  ['softlimit', 'hardlimit'],
  ['initial', 'max'],
]

const mayBeLess = new RegExp([...opposites.map(([less]) => less), 'per'].join('|'), 'i')

/** A pair of keys in which the first value must not exceed the second. */
type Order = readonly [less: string, more: string]

export function ordersByName(names: readonly string[]): readonly Order[] {
  const lower = names.filter((name) => mayBeLess.test(name))
  if (lower.length === 0) return []
  const byWords = new Map(names.map((name) => [wordsOf(name).join(' '), name]))
  return lower.flatMap((less) => {
    const words = wordsOf(less)
    return words.flatMap((word, at) => {
      const others = counterpartsOf(word).map((other) => words.with(at, other))
      const all = isShare(words, at) ? [words.toSpliced(at, 2)] : []
      return [...others, ...all].flatMap((other) => {
        const more = byWords.get(other.join(' '))
        return more === undefined ? [] : [[less, more] as const]
      })
    })
  })
}

/** `connections.per.ip` is a part of `connections`. A rate, such as one per hour, is not and may be larger. */
function isShare(words: readonly string[], at: number): boolean {
  return (
    words[at] === 'per' &&
    !/^(|ms|sec|seconds?|min|minutes?|hours?|days?)$/.test(words[at + 1] ?? '')
  )
}

/** Returns the words that mark an upper bound for this word. A per-item limit (`perhost`) is bounded by the total. */
function counterpartsOf(word: string): readonly string[] {
  if (/^per\w{3}/.test(word)) return ['total']
  return opposites.filter(([less]) => less === word).map(([, more]) => more)
}

/** Reports a violated order on both keys, because either may be the wrong one. */
export function checkOrders(
  settings: ReadonlyMap<string, Setting>,
  orders: readonly Order[],
): readonly Finding[] {
  return orders.flatMap(([lessName, moreName]) => {
    const less = settings.get(lessName)
    const more = settings.get(moreName)
    if (less === undefined || more === undefined || !isBroken(less, more)) return []
    const advice = `Make ${lessName} at most as large as ${moreName}.`
    const found = (path: string, message: string): Finding => ({
      ruleId: 'values.order',
      severity: 'medium',
      path,
      message,
      advice,
    })
    return [
      found(lessName, `${less.text} is more than ${moreName}, which is ${more.text}`),
      found(moreName, `${more.text} is less than ${lessName}, which is ${less.text}`),
    ]
  })
}

/** A negative upper value is a code such as "no limit", and bounds nothing. */
export function isBroken(less: Setting, more: Setting): boolean {
  const [a, b] = [less, more].map(({ name, text }) => readQuantity(text, wordsOf(name)))
  // Beside a value with a unit, a plain number is taken as bytes or milliseconds.
  const [low, high] =
    (a && b && inSameUnit(a, b)) ?? [less, more].map(({ text }) => amountOf(readValue(text)))
  return low !== undefined && high !== undefined && high >= 0 && low > high
}

interface Pair {
  readonly names: Order
  held: number
  broken: number
  /** The largest value of the first key, and the smallest value of the second. */
  most: number
  least: number
}

/**
 * Learns which keys never exceeded a sibling, over many versions of a configuration. Pairs whose ranges never
 * overlapped are ignored: 5 threads and a timeout of 3000 are unrelated.
 */
export function learnOrders(versions: readonly (readonly Setting[])[]): readonly Order[] {
  if (versions.length < heldMin) return []
  const pairs = new Map<string, Pair>()
  for (const version of versions) {
    for (const group of neighbours(version)) {
      for (const [one, amount] of group) {
        for (const [other, its] of group) if (one !== other) count([one, other], amount, its)
      }
    }
  }
  return [...pairs.values()]
    .filter(({ held, broken, most, least }) => held >= heldMin && broken <= 1 && most > least)
    .map(({ names }) => names)

  function count(names: Order, low: number, high: number): void {
    const key = names.join('\n')
    const pair = pairs.get(key) ?? { names, held: 0, broken: 0, most: low, least: high }
    if (low <= high) pair.held++
    else pair.broken++
    pair.most = Math.max(pair.most, low)
    pair.least = Math.min(pair.least, high)
    pairs.set(key, pair)
  }
}

/** Versions in which an order must hold, with at most one exception. Hardly any pair achieves that by chance. */
const heldMin = 20

function neighbours(version: readonly Setting[]): Iterable<readonly (readonly [string, number])[]> {
  const groups = new Map<string, (readonly [string, number])[]>()
  for (const { name, text } of version) {
    const amount = amountOf(readValue(text))
    if (amount === undefined || amount < 0) continue
    const parent = name.slice(0, Math.max(name.lastIndexOf('.'), name.lastIndexOf('/')) + 1)
    const group = groups.get(parent)
    if (group === undefined) groups.set(parent, [[name, amount]])
    else if (group.length < neighboursMax) group.push([name, amount])
  }
  return groups.values()
}

/** All pairs in a group are compared, so 100 keys give 10,000 pairs per version. */
const neighboursMax = 100
