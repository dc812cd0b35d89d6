/** Formats times in the user's time zone, with a 24-hour clock, and the same in every browser language. */

const months = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ')
const minute = 60_000
const hour = 60 * minute
const day = 24 * hour

const two = (count: number): string => String(count).padStart(2, '0')

/** Formats as `09:39`. */
export function clockText(ms: number): string {
  const moment = new Date(ms)
  return `${two(moment.getHours())}:${two(moment.getMinutes())}`
}

/** Formats as `09:39:07`. */
export const secondsText = (ms: number): string =>
  `${clockText(ms)}:${two(new Date(ms).getSeconds())}`

/** Formats as `3 Mar`, adding the year unless it is that of `nowMs`. */
export function dayText(ms: number, nowMs?: number): string {
  const moment = new Date(ms)
  const year = moment.getFullYear()
  const isThisYear = nowMs !== undefined && new Date(nowMs).getFullYear() === year
  return `${moment.getDate()} ${months[moment.getMonth()] ?? ''}${isThisYear ? '' : ` ${year}`}`
}

/**
 * Formats as `3 Mar 2026, 09:39:07 UTC+1`. The offset is shown because people on a call are seldom in one time zone.
 */
export function momentText(ms: number): string {
  // A time that another person signed can be any number.
  if (Math.abs(ms) > 8.64e15) return String(ms)
  const ahead = -new Date(ms).getTimezoneOffset()
  const hours = Math.floor(Math.abs(ahead) / 60)
  const minutes = Math.abs(ahead) % 60
  const offset = `${ahead < 0 ? '-' : '+'}${hours}${minutes === 0 ? '' : `:${two(minutes)}`}`
  return `${dayText(ms)}, ${secondsText(ms)} UTC${ahead === 0 ? '' : offset}`
}

/** Formats as `just now`, `5 min ago`, `in 3 h` or `2 d ago`, and beyond a month as a date. It never rounds up. */
export function ageText(ms: number, nowMs: number): string {
  const apart = Math.abs(nowMs - ms)
  // Clocks differ a little, so a recent event may seem to be in the future.
  if (apart < minute) return ms - nowMs > 5000 ? 'in under a minute' : 'just now'
  if (apart >= 31 * day) return `on ${dayText(ms, nowMs)}`
  const [unit, name] = apart < hour ? [minute, 'min'] : apart < 2 * day ? [hour, 'h'] : [day, 'd']
  const span = `${Math.floor(apart / unit)} ${name}`
  return ms > nowMs ? `in ${span}` : `${span} ago`
}

/** Like {@link ageText}, for a moment that is known to be still to come. */
export const dueText = (ms: number, nowMs: number): string =>
  ms - nowMs < minute ? 'in under a minute' : ageText(ms, nowMs)
