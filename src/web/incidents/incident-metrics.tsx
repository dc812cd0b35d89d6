import { useMemo } from 'preact/hooks'
import { readEvidence } from '../../domain/incidents/index.js'
import type {
  IncidentAnswer,
  IncidentMetrics,
  MetricAround,
} from '../../server/api/status-port/index.js'
import { Empty } from '../parts/answered.js'
import { Id } from '../parts/badge.js'
import { Plot, type Plotted } from '../parts/plot.js'
import { figure, summaryOf, type PlottedSeries, type SeriesMark } from '../parts/metric-series.js'
import { Time } from '../parts/time.js'
import { TitleLink } from '../parts/user-text.js'

interface Shown {
  readonly title: string
  readonly unit: string
  readonly series: PlottedSeries
  readonly plotted: Plotted
  /** The series of the replicas without the change, if the metric has replicas. */
  readonly others: PlottedSeries | null
}

export function MetricPlots({
  incident,
  around,
}: {
  readonly incident: IncidentAnswer
  readonly around: IncidentMetrics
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
            <TitleLink of={{ changeId, title }} /> <Id of={changeId} />
            {changeId === incident.changeId && ' – this one'}
          </li>
        ))}
      </ol>
    </>
  )
}

/** The numbers of the marks refer to the list below the plots. */
function marksOf(incident: IncidentAnswer, { wentLive }: IncidentMetrics): readonly SeriesMark[] {
  const { endedAt, state } = incident
  const live = wentLive.map(({ changeId, at }, i) => {
    return { at, text: String(i + 1), isMain: changeId === incident.changeId }
  })
  const isBack = state === 'rolled-back' && endedAt !== undefined
  return isBack ? [...live, { at: endedAt, text: 'rollback', isMain: false }] : live
}

function plotsOf(
  incident: IncidentAnswer,
  around: IncidentMetrics,
  marks: readonly SeriesMark[],
): readonly Shown[] {
  const { signals } = around
  const { from, to } = frameOf(incident, around)
  const measured = signals.flatMap((metric) =>
    metric.sources.flatMap((source) => {
      const { id, units, ...series } = source
      const frame = { intervalMs: metric.intervalMs, from, to, marks }
      const title = metric.sources.length > 1 ? `${metric.name}, ${id}` : metric.name
      const { unit } = metric
      const whole = { ...frame, lines: [{ ...series, name: title, isMain: true }] }
      const one = { title, unit, series, plotted: whole, others: null }
      if (units === null) return series.times.length === 0 ? [] : [one]
      const { times, withChange, others } = units
      const sides = [
        { times, values: others, name: 'without the change', isMain: false },
        { times, values: withChange, name: 'with the change', isMain: true },
      ]
      const compared = {
        title: `${title}, by replica`,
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
function frameOf({ activatedAt, endedAt }: IncidentAnswer, { from, to }: IncidentMetrics) {
  if (endedAt === undefined) return { from, to }
  const around = Math.max(shortestMs, endedAt - activatedAt)
  return { from: Math.max(from, activatedAt - around), to: Math.min(to, endedAt + 2 * around) }
}

/** Plots the evidence that detectors signed, about a minute each. Unlike a node's samples, it never expires. */
function signedPlots(
  { detections }: IncidentAnswer,
  { signals }: IncidentMetrics,
  marks: readonly SeriesMark[],
): readonly Shown[] {
  return detections.flatMap(({ evidence, trigger, node }) => {
    const { unit, sources } = readEvidence(evidence ?? undefined)
    return sources.flatMap(({ id, samples }) => {
      const times = samples.map(({ at }) => at)
      const from = times[0]
      const second = times[1]
      const to = times.at(-1)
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

const intervalOf = (metrics: readonly MetricAround[], name: string): number | undefined =>
  metrics.find((metric) => metric.name === name)?.intervalMs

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
          {others !== null && <>; replicas without it {figure(others.value, shown.unit)}</>}.
        </>
      )}
    </span>
  )
}
