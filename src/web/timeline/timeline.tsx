/** The overview's timeline: metrics and everything that happened, over a range that is kept in the address. */
import type { ComponentChildren } from 'preact'
import { useMemo, useRef, useState } from 'preact/hooks'
import type { TimelineAnswer } from '../../server/api/status-port/index.js'
import { useAnswer, type Answer } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { Answered } from '../parts/answered.js'
import { Panel } from '../parts/layout.js'
import { Time, useBeat } from '../parts/time.js'
import { linkTo, type Query } from '../routes.js'
import { useLive } from '../store.js'
import { Before } from './before.js'
import { Chart } from './chart.js'
import { entriesOf, EntryList, type TimelineEntry } from './entries.js'
import { Presets, RangeTools, type RangeEdit } from './range-picker.js'
import { choiceIn, fixed, type RangeChoice } from './range.js'
import { MetricPlot } from './metric-plot.js'

interface Address {
  readonly choice: RangeChoice
  readonly linkWith: (edit: RangeEdit) => string
  readonly go: (edit: RangeEdit) => void
}

export function Timeline({ query }: { readonly query: Query }) {
  const choice = choiceIn(query)
  const { answer, version } = useTimeline(choice)
  const box = useRef<HTMLDivElement>(null)
  const linkWith = (edit: RangeEdit): string => linkTo(['timeline'], { ...query, ...edit })
  const go = (edit: RangeEdit): void => {
    location.hash = linkWith(edit)
  }
  const close = (): void => {
    // The button goes away, and the focus must not go with it.
    box.current?.focus({ preventScroll: true })
    go({ at: undefined })
  }
  return (
    <div ref={box} class="timeline-box" tabIndex={-1} data-keeps-scroll>
      <h1 class="unseen">Changes and metrics over time</h1>
      <Panel title="Timeline" actions={<Presets range={choice.range} linkWith={linkWith} />}>
        <Answered answer={answer}>
          {(shown) => (
            <Shown answer={shown} address={{ choice, linkWith, go }}>
              {choice.at !== undefined && <Before at={choice.at} version={version} close={close} />}
            </Shown>
          )}
        </Answered>
      </Panel>
    </div>
  )
}

/** Refreshes on a beat and not with every change, so that a busy cluster costs no more than a quiet one. */
function useTimeline({ range, signal }: RangeChoice): {
  answer: Answer<TimelineAnswer>
  version: string
} {
  const isRecent = 'ms' in range && range.ms <= 3_600_000
  const beat = useBeat(isRecent ? 5000 : 30_000)
  const news = useLive(({ nodeState }) => {
    if (nodeState === null) return ''
    const bad = nodeState.status.badSignals.map(({ name }) => name)
    return [nodeState.status.changes.byState['ROLLED_BACK'], ...bad].join()
  })
  const version = [beat, news, useSigner()?.keyId].join()
  const period = 'ms' in range ? `last=${range.ms}` : `from=${range.from}&to=${range.to}`
  const chosen = signal === undefined ? '' : `&signal=${encodeURIComponent(signal)}`
  const answer = useAnswer<TimelineAnswer>(`/timeline?${period}${chosen}`, version)
  // The last range stays until the next has arrived, so that the page does not jump.
  const last = useRef(answer)
  if (answer.kind !== 'waiting') last.current = answer
  return { answer: last.current, version }
}

function Shown({
  answer,
  address,
  children,
}: {
  readonly answer: TimelineAnswer
  readonly address: Address
  readonly children: ComponentChildren
}) {
  const { choice, linkWith, go } = address
  const entries = useMemo(() => entriesOf(answer), [answer])
  const linkBefore = (at: number): string => linkWith({ at: Math.round(at) })
  return (
    <>
      <Chart
        {...{ answer, entries }}
        at={choice.at}
        pick={(at) => go({ at })}
        zoom={(period, at = choice.at) => go({ ...fixed(period), at })}
      >
        {answer.series.map((series, i) => (
          <div key={`${series.name} ${series.source}`} data-row={i}>
            <MetricPlot {...{ series, answer, linkBefore }} />
          </div>
        ))}
      </Chart>
      {children}
      <MetricChoice answer={answer} address={address} />
      <div class="timeline-foot">
        <p class="quiet small">
          <Time ms={answer.from} isShort /> to <Time ms={answer.to} isShort />. Click a spike or a
          mark to see what changed before it. Drag, or click a number, to zoom.
          {answer.from < answer.node.startedAtMs && (
            <>
              {' '}
              {answer.node.id} knows no samples or node failures from before it started,{' '}
              <Time ms={answer.node.startedAtMs} isShort />.
            </>
          )}
        </p>
        <RangeTools shown={answer} go={go} />
      </div>
      <Events {...{ answer, entries, go }} />
    </>
  )
}

/** Offers the metrics by name if there are several, since not all may fit. */
function MetricChoice({
  answer: { signals, series },
  address: { choice, go },
}: {
  readonly answer: TimelineAnswer
  readonly address: Address
}) {
  if (signals.length < 2 && choice.signal === undefined) return null
  const shown = new Set(series.map(({ name }) => name)).size
  return (
    <p class="timeline-signals">
      <label>
        Metrics{' '}
        <select
          value={choice.signal ?? ''}
          onChange={({ currentTarget }) => go({ signal: currentTarget.value })}
        >
          <option value="">All</option>
          {signals.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>{' '}
      <span class="quiet small">
        {shown === 0 && 'There is no metric of this name.'}
        {shown > 0 && shown < signals.length && `${shown} of ${signals.length} are shown.`}
      </span>
    </p>
  )
}

function Events({
  answer: { events, isComplete, from },
  entries,
  go,
}: Pick<Address, 'go'> & {
  readonly answer: TimelineAnswer
  readonly entries: readonly TimelineEntry[]
}) {
  const [isOpen, setOpen] = useState(false)
  const oldest = events.at(-1)?.at
  return (
    <>
      {!isComplete && (
        <p class="timeline-cut">
          This range has more changes than can be shown.{' '}
          {oldest === undefined ? (
            'Choose a shorter one.'
          ) : (
            <>
              Those before <Time ms={oldest} /> are left out.{' '}
              <button type="button" onClick={() => go(fixed({ from, to: oldest }))}>
                Show those
              </button>
            </>
          )}
        </p>
      )}
      {entries.length === 0 ? (
        isComplete && <p class="quiet">No events in this range.</p>
      ) : (
        <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)} open={isOpen}>
          <summary>
            {entries.length} {entries.length === 1 ? 'event' : 'events'}
          </summary>
          {isOpen && <EntryList label="Events" entries={entries} />}
        </details>
      )}
    </>
  )
}
