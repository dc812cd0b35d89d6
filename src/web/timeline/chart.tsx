/**
 * The lanes of events and the plots of signals on one time axis. Pointing is a shortcut only: the captions, the lists
 * and the range form offer the same to a keyboard and a screen reader.
 */
import type { ComponentChildren, RefObject } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { TimelineAnswer } from '../../server/api/status-port/index.js'
import type { Period } from '../../domain/queries/index.js'
import { dayText, secondsText } from '../parts/moments.js'
import { stackedInsetsPx } from '../parts/plot.js'
import { figure } from '../parts/metric-series.js'
import { lanes, type TimelineEntry } from './entries.js'
import { placeOf, shareOf, ticksIn } from './range.js'
import { spikesIn, valueAt } from './samples.js'
import { titleOf } from './metric-plot.js'

interface ChartProps {
  readonly answer: TimelineAnswer
  readonly entries: readonly TimelineEntry[]
  readonly at: number | undefined
  readonly pick: (at: number) => void
  /** `at` is picked too, if it is given. */
  readonly zoom: (period: Period, at?: number) => void
  /** The plots. */
  readonly children: ComponentChildren
}

interface Pointed {
  readonly at: number
  /** The time that `nearPx` stand for. */
  readonly nearMs: number
  /** The row under the pointer: the name of a lane, or the number of a series. */
  readonly row: string
  /** The events of the counted mark under the pointer lie in this period. */
  readonly group: Period | null
}

/** How far a finger or a mouse may miss. */
const nearPx = 12

export function Chart({ answer, entries, at, pick, zoom, children }: ChartProps) {
  const [hover, setHover] = useState<Pointed | null>(null)
  const pressed = useRef<Pointed | null>(null)
  const dragged = hover && pressed.current && dragOf(pressed.current, hover)
  const release = (event: PointerEvent): void => {
    const start = pressed.current
    const end = pointedBy(event, answer)
    pressed.current = null
    setHover(null)
    if (start === null || end === null) return
    const period = dragOf(start, end)
    if (period !== null) zoom(period)
    else if (end.group !== null) zoom(withMargin(end.group), Math.round(end.group.to))
    else pick(momentMeant(end, answer, entries))
  }
  const leave = (): void => {
    pressed.current = null
    setHover(null)
  }
  return (
    <div
      class="timeline-chart"
      onPointerDown={(event) =>
        (pressed.current = event.button === 0 ? pointedBy(event, answer) : null)
      }
      onPointerMove={(event) => setHover(pointedBy(event, answer))}
      onPointerUp={release}
      onPointerLeave={leave}
      onPointerCancel={leave}
    >
      <Lanes answer={answer} entries={entries} />
      {children}
      <div class="timeline-over" aria-hidden="true">
        {at !== undefined && at >= answer.from && at <= answer.to && (
          <span class="chosen" style={placeOf(answer, at)} />
        )}
        {dragged && <span class="dragged" style={placeOf(answer, dragged.from, dragged.to)} />}
        {hover && !dragged && <Readout {...{ hover, answer, entries }} />}
      </div>
    </div>
  )
}

/** Returns null over a caption, which has text and links of its own. */
function pointedBy(event: PointerEvent, { from, to }: Period): Pointed | null {
  const target = event.target as Element
  if (target.closest('figcaption') !== null) return null
  const box = (event.currentTarget as Element).getBoundingClientRect()
  const width = box.width - stackedInsetsPx.left - stackedInsetsPx.right
  const share = Math.min(1, Math.max(0, (event.clientX - box.left - stackedInsetsPx.left) / width))
  const group = target.closest<HTMLElement>('.timeline-group')?.dataset
  return {
    at: Math.round(from + share * (to - from)),
    nearMs: (nearPx / width) * (to - from),
    row: target.closest('[data-row]')?.getAttribute('data-row') ?? '',
    group: group ? { from: Number(group['from']), to: Number(group['to']) } : null,
  }
}

function withMargin({ from, to }: Period): Period {
  const marginMs = Math.max(1000, (to - from) / 10)
  return { from: from - marginMs, to: to + marginMs }
}

function dragOf(start: Pointed, end: Pointed): Period | null {
  if (Math.abs(start.at - end.at) < end.nearMs) return null
  return { from: Math.min(start.at, end.at), to: Math.max(start.at, end.at) }
}

const isNear = ({ at, nearMs }: Pointed, from: number, to = from): boolean =>
  at >= from - nearMs && at <= to + nearMs

/** A click on a spike means its start, because what changed during it did not cause it. */
function momentMeant(
  pointed: Pointed,
  answer: TimelineAnswer,
  entries: readonly TimelineEntry[],
): number {
  const series = answer.series.find((_one, i) => String(i) === pointed.row)
  const apart = ({ from, to }: Period): number => Math.max(from - pointed.at, pointed.at - to)
  const [spike] = (series ? spikesIn(series) : [])
    .filter(({ from, to }) => isNear(pointed, from, to))
    .sort((a, b) => apart(a) - apart(b))
  const mark = entries.find(({ lane, at }) => lane === pointed.row && isNear(pointed, at))
  return Math.round(spike?.from ?? mark?.at ?? pointed.at)
}

