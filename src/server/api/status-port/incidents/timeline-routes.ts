/** The data of the page's timeline: what happened in a period, this node's samples from then, and the freezes. */
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { CountersignError } from '../../../../base/errors.js'
import type { Steps } from '../../../../base/steps.js'
import type { ConfigCallers } from '../../../node/config/index.js'
import type { ConfigReads, MetricFacts, MetricsPort } from '../../../node/ports/index.js'
import type { FreezeSpan, Period, TimelineEvents } from '../../../../domain/queries/index.js'
import { isAdmitted, readFor, withQuery, type RouteRow } from '../../http/index.js'
import { readInSlices, type ViewClock } from '../../reading/index.js'
import { changeRows } from '../changes/changes-view.js'
import {
  freezeNoticeMs,
  timelineDifferencesMax,
  timelineEventsMax,
  timelineExaminedMax,
  timelineSeriesMax,
} from '../limits.js'
import { operations } from '../operations.js'
import type { ReaderOf } from '../page/page-reader.js'
import type { FreezeRow, FreezesAnswer, TimelineAnswer, TimelineSeries } from './timeline-view.js'

export const timelineRoutes: readonly RouteRow[] = [
  {
    path: '/timeline',
    what: 'activations, stages, rollbacks, restores, freezes, node failures and samples of a period; query: last or from, to, limit, prefix, signal, only',
  },
  { path: '/freezes', what: 'the freezes that hold now or begin within a day' },
]

interface TimelineRequest {
  /** The length of the period in milliseconds, if `from` is not given. */
  readonly last: number
  readonly from?: number
  readonly to?: number
  readonly limit: number
  /** Only the events that wrote this path, or one under it. */
  readonly prefix: string
  readonly signal?: string
  /** Leaves out samples, freezes and failures. */
  readonly only?: 'events'
}

/** The last moment that a `Date` can hold. */
const moment = {
  description: 'Milliseconds since the Unix epoch.',
  type: 'integer',
  minimum: 0,
  maximum: 8.64e15,
} as const

const parameters = {
  last: {
    ...moment,
    description: 'Milliseconds before `to`, without `from`.',
    minimum: 1,
    default: 3_600_000,
  },
  from: moment,
  to: moment,
  limit: { type: 'integer', minimum: 1, maximum: timelineEventsMax, default: timelineEventsMax },
  prefix: { type: 'string', pattern: '^/', maxLength: 1024, default: '/' },
  signal: { type: 'string', maxLength: 100 },
  only: { type: 'string', enum: ['events'] },
} as const

interface TimelineParts {
  readonly readers: { readonly of: ReaderOf; readonly callers: ConfigCallers }
  readonly signals: MetricsPort | undefined
  readonly clock: () => ViewClock
}

export function addTimelineRoutes(
  server: FastifyInstance,
  { readers, signals, clock }: TimelineParts,
): void {
  const rowsOf = (request: FastifyRequest, spans: readonly FreezeSpan[]): readonly FreezeRow[] => {
    const shown = spans.slice(-timelineEventsMax)
    return isAdmitted(request, readers.callers)
      ? shown
      : shown.map((span) => ({ ...span, reason: null }))
  }
  server.get<{ Querystring: TimelineRequest }>(
    '/timeline',
    withQuery(operations.timeline, parameters),
    async (request, reply): Promise<TimelineAnswer> => {
      const { node } = readers.of(request)
      const { limit, prefix, signal, only } = request.query
      const { nowMs } = clock()
      const period = periodOf(request.query, nowMs)
      const query = { ...period, limit, examinedMax: timelineExaminedMax }
      const isWhole = only === undefined
      const { value, revision } = await readInSlices(
        node,
        readFor(reply),
        function* (now: () => ConfigReads) {
          const found = yield* now().timeline({ ...query, prefix })
          return {
            ...found,
            differences: isWhole ? {} : yield* differencesOf(now, found),
            freezes: isWhole ? yield* now().freezes(query) : [],
            series: isWhole && signals ? yield* seriesIn(signals, period, signal) : [],
          }
        },
      )
      const { nodeId, startedAt, failures } = node.status()
      return {
        ...period,
        ...value,
        nowMs,
        revision,
        node: { id: nodeId, startedAtMs: startedAt },
        freezes: rowsOf(request, value.freezes),
        failures: failures.filter(
          ({ from, until }) => isWhole && from <= period.to && (until ?? nowMs) >= period.from,
        ),
        signals: signals?.list().map(({ name }) => name) ?? [],
      }
    },
  )
  server.get(
    '/freezes',
    { config: operations.freezes },
    async (request, reply): Promise<FreezesAnswer> => {
      const { nowMs } = clock()
      const query = { from: nowMs, to: nowMs + freezeNoticeMs, examinedMax: 0 }
      const { value } = await readInSlices(
        readers.of(request).node,
        readFor(reply),
        (now: () => ConfigReads) => now().freezes(query),
      )
      // The earliest are kept, because those hold now.
      return { freezes: rowsOf(request, value.slice(0, timelineEventsMax)), nowMs }
    },
  )
}

function periodOf(query: TimelineRequest, nowMs: number): Period {
  const { last, to = nowMs, from = Math.max(0, to - last) } = query
  if (from <= to) return { from, to }
  const message = 'The period ends before it begins. Give a `from` that is before `to`.'
  throw new CountersignError('INPUT_INVALID', message)
}

function* differencesOf(
  now: () => ConfigReads,
  { events }: TimelineEvents,
): Steps<TimelineAnswer['differences']> {
  const ofChanges = events.filter(({ kind }) => kind !== 'restore')
  const ids = new Set(ofChanges.slice(0, timelineDifferencesMax).map(({ changeId }) => changeId))
  const rows = yield* changeRows(now, [...ids])
  return Object.fromEntries(rows.map(({ changeId, difference }) => [changeId, difference]))
}

/** A sample's size in a response. */
const sampleBytes = 24

function* seriesIn(
  metrics: MetricsPort,
  { from, to }: Period,
  chosen: string | undefined,
): Steps<readonly TimelineSeries[]> {
  const rank = ({ alert, critical }: MetricFacts): number => (alert ? 0 : critical ? 1 : 2)
  const sources = metrics
    .list()
    .filter(({ name }) => chosen === undefined || name === chosen)
    .sort((a, b) => rank(a) - rank(b))
    .flatMap((facts) => facts.sources.map(({ id }) => ({ facts, source: id })))
  const series: TimelineSeries[] = []
  for (const { facts, source } of sources.slice(0, timelineSeriesMax)) {
    const { name, unit, direction, intervalMs, threshold, alert } = facts
    const kept = metrics.samplesOf(name, source, 0, Number.MAX_SAFE_INTEGER)
    const samples = kept.filter(({ at }) => from <= at && at <= to)
    series.push({
      name,
      source,
      unit,
      direction,
      intervalMs,
      ...(threshold && { threshold }),
      ...(alert && { alert }),
      times: samples.map(({ at }) => at),
      values: samples.map(({ value }) => (Number.isFinite(value) ? value : null)),
      keptFrom: kept[0]?.at ?? null,
    })
    yield samples.length * sampleBytes
  }
  return series
}
