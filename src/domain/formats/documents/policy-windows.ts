import { durationText, parseDuration } from '../../../core/approval/index.js'
import { isObject } from '../../../base/unknown-json.js'
import type { Json } from '../../../core/signing/index.js'
import { badInput } from '../../../base/failures.js'
import { offsetOfZone } from '../parse-moment.js'
import { zoneOfPlace } from './summer-time.js'

const days = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun']
const dayMs = 86_400_000

/**
 * Authors may write a window in local time with a `zone`. The policy that is proposed, shown and signed is in UTC, or
 * spells out when the zone changes its clocks, so that it always means the same on every node.
 */
export function windowAsSigned(window: Json): readonly Json[] {
  if (!isObject(window) || !Object.hasOwn(window, 'zone')) return [window]
  const { zone, ...rest } = window
  const { days: named, from, to } = rest
  const offset = isObject(zone) ? null : offsetOfZone(zone)
  const begin = timeOfDay(from)
  const end = timeOfDay(to)
  const times = {
    ...(begin !== null && { from: durationText(begin) }),
    ...(end !== null && { to: durationText(end) }),
  }
  // The policy decoder reports a malformed window with its position. It would blame a valid time such as 09:00 first.
  if (!Array.isArray(named) || begin === null || end === null || begin >= end) {
    return [{ ...rest, ...times }]
  }
  if (offset === null) {
    const spelled = typeof zone === 'string' ? { ...zoneOfPlace(zone, Date.now()) } : (zone ?? null)
    return [{ ...rest, ...times, zone: spelled }]
  }
  // A part that falls on the previous or next day in UTC becomes a separate window.
  return [-1, 0, 1].flatMap((day): readonly Json[] => {
    const first = Math.max(begin - offset - day * dayMs, 0)
    const last = Math.min(end - offset - day * dayMs, dayMs)
    if (first >= last) return []
    const moved = (named as readonly Json[]).map((name) => {
      const at = typeof name === 'string' ? days.indexOf(name) : -1
      return at < 0 ? name : (days[(at + day + 7) % 7] ?? name)
    })
    return [{ ...rest, days: moved, from: durationText(first), to: durationText(last) }]
  })
}

/** Parses `8h` or `08:00` into milliseconds since midnight. */
function timeOfDay(value: Json | undefined): number | null {
  if (typeof value !== 'string') return null
  const clock = /^(\d\d?):(\d\d)$/.exec(value.trim())
  if (clock === null) return parseDuration(value)
  const hours = Number(clock[1])
  const minutes = Number(clock[2])
  if (minutes < 60 && hours * 60 + minutes <= 24 * 60) return (hours * 60 + minutes) * 60_000
  throw badInput(
    `${value} is not a valid time of day for a window.`,
    'Use a time from 00:00 to 24:00.',
  )
}
