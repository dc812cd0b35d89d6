/**
 * Parses dates and times as people write them. Ambiguous input is refused with both readings, because a signed time
 * binds other people. Always show a parsed time with its zone ({@link momentText}).
 */
import { Temporal } from 'temporal-polyfill'
import type { CountersignError } from '../../base/errors.js'
import { normalizeSigns } from '../../base/typed-text.js'
import { badInput } from '../../base/failures.js'
import { parseTime } from '../../base/time-text.js'

/**
 * Returns milliseconds since the epoch for `2026-11-24T08:00:00Z`, `2026-12-24 18:00`, `friday 18:00`, `tomorrow 9:00`,
 * `24 dec 18:00`, `in 2h` or `+2h`. The zone defaults to this machine's.
 */
export function parseMoment(text: string, nowMs: number, zone: string = localZone()): number {
  const words = wordsOf(text)
  const plain = plainMoment(words, nowMs)
  if (plain !== undefined) return plain
  // Handle a UTC offset here, because not every version of Node accepts one as a time zone.
  const [, rest, blank, ahead = ''] = /^(.*[^ ])( ?)([+-]\d\d:\d\d)$/.exec(words) ?? []
  if (rest === undefined) return inZone(text, words, nowMs, zone)
  if (blank === '' && ahead.startsWith('-')) {
    throw badInput(
      `"${text}": is ${ahead} a time zone, or the end of a range?`,
      `For the start of a range, write only ${rest}. For a time zone, put a space before it: ${rest} ${ahead}.`,
    )
  }
  const distance = parseOffset(text, ahead)
  return inZone(text, rest, nowMs + distance, 'UTC') - distance
}

/** The patterns below backtrack, which is cheap only on short texts. */
const momentLengthMax = 200

function wordsOf(text: string): string {
  if (text.length <= momentLengthMax) return normalizeSigns(text)
  throw badInput(
    `"${text.slice(0, 40)}..." is too long for a date and time.`,
    'Write one such as 2026-11-24T08:00:00Z.',
  )
}

/** Converts an offset such as `+05:30` to milliseconds. Real zones range from -12:00 to +14:00. */
function parseOffset(text: string, ahead: string): number {
  const [hours = 0, minutes = 0] = ahead.slice(1).split(':').map(Number)
  const distance = (hours * 60 + minutes) * (ahead.startsWith('-') ? -60_000 : 60_000)
  if (minutes < 60 && distance >= -12 * 3_600_000 && distance <= 14 * 3_600_000) return distance
  throw badInput(
    `"${text}": ${ahead} is not a valid UTC offset.`,
    'Write one date and time, with an offset from -12:00 to +14:00 or none.',
  )
}

/** Parses a time in a file. Other machines read the file too, so the result must not depend on the local zone. */
export function parseMomentInFile(text: string, nowMs: number): number {
  const words = wordsOf(text)
  const ms = plainMoment(words, nowMs)
  if (ms !== undefined) return ms
  if (withZone.test(words)) return parseMoment(words, nowMs, 'UTC')
  throw badInput(
    `"${text}" is not a date and time.`,
    'Write it with its time zone, e.g. 2026-11-24T08:00:00Z, or relative to now, e.g. +2h.',
  )
}

const withZone = /\d ?(Z|[+-]\d\d:\d\d|(?![AP]M$)[A-Z]{3,5}|[A-Za-z]+(\/[\w+-]+)+)$/

/** Parses the forms that do not depend on a zone. */
function plainMoment(words: string, nowMs: number): number | undefined {
  if (words.startsWith('+')) return nowMs + parseTime(words.slice(1))
  if (/^in /i.test(words)) return nowMs + parseTime(words.slice(3))
  if (/^now$/i.test(words)) return nowMs
  const form = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d{1,3})?)?(Z|[+-]\d\d:\d\d)$/
  if (!form.test(words)) return undefined
  const [year = 0, month = 0, day = 0] = words.slice(0, 10).split('-').map(Number)
  // Date.parse would turn 31 April into 1 May.
  existingDay({ year, month, day }, words)
  const ahead = /[+-]\d\d:\d\d$/.exec(words)?.[0]
  if (ahead !== undefined) parseOffset(words, ahead)
  const ms = Date.parse(words.replace(' ', 'T'))
  return Number.isFinite(ms) ? ms : undefined
}

