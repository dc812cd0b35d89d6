/**
 * The score of the Numenta Anomaly Benchmark (Lavin and Ahmad, ICMLA 2015). An early detection in a window is worth
 * more than a late one, and only the best one counts. A false alert costs less shortly after a window.
 */
import type { Window } from './nab-data.js'

export interface Profile {
  readonly name: string
  readonly falsePositive: number
  readonly falseNegative: number
}

export const profiles: readonly Profile[] = [
  { name: 'standard', falsePositive: 0.11, falseNegative: 1 },
  { name: 'low FP', falsePositive: 0.22, falseNegative: 1 },
  { name: 'low FN', falsePositive: 0.11, falseNegative: 2 },
]

export interface Detections {
  readonly rows: number
  readonly windows: readonly Window[]
  /** The rows at which the detector alerted, in ascending order. */
  readonly alerts: readonly number[]
}

/** Returns the number of warm-up rows, in which alerts are not scored. */
export function warmUpRows(rows: number): number {
  return Math.floor(Math.min(0.15 * rows, 750))
}

/** The scoring curve: 1 long before the end of a window, 0 at its end, -1 long after it. */
const worth = (position: number): number => 2 / (1 + Math.exp(5 * position)) - 1

/**
 * Returns the normalized score: 0 for no detection at all, 100 for each anomaly at its first row without false alerts.
 */
export function nabScore(all: readonly Detections[], profile: Profile): number {
  const windows = all.reduce((sum, one) => sum + one.windows.length, 0)
  const raw = all.reduce((sum, one) => sum + rawScore(one, profile), 0)
  return scaled(raw, windows, profile)
}

export function scaled(raw: number, windows: number, { falseNegative }: Profile): number {
  return (100 * (raw + falseNegative * windows)) / ((1 + falseNegative) * windows)
}

export function rawScore({ rows, windows, alerts }: Detections, profile: Profile): number {
  const scored = alerts.filter((row) => row >= warmUpRows(rows))
  const ofWindows = windows.map(({ first, last }) => {
    const row = scored.find((alert) => alert >= first && alert <= last)
    if (row === undefined) return -profile.falseNegative
    return worth(-(last - row + 1) / (last - first + 1)) / worth(-1)
  })
  const ofFalse = falseAlerts({ rows, windows, alerts }).map((row) => {
    const before = windows.findLast(({ last }) => last < row)
    if (before === undefined) return -profile.falsePositive
    const distance = (row - before.last) / (before.last - before.first)
    return profile.falsePositive * (distance > 3 ? -1 : worth(distance))
  })
  return [...ofWindows, ...ofFalse].reduce((sum, value) => sum + value, 0)
}

export function falseAlerts({ rows, windows, alerts }: Detections): readonly number[] {
  return alerts.filter(
    (row) =>
      row >= warmUpRows(rows) && !windows.some(({ first, last }) => row >= first && row <= last),
  )
}
