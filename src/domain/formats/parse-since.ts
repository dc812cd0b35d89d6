/** Parses the beginning of a period that ends now. */
import { badInput } from '../../base/failures.js'
import { parseTime } from '../../base/time-text.js'
import { momentText, parseMoment } from './parse-moment.js'

const dayMs = 86_400_000
const next =
  'Write a length of time such as 1h, or a moment such as 14:00, yesterday or "2026-03-01 14:00".'

/** Takes a length of time (`1h`, `2 days ago`), a day, or a moment. `14:00` and `friday` mean the last one. */
export function parseSince(text: string, nowMs: number, zone?: string): number {
  const words = text.trim()
  if (/^-?[\d.]+ ?(m?s|[mhdw]|(sec|min|hour|day|week)[a-z]*)(?![a-z])/i.test(words)) {
    return Math.max(0, nowMs - parseTime(words.replace(/^-| ago$/gi, '')))
  }
  const isDay = /^([a-z]+day|\d{4}-\d\d-\d\d)$/i.test(words)
  if (!isDay && !/\d(:\d| ?[ap]m)|noon/i.test(words))
    throw badInput(`"${text}" is not a time in the past.`, next)
  const moment = isDay
    ? `${words} 00:00`
    : words.replace(/(?<=\d)T(?=\d)/, ' ').replace(/(?<=:\d\d:\d\d) UTC$/, 'Z')
  if (/^yesterday/i.test(moment))
    return parseMoment(moment.replace(/^\w+/, 'today'), nowMs - dayMs, zone)
  // A time without a full date is read as the next such time, so the last one is the next after an earlier day.
  for (const days of /^to(day|morrow)/i.test(moment) ? [0] : [1, 7, 365]) {
    const ms = parseMoment(moment, nowMs - days * dayMs, zone)
    if (ms <= nowMs) return Math.max(0, ms)
  }
  throw badInput(`${momentText(parseMoment(moment, nowMs, zone), zone)} is in the future.`, next)
}
