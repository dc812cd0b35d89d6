/** Converts a flag's rules to the fields of their editor and back. What nobody has edited stays exactly as it was written. */
import type { JsonObject } from '../../core/signing/index.js'
import type { FlagRule, Ruled } from '../../domain/flags/index.js'
import {
  conditionDraftsOf,
  matchOf,
  problemOfConditions,
  type ConditionDraft,
} from './condition-drafts.js'

export interface RuleDraft {
  /** A unique key for the row. */
  readonly number: number
  readonly variant: string
  /** Empty for all matching users. */
  readonly percent: string
  readonly conditions: readonly ConditionDraft[]
  /** Absent for a new rule. */
  readonly written?: JsonObject
  /** The conditions with which the editing began. */
  readonly unedited?: readonly ConditionDraft[]
  /** Set if the fields cannot show the rule. It is then kept as it was written. */
  readonly kept?: FlagRule
}

let drafts = 0

export function newRule(variant: string, conditions: readonly ConditionDraft[]): RuleDraft {
  return { number: ++drafts, variant, percent: '', conditions }
}

export function draftsOf({
  rules,
  written,
}: Pick<Ruled, 'rules' | 'written'>): readonly RuleDraft[] {
  return rules.map((rule, at) => {
    const conditions = conditionDraftsOf(rule.match, written[at]?.['match'])
    return {
      ...newRule(rule.variant, conditions ?? []),
      percent: String(rule.percent ?? ''),
      written: written[at] ?? {},
      ...(conditions === undefined ? { kept: rule } : { unedited: conditions }),
    }
  })
}

const shareOf = (percent: string): number => Number(percent.replace(/(?<=\d)\s*%\s*$/, ''))

/** A blank condition is left out, unless the rule says nothing else. That rule would give the variant to all users. */
function conditionsOf({ percent, conditions }: RuleDraft): readonly ConditionDraft[] {
  const filled = conditions.filter(({ attribute, values }) => (attribute + values).trim() !== '')
  const isUnfinished = filled.length === 0 && percent.trim() === ''
  return filled.length === conditions.length || isUnfinished ? conditions : filled
}

export function problemOf(draft: RuleDraft): string | undefined {
  const { percent, unedited, kept } = draft
  if (kept !== undefined) return undefined
  const conditions = conditionsOf(draft)
  const share = shareOf(percent)
  return (
    (conditions === unedited ? undefined : problemOfConditions(conditions)) ??
    (share >= 0 && share <= 100 ? undefined : 'A percentage is a number from 0 to 100.')
  )
}

/** The draft must have no problem. */
export function ruleOf(draft: RuleDraft): JsonObject {
  const { variant, percent, written = {}, unedited, kept } = draft
  if (kept !== undefined) return written
  const conditions = conditionsOf(draft)
  const match = conditions === unedited ? written['match'] : matchOf(conditions)
  return {
    ...(match !== undefined && { match }),
    // Adding zero turns -0, which cannot be signed, into 0.
    ...(percent.trim() !== '' && { percent: shareOf(percent) + 0 }),
    variant,
  }
}
