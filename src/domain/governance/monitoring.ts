/** The wording of metrics and services. */
import type {
  Amount,
  Service,
  ServiceCall,
  Metric,
  MetricSource,
  SourceReplicas,
} from '../../core/approval/documents/types.js'
import { defaultPrefixesIn, readsOfDefaultPrefixes } from '../../core/approval/index.js'
import {
  clause,
  compareFields,
  insteadOf,
  inSubject,
  isSame,
  items,
  listed,
  names,
  nested,
  prefixed,
  quoted,
  unmarked,
  without,
  type Clause,
  type DescriptionContext,
  type FieldWording,
  type Sides,
  type Wording,
} from '../wording/index.js'
import type { Globs } from './globs.js'
import { length } from './policies/rule.js'

const source: Wording<MetricSource> = {
  id: inSubject,
  kind: (before, after = 'push') => [
    clause(`is of kind ${after}${insteadOf(before)}`, 'monitoring'),
  ],
  query: quoted('its query', 'monitoring'),
  posters: names(
    (services) => clause(`${services} can post samples`, 'monitoring'),
    (services) => clause(`${services} can no longer post samples`, 'monitoring'),
  ),
  units: nested<SourceReplicas>({
    total: (before, after) => [
      clause(
        after === undefined
          ? 'no longer keeps samples for each replica'
          : `takes the ${after} of its replicas${insteadOf(before && `the ${before}`)}`,
        'monitoring',
      ),
    ],
    by: quoted('the label that names a replica', 'monitoring'),
  }),
}

const directions = { up: 'a rise', down: 'a fall', either: 'a rise or a fall' }

type Threshold = NonNullable<Metric['threshold']>

/** Adding or removing a threshold changes what counts as bad, so either may hide harm. */
const threshold: FieldWording<Threshold, Metric> = (before, after, metrics) => {
  const text = ({ milli, of, samples }: Threshold, metric: Metric | undefined): string =>
    `${of} of ${samples} samples are ${metric?.direction === 'down' ? 'below' : 'above'} ${milli / 1000}`
  const old = before && text(before, metrics.before)
  if (after === undefined) return [clause(`no longer fires when ${old ?? ''}`, 'monitoring')]
  const sign = metrics.after?.direction === 'down' ? -1 : 1
  const isAsLow =
    before !== undefined &&
    sign * after.milli <= sign * before.milli &&
    after.of <= before.of &&
    after.samples >= before.samples
  const said = `fires when ${text(after, metrics.after)}${insteadOf(old && `when ${old}`)}`
  return [clause(said, !isAsLow && 'monitoring')]
}

const metric: Wording<Metric> = {
  name: () => [clause('is new')],
  direction: (before, after = 'either') => [
    clause(
      `${directions[after]} is bad${insteadOf(before && directions[before])}`,
      after !== 'either' && 'monitoring',
    ),
  ],
  critical: (before, after) => [
    after === 'yes'
      ? clause('missing data counts as a failure')
      : clause(
          `missing data ${before ? 'no longer counts' : 'does not count'} as a failure`,
          'monitoring',
        ),
  ],
  interval: length((before, after = '', growth) =>
    clause(`is read every ${after}${insteadOf(before)}`, growth > 0 && 'monitoring'),
  ),
  threshold,
  // An added source could outvote the others by always reporting good values.
  sources: items<MetricSource>(
    ({ id }) => id,
    (id, before, after) => {
      if (after === undefined) return [clause(`the source ${id} is removed`, 'monitoring')]
      const clauses = prefixed(`source ${id}: `, compareFields(source, before, after))
      if (before !== undefined) return clauses
      return [clause(`the source ${id} is added`, 'monitoring'), ...clauses.map(unmarked)]
    },
  ),
  unit: quoted('its replica'),
}

