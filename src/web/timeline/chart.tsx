/**
 * The lanes of events and the plots of signals on one time axis. Pointing is a shortcut only: the captions, the lists
 * and the range form offer the same to a keyboard and a screen reader.
 */
import type { ComponentChildren } from 'preact'
import { useRef, useState } from 'preact/hooks'
import type { TimelineAnswer } from '../../server/admin/index.js'
import type { Period } from '../../queries/index.js'
import { dayText, secondsText } from '../parts/moments.js'
import { stackedInsetsPx } from '../parts/plot.js'
import { figure } from '../parts/signal-series.js'
import { lanes, type Entry } from './entries.js'
import { placeOf, shareOf, ticksIn } from './range.js'
import { spikesIn, valueAt } from './samples.js'
import { titleOf } from './signal-plot.js'

interface ChartProps {
  readonly answer: TimelineAnswer
  readonly entries: readonly Entry[]
  readonly at: number | undefined
  readonly pick: (at: number) => void
  readonly zoom: (period: Period) => void
  /** The plots. */
  readonly children: ComponentChildren
}

interface Pointed {
  readonly at: number
  /** The time that `nearPx` stand for. */
  readonly nearMs: number
  /** The row under the pointer: the name of a lane, or the number of a series. */
  readonly row: string
}

/** How far a finger or a mouse may miss. */
const nearPx = 12

export function Chart({ answer, entries, at, pick, zoom, children }: ChartProps) {
  const [hover, setHover] = useState<Pointed | null>(null)
  const pressed = useRef<Pointed | null>(null)
  const dragged = hover && pressed.current && dragOf(pressed.current, hover)
  const release = (event: PointerEvent): void => {
    const [start, end] = [pressed.current, pointedBy(event, answer)]
    pressed.current = null
    setHover(null)
    if (start === null || end === null) return
    const period = dragOf(start, end)
    if (period === null) pick(momentMeant(end, answer, entries))
    else zoom(period)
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
  return {
    at: Math.round(from + share * (to - from)),
    nearMs: (nearPx / width) * (to - from),
    row: target.closest('[data-row]')?.getAttribute('data-row') ?? '',
  }
}

function dragOf(start: Pointed, end: Pointed): Period | null {
  if (Math.abs(start.at - end.at) < end.nearMs) return null
  return { from: Math.min(start.at, end.at), to: Math.max(start.at, end.at) }
}

const isNear = ({ at, nearMs }: Pointed, from: number, to = from): boolean =>
  at >= from - nearMs && at <= to + nearMs

/** A click on a spike means its start, because what changed during it did not cause it. A click on marks means all of them. */
function momentMeant(pointed: Pointed, answer: TimelineAnswer, entries: readonly Entry[]): number {
  const series = answer.series.find((_one, i) => String(i) === pointed.row)
  const apart = ({ from, to }: Period): number => Math.max(from - pointed.at, pointed.at - to)
  const [spike] = (series ? spikesIn(series) : [])
    .filter(({ from, to }) => isNear(pointed, from, to))
    .sort((a, b) => apart(a) - apart(b))
  const mark = entries.find(({ lane, at }) => lane === pointed.row && isNear(pointed, at))
  return Math.round(spike?.from ?? mark?.at ?? pointed.at)
}

function Lanes({ answer, entries }: Pick<ChartProps, 'answer' | 'entries'>) {
  const { from, events, isComplete } = answer
  const shown = lanes.filter((lane, i) => i === 0 || entries.some((one) => one.lane === lane))
  return (
    <div aria-hidden="true">
      <div class="timeline-axis">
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
            {marksIn(lane, entries, answer).map(({ key, look, at, until }) => (
              <span key={key} class={`timeline-mark ${look}`} style={placeOf(answer, at, until)} />
            ))}
          </div>
        </div>
      ))}
    </div>
  )
}

/** About one for each pixel of a wide lane. */
const placesInLane = 1000

/** Returns the oldest first. Of equal marks in one place only one is drawn, because it would cover the others. */
function marksIn(lane: string, entries: readonly Entry[], period: Period): readonly Entry[] {
  const idOf = ({ key, look, at, until }: Entry): string =>
    until === undefined ? `${look} ${Math.round(shareOf(at, period) * placesInLane)}` : key
  const all = entries.filter((one) => one.lane === lane)
  return [...new Map(all.map((one) => [idOf(one), one])).values()].reverse()
}

const readoutEntriesMax = 4

function Readout({
  hover,
  answer,
  entries,
}: Pick<ChartProps, 'answer' | 'entries'> & { readonly hover: Pointed }) {
  const near = entries.filter(({ at, until }) => isNear(hover, at, until))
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
