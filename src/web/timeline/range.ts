/** The timeline's choices, which are kept in the address, and the arithmetic of its time axis. */
import type { Period } from '../../domain/queries/index.js'
import { clockText, dayText, secondsText } from '../parts/moments.js'
import type { Query } from '../routes.js'

const second = 1000
const minute = 60 * second
const hour = 60 * minute
const day = 24 * hour

export const presets = [
  { id: '15m', label: '15 min', ms: 15 * minute },
  { id: '1h', label: '1 h', ms: hour },
  { id: '6h', label: '6 h', ms: 6 * hour },
  { id: '24h', label: '24 h', ms: day },
  { id: '7d', label: '7 d', ms: 7 * day },
] as const

export interface RangeChoice {
  /** A period that ends now, or a fixed one. */
  readonly range: (typeof presets)[number] | Period
  /** The moment before which changes are listed. */
  readonly at: number | undefined
  readonly signal: string | undefined
}

/** A part of the address that makes no sense is ignored. */
export function choiceIn(query: Query): RangeChoice {
  const [from, to, at] = [query['from'], query['to'], query['at']].map((text = '') =>
    /^\d{1,14}$/.test(text) ? Number(text) : undefined,
  )
  const preset = presets.find(({ id }) => id === query['range']) ?? presets[1]
  const isFixed = from !== undefined && to !== undefined && from < to
  return { range: isFixed ? { from, to } : preset, at, signal: query['signal'] }
}

/** Returns the parameters of the address for a fixed period. */
export function fixed({ from, to }: Period) {
  const start = Math.max(0, Math.floor(from))
  return { range: undefined, from: start, to: Math.max(Math.ceil(to), start + 10 * second) }
}

/** Returns the place of a moment in the period, from 0 to 1. */
export const shareOf = (at: number, { from, to }: Period): number =>
  Math.min(1, Math.max(0, (at - from) / (to - from)))

/** Returns the CSS that places a moment or a span on the time axis. */
export function placeOf(period: Period, from: number, to?: number) {
  const left = shareOf(from, period)
  const width = to === undefined ? undefined : `${100 * (shareOf(to, period) - left)}%`
  return { left: `${100 * left}%`, ...(width !== undefined && { width }) }
}

const steps = [
  ...[2, 5, 15, 30].map((count) => count * second),
  ...[1, 2, 5, 10, 15, 30].map((count) => count * minute),
  ...[1, 2, 3, 6, 12].map((count) => count * hour),
]
const ticksMax = 7

/** Returns round moments of the user's time zone, with their labels. */
export function ticksIn({ from, to }: Period): readonly { at: number; text: string }[] {
  const least = (to - from) / ticksMax
  const step = steps.find((one) => one >= least) ?? Math.ceil(least / day) * day
  const offsetAt = (at: number): number => new Date(at).getTimezoneOffset() * minute
  const ticks = []
  const first = Math.ceil((from - offsetAt(from)) / step) * step
  for (let local = first; local + offsetAt(to) <= to; local += step) {
    const at = local + offsetAt(local + offsetAt(from))
    const text =
      step < minute ? secondsText(at) : local % day === 0 ? dayText(at, to) : clockText(at)
    ticks.push({ at, text })
  }
  return ticks
}
