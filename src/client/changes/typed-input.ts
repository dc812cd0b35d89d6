/** Parses the values and lengths of time that people type for a change. */
import { limits } from '../../core/approval/index.js'
import { usage } from '../../base/failures.js'
import { parseDurationText, parseTime } from '../../base/time-text.js'
import type { Json } from '../../core/signing/index.js'
import { ParseError, parseTyped, valueAt, type RawValue } from '../../domain/formats/index.js'

/** Parses the value of `--set` as described in docs/guides/files.md. */
export function jsonOrString(text: string): Json {
  return valueAt('', readTyped(text))
}

export function readTyped(text: string, at = ''): RawValue {
  try {
    return parseTyped(text)
  } catch (error) {
    if (error instanceof ParseError) throw usage(`--set ${at}: invalid value: ${error.message}.`)
    throw error
  }
}

/** Returns undefined for a change without an end. */
export function parseLasts(text: string): string | undefined {
  if (text === 'ever') return undefined
  const ms = parseTime(text)
  if (ms > 0 && ms <= limits.lastsMsMax) return parseDurationText(text)
  throw usage('A temporary change lasts from 1 second to 90 days.', 'Write, for example, --for 2h.')
}

export function isDuration(text: string): boolean {
  try {
    parseTime(text)
    return true
  } catch {
    return false
  }
}
