/** Derives the yearly clock changes of a place from this machine's time zone data, for a policy to spell out. */
import { offsetAt, type Zone } from '../../../core/approval/index.js'
import { badInput } from '../../../base/failures.js'
import { clockAt, offsetText, offsetOfPlace } from '../parse-moment.js'

const weekdays = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat']
/** Within these years a clock change falls on each of its seven possible dates. */
const yearsCompared = 14

interface ClockChange {
  readonly ms: number
  readonly offsetMs: number
}

/** Throws if the clocks of the place do not change twice a year on a fixed weekday, as during Ramadan in Morocco. */
export function zoneOfPlace(name: string, nowMs: number): Zone {
  const changes = clockChangesOf(name, nowMs)
  const offsets = [...new Set(changes.map(({ offsetMs }) => offsetMs))].sort((a, b) => a - b)
  const [winter = 0, summer = 0] = offsets
  const spelled = (offset: number) => spell(changes.filter(({ offsetMs }) => offsetMs === offset))
  const zone = {
    name,
    winter: offsetText(winter),
    summer: offsetText(summer),
    from: spelled(summer),
    to: spelled(winter),
  }
  const isNext = ({ ms, offsetMs }: ClockChange, i: number) =>
    offsetAt(zone, changes[i - 1]?.ms ?? nowMs).until === ms &&
    offsetAt(zone, ms).offsetMs === offsetMs
  if (offsets.length === 2 && changes.length >= 2 * yearsCompared - 1 && changes.every(isNext)) {
    return zone
  }
  throw badInput(
    `${name} does not change its clocks by the same rule every year.`,
    `Write its offset in quotes, such as "${offsetText(offsetOfPlace(name, nowMs))}", and change the policy when the clocks change.`,
  )
}

function clockChangesOf(name: string, nowMs: number): readonly ClockChange[] {
  const changes: ClockChange[] = []
  const endMs = nowMs + yearsCompared * 365 * 86_400_000
  let next = clockAt(nowMs, name).getTimeZoneTransition('next')
  while (next !== null && next.epochMilliseconds <= endMs) {
    changes.push({ ms: next.epochMilliseconds, offsetMs: next.offsetNanoseconds / 1e6 })
    next = next.getTimeZoneTransition('next')
  }
  return changes
}

/** The earliest of the dates is the one on or after which the weekday is looked for. */
function spell(changes: readonly ClockChange[]): string {
  const dates = changes.map(({ ms }) => new Date(ms))
  const [earliest = ''] = dates.map((date) => date.toISOString().slice(5, 16)).sort()
  return `${weekdays[dates[0]?.getUTCDay() ?? 0] ?? ''}>=${earliest}Z`
}
