/** The period and the paths that evidence is about. */
import { isAtOrBelow, isPath } from '../../core/approval/index.js'
import { usage } from '../../base/failures.js'
import { timeText } from '../../base/time-text.js'

export interface EvidenceScope {
  /** The first millisecond of the period. */
  readonly since: number
  /** The first millisecond after the period, or null for a period that lasts up to the checkpoint. */
  readonly until: number | null
  /** `/`, or a path with a trailing slash. The path itself counts too. */
  readonly prefix: string
}

export interface ScopeTexts {
  readonly since?: string | undefined
  readonly until?: string | undefined
  readonly prefix?: string | undefined
}

const dayMs = 86_400_000

/** Days are in UTC, so that an auditor elsewhere gets the same period. Both days belong to it. Throws USAGE. */
export function parseScope({ since, until, prefix = '/' }: ScopeTexts): EvidenceScope {
  if (since === undefined) {
    throw usage('The period has no start.', 'Give its first day, such as --since 2026-01-01.')
  }
  const scope = {
    since: parseStart(since),
    until: until === undefined ? null : parseEnd(until),
    prefix: parsePrefix(prefix),
  }
  if (scope.until === null || scope.until > scope.since) return scope
  throw usage('The period ends before it begins.', 'Swap the two dates.')
}

export const parseStart = (text: string): number => momentIn(text, 0)

export const parseEnd = (text: string): number => momentIn(text, dayMs)

function momentIn(text: string, afterDayMs: number): number {
  const [, day, time] =
    /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d)?(?:Z|[+-]\d\d:\d\d)))?$/.exec(text.trim()) ?? []
  const midnight = Date.parse(`${day ?? ''}T00:00Z`)
  const ms = time === undefined ? midnight + afterDayMs : Date.parse(`${day ?? ''}T${time}`)
  // Date.parse would turn 31 April into 1 May.
  if (ms >= 0 && timeText(midnight).slice(0, 10) === day) return ms
  throw usage(
    `"${text}" is not a date.`,
    'Write a day in UTC such as 2026-01-31, or a time with its zone such as 2026-01-31T18:00+01:00.',
  )
}

export function parsePrefix(text: string): string {
  const prefix = text.endsWith('/') ? text : `${text}/`
  if (text !== '' && isPrefix(prefix)) return prefix
  throw usage(`"${text}" is not a prefix of paths.`, 'Write one such as /prod/, without wildcards.')
}

export function isPrefix(text: string): boolean {
  return text === '/' || (text.endsWith('/') && isPath(text.slice(0, -1)))
}

export function isUnder(path: string, prefix: string): boolean {
  return isAtOrBelow(path, prefix.slice(0, -1))
}

/** `signedAt` is when the nodes cosigned the checkpoint. */
export function periodText({ since, until }: EvidenceScope, signedAt: number): string {
  const end =
    until === null ? `the checkpoint of ${timeText(signedAt)}` : `just before ${timeText(until)}`
  return `from ${timeText(since)} to ${end}`
}

/** Says what valid evidence covers. A period without an end gains changes, so its list is never called complete. */
export function coveredText(scope: EvidenceScope, signedAt: number): string {
  const listed = `under ${scope.prefix}, ${periodText(scope, signedAt)}.`
  return scope.until === null
    ? `Listed so far ${listed} Later changes are missing.`
    : `Complete ${listed}`
}

/** Returns undefined unless the evidence ends before the end that was asked for. */
export function unendedText(asked: EvidenceScope, made: EvidenceScope): string | undefined {
  return asked.until === null || made.until !== null
    ? undefined
    : `The log does not reach ${timeText(asked.until)} yet. Export the list again once the period has ended.`
}
