/** Combines conditions by and, or and not into the only form that rules have: alternatives, each a list that must all hold. */
import type { Json } from '../../../core/signing/index.js'

/** Its message completes "The flag ...". */
export class Inexpressible extends Error {}

/** As a rule has it. */
export interface ImportedCondition {
  readonly attribute: string
  readonly not?: true
  readonly is?: readonly Json[]
  readonly [test: string]: Json | undefined
}

export type Match = readonly ImportedCondition[]

/** The users who meet at least one of these. */
export type ImportedAudience = readonly Match[]

export const everybody: ImportedAudience = [[]]
export const nobody: ImportedAudience = []

/** Rules that one flag of another product may become. Exceeded: the flag is left out. Unlisted. See docs/reference/limits.md#reviewing-a-change. */
export const convertedRulesMax = 200

export function refuseTooMany(rules: number): void {
  if (rules > convertedRulesMax)
    throw new Inexpressible(`would need more than ${convertedRulesMax} rules`)
}

export const oneOf = (attribute: string, is: readonly Json[]): ImportedAudience =>
  is.length === 0 ? nobody : [[{ attribute, is }]]

export function anyOf(audiences: readonly ImportedAudience[]): ImportedAudience {
  const matches = audiences.flat()
  if (matches.some((match) => match.length === 0)) return everybody
  const attribute = matches[0]?.[0]?.attribute ?? ''
  const isList = ([one, other]: Match): boolean =>
    other === undefined && one?.attribute === attribute && one.is !== undefined && !one.not
  if (matches.length < 2 || !matches.every(isList)) return matches
  return oneOf(attribute, [...new Set(matches.flatMap(([one]) => one?.is ?? []))])
}

export function allOf(audiences: readonly ImportedAudience[]): ImportedAudience {
  return audiences.reduce((first, second) => {
    refuseTooMany(first.length * second.length)
    return first.flatMap((a) => second.filter((b) => mayOverlap(a, b)).map((b) => joined(a, b)))
  }, everybody)
}

export const allBut = (audience: ImportedAudience): ImportedAudience =>
  allOf(audience.map((match) => match.map((condition) => [negated(condition)])))

const negated = ({ not, ...test }: ImportedCondition): ImportedCondition =>
  not ? test : { ...test, not: true }

const isSame = (a: ImportedCondition, b: ImportedCondition): boolean =>
  JSON.stringify(a) === JSON.stringify(b)

const joined = (a: Match, b: Match): Match => [
  ...a,
  ...b.filter((one) => !a.some((other) => isSame(one, other))),
]

/** False only if no user meets both. The other products compare an attribute as one value, never as a list. */
export const mayOverlap = (a: Match, b: Match): boolean =>
  !a.some((one) => b.some((other) => excludes(one, other) || excludes(other, one)))

function excludes(a: ImportedCondition, b: ImportedCondition): boolean {
  if (a.attribute !== b.attribute || a.not) return false
  if (a.is === undefined || b.is === undefined) return isSame(negated(a), b)
  const listed = new Set(b.is.map(String))
  return a.is.map(String).every((text) => listed.has(text) === (b.not === true))
}
