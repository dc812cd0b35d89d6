import type uPlot from 'uplot'

/** A series of samples. */
export interface Course {
  readonly times: readonly number[]
  /** Null: nothing was measured. */
  readonly values: readonly (number | null)[]
}

interface Extreme {
  readonly at: number
  readonly value: number
}

interface Summary {
  /** Median of what was before; null when nothing was measured then. */
  readonly before: number | null
  /** Since then, what is farthest from it. */
  readonly farthest: Extreme | null
  readonly last: Extreme | null
}

/** In figures, for those who do not see the plot, or do not trust their eyes. */
export function summaryOf({ times, values }: Course, since: number): Summary {
  const measured = values.flatMap((value, i) =>
    value === null ? [] : [{ at: times[i] ?? 0, value }],
  )
  const sorted = measured
    .filter(({ at }) => at < since)
    .map(({ value }) => value)
    .sort((a, b) => a - b)
  const before = sorted[sorted.length >> 1] ?? null
  const after = measured.filter(({ at }) => at >= since)
  const distance = ({ value }: Extreme): number => Math.abs(value - (before ?? 0))
  const farthest = after.reduce<Extreme | null>(
    (chosen, one) => (chosen === null || distance(one) > distance(chosen) ? one : chosen),
    null,
  )
  return { before, farthest, last: measured.at(-1) ?? null }
}

/** Three digits say what a person can compare at a glance. */
export function figure(value: number, unit = ''): string {
  const text = Math.abs(value) >= 1000 ? String(Math.round(value)) : String(+value.toPrecision(3))
  return unit === '' ? text : `${text} ${unit}`
}

/** A line must not lead over a time in which nothing came. */
export function withGaps({ times, values }: Course, intervalMs: number): Course {
  const gapMs = 3 * intervalMs
  const [shownTimes, shownValues]: [number[], (number | null)[]] = [[], []]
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

/** Moments as lines through a plot: a number each, that a list beside it explains. */
export interface Mark {
  readonly at: number
  readonly text: string
  /** The one that it is all about. */
  readonly isMain: boolean
}

/** In CSS pixels. */
const textPx = 11
const nearPx = 14

/** A uPlot hook. Numbers of lines that are close are stacked. */
export function drawMarks(
  marks: readonly Mark[],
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
      ctx.strokeStyle = ctx.fillStyle = isMain ? colours.main : colours.other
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
