import type { ComponentChildren } from 'preact'
import { useEffect, useMemo, useRef } from 'preact/hooks'
import type uPlot from 'uplot'
import { readEvidence } from '../../incidents/index.js'
import type { IncidentAnswer, IncidentSignals, SignalAround } from '../../server/admin/index.js'
import { Empty } from '../parts/answered.js'
import { Id } from '../parts/badge.js'
import { secondsText } from '../parts/moments.js'
import { Time } from '../parts/time.js'
import { UserText } from '../parts/user-text.js'
import { drawMarks, figure, summaryOf, withGaps, type Series, type Mark } from './signal-series.js'
import { linkTo } from '../routes.js'

interface Shown {
  readonly title: string
  readonly unit: string
  readonly series: Series
  readonly plotted: Plotted
  /** The series of the units without the change, if the signal has units. */
  readonly others: Series | null
}

export function Signals({
  incident,
  around,
}: {
  readonly incident: IncidentAnswer
  readonly around: IncidentSignals
}) {
  const marks = marksOf(incident, around)
  const shown = useMemo(() => plotsOf(incident, around, marks), [incident, around])
  return (
    <>
      {shown.length === 0 && (
        <Empty>
          No samples. A node keeps them for about an hour and loses them when it restarts.
        </Empty>
      )}
      {shown.map((one) => (
        <Plot key={one.title} plotted={one.plotted}>
          <strong>{one.title}</strong> <SeriesSummary shown={one} since={incident.activatedAt} />
        </Plot>
      ))}
      <h3>Changes activated around that time</h3>
      <ol class="went-live">
        {around.wentLive.map(({ changeId, title, at }, i) => (
          <li key={changeId} class={changeId === incident.changeId ? 'blamed' : undefined}>
            <span class="number">{i + 1}</span> <Time ms={at} />{' '}
            <a href={linkTo(['changes', changeId])}>
              <UserText of={title} />
            </a>{' '}
            <Id of={changeId} />
            {changeId === incident.changeId && ' – this one'}
          </li>
        ))}
      </ol>
    </>
  )
}

/** The numbers of the marks refer to the list below the plots. */
function marksOf(incident: IncidentAnswer, { wentLive }: IncidentSignals): readonly Mark[] {
  const { endedAt, state } = incident
  const live = wentLive.map(({ changeId, at }, i) => {
    return { at, text: String(i + 1), isMain: changeId === incident.changeId }
  })
  const isBack = state === 'rolled-back' && endedAt !== undefined
  return isBack ? [...live, { at: endedAt, text: 'rollback', isMain: false }] : live
}

function plotsOf(
  incident: IncidentAnswer,
  around: IncidentSignals,
  marks: readonly Mark[],
): readonly Shown[] {
  const { signals } = around
  const { from, to } = frameOf(incident, around)
  const measured = signals.flatMap((signal) =>
    signal.sources.flatMap((source) => {
      const { id, units, ...series } = source
      const frame = { intervalMs: signal.intervalMs, from, to, marks }
      const title = signal.sources.length > 1 ? `${signal.name}, ${id}` : signal.name
      const { unit } = signal
      const whole = { ...frame, lines: [{ ...series, name: title, isMain: true }] }
      const one = { title, unit, series, plotted: whole, others: null }
      if (units === null) return series.times.length === 0 ? [] : [one]
      const { times, withChange, others } = units
      const sides = [
        { times, values: others, name: 'without the change', isMain: false },
        { times, values: withChange, name: 'with the change', isMain: true },
      ]
      const compared = {
        title: `${title}, by unit`,
        unit,
        series: { times, values: withChange },
        plotted: { ...frame, lines: sides },
        others: { times, values: others },
      }
      return [one, compared]
    }),
  )
  return measured.length > 0 ? measured : signedPlots(incident, around, marks)
}

const shortestMs = 60_000

/** Scales the time range to the length of the incident, so that a short one stays visible. */
function frameOf({ activatedAt, endedAt }: IncidentAnswer, { from, to }: IncidentSignals) {
  if (endedAt === undefined) return { from, to }
  const around = Math.max(shortestMs, endedAt - activatedAt)
  return { from: Math.max(from, activatedAt - around), to: Math.min(to, endedAt + 2 * around) }
}

