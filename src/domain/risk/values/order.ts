import { inSameUnit, readQuantity } from '../quantities/read-quantity.js'
import type { Finding } from '../subject.js'
import { wordsOf } from './names.js'
import { amountOf, readValue } from './read-value.js'
import type { RiskSetting } from './setting.js'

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
  settings: ReadonlyMap<string, RiskSetting>,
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
export function isBroken(less: RiskSetting, more: RiskSetting): boolean {
  const [a, b] = [less, more].map(({ name, text }) => readQuantity(text, wordsOf(name)))
  // Beside a value with a unit, a plain number is taken as bytes or milliseconds.
  const [low, high] =
    (a && b && inSameUnit(a, b)) ?? [less, more].map(({ text }) => amountOf(readValue(text)))
  return low !== undefined && high !== undefined && high >= 0 && low > high
}
