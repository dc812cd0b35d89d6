/** What a report had to go by, and the rating that follows from it (docs/reference/risk.md#what-a-report-went-by). */
import { listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import type { Severity } from '../subject.js'

/** The reasons that no rule can tell a good value from a bad one. Those that hide the most come first. */
export const obstacles = [
  'sealed',
  'unopened',
  'code',
  'opaque',
  'new',
  'removed',
  'reordered',
  'related',
  'switch',
  'leap',
] as const
export type BasisObstacle = (typeof obstacles)[number]

/** The paths that could not be evaluated for one reason. */
export interface Unevaluated {
  /** An {@link BasisObstacle}. A later build may name others. */
  readonly why: string
  /** Set if the values are those of the change's rollback plan. */
  readonly inPlan?: true
  readonly paths: number
  /** The first few paths, each with its first such field. */
  readonly examples: readonly { readonly path: string; readonly field?: string }[]
}

/** The schemas, services, metrics or checks of a change. */
export interface BasisCoverage {
  /** The number of paths that at least one of them covers. */
  readonly paths: number
  readonly count: number
  /** The first few names. */
  readonly names: readonly string[]
}

export interface Basis {
  /** The number of paths that the change writes. */
  readonly paths: number
  /** The number of paths at which everything that changes could be evaluated. */
  readonly evaluated: number
  /** Each of the other paths is counted here once. */
  readonly unevaluated: readonly Unevaluated[]
  /** The number of documents under `/sys/`, which are compared with the rules in force. */
  readonly documents: number
  /** The number of other paths that have no earlier value. */
  readonly firstValues: number
  /** The number of values that the paths have had without harm, including the current ones. */
  readonly earlierValues: number
  /** The number of other values in the same folders. */
  readonly relatedValues: number
  readonly schemas: BasisCoverage
  readonly services: BasisCoverage
  readonly signals: BasisCoverage
  readonly checks: BasisCoverage
  /** The number of stages in which the change goes out. Absent without stages, and below feature level 13. */
  readonly stages?: number
  /** Set if the reports of units can get the change rolled back. */
  readonly unitReports?: true
  /** The tier of what was found. Set only if sealed values or the length of the change raise the tier above it. */
  readonly harm?: Severity
  /** The model counts once it has learned from `needed` outcomes. */
  readonly learned: { readonly outcomes: number; readonly needed: number }
  /** Each is an `InputLimit`. A later build may name others. */
  readonly limits: readonly string[]
}

export type Rating = Severity | 'unknown'

/**
 * Returns the rating that programs get. The tier `low` only says that nothing was found, so it is given only if every
 * path could be evaluated. A report without a basis does not say that.
 */
export function ratingOf(tier: Severity, basis: Basis | null | undefined): Rating {
  if (tier !== 'low') return basis?.harm === 'low' ? 'unknown' : (basis?.harm ?? tier)
  const isWhole = basis != null && basis.evaluated === basis.paths && basis.unevaluated.length === 0
  return isWhole ? 'low' : 'unknown'
}

/** Returns null if the JSON is not a basis, as in the report of an older build. */
export function readBasis(json: unknown): Basis | null {
  const { paths, evaluated, learned, harm, ...rest } = membersOf(json)
  if (countOf(paths) === 0 || countOf(evaluated) !== evaluated) return null
  const { outcomes, needed } = membersOf(learned)
  return {
    paths: countOf(paths),
    evaluated,
    unevaluated: listOf(rest['unevaluated']).map(unevaluatedOf),
    documents: countOf(rest['documents']),
    firstValues: countOf(rest['firstValues']),
    earlierValues: countOf(rest['earlierValues']),
    relatedValues: countOf(rest['relatedValues']),
    schemas: coverageOf(rest['schemas']),
    services: coverageOf(rest['services']),
    signals: coverageOf(rest['signals']),
    checks: coverageOf(rest['checks']),
    ...(countOf(rest['stages']) > 0 && { stages: countOf(rest['stages']) }),
    ...(rest['unitReports'] === true && { unitReports: true }),
    ...((harm === 'low' || harm === 'medium') && { harm }),
    learned: { outcomes: countOf(outcomes), needed: countOf(needed) },
    limits: listOf(rest['limits']).map(textOf),
  }
}

function unevaluatedOf(json: unknown): Unevaluated {
  const { why, inPlan, paths, examples } = membersOf(json)
  return {
    why: textOf(why),
    ...(inPlan === true && { inPlan }),
    paths: countOf(paths),
    examples: listOf(examples).map((example) => {
      const { path, field } = membersOf(example)
      return { path: textOf(path), ...(typeof field === 'string' && { field }) }
    }),
  }
}

function coverageOf(json: unknown): BasisCoverage {
  const { paths, count, names } = membersOf(json)
  return { paths: countOf(paths), count: countOf(count), names: listOf(names).map(textOf) }
}

function countOf(json: unknown): number {
  return typeof json === 'number' && Number.isSafeInteger(json) && json > 0 ? json : 0
}