/** Formats a time as `Thu 2026-12-24 18:00 (Europe/Berlin), 17:00 UTC`. */
export function momentText(ms: number, zone: string = localZone()): string {
  // A time that another person signed can be any number.
  if (!Number.isFinite(ms) || Math.abs(ms) > 8.64e15) return String(ms)
  const clock = clockAt(ms, zone)
  const utc = clockAt(ms, 'UTC')
  const day = weekdayNames[clock.dayOfWeek - 1]?.slice(0, 3) ?? ''
  const here = `${day[0]?.toUpperCase() ?? ''}${day.slice(1)} ${dateText(clock)} ${timeOfDay(clock)}`
  if (zone === 'UTC') return `${here} UTC`
  const isSameDay = dateText(clock) === dateText(utc)
  return `${here} (${zone}), ${isSameDay ? '' : `${dateText(utc)} `}${timeOfDay(utc)} UTC`
}

function inZone(text: string, words: string, nowMs: number, otherwise: string): number {
  const { zone, rest } = zoneIn(text, words, otherwise)
  const { time, rest: date } = timeIn(text, rest)
  const today = clockAt(nowMs, zone).toPlainDateTime()
  const day = dayOf(text, date, { today, time, nowMs, zone })
  const [first, second] = momentsOf(existingDay(day, text).toPlainDateTime(time), zone)
  if (first === undefined) {
    throw badInput(
      `"${text}" does not exist in ${zone}: the clocks are set forward then.`,
      'Write an hour later.',
    )
  }
  if (second === undefined) return first
  throw badInput(
    `"${text}" occurs twice in ${zone}: the clocks are set back then.`,
    `Write ${isoText(first)} or ${isoText(second)}.`,
  )
}

/** Splits off a trailing zone such as `UTC` or `Europe/Berlin`. */
function zoneIn(
  text: string,
  words: string,
  otherwise: string,
): { readonly zone: string; readonly rest: string } {
  const found = /^(.*\d(?: ?[ap]m)?) ?(Z|UTC|GMT|[A-Za-z]+(?:\/[\w+-]+)+|[A-Z]{3,5})$/.exec(words)
  const [, rest, name] = found ?? []
  if (rest === undefined || name === undefined || /^[AP]M$/i.test(name)) {
    return { zone: otherwise, rest: words }
  }
  const zone = name === 'Z' || name === 'GMT' ? 'UTC' : name
  // Abbreviations such as CST and IST are ambiguous.
  if (zone === 'UTC' || (zone.includes('/') && isZone(zone))) return { zone, rest }
  throw badInput(
    `"${text}": the time zone ${name} is not clear.`,
    'Write UTC, a place such as Europe/Berlin, or an offset, e.g. +01:00.',
  )
}

type TimeOfDay = Pick<Temporal.PlainTime, 'hour' | 'minute'>

function timeIn(text: string, words: string): { readonly time: TimeOfDay; readonly rest: string } {
  const found =
    /^(?:(.*?)[ ,]+)?(?:at )?(\d{1,2})(?::(\d\d))?(?::00)? ?([ap]m)?$/i.exec(words) ?? undefined
  const [, rest = '', hours = '', minutes, half] = found ?? []
  // The trailing number of `24 dec` or `2026-12-24` is not a time of day.
  if (found === undefined || (minutes === undefined && half === undefined)) {
    if (/\bmidnight$/i.test(words)) {
      throw badInput(
        `"${text}": the midnight before that day, or the one after it?`,
        'Write 00:00 with the date of the day that begins then.',
      )
    }
    const noon = /^(.*?) ?noon$/i.exec(words)
    if (noon !== null) return { time: { hour: 12, minute: 0 }, rest: noon[1] ?? '' }
    if (/^(today|tomorrow|[a-z]{3,9}|\d{4}-\d\d-\d\d)$/i.test(words)) {
      throw badInput(`"${text}" has no time of day.`, `Write, for example, "${words} 18:00".`)
    }
    throw notClear(text)
  }
  const hour = Number(hours)
  const minute = Number(minutes ?? 0)
  const isHalf = half !== undefined
  if (minute > 59 || hour > 23 || (isHalf && (hour < 1 || hour > 12))) {
    throw badInput(
      `"${text}": there is no such time of day.`,
      hour === 24 ? 'Write 00:00 with the next day.' : 'Write it as 18:00 or 6pm.',
    )
  }
  const afternoon = half?.toLowerCase() === 'pm' ? 12 : 0
  return { time: { hour: isHalf ? (hour % 12) + afternoon : hour, minute }, rest }
}

