/** What a series of samples says: where it is beyond its threshold, and where there is none. */
import { upperMedianOf } from '../../base/numbers.js'
import type { TimelineSeries } from '../../server/api/status-port/index.js'
import type { Period } from '../../domain/queries/index.js'

interface Spike extends Period {
  readonly worst: number
}

export const limitOf = ({ threshold }: TimelineSeries): number | undefined =>
  threshold && threshold.milli / 1000

/** A source may be scraped less often than the signal's interval. */
export function paceOf({ times, intervalMs }: TimelineSeries): number {
  const steps = times.slice(1).map((at, i) => at - (times[i] ?? at))
  return Math.max(intervalMs, steps.length < 3 ? 0 : (upperMedianOf(steps) ?? 0))
}

/** Returns the runs of samples beyond the threshold, oldest first. One good sample does not end a run. */
export function spikesIn(series: TimelineSeries): readonly Spike[] {
  const limit = limitOf(series)
  if (limit === undefined) return []
  const sign = series.direction === 'down' ? -1 : 1
  const joinedMs = 2.5 * paceOf(series)
  const spikes: Spike[] = []
  for (const [i, value] of series.values.entries()) {
    if (value === null || sign * value <= sign * limit) continue
    const at = series.times[i] ?? 0
    const last = spikes.at(-1)
    if (last === undefined || at - last.to > joinedMs)
      spikes.push({ from: at, to: at, worst: value })
    else
      spikes.splice(-1, 1, {
        ...last,
        to: at,
        worst: sign * Math.max(sign * value, sign * last.worst),
      })
  }
  return spikes
}

/** Returns the parts of the period in which more than three samples in a row are missing. */
export function gapsIn(series: TimelineSeries, { from, to }: Period): readonly Period[] {
  const measured = series.times.filter((_at, i) => series.values[i] !== null)
  if (measured.length === 0) return from < to ? [{ from, to }] : []
  const longestMs = 3 * paceOf(series)
  const starts = [from, ...measured]
  return [...measured, to]
    .map((end, i) => ({ from: starts[i] ?? from, to: end }))
    .filter((gap) => gap.to - gap.from > longestMs)
}

/** Returns the value that was measured nearest to a moment, or null if that is in a gap. */
export function valueAt(series: TimelineSeries, at: number, withinMs: number): number | null {
  let value: number | null = null
  let distance = Math.max(withinMs, 2 * paceOf(series))
  for (const [i, time] of series.times.entries()) {
    if (Math.abs(time - at) > distance) continue
    distance = Math.abs(time - at)
    value = series.values[i] ?? null
  }
  return value
}
