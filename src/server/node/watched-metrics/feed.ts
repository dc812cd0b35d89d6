/** The samples that this node has from one source of one metric. Samples of all source kinds are validated here. */
import {
  durationMs,
  parseDuration,
  type Reader,
  type Metric,
  type MetricSource,
  type SourceReplicas,
} from '../../../core/approval/index.js'
import { minOf, maxOf } from '../../../base/lists.js'
import type { Round, Sample } from '../../../domain/incidents/index.js'
import { asJson, canonicalText } from '../../../core/signing/index.js'
import {
  missingIntervals,
  roundsKeptMax,
  sampleAheadMsMax,
  sampleBehindMsMax,
  samplesKeptMax,
  replicasOfSourceMax,
} from './limits.js'
import type { MetricFacts, SourceFacts } from '../ports/status.js'
import type { SampleOutcome } from '../../../wire/index.js'

export class MetricFeed {
  readonly source: MetricSource
  readonly intervalMs: number
  /** Null if the source has no values per replica. */
  readonly units: ReplicaRounds | null
  /** When this node began to listen to the source. */
  readonly sinceMs: number
  #series = new Series(samplesKeptMax)
  /** When the source last confirmed that its latest sample is still current. */
  #confirmedAt = Number.NEGATIVE_INFINITY
  #problem: { readonly why: string; readonly atMs: number } | null = null

  constructor(metric: Metric, source: MetricSource, nowMs: number) {
    this.source = source
    this.intervalMs = durationMs(metric.interval)
    this.units =
      source.units === undefined ? null : new ReplicaRounds(source.units.total, this.intervalMs)
    this.sinceMs = nowMs
  }

  offer(sample: Sample, nowMs: number): SampleOutcome {
    const last = this.#series.last()
    const outcome = timeliness(sample, last, { intervalMs: this.intervalMs, nowMs })
    if (outcome !== 'taken') return outcome
    if (last !== null && isAhead(last, nowMs)) this.#series = new Series(samplesKeptMax)
    this.#series.add(sample)
    return outcome
  }

  /** Records that the source answered, but has nothing newer than its latest sample. */
  confirm(nowMs: number): void {
    this.#confirmedAt = nowMs
  }

