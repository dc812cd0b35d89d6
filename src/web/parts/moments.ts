/** Times in words: in the reader's time zone, with 24 hours, and the same in every browser language. */

const months = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ')
const minute = 60_000
const hour = 60 * minute
const day = 24 * hour

const two = (count: number): string => String(count).padStart(2, '0')

/** `09:39`. */
export function clockText(ms: number): string {
  const moment = new Date(ms)
  return `${two(moment.getHours())}:${two(moment.getMinutes())}`
}

/** `09:39:07`. */
export const secondsText = (ms: number): string =>
  `${clockText(ms)}:${two(new Date(ms).getSeconds())}`

/** `3 Mar`, with the year unless it is that of `nowMs`. */
export function dayText(ms: number, nowMs?: number): string {
  const moment = new Date(ms)
  const year = moment.getFullYear()
  const isThisYear = nowMs !== undefined && new Date(nowMs).getFullYear() === year
  return `${moment.getDate()} ${months[moment.getMonth()] ?? ''}${isThisYear ? '' : ` ${year}`}`
}

/** `3 Mar 2026, 09:39:07 UTC+1`: people on a call are seldom in one time zone. */
export function momentText(ms: number): string {
  const ahead = -new Date(ms).getTimezoneOffset()
  const [hours, minutes] = [Math.floor(Math.abs(ahead) / 60), Math.abs(ahead) % 60]
  const offset = `${ahead < 0 ? '-' : '+'}${hours}${minutes === 0 ? '' : `:${two(minutes)}`}`
  return `${dayText(ms)}, ${secondsText(ms)} UTC${ahead === 0 ? '' : offset}`
}

/** `just now`, `5 min ago`, `in 3 h`, `2 d ago`; beyond a month the day. A deadline is never rounded up. */
export function ageText(ms: number, nowMs: number): string {
  const apart = Math.abs(nowMs - ms)
  // Clocks differ a little: what has just happened may seem to lie ahead.
  if (apart < minute) return ms - nowMs > 5000 ? 'in under a minute' : 'just now'
  if (apart >= 31 * day) return `on ${dayText(ms, nowMs)}`
  const [unit, name] = apart < hour ? [minute, 'min'] : apart < 2 * day ? [hour, 'h'] : [day, 'd']
  const span = `${Math.floor(apart / unit)} ${name}`
  return ms > nowMs ? `in ${span}` : `${span} ago`
}
