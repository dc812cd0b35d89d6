/** Writes the branches of another product's flag as rules that give each user the same chances. */
import type { Json, JsonObject } from '../../../core/signing/index.js'
import { looksLikeTest } from '../../flags/index.js'
import {
  allBut,
  allOf,
  Inexpressible,
  mayOverlap,
  refuseTooMany,
  type ImportedAudience,
  type Match,
} from './audience.js'

export interface Branch {
  readonly audience: ImportedAudience
  /** The percentage of its audience that it takes. The others go on to the next branch. */
  readonly percent: number
  /** How it divides those users among variants. At least one weight is above 0. */
  readonly weights: ReadonlyMap<string, number>
  /** Branches with the same seed pick the same users, also in different flags. */
  readonly seed?: string | undefined
}

export interface ImportedFlagDraft {
  readonly variants: JsonObject
  readonly otherwise: string
  readonly branches: readonly Branch[]
  /** The variant that all users get while the flag is switched off. Its rules stay behind that. */
  readonly switchedTo?: string | undefined
}

export const giving = (variant: string, audience: ImportedAudience): Branch => ({
  audience,
  percent: 100,
  weights: new Map([[variant, 1]]),
})

/** Reports whether it depends on a user's id what the branch gives. */
export const divides = ({ percent, weights }: Branch): boolean =>
  percent > 0 && (percent < 100 || [...weights.values()].filter((one) => one > 0).length > 1)

export const isFinal = ({ audience, percent }: Branch): boolean =>
  percent === 100 && audience.some((match) => match.length === 0)

export function reachedAmong(branches: readonly Branch[]): readonly Branch[] {
  const last = branches.findIndex(isFinal)
  return branches.slice(0, last < 0 ? undefined : last + 1).filter((one) => one.audience.length > 0)
}

interface Rule {
  readonly match: Match
  readonly variant: string
  readonly percent?: number
}

/** Throws Inexpressible. */
export function buildFlag({
  variants,
  otherwise,
  branches,
  switchedTo,
}: ImportedFlagDraft): JsonObject {
  const reached = reachedAmong(branches)
  refuseTooMany(reached.flatMap(({ audience }) => audience).length)
  refuseStacked(reached)
  const rulesWith = (narrowed: (branch: Branch, at: number) => ImportedAudience): Rule[] =>
    reached.flatMap((branch, at) => rulesOf(branch, narrowed(branch, at), otherwise))
  const plain = rulesWith(({ audience }) => audience)
  // A share takes room for every user who meets its conditions, even if an earlier rule has decided.
  const rules =
    totalShareOf(plain) <= 100
      ? plain
      : rulesWith((branch, at) => withoutEarlier(branch, reached.slice(0, at)))
  const needed = rules.slice(0, rules.findLastIndex((rule) => rule.variant !== otherwise) + 1)
  const all = switchedTo === undefined ? needed : [{ match: [], variant: switchedTo }, ...needed]
  refuseTooMany(all.length)
  return { variants, otherwise, ...(all.length > 0 && { rules: all.map(written) }) }
}

const overlap = (a: Branch, b: Branch): boolean =>
  a.audience.some((one) => b.audience.some((other) => mayOverlap(one, other)))

/** A rule's percentage is one of all its users, and cannot be one of those whom another percentage has left. */
function refuseStacked(branches: readonly Branch[]): void {
  const dividing = branches.filter(divides)
  const onlyVariantOf = ({ weights }: Branch): string | undefined =>
    weights.size === 1 ? [...weights.keys()][0] : undefined
  const isNested = (a: Branch, b: Branch): boolean =>
    a.seed === b.seed && onlyVariantOf(a) !== undefined && onlyVariantOf(a) === onlyVariantOf(b)
  const isStacked = (first: Branch, at: number): boolean =>
    first.percent < 100 &&
    dividing.slice(at + 1).some((later) => overlap(first, later) && !isNested(first, later))
  if (dividing.some(isStacked))
    throw new Inexpressible('divides the users again whom an earlier percentage has left')
}

function withoutEarlier(branch: Branch, earlier: readonly Branch[]): ImportedAudience {
  const decided = earlier.filter((one) => one.percent === 100 && divides(one))
  const taken = divides(branch) ? decided.filter((one) => overlap(one, branch)) : []
  return allOf([branch.audience, ...taken.map(({ audience }) => allBut(audience))])
}

/** `sharing` are the users of its audience for whom its percentages count. */
function rulesOf(branch: Branch, sharing: ImportedAudience, otherwise: string): Rule[] {
  const { audience, percent, weights } = branch
  const total = [...weights.values()].reduce((sum, weight) => sum + weight, 0)
  const given = [...weights].flatMap(([variant, weight]) => (weight > 0 ? variant : []))
  const rest = percent < 100 ? undefined : given.includes(otherwise) ? otherwise : given.at(-1)
  const shares = [...weights]
    .filter(([variant, weight]) => variant !== rest && (weight > 0 || variant !== otherwise))
    .flatMap(([variant, weight]) => {
      const share = Number(((percent * weight) / total).toPrecision(8))
      return sharing.map((match) => ({ match, percent: share, variant }))
    })
  return rest === undefined
    ? shares
    : [...shares, ...audience.map((match) => ({ match, variant: rest }))]
}

function totalShareOf(rules: readonly Rule[]): number {
  const largest = new Map<string, number>()
  for (const { variant, percent = 0 } of rules)
    largest.set(variant, Math.max(percent, largest.get(variant) ?? 0))
  return [...largest.values()].reduce((sum, percent) => sum + percent, 0)
}

function written({ match, ...rest }: Rule): JsonObject {
  if (match.length === 0) return rest
  const isPlain = (value: Json): boolean => typeof value !== 'string' || !looksLikeTest(value)
  const isShort =
    new Set(match.map(({ attribute }) => attribute)).size === match.length &&
    match.every(({ is, not }) => !not && is?.every(isPlain) === true)
  const short = Object.fromEntries(match.map(({ attribute, is = [] }) => [attribute, is]))
  return { match: isShort ? short : (match as readonly JsonObject[]), ...rest }
}
