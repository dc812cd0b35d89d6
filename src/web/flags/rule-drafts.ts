/** Converts a flag's rules to the fields of their editor and back. What nobody has edited stays exactly as it was written. */
import { membersOf } from '../../base/unknown-json.js'
import type { Json, JsonObject } from '../../core/signing/index.js'
import type { Rule, Ruled } from '../../domain/flags/index.js'
import { escapeLine } from '../../domain/wording/review/index.js'

export interface Condition {
  readonly attribute: string
  /** The accepted values, with commas between them. */
  readonly values: string
  /** What was stored for it. */
  readonly written?: Json
}

export interface RuleDraft {
  /** A unique key for the row. */
  readonly number: number
  readonly variant: string
  /** Empty for all matching users. */
  readonly percent: string
  readonly conditions: readonly Condition[]
  /** Absent for a new rule. */
  readonly written?: JsonObject
  /** Set if the fields cannot show the rule. It is then kept as it was written. */
  readonly kept?: Rule
}

let drafts = 0

export function newRule(variant: string, conditions: readonly Condition[]): RuleDraft {
  return { number: ++drafts, variant, percent: '', conditions }
}

export const splitValues = (text: string): readonly string[] => [
  ...new Set(text.split(',').flatMap((one) => (one.trim() === '' ? [] : one.trim()))),
]

/** A field would split it, trim it, or hide some of its characters. */
const fitsField = (text: string): boolean =>
  text !== '' && text === text.trim() && !text.includes(',') && escapeLine(text) === text

const textOf = (value: unknown): string =>
  typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
    ? String(value)
    : ''

export function draftsOf({
  rules,
  written,
}: Pick<Ruled, 'rules' | 'written'>): readonly RuleDraft[] {
  return rules.map((rule, at) => {
    const stored = membersOf(written[at]?.['match']) as JsonObject
    const conditions = rule.match.map(([attribute, accepted]) => ({
      attribute,
      values: accepted.map(textOf).join(', '),
      written: stored[attribute] ?? null,
    }))
    const fits = rule.match.every(
      ([attribute, accepted]) =>
        fitsField(attribute) && accepted.length > 0 && accepted.map(textOf).every(fitsField),
    )
    return {
      ...newRule(rule.variant, conditions),
      percent: String(rule.percent ?? ''),
      written: written[at] ?? {},
      ...(!fits && { kept: rule }),
    }
  })
}

export function problemOf({ percent, conditions, kept }: RuleDraft): string | undefined {
  if (kept !== undefined) return undefined
  const attributes = conditions.map(({ attribute }) => attribute.trim())
  if (attributes.includes(''))
    return 'Name the attribute, such as customer, or remove the condition.'
  if (new Set(attributes).size < attributes.length)
    return 'Name each attribute once, and list all its values there.'
  if (conditions.some(({ values }) => splitValues(values).length === 0))
    return 'List at least one value for each attribute.'
  const share = Number(percent)
  return share >= 0 && share <= 100 ? undefined : 'A percentage is a number from 0 to 100.'
}

/** The draft must have no problem. */
export function ruleOf({
  variant,
  percent,
  conditions,
  written = {},
  kept,
}: RuleDraft): JsonObject {
  if (kept !== undefined) return written
  const match = Object.fromEntries(conditions.map((one) => [one.attribute.trim(), acceptedOf(one)]))
  const wasEmpty = 'match' in written && Object.keys(membersOf(written['match'])).length === 0
  return {
    ...((conditions.length > 0 || wasEmpty) && { match }),
    // Adding zero turns -0, which cannot be signed, into 0.
    ...(percent.trim() !== '' && { percent: Number(percent) + 0 }),
    variant,
  }
}

/** A value that was stored as a number stays one. A new value is a text, which matches a number too. */
function acceptedOf({ values, written }: Condition): Json {
  const earlier: readonly Json[] =
    written === undefined ? [] : Array.isArray(written) ? written : [written]
  if (written !== undefined && earlier.map(textOf).join(', ') === values) return written
  const byText = new Map(earlier.map((one) => [textOf(one), one]))
  return splitValues(values).map((text) => byText.get(text) ?? text)
}