export function describeMetric({ before, after }: Sides<Metric>): readonly Clause[] {
  if (after === undefined) {
    return [clause('is deleted, so it can no longer trigger a rollback', 'rollback')]
  }
  const clauses = compareFields(metric, before, after)
  return before === undefined ? clauses.map(unmarked) : clauses
}

/** For the numbers of the load model. They restrict nothing. */
function amount(noun: string): FieldWording<Amount> {
  const text = (value: Amount | undefined): string | number | undefined =>
    typeof value === 'string' ? `the value of ${value}` : value
  return (before, after) => [
    clause(`${noun} is ${text(after) ?? 'not stated'}${insteadOf(text(before))}`),
  ]
}

const call: Wording<ServiceCall> = {
  service: inSubject,
  timeoutMs: amount('the timeout in milliseconds'),
  retries: amount('the number of retries'),
  milliCalls: amount('the number of calls per 1,000 requests'),
  pool: amount('the limit on concurrent calls'),
}

/** The scope is in another document, so each clause must be true with and without one. */
function describeNewReads({ before, after }: Sides<Service>): readonly Clause[] {
  const prefixes = defaultPrefixesIn(after)
  const folders = readsOfDefaultPrefixes(prefixes)
  const globs = without(after?.reads ?? [], [...(before?.reads ?? []), ...folders])
  const delivery = `reads ${listed(folders)}. From its next start, its program gets all values there that are in its scope`
  return [
    ...(globs.length === 0 ? [] : [clause(`reads ${listed(globs)}, unless it has a scope`)]),
    ...(prefixes.length === 0 || isSame(prefixes, defaultPrefixesIn(before))
      ? []
      : [clause(delivery)]),
  ]
}

export function describeService(
  { before, after }: Sides<Service>,
  { isClaimed }: DescriptionContext,
  globs: Globs,
): readonly Clause[] {
  // A change is blamed through the metrics of the services that read its paths.
  const isWatched = (before?.signals ?? []).length > 0
  const wording: Wording<Service> = {
    name: () => [clause(after === undefined ? 'is deleted' : 'is new')],
    reads: (old = [], now = []) => {
      const lost = without(old, now)
      const hides = isWatched && globs.outside(lost, now).length > 0
      return [
        ...(lost.length === 0
          ? []
          : [clause(`no longer reads ${listed(lost)}`, hides && 'monitoring')]),
        ...describeNewReads({ before, after }),
      ]
    },
    oneWay: names(
      (text, added) =>
        clause(
          `${text} is never rolled back`,
          globs.outside(added, before?.oneWay ?? []).length > 0 && 'rollback',
        ),
      (text, removed) =>
        clause(
          `${text} is no longer protected from a rollback`,
          globs.outside(removed, after?.oneWay ?? []).length > 0 && 'safeguard',
        ),
    ),
    signals: names(
      (text, added) =>
        // A second claim hides the metric's owner, and so the changes that may be to blame.
        added.some((metric) => isClaimed?.(metric))
          ? clause(
              `its health is read from ${text}, which another service claims too`,
              'monitoring',
            )
          : clause(`its health is read from ${text}`),
      (text) => clause(`its health is no longer read from ${text}`, 'monitoring'),
    ),
    calls: items<ServiceCall>(
      ({ service }) => service,
      (service, old, now) =>
        now === undefined
          ? [clause(`no longer calls ${service}`)]
          : [
              ...(old === undefined ? [clause(`calls ${service}`)] : []),
              ...prefixed(`for calls to ${service}, `, compareFields(call, old, now)),
            ],
    ),
    capacity: nested({
      servers: amount('the number of concurrent requests'),
      microsPerRequest: amount('the time per request in microseconds'),
    }),
    milliRequestsPerSecond: amount('the number of outside requests per 1,000 seconds'),
    recipient: (old, now) => [
      now === undefined
        ? clause(`values can no longer be sealed for its key ${old ?? ''}`)
        : clause(`values sealed for it can be read with the key ${now}${insteadOf(old)}`, 'access'),
    ],
  }
  return compareFields(wording, before, after)
}
