/**
 * Defines a metric at `/sys/signals/<name>`, for use in a policy's `bake.watch`, and says who may report its value. The
 * addresses and credentials of sources are in each node's own configuration (docs/reference/detectors.md#watched-metrics).
 */
import type { Refusal } from '../../../base/errors.js'
import { fieldText } from '../../../base/refusals/approval-texts.js'
import { canonicalText } from '../../signing/canonical-json.js'
import { asJson, compareCodeUnits } from '../../signing/json.js'
import { features, predates } from '../bodies/features.js'
import { duration, durationMs } from '../forms/duration.js'
import {
  by,
  every,
  id,
  integer,
  invalid,
  isDigit,
  isLower,
  itself,
  object,
  oneOf,
  optional,
  required,
  text,
  uniqueListOf,
  within,
  type FormCheck,
} from '../forms/shape.js'
import { limits } from '../limits.js'
import type { Governed } from '../governed.js'
import type { Metric, MetricSource, SourceReplicas } from './types.js'
import type { DocumentKind } from './document-kind.js'

const replicas = object<SourceReplicas>({
  total: required(oneOf('sum', 'mean', 'max', 'min')),
  by: optional(text(limits.signalLabelBytesMax, { min: 1 })),
})

const sourceFields = {
  id: required(id),
  kind: required(oneOf('prometheus', 'push', 'otlp')),
  query: optional(text(limits.signalQueryBytesMax, { min: 1 })),
  posters: optional(uniqueListOf(id, itself, { min: 1, max: limits.namesMax })),
}

function checkSource(one: MetricSource, at: string): Refusal | null {
  if ((one.kind === 'push') === (one.posters === undefined)) {
    return invalid(within(at, 'posters'), fieldText.requiredFor({ text: 'push' }))
  }
  if ((one.kind === 'push') !== (one.query === undefined)) {
    return invalid(within(at, 'query'), fieldText.requiredFor({ text: 'prometheus and otlp' }))
  }
  if (one.units !== undefined && (one.kind === 'push') !== (one.units.by === undefined)) {
    return invalid(within(at, 'units.by'), fieldText.requiredFor({ text: 'prometheus and otlp' }))
  }
  if (one.kind !== 'otlp' || parseMetricSelector(one.query ?? '') !== null) return null
  return invalid(within(at, 'query'), 'must be a metric such as http.errors{service.name="api"}')
}

const source = object<MetricSource>({ ...sourceFields, units: optional(replicas) }, checkSource)
const sourceWithoutReplicas = object<Omit<MetricSource, 'units'>>(sourceFields, checkSource)

const threshold = object<NonNullable<Metric['threshold']>>(
  {
    milli: required(integer({ min: -limits.signalMilliMax, max: limits.signalMilliMax })),
    of: required(integer({ min: 1, max: limits.signalSamplesMax })),
    samples: required(integer({ min: 1, max: limits.signalSamplesMax })),
  },
  (one, at) =>
    one.of <= one.samples ? null : invalid(within(at, 'of'), 'must be at most samples'),
)

const interval: FormCheck = (value, at) => {
  const fault = duration(value, at)
  if (fault !== null) return fault
  const ms = durationMs(value as string)
  return ms >= limits.signalIntervalMsMin && ms <= limits.signalIntervalMsMax
    ? null
    : invalid(at, 'must be from 1s to 1h')
}

const metricWith = (sourceCheck: FormCheck): FormCheck =>
  object<Metric>(
    {
      name: required(id),
      unit: required(text(limits.signalUnitBytesMax)),
      direction: required(oneOf('up', 'down', 'either')),
      critical: required(oneOf('yes', 'no')),
      interval: required(interval),
      sources: required(
        uniqueListOf(sourceCheck, by('id'), { min: 1, max: limits.signalSourcesMax }),
      ),
      threshold: optional(threshold),
    },
    (one, at) =>
      one.threshold !== undefined && one.direction === 'either'
        ? invalid(within(at, 'threshold'), 'needs a direction: up or down')
        : null,
  )

const metric = metricWith(source)
const metricWithoutReplicas = metricWith(sourceWithoutReplicas)

