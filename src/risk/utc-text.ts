/** Formats a time as `2026-01-05 14:30 UTC` without `Date`, which deterministic code here may not use. */
export function utcText(ms: number): string {
  const minutes = Math.floor(ms / 60_000)
  let day = Math.floor(minutes / minutesADay)
  let year = 1970
  while (day >= daysOf(year)) day -= daysOf(year++)
  let month = 0
  while (day >= monthDays(year, month)) day -= monthDays(year, month++)
  const date = [year, month + 1, day + 1].map(twoDigits).join('-')
  const minute = minutes % minutesADay
  return `${date} ${twoDigits(Math.floor(minute / 60))}:${twoDigits(minute % 60)} UTC`
}

const minutesADay = 24 * 60

const isLeap = (year: number): boolean => (year % 4 === 0 && year % 100 !== 0) || year % 400 === 0

const daysOf = (year: number): number => (isLeap(year) ? 366 : 365)

const lengths = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]

const monthDays = (year: number, month: number): number =>
  (lengths[month] ?? Infinity) + (month === 1 && isLeap(year) ? 1 : 0)

const twoDigits = (number: number): string => String(number).padStart(2, '0')

/** Returns NaN if the calendar has no such day. January is month 1. */
export function daysSince1970(year: number, month: number, day: number): number {
  if (month < 1 || month > 12 || day < 1 || day > monthDays(year, month - 1)) return NaN
  const leapDaysBefore = (each: number): number =>
    Math.floor((each - 1) / 4) - Math.floor((each - 1) / 100) + Math.floor((each - 1) / 400)
  let days = (year - 1970) * 365 + leapDaysBefore(year) - leapDaysBefore(1970) + day - 1
  for (let earlier = 0; earlier < month - 1; earlier++) days += monthDays(year, earlier)
  return days
}
