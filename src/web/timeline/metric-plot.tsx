/** One source of a metric in the timeline. The caption says in words what the plot shows, and what it cannot show. */
import { useMemo } from 'preact/hooks'
import { maxOf, minOf } from '../../base/lists.js'
import { escapeLine } from '../../domain/wording/index.js'
import type { TimelineAnswer, TimelineSeries } from '../../server/api/status-port/index.js'
import type { Period } from '../../domain/queries/index.js'
import { Plot, type Plotted } from '../parts/plot.js'
import { figure } from '../parts/metric-series.js'
import { Time } from '../parts/time.js'
import { placeOf } from './range.js'
import { gapsIn, limitOf, paceOf, spikesIn } from './samples.js'

interface SeriesProps {
  readonly series: TimelineSeries
  readonly answer: TimelineAnswer
}

interface LinkProps {
  /** Returns the link to what changed before a moment. */
  readonly linkBefore: (at: number) => string
}

/** More lines would hide the metric. The lanes still have every mark. */
const marksMax = 30
const spikesNamedMax = 3

export function titleOf({ name, source }: TimelineSeries, { series }: TimelineAnswer): string {
  return series.filter((one) => one.name === name).length > 1 ? `${name}, ${source}` : name
}

export function MetricPlot({ series, answer, linkBefore }: SeriesProps & LinkProps) {
  const plotted = useMemo(() => plottedOf(series, answer), [series, answer])
  const gaps = gapsIn(series, { from: answer.from, to: Math.min(answer.to, answer.nowMs) })
  const isEmpty = series.values.every((value) => value === null)
  const caption = (
    <>
      <strong>{titleOf(series, answer)}</strong>{' '}
      {!isEmpty && <Course {...{ series, answer, linkBefore }} />}{' '}
      <span class="quiet">
        <Missing {...{ series, answer, gaps, isEmpty }} />
      </span>
    </>
  )
  if (isEmpty) {
    return (
      <figure class="plot">
        <figcaption>{caption}</figcaption>
      </figure>
    )
  }
  const cover = (
    <div class="timeline-cover" aria-hidden="true">
      {gaps.map(({ from, to }) => (
        <span key={from} class="timeline-gap" style={placeOf(answer, from, to)} />
      ))}
      {spikesIn(series).map(({ from, to }) => (
        <span key={from} class="timeline-spike" style={placeOf(answer, from, to)} />
      ))}
    </div>
  )
  return (
    <Plot plotted={plotted} cover={cover}>
      {caption}
    </Plot>
  )
}

function plottedOf(series: TimelineSeries, { from, to, events }: TimelineAnswer): Plotted {
  const marks =
    events.length > marksMax ? [] : events.map(({ at }) => ({ at, text: '', isMain: false }))
  const lines = [{ ...series, isMain: true }]
  return {
    lines,
    from,
    to,
    marks,
    intervalMs: paceOf(series),
    threshold: limitOf(series),
    isStacked: true,
  }
}

function Course({ series, answer, linkBefore }: SeriesProps & LinkProps) {
  const { direction, values, times } = series
  const amount = (value: number): string => figure(value, escapeLine(series.unit))
  const measured = values.filter((value) => value !== null)
  const limit = limitOf(series)
  const spikes = spikesIn(series)
  const side = direction === 'down' ? 'below' : 'above'
  const extreme = direction === 'down' ? minOf(measured) : maxOf(measured)
  const link = (at: number) => (
    <a href={linkBefore(at)}>
      <span class="unseen">What changed before {titleOf(series, answer)} at </span>
      <Time ms={at} />
    </a>
  )
  return (
    <>
      Last {amount(measured.at(-1) ?? 0)}
      {limit !== undefined && `, threshold ${amount(limit)}`}.{' '}
      {spikes.length === 0 && (
        <>
          {direction === 'down' ? 'Lowest' : 'Highest'} {amount(extreme)} at{' '}
          {link(times[values.indexOf(extreme)] ?? 0)}.
        </>
      )}
      {spikes.slice(-spikesNamedMax).map(({ from, worst }, i) => (
        <span key={from}>
          {i === 0 ? <span class="beyond">Went {side} it at </span> : 'Again at '}
          {link(from)}, to {amount(worst)}.{' '}
        </span>
      ))}
      {spikes.length > spikesNamedMax && `That happened ${spikes.length} times in this range.`}
    </>
  )
}

function Missing({
  series: { keptFrom },
  answer: { node, from },
  gaps,
  isEmpty,
}: SeriesProps & { readonly gaps: readonly Period[]; readonly isEmpty: boolean }) {
  if (keptFrom === null) return <>{node.id} has had no sample of it since it started.</>
  const isCut = keptFrom > from && (isEmpty || gaps[0]?.from === from)
  const [longest, ...more] = gaps
    .slice(isCut ? 1 : 0)
    .sort((a, b) => b.to - b.from - (a.to - a.from))
  if (isEmpty && !isCut) return <>{node.id} has no samples in this range.</>
  return (
    <>
      {isCut && (
        <>
          {node.id} has no samples before <Time ms={keptFrom} isShort />.{' '}
        </>
      )}
      {longest && (
        <>
          No samples from <Time ms={longest.from} /> to <Time ms={longest.to} />
          {more.length > 0 && `, and in ${more.length} more ${more.length === 1 ? 'gap' : 'gaps'}`}.
        </>
      )}
    </>
  )
}
