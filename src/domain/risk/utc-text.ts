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
