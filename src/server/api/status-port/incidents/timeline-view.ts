/** The answers of `/timeline` and `/freezes`. */
import type { FreezeSpan, Period, TimelineEvents } from '../../../../domain/queries/index.js'
import type { NodeFailure, MetricFacts } from '../../../node/ports/index.js'

/** The reason is a value, so it is null for a caller that may not read the configuration on this port. */
export interface FreezeRow extends Omit<FreezeSpan, 'reason'> {
  readonly reason: string | null
}

export interface FreezesAnswer {
  readonly freezes: readonly FreezeRow[]
  readonly nowMs: number
}

export interface TimelineSeries extends Pick<
  MetricFacts,
  'name' | 'unit' | 'direction' | 'intervalMs' | 'threshold' | 'alert'
> {
  readonly source: string
  readonly times: readonly number[]
  /** Null where the source was queried and had no value. */
  readonly values: readonly (number | null)[]
  /** The time of the oldest sample that this node has of the source, also outside the period. */
  readonly keptFrom: number | null
}

export interface TimelineAnswer extends Period, TimelineEvents, FreezesAnswer {
  /** Samples and failures are what this node has seen since it started. */
  readonly node: { readonly id: string; readonly startedAtMs: number }
  readonly failures: readonly NodeFailure[]
  /** One for each source. Bad metrics come first. */
  readonly series: readonly TimelineSeries[]
  /** The names of all metrics. */
  readonly signals: readonly string[]
  /** With `only=events`: the line of difference of the newest changes, by id. */
  readonly differences: Readonly<Record<string, string>>
  readonly revision: number
}