/** Plots the evidence that detectors signed, about a minute each. Unlike a node's samples, it never expires. */
function signedPlots(
  { detections }: IncidentAnswer,
  { signals }: IncidentSignals,
  marks: readonly Mark[],
): readonly Shown[] {
  return detections.flatMap(({ evidence, trigger, node }) => {
    const { unit, sources } = readEvidence(evidence ?? undefined)
    return sources.flatMap(({ id, samples }) => {
      const times = samples.map(({ at }) => at)
      const [from, second, to] = [times[0], times[1], times.at(-1)]
      if (from === undefined || second === undefined || to === undefined) return []
      const series = { times, values: samples.map(({ value }) => value) }
      const title = `${trigger} from ${id}, signed by ${node}`
      const intervalMs = intervalOf(signals, trigger) ?? second - from
      const lines = [{ ...series, name: title, isMain: true }]
      return [
        { title, unit, series, plotted: { lines, intervalMs, from, to, marks }, others: null },
      ]
    })
  })
}

const intervalOf = (signals: readonly SignalAround[], name: string): number | undefined =>
  signals.find((signal) => signal.name === name)?.intervalMs

function SeriesSummary({ shown, since }: { readonly shown: Shown; readonly since: number }) {
  const { before, farthest, last } = summaryOf(shown.series, since)
  const others = shown.others === null ? null : summaryOf(shown.others, since).last
  return (
    <span>
      {before !== null && <>{figure(before, shown.unit)} before the change; </>}
      {farthest === null ? (
        'nothing measured since.'
      ) : (
        <>
          at worst {figure(farthest.value, shown.unit)} at <Time ms={farthest.at} />
          {last !== null && <>, {figure(last.value, shown.unit)} at the end</>}
          {others !== null && <>; units without it {figure(others.value, shown.unit)}</>}.
        </>
      )}
    </span>
  )
}

interface Line extends Series {
  readonly name: string
  readonly isMain: boolean
}

interface Plotted {
  /** All lines have the same times. */
  readonly lines: readonly Line[]
  readonly intervalMs: number
  readonly from: number
  readonly to: number
  readonly marks: readonly Mark[]
}

const heightPx = 160

/** A time series plot. uPlot is loaded on first use. The caption describes the plot in words. */
function Plot({
  plotted,
  children,
}: {
  readonly plotted: Plotted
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
      plot?.setSize({ width: element.clientWidth, height: heightPx })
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
    </figure>
  )
}

function dataOf({ lines, intervalMs }: Plotted) {
  const shown = lines.map((line) => withGaps(line, intervalMs))
  const times = (shown[0]?.times ?? []).map((at) => at / 1000)
  return { times, courses: shown.map(({ values }) => [...values]) }
}

function optionsOf({ lines, from, to, marks }: Plotted, element: HTMLElement): uPlot.Options {
  const [ink, quiet, line, accent, bad] = coloursOf(element)
  const font = `12px ${getComputedStyle(element).fontFamily}`
  const grid = { stroke: line, width: 1 }
  const axis = { stroke: quiet, grid, ticks: { show: false }, font }
  return {
    width: element.clientWidth,
    height: heightPx,
    legend: { show: false },
    cursor: { show: false },
    padding: [4, 8, 0, 0],
    scales: { x: { time: true, range: [from / 1000, to / 1000] } },
    axes: [
      {
        ...axis,
        size: 22,
        space: 90,
        values: (_plot, ticks) => ticks.map((tick) => secondsText(tick * 1000)),
      },
      {
        ...axis,
        size: 44,
        space: 30,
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
    hooks: { draw: [drawMarks(marks, { main: bad, other: ink })] },
  }
}

/** A canvas cannot use CSS custom properties, so their computed values are read from an element. */
function coloursOf(element: HTMLElement) {
  const read = (name: string): string => {
    element.style.color = `var(--${name})`
    return getComputedStyle(element).color
  }
  return [read('ink'), read('quiet'), read('line'), read('accent'), read('bad')] as const
}
