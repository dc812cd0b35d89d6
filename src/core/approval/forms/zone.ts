/**
 * A time zone with daylight saving time. The policy spells out its offsets and the days on which they change, because
 * the time zone data of Node.js differ between versions, and every node must decide alike.
 */
import type { Zone } from '../documents/types.js'
import type { Ms } from '../types.js'
import { invalid, object, required, type FormCheck } from './shape.js'

const minuteMs = 60_000
const dayMs = 86_400_000

/** Unix time began on a Thursday. */
export const daysFromEpoch = ['thu', 'fri', 'sat', 'sun', 'mon', 'tue', 'wed'] as const

export const zoneNameForm = /^[A-Za-z][A-Za-z0-9/_+-]{0,63}$/
export const offsetForm = /^([+-])(0[0-9]|1[0-4]):([0-5][0-9])$/
/** `sun>=03-25T01:00Z` is the first Sunday on or after 25 March, at 01:00. Day and time are in UTC. */
export const clockChangeForm =
  /^(mon|tue|wed|thu|fri|sat|sun)>=(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):([0-5][0-9])Z$/

function like(form: RegExp, example: string): FormCheck {
  return (value, at) =>
    typeof value === 'string' && form.test(value) ? null : invalid(at, `must be like ${example}`)
}

const offset = required(like(offsetForm, '+01:00'))
const clockChange = required(like(clockChangeForm, 'sun>=03-25T01:00Z'))

export const zone = object<Zone>({
  name: required(like(zoneNameForm, 'Europe/Berlin')),
  winter: offset,
  summer: offset,
  from: clockChange,
  to: clockChange,
})

/** Returns how far the zone's clocks are ahead of UTC at `at`, and when that changes next. */
export function offsetAt(one: Zone, at: Ms): { readonly offsetMs: number; readonly until: Ms } {
  // The estimate can be off by one around New Year, so the years around it are looked at too.
  const year = 1970 + Math.floor(at / dayMs / 365.2425)
  const changes = [year - 2, year - 1, year, year + 1, year + 2]
    .flatMap((each) => [
      { ms: clockChangeTime(each, one.from), offset: one.summer },
      { ms: clockChangeTime(each, one.to), offset: one.winter },
    ])
    .sort((a, b) => a.ms - b.ms)
  return {
    offsetMs: parseOffsetMs(changes.findLast(({ ms }) => ms <= at)?.offset ?? one.winter),
    until: changes.find(({ ms }) => ms > at)?.ms ?? Infinity,
  }
}

function parseOffsetMs(text: string): number {
  const [, sign, hours, minutes] = offsetForm.exec(text) ?? []
  return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * minuteMs
}

function clockChangeTime(year: number, text: string): Ms {
  const [, weekday, month, day, hours, minutes] = clockChangeForm.exec(text) ?? []
  const earliest = daysSinceEpoch(year, Number(month), Number(day))
  const wanted = daysFromEpoch.findIndex((name) => name === weekday)
  const days = earliest + ((((wanted - earliest) % 7) + 7) % 7)
  return days * dayMs + (Number(hours) * 60 + Number(minutes)) * minuteMs
}

const daysBeforeMonth = [0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334]

function daysSinceEpoch(year: number, month: number, day: number): number {
  const leapDays = leapYearsUpTo(month > 2 ? year : year - 1) - leapYearsUpTo(1969)
  return (year - 1970) * 365 + leapDays + (daysBeforeMonth[month - 1] ?? 0) + day - 1
}

function leapYearsUpTo(year: number): number {
  return Math.floor(year / 4) - Math.floor(year / 100) + Math.floor(year / 400)
}

/** Names the zone with all that decides: the name alone is only the author's claim. */
export function zoneText(one: Zone | undefined): string {
  if (one === undefined) return 'UTC'
  const summer = `from ${clockChangeText(one.from)} to ${clockChangeText(one.to)}`
  return `in ${one.name} (UTC${one.winter}, and UTC${one.summer} ${summer})`
}

function clockChangeText(text: string): string {
  return text.replace(clockChangeForm, 'the first $1 on or after $2-$3 at $4:$5 UTC')
}
