/** Converts the conditions of a rule to the rows of their editor and back. A range has a row for each bound. */
import { membersOf } from '../../base/unknown-json.js'
import type { Json, JsonObject } from '../../core/signing/index.js'
import {
  looksLikeTest,
  readCondition,
  type BoundName,
  type Condition,
} from '../../domain/flags/index.js'
import { escapeLine } from '../../domain/wording/index.js'

export interface ConditionComparison {
  readonly label: string
  readonly test: Condition['test']
  readonly not?: true
  readonly bound?: BoundName
}

const isOneOf: ConditionComparison = { label: 'is one of', test: 'is' }

export const comparisons: readonly ConditionComparison[] = [
  isOneOf,
  { label: 'is none of', test: 'is', not: true },
  { label: 'begins with', test: 'startsWith' },
  { label: 'does not begin with', test: 'startsWith', not: true },
  { label: 'ends with', test: 'endsWith' },
  { label: 'does not end with', test: 'endsWith', not: true },
  { label: 'contains', test: 'contains' },
  { label: 'does not contain', test: 'contains', not: true },
  { label: 'number is at least', test: 'number', bound: 'atLeast' },
  { label: 'number is above', test: 'number', bound: 'above' },
  { label: 'number is at most', test: 'number', bound: 'atMost' },
  { label: 'number is below', test: 'number', bound: 'below' },
  { label: 'version is at least', test: 'version', bound: 'atLeast' },
  { label: 'version is above', test: 'version', bound: 'above' },
  { label: 'version is at most', test: 'version', bound: 'atMost' },
  { label: 'version is below', test: 'version', bound: 'below' },
  { label: 'date is from', test: 'date', bound: 'atLeast' },
  { label: 'date is after', test: 'date', bound: 'above' },
  { label: 'date is up to', test: 'date', bound: 'atMost' },
  { label: 'date is before', test: 'date', bound: 'below' },
]

export interface ConditionDraft {
  readonly attribute: string
  readonly comparison: ConditionComparison
  /** A bound, or values with commas between them. */
  readonly values: string
  readonly ignoreCase: boolean
  /** The values that were stored for it. */
  readonly written?: Json
}

export const noCondition: ConditionDraft = {
  attribute: '',
  comparison: isOneOf,
  values: '',
  ignoreCase: false,
}

export const splitValues = (text: string): readonly string[] => [
  ...new Set(text.split(',').flatMap((one) => (one.trim() === '' ? [] : one.trim()))),
]

/** A field would split it, trim it, or hide some of its characters. */
const fitsField = (text: string): boolean =>
  text !== '' && text === text.trim() && !text.includes(',') && escapeLine(text) === text

const textOf = (value: Json): string => (typeof value === 'object' ? '' : String(value))

/** Returns undefined if the rows cannot show all of them. `match` is how they are stored. */
export function conditionDraftsOf(
  conditions: readonly Condition[],
  match: Json | undefined,
): readonly ConditionDraft[] | undefined {
  const mapping = (Array.isArray(match) ? {} : membersOf(match)) as JsonObject
  const rows = conditions.flatMap((condition) =>
    'bounds' in condition
      ? condition.bounds.map(([bound, value]) => rowOf(condition, [value], bound))
      : [rowOf(condition, condition.values, undefined, mapping[condition.attribute])],
  )
  return rows.every((row) => row !== undefined) ? rows : undefined
}

function rowOf(
  condition: Condition,
  values: readonly Json[],
  bound: BoundName | undefined,
  written: Json = values,
): ConditionDraft | undefined {
  const { attribute, test, not } = condition
  const comparison = comparisons.find(
    (one) => one.test === test && (one.not ?? false) === not && one.bound === bound,
  )
  const texts = values.map(textOf)
  if (comparison === undefined || texts.length === 0 || ![attribute, ...texts].every(fitsField))
    return undefined
  const ignoreCase = 'ignoreCase' in condition && condition.ignoreCase
  return { attribute, comparison, values: texts.join(', '), ignoreCase, written }
}

export function problemOfConditions(rows: readonly ConditionDraft[]): string | undefined {
  if (rows.some(({ attribute }) => attribute.trim() === ''))
    return 'Name the attribute, such as customer, or remove the condition.'
  if (rows.some(({ values }) => splitValues(values).length === 0))
    return 'List at least one value for each attribute.'
  const listing = rows.filter(({ comparison }) => comparison === isOneOf)
  if (new Set(listing.map(({ attribute }) => attribute.trim())).size < listing.length)
    return 'Name each attribute once, and list all its values there.'
  const doubtful = rows
    .filter(({ comparison }) => comparison.test === 'is')
    .flatMap(({ values, written }) =>
      splitValues(values).filter((one) => ![written].flat().includes(one)),
    )
    .find(looksLikeTest)
  if (doubtful !== undefined)
    return `${escapeLine(doubtful)} would match only exactly this text. Choose another comparison.`
  for (const row of rows) {
    const read = readCondition(conditionOf(row))
    if (typeof read === 'string') return `For ${escapeLine(row.attribute.trim())}, ${read}.`
  }
  return undefined
}

/** Returns the short form wherever it says the same. The rows must have no problem. */
export function matchOf(rows: readonly ConditionDraft[]): Json | undefined {
  if (rows.length === 0) return undefined
  return rows.every(({ comparison, ignoreCase }) => comparison === isOneOf && !ignoreCase)
    ? Object.fromEntries(rows.map((row) => [row.attribute.trim(), acceptedOf(row)]))
    : rows.map(conditionOf)
}

function conditionOf(row: ConditionDraft): JsonObject {
  const { test, not, bound } = row.comparison
  const start = { attribute: row.attribute.trim(), ...(not && { not }) }
  if (bound === undefined)
    return { ...start, [test]: acceptedOf(row), ...(row.ignoreCase && { ignoreCase: true }) }
  const text = row.values.trim()
  // An id of 64 bits stays a text, because a number would lose digits.
  const isNumber =
    test === 'number' && /^-?[\d.]{1,15}$/.test(text) && String(Number(text)) === text
  return { ...start, [test]: { [bound]: isNumber ? Number(text) : text } }
}

/** A value that was stored as a number stays one. A new value is a text, which matches a number too. */
function acceptedOf({ values, written }: ConditionDraft): Json {
  const earlier: readonly Json[] =
    written === undefined ? [] : Array.isArray(written) ? written : [written]
  if (written !== undefined && earlier.map(textOf).join(', ') === values) return written
  const byText = new Map(earlier.map((one) => [textOf(one), one]))
  return splitValues(values).map((text) => byText.get(text) ?? text)
}