  /** Records the source's problem, or null if it works. Returns true if that is a change. */
  setProblem(why: string | null, nowMs: number): boolean {
    const hasChanged = why !== (this.#problem?.why ?? null)
    this.#problem = why === null ? null : { why, atMs: nowMs }
    return hasChanged
  }

  between(from: number, to: number): readonly Sample[] {
    return this.#series.between(from, to)
  }

  facts(nowMs: number): SourceFacts {
    const last = this.#series.last()
    const heardAt = last === null ? null : Math.max(last.at, this.#confirmedAt)
    const isFresh =
      heardAt !== null && !isAhead({ at: heardAt }, nowMs) && nowMs - heardAt <= this.#patienceMs
    const isEarly = last === null && nowMs - this.sinceMs <= this.#patienceMs
    const isRecent = this.#problem !== null && nowMs - this.#problem.atMs <= this.#patienceMs
    return {
      id: this.source.id,
      kind: this.source.kind,
      state: isFresh ? 'fresh' : isEarly ? 'waiting' : 'missing',
      last,
      ...(heardAt === null || heardAt === last?.at ? {} : { heardAt }),
      ageMs: last === null ? null : Math.max(0, nowMs - last.at),
      units: this.units?.count ?? null,
      problem: isRecent ? (this.#problem?.why ?? null) : null,
    }
  }

  get #patienceMs(): number {
    return missingIntervals * this.intervalMs
  }
}

export interface WatchedMetric {
  readonly signal: Metric
  readonly feeds: ReadonlyMap<string, MetricFeed>
}

/** Keeps the samples of each source whose definition and interval are unchanged. */
export function watchMetric(
  signal: Metric,
  before: WatchedMetric | undefined,
  nowMs: number,
): WatchedMetric {
  const isSamePace = before?.signal.interval === signal.interval
  const feeds = signal.sources.map((source): [string, MetricFeed] => {
    const old = isSamePace ? before.feeds.get(source.id) : undefined
    const isKept = old !== undefined && textOf(old.source) === textOf(source)
    return [source.id, isKept ? old : new MetricFeed(signal, source, nowMs)]
  })
  return { signal, feeds: new Map(feeds) }
}

export function factsOf({ signal, feeds }: WatchedMetric, nowMs: number): MetricFacts {
  const sources = [...feeds.values()].map((feed) => feed.facts(nowMs))
  const state = stateOf(sources)
  const isBlind = state === 'missing' && sources.every(({ last }) => last === null)
  const critical = signal.critical === 'yes'
  const ranges = signal.sources.flatMap(({ query = '', units }) => (units ? rangesIn(query) : []))
  return {
    name: signal.name,
    unit: signal.unit,
    direction: signal.direction,
    critical,
    intervalMs: durationMs(signal.interval),
    ...(ranges.length > 0 && { windowMs: maxOf(ranges) }),
    state,
    failing: critical && state === 'missing',
    ...(isBlind && { blindSince: minOf([...feeds.values()].map(({ sinceMs }) => sinceMs)) }),
    ...(signal.threshold && { threshold: signal.threshold }),
    sources,
  }
}

/** Finds `[1m]` and `[5m:10s]`, also in dialects that the parser of PromQL refuses. */
function rangesIn(query: string): readonly number[] {
  return [...query.matchAll(/\[\s*(\w+)\s*[\]:]/g)].flatMap(
    ([, range = '']) => parseDuration(range) ?? [],
  )
}

function stateOf(sources: readonly SourceFacts[]): MetricFacts['state'] {
  const states = new Set(sources.map(({ state }) => state))
  if (!states.has('missing')) return states.has('fresh') ? 'fresh' : 'waiting'
  return states.has('fresh') ? 'partial' : states.has('waiting') ? 'waiting' : 'missing'
}

function textOf(source: MetricFeed['source']): string {
  return canonicalText(asJson(source))
}

/** A ring buffer of one source's latest samples, in time order. */
class Series {
  readonly #times: Float64Array
  readonly #values: Float64Array
  /** The number of samples ever added. */
  #added = 0

  constructor(kept: number) {
    this.#times = new Float64Array(kept)
    this.#values = new Float64Array(kept)
  }

  /** The sample must be newer than all earlier ones. */
  add({ at, value }: Sample): void {
    const place = this.#added % this.#times.length
    this.#times[place] = at
    this.#values[place] = value
    this.#added += 1
  }

  last(): Sample | null {
    return this.#added === 0 ? null : this.#sample(this.#added - 1)
  }

  /** Returns samples oldest first, with both ends inclusive. */
  between(from: number, to: number): readonly Sample[] {
    const found: Sample[] = []
    for (let i = Math.max(0, this.#added - this.#times.length); i < this.#added; i++) {
      const sample = this.#sample(i)
      if (sample.at >= from && sample.at <= to) found.push(sample)
    }
    return found
  }

  #sample(index: number): Sample {
    const place = index % this.#times.length
    return { at: this.#times[place] ?? 0, value: this.#values[place] ?? 0 }
  }
}

export interface ReplicaValue {
  readonly reader: Reader
  readonly value: number
}

/** The values of one or more replicas (instances of a service) in one interval. */
export interface ReplicaRound {
  readonly at: number
  readonly units: readonly ReplicaValue[]
}

interface Kept {
  reader: Reader
  readonly values: Float64Array
  /** Number of the last round in which the replica had a value. */
  last: number
}

/** A replica's last value counts for this many intervals, so that a slightly late replica is not dropped. */
const intervalsCarried = 2

/**
 * Keeps the value of each replica of one source for each interval (a "round"). The metric's value is the total of a round,
 * so code that ignores replicas needs no special case.
 */
export class ReplicaRounds {
  readonly #total: SourceReplicas['total']
  readonly #intervalMs: number
  readonly #kept = new Map<string, Kept>()
  readonly #times = new Float64Array(roundsKeptMax)
  #rounds = 0
  #replicasMax = replicasOfSourceMax
  #leftOutIn = Number.NEGATIVE_INFINITY
  /** For replicas that report separately: the latest value of each, and the start of the open round. */
  readonly #latest = new Map<string, ReplicaValue & { readonly at: number }>()
  #begunAt: number | null = null

  constructor(total: SourceReplicas['total'], intervalMs: number) {
    this.#total = total
    this.#intervalMs = intervalMs
  }

  get count(): number {
    const latest = this.#rounds - 1
    return [...this.#kept.values()].filter(({ last }) => last === latest).length
  }

  /** True if replicas were recently dropped because of the limit. */
  get leavesOut(): boolean {
    return this.#rounds - this.#leftOutIn <= 1
  }

  /** Lowers the limit on replicas, because all sources of a node share one memory budget. */
  limit(replicasMax: number): void {
    this.#replicasMax = Math.min(replicasMax, replicasOfSourceMax)
    for (const replica of [...this.#kept.keys()].slice(this.#replicasMax))
      this.#kept.delete(replica)
    for (const replica of [...this.#latest.keys()].slice(this.#replicasMax))
      this.#latest.delete(replica)
  }

  /** The first sample after a full interval ends the round, since every replica has had time to report. */
  add(
    reader: Reader,
    { at, value }: Sample,
    nowMs: number,
  ): { readonly outcome: SampleOutcome; readonly round: ReplicaRound | null } {
    const last = this.#latest.get(reader.unit) ?? null
    const outcome = timeliness({ at, value }, last, { intervalMs: this.#intervalMs, nowMs })
    if (outcome !== 'taken') return { outcome, round: null }
    if (last === null && this.#latest.size >= this.#replicasMax) this.#leftOutIn = this.#rounds
    else this.#latest.set(reader.unit, { reader, value, at })
    return { outcome, round: this.#isOver(at) ? this.#ended(at) : null }
  }

  total({ units }: ReplicaRound): number {
    const values = units.map(({ value }) => value)
    if (this.#total === 'max') return maxOf(values)
    if (this.#total === 'min') return minOf(values)
    const sum = values.reduce((all, value) => all + value, 0)
    return this.#total === 'mean' ? sum / values.length : sum
  }

  keep({ at, units }: ReplicaRound): void {
    const place = this.#rounds % roundsKeptMax
    this.#times[place] = at
    for (const [replica, { values, last }] of this.#kept) {
      values[place] = Number.NaN
      if (last <= this.#rounds - roundsKeptMax) this.#kept.delete(replica)
    }
    for (const { reader, value } of units) {
      const kept = this.#keptOf(reader)
      if (kept === undefined) {
        this.#leftOutIn = this.#rounds
        continue
      }
      kept.reader = reader
      kept.values[place] = value
      kept.last = this.#rounds
    }
    this.#rounds += 1
  }

  /** Returns the rounds after `time`, oldest first. */
  after(time: number): readonly Round[] {
    const found: Round[] = []
    for (let n = Math.max(0, this.#rounds - roundsKeptMax); n < this.#rounds; n += 1) {
      const place = n % roundsKeptMax
      const at = this.#times[place] ?? 0
      if (at <= time) continue
      const values = new Map<string, number>()
      for (const [replica, kept] of this.#kept) {
        const value = kept.values[place] ?? Number.NaN
        if (!Number.isNaN(value)) values.set(replica, value)
      }
      found.push({ at, values })
    }
    return found
  }

  reader(replica: string): Reader | undefined {
    return this.#kept.get(replica)?.reader
  }

  #isOver(at: number): boolean {
    // Start a new round if the node's clock was set back.
    if (this.#begunAt === null || at < this.#begunAt - this.#intervalMs) this.#begunAt = at
    return at - this.#begunAt >= this.#intervalMs
  }

  #ended(at: number): ReplicaRound {
    // Keep to the metric's interval, even if the only replica reports slightly early each time.
    this.#begunAt = Math.max((this.#begunAt ?? at) + this.#intervalMs, at - this.#intervalMs / 2)
    const oldest = at - intervalsCarried * this.#intervalMs
    for (const [replica, one] of this.#latest) if (one.at < oldest) this.#latest.delete(replica)
    return { at, units: [...this.#latest.values()] }
  }

  #keptOf(reader: Reader): Kept | undefined {
    const known = this.#kept.get(reader.unit)
    if (known !== undefined || this.#kept.size >= this.#replicasMax) return known
    const values = new Float64Array(roundsKeptMax).fill(Number.NaN)
    const kept = { reader, values, last: this.#rounds }
    this.#kept.set(reader.unit, kept)
    return kept
  }
}

/**
 * Decides whether a sample may follow `last`. Only about one per interval is accepted, so that fast posting cannot push
 * history out of memory. Half an interval is tolerated, because exporters are not punctual.
 */
function timeliness(
  sample: Sample,
  last: Pick<Sample, 'at'> | null,
  { intervalMs, nowMs }: { readonly intervalMs: number; readonly nowMs: number },
): SampleOutcome {
  const oldest = nowMs - missingIntervals * intervalMs - sampleBehindMsMax
  if (isAhead(sample, nowMs) || sample.at < oldest) return 'untimely'
  // If the node's clock was set back, a last sample from the future would block all new ones.
  if (last === null || isAhead(last, nowMs)) return 'taken'
  if (sample.at <= last.at) return 'old'
  return sample.at - last.at < intervalMs / 2 ? 'soon' : 'taken'
}

function isAhead({ at }: Pick<Sample, 'at'>, nowMs: number): boolean {
  return at > nowMs + sampleAheadMsMax
}
