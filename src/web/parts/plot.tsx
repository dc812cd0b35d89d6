import type { ComponentChildren } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import type uPlot from 'uplot'
import { secondsText } from './moments.js'
import {
  drawMarks,
  drawThreshold,
  figure,
  withGaps,
  type SeriesMark,
  type PlottedSeries,
} from './metric-series.js'

interface Line extends PlottedSeries {
  readonly name: string
  readonly isMain: boolean
}

export interface Plotted {
  /** All lines have the same times. */
  readonly lines: readonly Line[]
  readonly intervalMs: number
  readonly from: number
  readonly to: number
  readonly marks: readonly SeriesMark[]
  /** It is drawn as a horizontal line, and is always in view. */
  readonly threshold?: number | undefined
  readonly startsAtZero?: boolean
  /** True for a low plot without a time axis, under an axis that it shares with others. */
  readonly isStacked?: boolean
}

const heightOf = ({ isStacked }: Plotted): number => (isStacked === true ? 96 : 160)
/** The space left and right of a stacked plot. The timeline's style sheet has the same. */
export const stackedInsetsPx = { left: 60, right: 8 } as const

/** A time series plot. uPlot is loaded on first use. The caption describes the plot in words. */
export function Plot({
  plotted,
  cover,
  children,
}: {
  readonly plotted: Plotted
  /** What lies over the plot. */
  readonly cover?: ComponentChildren
  readonly children: ComponentChildren
}) {
  const place = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const element = place.current
    if (element === null) return undefined
    let plot: uPlot | null = null
    let isGone = false
    const dark = matchMedia('(prefers-color-scheme: dark)')
    const draw = async (): Promise<void> => {
      const { default: Made } = await import('uplot')
      if (isGone) return
      plot?.destroy()
      const { times, courses } = dataOf(plotted)
      plot = new Made(optionsOf(plotted, element), [times, ...courses], element)
    }
    const sizes = new ResizeObserver(() => {
      plot?.setSize({ width: element.clientWidth, height: heightOf(plotted) })
    })
    const drawAgain = (): void => void draw()
    drawAgain()
    sizes.observe(element)
    dark.addEventListener('change', drawAgain)
    return () => {
      isGone = true
      sizes.disconnect()
      dark.removeEventListener('change', drawAgain)
      plot?.destroy()
    }
  }, [plotted])
  return (
    <figure class="plot">
      <figcaption>{children}</figcaption>
      <div ref={place} class="canvas" aria-hidden="true" />
      {cover}
    </figure>
  )
}

function dataOf({ lines, intervalMs }: Plotted) {
  const shown = lines.map((line) => withGaps(line, intervalMs))
  const times = (shown[0]?.times ?? []).map((at) => at / 1000)
  return { times, courses: shown.map(({ values }) => [...values]) }
}

function optionsOf(plotted: Plotted, element: HTMLElement): uPlot.Options {
  const { lines, from, to, marks, threshold, isStacked = false } = plotted
  const [ink, quiet, line, accent, bad] = coloursOf(element)
  const font = `12px ${getComputedStyle(element).fontFamily}`
  const grid = { stroke: line, width: 1 }
  const axis = { stroke: quiet, grid, ticks: { show: false }, font }
  return {
    width: element.clientWidth,
    height: heightOf(plotted),
    legend: { show: false },
    cursor: { show: false },
    padding: isStacked ? [6, stackedInsetsPx.right, 6, 0] : [4, 8, 0, 0],
    scales: {
      x: { time: true, range: [from / 1000, to / 1000] },
      ...(plotted.startsAtZero === true && { y: { range: rangeWith(0) } }),
      ...(threshold !== undefined && { y: { range: rangeWith(threshold) } }),
    },
    axes: [
      {
        ...axis,
        show: !isStacked,
        size: 22,
        space: 90,
        values: (_plot, ticks) => ticks.map((tick) => secondsText(tick * 1000)),
      },
      {
        ...axis,
        size: isStacked ? stackedInsetsPx.left : 44,
        space: isStacked ? 24 : 30,
        values: (_plot, ticks) => ticks.map((tick) => figure(tick)),
      },
    ],
    series: [
      {},
      ...lines.map(({ name, isMain }) => ({
        label: name,
        stroke: isMain ? accent : quiet,
        width: isMain ? 2 : 1.25,
        points: { show: false },
      })),
    ],
    hooks: {
      draw: [
        drawMarks(marks, { main: bad, other: isStacked ? quiet : ink }),
        drawThreshold(threshold, bad),
      ],
    },
  }
}

/** uPlot passes null for the extremes of a plot without samples. */
const rangeWith =
  (threshold: number) =>
  (_plot: uPlot, least: number | null, most: number | null): uPlot.Range.MinMax => {
    const low = Math.min(least ?? 0, threshold)
    const high = Math.max(most ?? 0, threshold)
    const margin = (high - low || Math.abs(high) || 1) / 10
    return [low >= 0 ? Math.max(0, low - margin) : low - margin, high + margin]
  }

/** A canvas cannot use CSS custom properties, so their computed values are read from an element. */
function coloursOf(element: HTMLElement) {
  const read = (name: string): string => {
    element.style.color = `var(--${name})`
    return getComputedStyle(element).color
  }
  return [read('ink'), read('quiet'), read('line'), read('accent'), read('bad')] as const
}
