/** Durations are stored as written (`8h30m`) and parsed here into milliseconds. */
import { limits } from '../limits.js'
import type { Duration, Ms } from '../types.js'
import { invalid, isDigit, type FormCheck } from './shape.js'

const units = [
  { letter: 'd', ms: 86_400_000 },
  { letter: 'h', ms: 3_600_000 },
  { letter: 'm', ms: 60_000 },
  { letter: 's', ms: 1000 },
] as const

/**
 * Parses `<integer><unit>` parts with the units d, h, m, s in that order, each at most once. Returns null otherwise.
 */
export function parseDuration(text: string): Ms | null {
  let ms = 0
  let at = 0
  let parts = 0
  for (const unit of units) {
    let end = at
    while (end < text.length && isDigit(text.charCodeAt(end))) end++
    if (text[end] !== unit.letter) continue
    const digits = text.slice(at, end)
    if (digits === '' || digits.length > limits.durationDigitsMax) return null
    if (digits.length > 1 && digits.startsWith('0')) return null
    ms += Number(digits) * unit.ms
    at = end + 1
    parts++
  }
  return parts > 0 && at === text.length ? ms : null
}

/** Converts a duration that a decoder has accepted. Throws RangeError for other text. */
export function durationMs(duration: Duration): Ms {
  const ms = parseDuration(duration)
  if (ms === null) throw new RangeError(`not a duration: ${duration}`)
  return ms
}

/** Formats a duration such as `1d2h5s`, rounded down to whole seconds. */
export function durationText(ms: Ms): Duration {
  let restMs = ms
  let text = ''
  for (const unit of units) {
    const count = Math.floor(restMs / unit.ms)
    restMs -= count * unit.ms
    if (count > 0) text += `${count}${unit.letter}`
  }
  return text === '' ? '0s' : text
}

/** Capped at the largest safe integer, so that a delay of 99,999 days still gives a deadline that can be stored. */
export function later(at: Ms, ms: Ms): Ms {
  return Math.min(at + ms, Number.MAX_SAFE_INTEGER)
}

export const duration: FormCheck = (value, at) =>
  typeof value === 'string' && parseDuration(value) !== null
    ? null
    : invalid(at, 'must be a duration such as 15m, 72h or 8h30m')
