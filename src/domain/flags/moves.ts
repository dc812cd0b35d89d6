/** Runs flags for all possible users at once: who gets another variant, and which rules give less than they say. */
import { compareCodeUnits } from '../../core/signing/index.js'
import { audiencesOf, type FlagAudience } from './audiences.js'
import type { FlagRule } from './flag.js'
import {
  assignmentIn,
  isSplit,
  isWhole,
  needsKey,
  orderOf,
  pairsOf,
  ruleFor,
  sharesOf,
  unassigned,
  wholeHash,
  type SharePair,
} from './shares.js'

export interface FlagRules {
  readonly rules: readonly FlagRule[]
  /** Null if only the rules are known, as for a flag in a folder. */
  readonly otherwise: string | null
}

export interface FlagMove {
  readonly from: string | null
  readonly to: string | null
  /** Of the audience. */
  readonly percent: number
}

/** Less is an error of rounding. */
const percentMin = 1e-6

/** Returns undefined if the rules combine in too many ways. */
export function movesOf(
  before: FlagRules,
  after: FlagRules,
): readonly FlagAudience<readonly FlagMove[]>[] | undefined {
  return audiencesOf([before.rules, after.rules], ([earlier = [], later = []]) => {
    const moves = new Map<string, FlagMove>()
    for (const { chosen, percent } of divide([sideOf(before, earlier), sideOf(after, later)])) {
      const from = chosen[0]?.variant ?? before.otherwise
      const to = chosen[1]?.variant ?? after.otherwise
      const key = JSON.stringify([from, to])
      if (from !== to)
        moves.set(key, { from, to, percent: percent + (moves.get(key)?.percent ?? 0) })
    }
    // Equal outcomes must be written alike.
    const sorted = [...moves.keys()].sort(compareCodeUnits).flatMap((key) => moves.get(key) ?? [])
    const rounded = sorted.map((move) => ({ ...move, percent: Number(move.percent.toFixed(5)) }))
    const real = rounded.filter(({ percent }) => percent > 0)
    return real.length === 0 ? undefined : real
  })
}

/** Returns the audiences whose variant now depends on the targeting key, and did not before. */
export function newlySplitOf(before: FlagRules, after: FlagRules): readonly FlagAudience<true>[] {
  const audiences = audiencesOf([before.rules, after.rules], ([earlier = [], later = []]) =>
    needsKey(later) && !needsKey(earlier) ? true : undefined,
  )
  return audiences ?? []
}

/** The shares add up to more than 100, so a variant has fewer users than its rule says. */
export interface Shortfall {
  readonly total: number
  readonly variant: string
  readonly percent: number
}

/** Returns undefined if the rules combine in too many ways. */
export function shortfallsOf(
  rules: readonly FlagRule[],
): readonly FlagAudience<Shortfall>[] | undefined {
  const order = orderOf(rules)
  const shortfallIn = (matching: readonly FlagRule[]): Shortfall | undefined => {
    const shares = sharesOf(order, matching)
    const last = matching.findIndex(isWhole)
    const promised = sharesOf(order, matching.slice(0, last < 0 ? undefined : last))
    const total = shares.reduce((sum, { percent }) => sum + percent, 0)
    let left = 100
    for (const [at, { variant, percent }] of shares.entries()) {
      if (left + percentMin < (promised[at]?.percent ?? 0)) return { total, variant, percent: left }
      left = Math.max(0, left - percent)
    }
    return undefined
  }
  const total = sharesOf(order, rules).reduce((sum, { percent }) => sum + percent, 0)
  if (total < 100 + percentMin || !rules.some(isSplit)) return []
  return audiencesOf([rules], ([matching = []]) => shortfallIn(matching))
}

/** Returns the positions of the rules that take no user, although they are not at 0 %. */
export function unreachedRulesOf(rules: readonly FlagRule[]): readonly number[] {
  const reached = new Set<FlagRule | undefined>()
  const isKnown = audiencesOf([rules], ([matching = []]) => {
    for (const { chosen } of divide([sideOf({ rules }, matching)])) reached.add(chosen[0])
  })
  // A list, such as a user's roles, can meet two conditions that no single value does.
  const mayTakeLists = ({ match }: FlagRule): boolean =>
    match.some((one) => 'values' in one) &&
    new Set(match.map(({ attribute }) => attribute)).size < match.length
  return [...rules.entries()].flatMap(([at, rule]) =>
    !isKnown || rule.percent === 0 || reached.has(rule) || mayTakeLists(rule) ? [] : at,
  )
}

/** One flag, for an audience. */
interface Side {
  readonly matching: readonly FlagRule[]
  readonly pairs: readonly SharePair[]
}

function sideOf({ rules }: Pick<FlagRules, 'rules'>, matching: readonly FlagRule[]): Side {
  return {
    matching,
    pairs: matching.some(isSplit) ? pairsOf(sharesOf(orderOf(rules), matching)) : [],
  }
}

interface Part<Chosen> {
  /** For each flag, the rule that takes these users. */
  readonly chosen: readonly Chosen[]
  readonly percent: number
}

/** Each pair of variants has a hash of its own. This tries one hash between any two at which a result can change. */
function divide(sides: readonly Side[]): readonly Part<FlagRule | undefined>[] {
  const done: Part<FlagRule | undefined>[] = []
  let parts: Iterable<Part<FlagRule | undefined | 'open'>> = [
    { chosen: sides.map(() => 'open'), percent: 100 },
  ]
  for (let pair = 0, isOpen = true; isOpen; pair++) {
    const cuts = [...new Set([0, 1, ...sides.flatMap((side) => cutsOf(side, pair))])]
    const ranges = cuts
      .sort((a, b) => a - b)
      .slice(1)
      .map((end, at) => {
        const width = end - (cuts[at] ?? 0)
        const hash = Math.floor((end - width / 2) * wholeHash)
        return { width, chosen: sides.map((side) => choiceIn(side, pair, hash)) }
      })
    const open = new Map<string, Part<FlagRule | undefined | 'open'>>()
    for (const part of parts) {
      for (const range of ranges) {
        const chosen = part.chosen.map((one, at) => (one === 'open' ? range.chosen[at] : one))
        const percent = part.percent * range.width
        if (percent < percentMin) continue
        if (chosen.every((one) => one !== 'open')) done.push({ chosen, percent })
        else {
          const key = chosen.map((one, at) => keyOf(one, sides[at])).join()
          open.set(key, { chosen, percent: percent + (open.get(key)?.percent ?? 0) })
        }
      }
    }
    parts = open.values()
    isOpen = open.size > 0
  }
  return done
}

const keyOf = (chosen: FlagRule | undefined | 'open', side: Side | undefined): unknown =>
  typeof chosen === 'object' ? side?.matching.indexOf(chosen) : chosen

/** Returns fractions of the hash range. */
function cutsOf({ matching, pairs }: Side, at: number): readonly number[] {
  const { shares = [], left = 100 } = pairs[at] ?? {}
  return matching.flatMap(({ variant, percent = 0 }) => {
    const end = shares.findIndex((share) => share.variant === variant)
    const width = Math.min(1, percent / left)
    return end < 0 ? [] : end === 0 ? width : 1 - width
  })
}

function choiceIn(
  { matching, pairs }: Side,
  at: number,
  hash: number,
): FlagRule | undefined | 'open' {
  const pair = pairs[at]
  const assignment = pair === undefined ? unassigned : assignmentIn(pair, hash)
  return assignment === undefined ? 'open' : ruleFor(matching, assignment)
}