interface DateContext {
  readonly today: Temporal.PlainDateTime
  readonly time: TimeOfDay
  readonly nowMs: number
  readonly zone: string
}

type Day = Pick<Temporal.PlainDate, 'year' | 'month' | 'day'>

function dayOf(text: string, words: string, context: DateContext): Day {
  const { today, time } = context
  const date = words.toLowerCase().replace(/^on /, '').replace(/,/g, '')
  const isPast = time.hour * 60 + time.minute <= today.hour * 60 + today.minute
  if (date === '') return today.add({ days: isPast ? 1 : 0 })
  if (date === 'today') return today
  if (date === 'tomorrow') return today.add({ days: 1 })
  const iso = /^(\d{4})-(\d\d?)-(\d\d?)$/.exec(date)
  if (iso !== null) return { year: Number(iso[1]), month: Number(iso[2]), day: Number(iso[3]) }
  const dotted = /^(\d\d?)\.(\d\d?)\.(\d{4})$/.exec(date)
  if (dotted !== null) {
    return { year: Number(dotted[3]), month: Number(dotted[2]), day: Number(dotted[1]) }
  }
  return (
    weekday(text, date, isPast, today) ?? namedMonth(date, context) ?? slashed(text, date, time)
  )
}

function weekday(
  text: string,
  date: string,
  isPast: boolean,
  today: Temporal.PlainDateTime,
): Day | undefined {
  const [, next, name = ''] = /^(next |this )?([a-z]{3,9})$/.exec(date) ?? []
  const wanted = weekdayNames.findIndex((each) => each === name || each.slice(0, 3) === name)
  if (wanted < 0) return undefined
  const ahead = (wanted + 1 - today.dayOfWeek + 7) % 7
  const day = today.add({ days: ahead === 0 && isPast ? 7 : ahead })
  if (next?.trim() !== 'next' && (ahead !== 0 || next === undefined)) return day
  const time = text.trim().split(' ').at(-1) ?? ''
  throw badInput(
    `"${text}": which ${name} is meant?`,
    `Write ${dateText(day)} ${time} or ${dateText(day.add({ weeks: 1 }))} ${time}.`,
  )
}

/** Parses `24 dec` or `december 24 2026`. Without a year, the next such date is meant. */
function namedMonth(date: string, { today, time, nowMs, zone }: DateContext): Day | undefined {
  const form =
    /^(?:(\d\d?)(?:st|nd|rd|th|\.)? ([a-z]{3,9})|([a-z]{3,9}) (\d\d?)(?:st|nd|rd|th)?)(?: (\d{4}))?$/
  const [, before, nameAfter, nameBefore, after, year] = form.exec(date) ?? []
  const name = nameAfter ?? nameBefore ?? ''
  const month = monthNames.findIndex((each) => each === name || each.slice(0, 3) === name) + 1
  if (month === 0) return undefined
  const day = Number(before ?? after)
  if (year !== undefined) return { year: Number(year), month, day }
  const thisYear = { year: today.year, month, day }
  // Counted from the first of the month, because this year may lack a 29 February that the next has.
  const clock = Temporal.PlainDateTime.from({ ...thisYear, ...time, day: 1 }).add({ days: day - 1 })
  const [at = nowMs] = momentsOf(clock, zone)
  return at < nowMs ? { ...thisYear, year: today.year + 1 } : thisYear
}

/** Always throws, because 3/4 is in March in some countries and in April in others. */
function slashed(text: string, date: string, time: TimeOfDay): never {
  const [, first, second, year] = /^(\d\d?)[/.](\d\d?)(?:[/.](\d{4}|\d\d))?$/.exec(date) ?? []
  if (first === undefined || second === undefined) throw notClear(text)
  const four = year === undefined ? 'YYYY' : year.padStart(4, '20')
  const both = [
    [first, second],
    [second, first],
  ].filter(([month]) => Number(month) <= 12)
  const texts = both.map(
    ([month = '', day = '']) =>
      `${four}-${twoDigits(Number(month))}-${twoDigits(Number(day))} ${timeOfDay(time)}`,
  )
  throw badInput(
    `"${text}": is the month written first, or the day?`,
    `Write ${[...new Set(texts)].join(' or ')}.`,
  )
}

