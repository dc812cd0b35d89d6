/** The requests of one service with and without a change: side by side, and over time. */
import { useMemo } from 'preact/hooks'
import {
  requestFindingText,
  requestGroupNames,
  requestRows,
  requestTones,
} from '../../domain/rollouts/words/index.js'
import {
  intervalMs,
  type RequestInterval,
  type RequestSummary,
  type ServiceRequests,
} from '../../domain/rollouts/index.js'
import { Notice } from './layout.js'
import { Plot, type Plotted } from './plot.js'
import { Table } from './table.js'

const measures: Readonly<Record<string, (summary: RequestSummary) => number | null>> = {
  'Errors in %': ({ total, errors }) => (total > 0 ? (100 * errors) / total : null),
  'Typical time in ms': ({ typicalMs = null }) => typicalMs,
}

const sides = ['without', 'with'] as const
const tones = { bad: 'bad', warning: 'warn', good: 'good', neutral: undefined } as const

export function Requests({ of: requests }: { readonly of: ServiceRequests }) {
  const { finding, intervals } = requests
  const rows = requestRows(requests)
  // The page asks more often than an interval ends.
  const plots = useMemo(() => plotsOf(intervals), [intervals.at(-1)?.at])
  return (
    <div class="requests stack">
      <Notice tone={tones[requestTones[finding]]}>{requestFindingText(requests)}</Notice>
      {rows.length > 0 && (
        <Table
          label="Requests"
          rows={rows}
          keyOf={({ group }) => group}
          columns={[
            { title: 'Replicas', of: ({ group }) => group },
            { title: 'Requests', of: (row) => row.requests, isNumber: true },
            { title: 'Errors', of: ({ errors }) => errors, isNumber: true },
            { title: 'Typical time', of: ({ typicalTime }) => typicalTime, isNumber: true },
          ]}
        />
      )}
      {plots.map(({ title, plotted }) => (
        <Plot key={title} plotted={plotted}>
          <strong>{title}</strong>
          {plotted.lines.toReversed().map(({ name, isMain }) => (
            <span key={name} class={isMain ? 'plot-key main' : 'plot-key'}>
              {name}
            </span>
          ))}
        </Plot>
      ))}
    </div>
  )
}

/** A line needs two intervals. */
function plotsOf(
  intervals: readonly RequestInterval[],
): readonly { readonly title: string; readonly plotted: Plotted }[] {
  const times = intervals.map(({ at }) => at)
  const [from, second] = times
  if (from === undefined || second === undefined) return []
  const frame = { from, to: times.at(-1) ?? second, intervalMs, marks: [] }
  return Object.entries(measures).flatMap(([title, measure]) => {
    const lines = sides
      .map((side) => ({
        name: requestGroupNames[side],
        isMain: side === 'with',
        times,
        values: intervals.map((one) => measure(one[side])),
      }))
      .filter(({ values }) => values.some((value) => value !== null))
    return lines.length === 0 ? [] : { title, plotted: { ...frame, lines, startsAtZero: true } }
  })
}
