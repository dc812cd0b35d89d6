/** Compares the old and new value of a path for display. Different values always differ in at least one line. */
import type { Json } from '../../core/signing/index.js'
import { compareLines, type LineDifference } from './compare-lines.js'
import {
  comparableLines,
  exactLine,
  fieldLines,
  holdsFields,
  lineColumns,
  valueIn,
  type WrittenContent,
} from './content.js'
import { escapeJson, escapeMore } from '../wording/index.js'
import { isJsonText, linesOfJsonTexts } from './json-text.js'

export interface ContentDifference extends LineDifference {
  /** `text`: the lines are those of a string, without quotes. `json`: the same, for two strings that hold JSON. */
  readonly form: 'value' | 'text' | 'json'
  /** Notes on differences that are easy to miss in the lines. */
  readonly remarks: readonly string[]
}

/** Compares two values, where undefined means that the path has none. Every line is safe to print. */
export function compareContents(
  before: WrittenContent | undefined,
  after: WrittenContent | undefined,
): ContentDifference {
  const was = valueIn(before)
  const is = valueIn(after)
  if (was === undefined || is === undefined) {
    return { form: 'value', remarks: [], ...compareLines(linesOf(before), linesOf(after)) }
  }
  // Drop the quotes only if both are strings. Otherwise a string could pass for the object that it looks like.
  if (typeof was === 'string' && typeof is === 'string') return compareTexts(was, is)
  const remarks = typeOf(was) === typeOf(is) ? [] : [`${typeOf(was)} becomes ${typeOf(is)}`]
  return { form: 'value', remarks, ...compareLines(...comparableLines(was, is), escapeJson) }
}

/** Compares the values that a sentence introduces. */
export function compareValues(
  before: Json | undefined,
  after: Json | undefined,
): ContentDifference {
  const contentOf = (value: Json | undefined): WrittenContent | undefined =>
    value === undefined ? undefined : { kind: 'value', value }
  return compareContents(contentOf(before), contentOf(after))
}

/** Shows a whole value as added lines, if the old value does not exist or is not verified. */
export function wholeContent(after: WrittenContent | undefined): ContentDifference {
  const is = valueIn(after)
  if (typeof is !== 'string' || !is.includes('\n')) return compareContents(undefined, after)
  return { form: 'text', remarks: [], ...compareLines([], is.split('\n'), escapeMore) }
}

function compareTexts(before: string, after: string): ContentDifference {
  const isJson = isJsonText(before) && isJsonText(after)
  if (!isJson && !before.includes('\n') && !after.includes('\n')) {
    const lines = compareLines(...comparableLines(before, after), escapeJson)
    return { form: 'value', remarks: [], ...lines }
  }
  const isLong = Math.max(before.length, after.length) > lineColumns
  const isLaidOut =
    isJson && (isLong || [before, after].some((text) => holdsFields(JSON.parse(text) as Json)))
  const members = isLaidOut ? linesOfJsonTexts(before, after) : undefined
  const [was, is] = members ?? [before.split('\n'), after.split('\n')]
  return {
    form: isJson ? 'json' : 'text',
    remarks: remarksOn(before, after),
    // JSON has tabs only outside of its strings and backslashes only inside, so the two cannot be confused.
    ...compareLines(was, is, isJson ? escapeJson : escapeMore),
  }
}

function remarksOn(before: string, after: string): readonly string[] {
  const had = before.endsWith('\n')
  const has = after.endsWith('\n')
  const isOtherEnd =
    before.includes('\n') &&
    after.includes('\n') &&
    before.includes('\r\n') !== after.includes('\r\n')
  return [
    ...(had === has ? [] : [`the final newline is ${has ? 'added' : 'removed'}`]),
    ...(isOtherEnd ? ['line ends change'] : []),
  ]
}

function typeOf(value: Json): string {
  if (value === null) return 'null'
  if (Array.isArray(value)) return 'a list'
  if (typeof value === 'object') return 'an object'
  return typeof value === 'string' ? 'a text' : `a ${typeof value}`
}

function linesOf(content: WrittenContent | undefined): readonly string[] {
  if (content === undefined || content.kind === 'deleted') return []
  if (content.kind === 'value' || content.kind === 'detached') return fieldLines(content.value)
  return [exactLine(content)]
}
