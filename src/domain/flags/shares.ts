/**
 * Divides users among the variants that have a percentage, identically in every process and version
 * (docs/reference/readers.md#flags has the algorithm). Two shares grow from opposite ends of the hash range, so that
 * neither takes users from the other while there is room. Each further pair divides the remaining users by a hash of its own.
 */
import type { FlagRule } from './flag.js'
import type { KeyHasher } from './key-hasher.js'

export interface Share {
  readonly variant: string
  readonly percent: number
}

export interface SharePair {
  readonly shares: readonly Share[]
  /** The percentage of users that the earlier pairs have left. */
  readonly left: number
}

/** A user's variant and position (depth) in its share. When the share shrinks, users with the lowest depths stay. */
export interface ShareAssignment {
  readonly variant: string | null
  /** In percent, multiplied by {@link wholeHash}. */
  readonly depth: number
}

export const wholeHash = 2 ** 32
export const unassigned: ShareAssignment = { variant: null, depth: 0 }

/** The order comes from all rules, so that a variant keeps its users whichever other rules match. */
export function orderOf(rules: readonly FlagRule[]): readonly string[] {
  return [...new Set(rules.flatMap((rule) => (rule.percent === undefined ? [] : rule.variant)))]
}

/** A variant's share is the largest that a matching rule gives it. */
export function sharesOf(
  order: readonly string[],
  matching: readonly FlagRule[],
): readonly Share[] {
  const largest = new Map<string, number>()
  for (const { variant, percent = 0 } of matching)
    largest.set(variant, Math.max(percent, largest.get(variant) ?? 0))
  return order.map((variant) => ({ variant, percent: largest.get(variant) ?? 0 }))
}

export function pairsOf(all: readonly Share[]): readonly SharePair[] {
  const pairs: SharePair[] = []
  for (let at = 0, left = 100; at < all.length && left > 0; at += 2) {
    const shares = all.slice(at, at + 2)
    pairs.push({ shares, left })
    left -= shares.reduce((sum, { percent }) => sum + percent, 0)
  }
  return pairs
}

/** Returns undefined if a user with this hash is left to the next pair. */
export function assignmentIn(
  { shares, left }: SharePair,
  hash: number,
): ShareAssignment | undefined {
  for (const [end, { variant, percent }] of shares.entries()) {
    const depth = (end === 0 ? hash : wholeHash - 1 - hash) * left
    if (depth < percent * wholeHash) return { variant, depth }
  }
  return undefined
}

export function assign(
  key: string,
  hashKey: KeyHasher,
  pairs: readonly SharePair[],
): ShareAssignment {
  for (const [at, pair] of pairs.entries()) {
    const digest = hashKey(`${key}\0`, at === 0 ? '' : `\0${at}`)
    const hash = [0, 1, 2, 3].reduce((sum, byte) => sum * 256 + digest.charCodeAt(byte), 0)
    const assignment = assignmentIn(pair, hash)
    if (assignment !== undefined) return assignment
  }
  return unassigned
}

export const isWhole = ({ percent = 100 }: FlagRule): boolean => percent === 100

/** Reports whether it depends on the targeting key if the rule takes a user. */
export const isSplit = ({ percent = 100 }: FlagRule): boolean => percent > 0 && percent < 100

/** Reports whether a user with these rules gets a variant only with a targeting key. */
export function needsKey(matching: readonly FlagRule[]): boolean {
  const first = matching.find(({ percent }) => percent !== 0)
  return first !== undefined && isSplit(first)
}

/** Returns the first of the matching rules that takes a user with this assignment. */
export function ruleFor<Some extends FlagRule>(
  matching: readonly Some[],
  { variant, depth }: ShareAssignment,
): Some | undefined {
  return matching.find(
    (rule) =>
      isWhole(rule) || (rule.variant === variant && depth < (rule.percent ?? 0) * wholeHash),
  )
}