export const metricRow: DocumentKind<Metric | 'deleted'> = {
  path: '/sys/signals/',
  nameField: 'name',
  change: 'policy',
  level: features.signals,
  check: (level) => (predates(level, 'signalUnits') ? metricWithoutReplicas : metric),
  mayDelete: true,
  mayFollow: (after, _name, input) =>
    after === 'deleted' ? null : checkPosters(after, input.after),
  weakens: (after, name, { watch }) => {
    const old = watch?.watched.has(name) === true ? watch.signals.get(name) : undefined
    return old !== undefined && (after === 'deleted' || !isAsWatchful(old, after))
  },
}

/** Posting a metric can trigger rollbacks, so only registered services may do it. */
function checkPosters({ name, sources }: Metric, after: Governed): Refusal | null {
  for (const { id: source, posters = [] } of sources) {
    const other = posters.find((poster) => after.person(poster)?.kind !== 'service')
    if (other === undefined) continue
    return invalid(`/sys/signals/${name}`, `source ${source}: ${other} is not a known service`)
  }
  return null
}

/**
 * Checks that the new metric detects at least as much. Sources must stay the same: an added one could block a rollback by
 * always reporting good values, and a removed poster may be the only honest one. `unit` is only a label.
 */
export function isAsWatchful(before: Metric, after: Metric): boolean {
  return (
    (after.direction === before.direction || after.direction === 'either') &&
    !(before.critical === 'yes' && after.critical === 'no') &&
    durationMs(after.interval) <= durationMs(before.interval) &&
    sourcesText(before.sources) === sourcesText(after.sources) &&
    isThresholdAsLow(before, after)
  )
}

/** Adding or removing a threshold changes what counts as bad, so neither is provably as strict. */
function isThresholdAsLow(before: Metric, after: Metric): boolean {
  const old = before.threshold
  const now = after.threshold
  if (old === undefined || now === undefined) return old === now
  const isAsLow = before.direction === 'down' ? now.milli >= old.milli : now.milli <= old.milli
  return isAsLow && now.of <= old.of && now.samples >= old.samples
}

/** The order of sources and posters is irrelevant. */
function sourcesText(sources: Metric['sources']): string {
  const sorted = sources
    .map((one) => (one.posters ? { ...one, posters: one.posters.toSorted(compareCodeUnits) } : one))
    .sort((a, b) => compareCodeUnits(a.id, b.id))
  return canonicalText(asJson(sorted))
}

/**
 * Selects an OpenTelemetry series in Prometheus syntax: `http.server.errors{service.name="payments"}`. The named
 * attributes must match, and others are ignored.
 */
export interface MetricSelector {
  readonly metric: string
  readonly attributes: readonly (readonly [name: string, value: string])[]
}

/** Returns null for invalid syntax. Values may not contain `"` or `\`, so each has only one spelling. */
export function parseMetricSelector(text: string): MetricSelector | null {
  const brace = text.indexOf('{')
  const metric = brace < 0 ? text : text.slice(0, brace)
  if (!isName(metric)) return null
  if (brace < 0) return { metric, attributes: [] }
  const attributes: (readonly [string, string])[] = []
  let at = brace + 1
  for (;;) {
    const equals = text.indexOf('="', at)
    const end = equals < 0 ? -1 : text.indexOf('"', equals + 2)
    if (end < 0) return null
    const name = text.slice(at, equals)
    const value = text.slice(equals + 2, end)
    if (!isName(name) || value.includes('\\') || attributes.some(([one]) => one === name)) {
      return null
    }
    attributes.push([name, value])
    at = end + 2
    if (text[end + 1] === ',') continue
    return text[end + 1] === '}' && at === text.length ? { metric, attributes } : null
  }
}

/** Letters, digits and `_ . - /`: what OpenTelemetry allows in the name of an instrument. */
function isName(text: string): boolean {
  return text !== '' && every(text, (c) => isDigit(c) || isLower(c | 0x20) || marks.has(c))
}

const marks: ReadonlySet<number> = new Set(Array.from('_.-/', (mark) => mark.charCodeAt(0)))