function notClear(text: string): CountersignError {
  return badInput(
    `"${text}" is not a date and time.`,
    'Write it as 2026-12-24 18:00, friday 18:00, tomorrow 9:00 or in 2h.',
  )
}

function existingDay({ year, month, day }: Day, text: string): Temporal.PlainDate {
  try {
    return new Temporal.PlainDate(year, month, day)
  } catch {
    throw badInput(`"${text}": there is no such day.`, 'Check the date in a calendar.')
  }
}

const weekdayNames = ['monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday', 'sunday']
const monthNames = [
  'january',
  'february',
  'march',
  'april',
  'may',
  'june',
  'july',
  'august',
  'september',
  'october',
  'november',
  'december',
]

const twoDigits = (number: number): string => String(number).padStart(2, '0')
const dateText = ({ year, month, day }: Day): string =>
  `${year}-${twoDigits(month)}-${twoDigits(day)}`
const timeOfDay = ({ hour, minute }: TimeOfDay): string => `${twoDigits(hour)}:${twoDigits(minute)}`
const isoText = (ms: number): string => new Date(ms).toISOString().replace(/:00\.000Z$/, 'Z')

/** Stands for a zone whose offset Node knows and whose name it does not, as with `TZ=JST-9` or `TZ=:/etc/localtime`. */
const unnamedZone = 'local time'

function localZone(): string {
  const name = new Intl.DateTimeFormat().resolvedOptions().timeZone as string | undefined
  // This is the name for an empty TZ, which means UTC.
  if (name === 'Etc/Unknown') return 'UTC'
  // For `TZ=GMT+3`, which is behind UTC, the name is `+03:00`.
  return name === undefined || name.includes(':') || !isZone(name) ? unnamedZone : name
}

function isZone(name: string): boolean {
  try {
    new Intl.DateTimeFormat('en', { timeZone: name })
    return true
  } catch {
    return false
  }
}

/**
 * Returns a zone's fixed offset from UTC in milliseconds. Accepts `+01:00` or a place. It is null for a place with
 * daylight saving time. Throws INPUT_INVALID.
 */
export function offsetOfZone(zone: unknown): number | null {
  const name = typeof zone === 'string' ? normalizeSigns(zone) : ''
  if (/^[+-][01]\d:[0-5]\d$/.test(name)) return parseOffset(name, name)
  if (name === 'Z' || name === 'UTC') return 0
  if (!name.includes('/') || !isZone(name)) {
    throw badInput(
      `The time zone ${JSON.stringify(zone)} is not clear.`,
      'Write UTC, a place such as Asia/Tokyo, or an offset in quotes, e.g. "+01:00".',
    )
  }
  const year = new Date().getUTCFullYear()
  const offsets = Array.from({ length: 12 }, (_, month) =>
    offsetOfPlace(name, Date.UTC(year, month, 15)),
  )
  const [first = 0, ...others] = new Set(offsets)
  return others.length === 0 ? first : null
}

/** Returns how far the clocks of a place are ahead of UTC. */
export function offsetOfPlace(name: string, ms: number): number {
  return clockAt(ms, name).offsetNanoseconds / 1e6
}

export function offsetText(ms: number): string {
  const minutes = Math.abs(ms) / 60_000
  return `${ms < 0 ? '-' : '+'}${timeOfDay({ hour: Math.floor(minutes / 60), minute: minutes % 60 })}`
}

export function clockAt(ms: number, zone: string): Temporal.ZonedDateTime {
  return Temporal.Instant.fromEpochMilliseconds(Math.trunc(ms)).toZonedDateTimeISO(zoneIdOf(zone))
}

/** Node keeps a zone without a name at one offset all year. */
const zoneIdOf = (zone: string): string =>
  zone === unnamedZone ? offsetText(new Date().getTimezoneOffset() * -60_000) : zone

/**
 * Returns the instants that have this local time: none in the hour that daylight saving skips, two in the repeated one.
 */
function momentsOf(clock: Temporal.PlainDateTime, zone: string): readonly number[] {
  const moments = (['earlier', 'later'] as const)
    .map((disambiguation) => clock.toZonedDateTime(zoneIdOf(zone), { disambiguation }))
    .filter((moment) => clock.equals(moment.toPlainDateTime()))
  return [...new Set(moments.map(({ epochMilliseconds }) => epochMilliseconds))]
}
