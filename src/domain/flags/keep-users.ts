/**
 * Keeps users in their variants when a flag is edited. A variant's users follow from its place in the order of the
 * shares, so rules in front that match nobody restore that order. Every version of a reader knows them.
 */
import { compareCodeUnits, type Json, type JsonObject } from '../../core/signing/index.js'
import type { FlagRule } from './flag.js'
import { shortfallsOf } from './moves.js'
import { placeKeeperOf, readRuled, withRules, type Ruled } from './ruled.js'
import { isSplit, orderOf } from './shares.js'

/** Returns `after` itself if it needs nothing, or if nothing helps. */
export function keepUsers(path: string, before: Json | undefined, after: Json): Json {
  const was = readRuled(path, before)
  const is = readRuled(path, after)
  const rules = was && is ? rulesToKeepUsers(was, is) : []
  return rules.length === 0 ? after : withRules(after, [...rules, ...(is?.written ?? [])])
}

/** Returns the rules to put in front. */
export function rulesToKeepUsers(before: Ruled, after: Ruled): readonly JsonObject[] {
  const earlier = orderOf(before.rules)
  const later = orderOf(after.rules)
  const hadUsers = new Set(before.rules.filter(isSplit).map(({ variant }) => variant))
  const hasUsers = new Set(after.rules.filter(isSplit).map(({ variant }) => variant))
  const stays = (variant: string): boolean => hadUsers.has(variant) && hasUsers.has(variant)
  const lastMoved = earlier.findLastIndex((variant, at) => stays(variant) && later[at] !== variant)
  if (lastMoved < 0) return []
  const wanted = fillPlaces(earlier.slice(0, earlier.findLastIndex(stays) + 1), later, after)
  if (wanted === undefined) return []
  const front = wanted.slice(0, countToPutInFront(wanted, later))
  const rules = front.map((variant): FlagRule => ({ variant, percent: 0, match: [] }))
  // Where shares add up to more than 100, the order also decides which of them gives way.
  const isShort = (all: readonly FlagRule[]): boolean => shortfallsOf(all)?.length !== 0
  if (isShort([...rules, ...after.rules]) && !isShort(after.rules)) return []
  return front.map(placeKeeperOf)
}

/** The place of a variant that has lost its rules goes to a new one, or else is kept empty. */
function fillPlaces(
  earlier: readonly string[],
  later: readonly string[],
  { flag }: Ruled,
): readonly string[] | undefined {
  const isLater = new Set(later)
  const isEarlier = new Set(earlier)
  const exists = (name: string): boolean => flag === undefined || Object.hasOwn(flag.variants, name)
  const newcomers = later.filter((name) => !isEarlier.has(name)).values()
  const spare = Object.keys(flag?.variants ?? {})
    .filter((name) => !isEarlier.has(name) && !isLater.has(name))
    .sort(compareCodeUnits)
    .values()
  const places = earlier.map((name) =>
    isLater.has(name)
      ? name
      : (newcomers.next().value ?? (exists(name) ? name : spare.next().value)),
  )
  return places.every((name) => name !== undefined) ? places : undefined
}

/** The last of the wanted variants need no rule, if they follow in that order anyway. */
function countToPutInFront(wanted: readonly string[], later: readonly string[]): number {
  const places = new Map(later.map((name, at) => [name, at]))
  const isWanted = new Set(wanted)
  const firstOther = later.findIndex((name) => !isWanted.has(name))
  let next = firstOther < 0 ? later.length : firstOther
  for (let count = wanted.length; count > 0; count--) {
    const place = places.get(wanted[count - 1] ?? '') ?? Infinity
    if (place > next) return count
    next = place
  }
  return 0
}
