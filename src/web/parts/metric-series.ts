import type uPlot from 'uplot'
import { upperMedianOf } from '../../base/numbers.js'

export interface PlottedSeries {
  readonly times: readonly number[]
  /** Null where nothing was measured. */
  readonly values: readonly (number | null)[]
}

interface Extreme {
  readonly at: number
  readonly value: number
}

interface Summary {
  /** The median before the change, or null if there are no samples from then. */
  readonly before: number | null
  /** The later sample that is farthest from that median. */
  readonly farthest: Extreme | null
  readonly last: Extreme | null
}

/** Summarizes a series in figures, as a text alternative to the plot. */
export function summaryOf({ times, values }: PlottedSeries, since: number): Summary {
  const measured = values.flatMap((value, i) =>
    value === null ? [] : [{ at: times[i] ?? 0, value }],
  )
  const earlier = measured.filter(({ at }) => at < since).map(({ value }) => value)
  const before = upperMedianOf(earlier) ?? null
  const after = measured.filter(({ at }) => at >= since)
  const distance = ({ value }: Extreme): number => Math.abs(value - (before ?? 0))
  const farthest = after.reduce<Extreme | null>(
    (chosen, one) => (chosen === null || distance(one) > distance(chosen) ? one : chosen),
    null,
  )
  return { before, farthest, last: measured.at(-1) ?? null }
}

/** Rounds to three significant digits, for easy comparison. From 1,000 on, it rounds to a whole number. */
export function figure(value: number, unit = ''): string {
  const text = Math.abs(value) >= 1000 ? String(Math.round(value)) : String(+value.toPrecision(3))
  // "7 1/s" would look like a fraction.
  if (unit.startsWith('1/')) return text + unit.slice(1)
  return unit === '' ? text : `${text} ${unit}`
}

/** Inserts nulls, so that the line is not drawn across a gap in the samples. */
export function withGaps({ times, values }: PlottedSeries, intervalMs: number): PlottedSeries {
  const gapMs = 3 * intervalMs
  const shownTimes: number[] = []
  const shownValues: (number | null)[] = []
  for (const [i, at] of times.entries()) {
    const last = shownTimes.at(-1)
    if (last !== undefined && at - last > gapMs) {
      shownTimes.push(last + intervalMs)
      shownValues.push(null)
    }
    shownTimes.push(at)
    shownValues.push(values[i] ?? null)
  }
  return { times: shownTimes, values: shownValues }
}

/** A vertical line in a plot. Its label is "rollback", or the number of a change in the list below the plot. */
export interface SeriesMark {
  readonly at: number
  readonly text: string
  /** True for the blamed change. */
  readonly isMain: boolean
}

/** Sizes in CSS pixels. */
const textPx = 11
const nearPx = 14

/** Returns a uPlot hook that draws the marks. Labels of nearby marks are stacked. */
export function drawMarks(
  marks: readonly SeriesMark[],
  colours: { readonly main: string; readonly other: string },
): (plot: uPlot) => void {
  return (plot) => {
    const { ctx, bbox } = plot
    const scale = devicePixelRatio
    let row = 0
    let lastX = Number.NEGATIVE_INFINITY
    ctx.save()
    ctx.font = `600 ${textPx * scale}px ${getComputedStyle(plot.root).fontFamily}`
    ctx.textBaseline = 'top'
    ctx.textAlign = 'left'
    for (const { at, text, isMain } of [...marks].sort((a, b) => a.at - b.at)) {
      const x = Math.round(plot.valToPos(at / 1000, 'x', true))
      if (x < bbox.left || x > bbox.left + bbox.width) continue
      row = x - lastX < nearPx * scale ? row + 1 : 0
      lastX = x
      ctx.fillStyle = isMain ? colours.main : colours.other
      ctx.strokeStyle = ctx.fillStyle
      ctx.lineWidth = (isMain ? 2 : 1) * scale
      ctx.setLineDash(isMain ? [] : [3 * scale, 3 * scale])
      ctx.beginPath()
      ctx.moveTo(x, bbox.top)
      ctx.lineTo(x, bbox.top + bbox.height)
      ctx.stroke()
      ctx.fillText(text, x + 3 * scale, bbox.top + row * (textPx + 2) * scale)
    }
    ctx.restore()
  }
}

/** Returns a uPlot hook that draws the threshold, if there is one. */
export function drawThreshold(value: number | undefined, colour: string): (plot: uPlot) => void {
  return (plot) => {
    if (value === undefined) return
    const { ctx, bbox } = plot
    const y = Math.round(plot.valToPos(value, 'y', true))
    ctx.save()
    ctx.strokeStyle = colour
    ctx.lineWidth = devicePixelRatio
    ctx.setLineDash([6 * devicePixelRatio, 4 * devicePixelRatio])
    ctx.beginPath()
    ctx.moveTo(bbox.left, y)
    ctx.lineTo(bbox.left + bbox.width, y)
    ctx.stroke()
    ctx.restore()
  }
}
