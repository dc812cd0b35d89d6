import prettyMilliseconds from 'pretty-ms'
import { normalizeSigns } from './typed-text.js'
import { usage } from './failures.js'

/** Formats a time for people, in UTC and to the second. */
export function timeText(ms: number): string {
  if (!Number.isFinite(ms) || Math.abs(ms) > 8.64e15) return String(ms)
  return new Date(ms)
    .toISOString()
    .replace('T', ' ')
    .replace(/\.\d+Z$/, 'Z')
}

/** Formats a time relative to now, in at most two units: `in 3h 20m`, `5m ago`, `now`. */
export function distanceText(ms: number, nowMs: number): string {
  const seconds = Math.round(Math.abs(ms - nowMs) / 1000)
  if (seconds < 1) return 'now'
  const text = lengthText(seconds)
  return ms > nowMs ? `in ${text}` : `${text} ago`
}

/** Like `distanceText` for a time that lies `ms` back, but without "ago". */
export function elapsedText(ms: number): string {
  const seconds = Math.round(ms / 1000)
  return seconds < 1 ? 'now' : lengthText(seconds)
}

/** Formats whole seconds in at most two units. Seconds are shown only below a minute. */
export function lengthText(seconds: number): string {
  const [first = '', second] = splitIntoUnits(seconds)
  return second === undefined || second.endsWith('s') ? first : `${first} ${second}`
}

/** `['1h', '5s']` for 3605 seconds. */
function splitIntoUnits(seconds: number): readonly string[] {
  const ms = seconds * 1000
  // A time that another person signed can be any number.
  if (!Number.isFinite(ms) || ms < 1000) return []
  return prettyMilliseconds(ms, { hideYear: true, secondsDecimalDigits: 0 }).split(' ')
}

/** Parses a duration into milliseconds: `500ms`, `10s`, `8h30m`, `3d`, or words such as `2 hours 30 minutes`. */
export function parseTime(text: string): number {
  const words = normalizeSigns(text)
    .toLowerCase()
    .replace(/^for\s+/, '')
  if (/\d\s*(months?|mo|years?|y)\b/.test(words)) {
    throw usage(`"${text}" has no fixed length.`, 'Write it in days or weeks, e.g. 30d.')
  }
  const parts = [...words.matchAll(partForm)]
  if (parts.length === 0 || parts.map(([part]) => part).join('') !== words) {
    throw usage(
      `"${text}" is not a duration.`,
      'Write it as 500ms, 10s, 2m, 8h30m, 3d, or in words: 3 days.',
    )
  }
  return parts.reduce((total, [, count, unit]) => total + Number(count) * msOf(unit ?? ''), 0)
}

const partForm = /(\d{1,6})\s*([a-z]+)(?:\s+and\s+|,\s*|\s+(?=\d)|(?=\d)|$)/g

/**
 * Converts a duration to the form of signed documents: `3 days` becomes `3d`. Text already in that form is unchanged.
 */
export function parseDurationText(text: string): string {
  if (/^(\d{1,5}d)?(\d{1,5}h)?(\d{1,5}m)?(\d{1,5}s)?$/.test(text) && text !== '') return text
  const ms = parseTime(text)
  if (ms % 1000 > 0) throw usage(`"${text}" must be a whole number of seconds.`)
  return splitIntoUnits(ms / 1000).join('') || '0s'
}

function msOf(unit: string): number {
  const found = units.find(({ names }) => names.includes(unit))
  if (found !== undefined) return found.ms
  throw usage(`"${unit}" is not a unit of time.`, 'Use ms, s, m (minutes), h, d or w.')
}

const units: readonly { readonly names: readonly string[]; readonly ms: number }[] = [
  { names: ['ms', 'millisecond', 'milliseconds'], ms: 1 },
  { names: ['s', 'sec', 'secs', 'second', 'seconds'], ms: 1_000 },
  { names: ['m', 'min', 'mins', 'minute', 'minutes'], ms: 60_000 },
  { names: ['h', 'hr', 'hrs', 'hour', 'hours'], ms: 3_600_000 },
  { names: ['d', 'day', 'days'], ms: 86_400_000 },
  { names: ['w', 'week', 'weeks'], ms: 604_800_000 },
]