/** The width of a mark with a count, and a gap. */
const markPx = 32

function Lanes({ answer, entries }: Pick<ChartProps, 'answer' | 'entries'>) {
  const { from, events, isComplete } = answer
  const shown = lanes.filter((lane, i) => i === 0 || entries.some((one) => one.lane === lane))
  const axis = useRef<HTMLDivElement>(null)
  const apartMs = (markPx / useWidth(axis)) * (answer.to - from)
  return (
    <div aria-hidden="true">
      <div class="timeline-axis" ref={axis}>
        {ticksIn(answer).map(({ at, text }) => (
          <span key={at} style={placeOf(answer, at)}>
            {shareOf(at, answer) < 0.96 && text}
          </span>
        ))}
      </div>
      {shown.map((lane) => (
        <div key={lane} class="timeline-lane" data-row={lane}>
          {lane}
          <div>
            {!isComplete && (lane === 'Changes' || lane === 'Deploys') && (
              <span
                class="timeline-gap"
                style={placeOf(answer, from, events.at(-1)?.at ?? answer.to)}
              />
            )}
            <Marks
              entries={entries.filter((one) => one.lane === lane)}
              period={answer}
              apartMs={apartMs}
            />
          </div>
        </div>
      ))}
    </div>
  )
}

function useWidth(element: RefObject<HTMLElement | null>): number {
  const [width, setWidth] = useState(Infinity)
  useLayoutEffect(() => {
    const measured = element.current
    if (measured === null) return undefined
    const sizes = new ResizeObserver(() => setWidth(measured.clientWidth))
    sizes.observe(measured)
    return () => sizes.disconnect()
  }, [])
  return width
}

function Marks({
  entries,
  period,
  apartMs,
}: Pick<ChartProps, 'entries'> & { readonly period: Period; readonly apartMs: number }) {
  const spans = entries.filter(({ until }) => until !== undefined)
  const moments = entries.filter(({ until }) => until === undefined)
  const groups = [
    ...spans.map((span): Group<TimelineEntry> => [span]),
    ...groupClose(moments, apartMs),
  ]
  return groups.map((group) => {
    const [{ key, look, at, until }] = group
    const style = placeOf(period, at, until)
    if (group.length === 1) return <span key={key} class={`timeline-mark ${look}`} style={style} />
    // A rollback must not vanish among the changes around it.
    const shownLook = group.some((one) => one.look === 'rollback') ? 'rollback' : look
    return (
      <span
        key={key}
        class={`timeline-group ${shownLook}`}
        style={style}
        data-from={at}
        data-to={group.at(-1)?.at}
      >
        {group.length}
      </span>
    )
  })
}

const readoutEntriesMax = 4

function Readout({
  hover,
  answer,
  entries,
}: Pick<ChartProps, 'answer' | 'entries'> & { readonly hover: Pointed }) {
  const { group, row } = hover
  const near = entries.filter(({ lane, at, until }) =>
    group === null ? isNear(hover, at, until) : lane === row && at >= group.from && at <= group.to,
  )
  return (
    <span class="pointed" style={placeOf(answer, hover.at)}>
      <span class={shareOf(hover.at, answer) > 0.5 ? 'readout left' : 'readout'}>
        <strong>
          {dayText(hover.at, answer.nowMs)}, {secondsText(hover.at)}
        </strong>
        {answer.series.map((series, i) => {
          const value = valueAt(series, hover.at, hover.nearMs / nearPx)
          return (
            <span key={i}>
              {titleOf(series, answer)}: {value === null ? 'no sample' : figure(value)}
            </span>
          )
        })}
        {near.slice(0, readoutEntriesMax).map(({ key, what, name }) => (
          <span key={key}>
            {what}: <bdi>{name}</bdi>
          </span>
        ))}
        {near.length > readoutEntriesMax && <span>and {near.length - readoutEntriesMax} more</span>}
      </span>
    </span>
  )
}

/** The oldest first. It is drawn at the time of the first. */
type Group<T> = readonly [T, ...T[]]

/** No two groups begin less than `apartMs` from each other. */
function groupClose<T extends { readonly at: number }>(
  events: readonly T[],
  apartMs: number,
): readonly Group<T>[] {
  const groups: [T, ...T[]][] = []
  for (const event of [...events].sort((a, b) => a.at - b.at)) {
    const last = groups.at(-1)
    if (last !== undefined && event.at - last[0].at < apartMs) last.push(event)
    else groups.push([event])
  }
  return groups
}
