/**
 * Collects samples of every signal that the cluster's configuration defines. Each node collects on its own: agreement
 * between nodes is evidence only if none copies from another (docs/reference/detectors.md#watched-metrics).
 */
import type { Logger } from 'pino'
import {
  asDocument,
  decodeSamples,
  type Person,
  type PersonKey,
  type Reader,
  type SamplesBody,
  type Metric,
} from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { failure, unlessRefused } from '../../../base/failures.js'
import { shortId } from '../../../base/short-id.js'
import type { Round, Sample } from '../../../domain/incidents/index.js'
import {
  asJson,
  canonicalText,
  decodePersonKey,
  verifyEnvelope,
  type Envelope,
} from '../../../core/signing/index.js'
import { decodeMetrics } from '../../../wire/index.js'
import { MetricWatches } from '../incidents/metric-watches.js'
import type { Clock, ConfigReads, NodePort, Random, Subscription } from '../ports/index.js'
import type { ConfiguredSources } from './configured-sources.js'
import {
  factsOf,
  watchMetric,
  type MetricFeed,
  type ReplicaRound,
  type WatchedMetric,
} from './feed.js'
import { missingIntervals, metricsMax, replicasMax } from './limits.js'
import { MetricReader, ReplicaReaders } from './metric-reader.js'
import type { Exporter, MetricFacts, MetricsPort, TakenSample } from '../ports/status.js'
import type { SampleOutcome } from '../../../wire/index.js'
import { Pull, type PulledValue } from './prometheus.js'

const prefix = '/sys/signals/'

export interface MetricsOptions {
  readonly node: Pick<NodePort, 'read' | 'onApplied' | 'status'>
  readonly sources: ConfiguredSources
  readonly clock: Clock
  readonly random: Random
  readonly log: Pick<Logger, 'info' | 'warn'>
}

export class WatchedMetrics implements MetricsPort {
  readonly #options: MetricsOptions
  readonly #listeners = new Set<(taken: TakenSample) => void>()
  #watched: ReadonlyMap<string, WatchedMetric> = new Map()
  /** The poller or metric reader of each feed. */
  readonly #pulls = new Map<MetricFeed, Pull>()
  readonly #readers = new Map<MetricFeed, MetricReader | ReplicaReaders>()
  /** Finds the bad signals for the status, also on a node that runs no detector. */
  readonly #alerts = new MetricWatches({
    list: () => this.#facts(),
    samplesOf: (...query) => this.samplesOf(...query),
  })
  #applied: Subscription | null = null
  #appliedIndex = 0

  constructor(options: MetricsOptions) {
    this.#options = options
  }

  async start(): Promise<void> {
    this.#applied = this.#options.node.onApplied(({ index, events }) => {
      // An installed snapshot advances the state without events.
      const isGap = index !== this.#appliedIndex + 1
      this.#appliedIndex = index
      const isOurs = events.some(
        (event) =>
          event.kind === 'activated' && event.written.some(({ path }) => path.startsWith(prefix)),
      )
      if (!isGap && !isOurs) return
      this.#readDocuments().catch((err: unknown) => {
        this.#options.log.warn({ err }, 'the metrics of the cluster could not be read')
      })
    })
    await this.#readDocuments()
  }

  async stop(): Promise<void> {
    this.#applied?.close()
    this.#applied = null
    const pulls = [...this.#pulls.values()]
    this.#pulls.clear()
    await Promise.all(pulls.map((pull) => pull.stop()))
  }

  list(): readonly MetricFacts[] {
    const { bad } = this.#alerts.check(this.#nowMs())
    const alerts = new Map(bad.map(({ facts, alert }) => [facts.name, alert]))
    return this.#facts().map((facts) => {
      const alert = alerts.get(facts.name)
      return alert ? { ...facts, alert: { since: alert.since, why: alert.why } } : facts
    })
  }

  #facts(): readonly MetricFacts[] {
    const nowMs = this.#nowMs()
    return [...this.#watched.values()].map((one) => factsOf(one, nowMs))
  }

  samplesOf(signal: string, source: string, from: number, to: number): readonly Sample[] {
    return this.#watched.get(signal)?.feeds.get(source)?.between(from, to) ?? []
  }

  roundsOf(signal: string, source: string, after: number): readonly Round[] {
    return this.#watched.get(signal)?.feeds.get(source)?.units?.after(after) ?? []
  }

  readerOf(signal: string, source: string, unit: string): Reader | undefined {
    return this.#watched.get(signal)?.feeds.get(source)?.units?.reader(unit)
  }

  onSample(listener: (taken: TakenSample) => void): Subscription {
    this.#listeners.add(listener)
    return { close: () => this.#listeners.delete(listener) }
  }

  async post(envelope: Envelope): Promise<readonly SampleOutcome[]> {
    const { node } = this.#options
    const { clusterId } = node.status().machine
    const { value: body } = await node.read('local', (reads) =>
      checkPost(envelope, clusterId, reads),
    )
    const feeds = body.samples.map((sample) => this.#postedTo(sample, body.person))
    return body.samples.map(({ at, value, unit }, i) => {
      const { signal, feed } = feeds[i] as (typeof feeds)[number]
      return unit === undefined
        ? this.#offer(signal, feed, { at, value })
        : this.#offerOfReplica(signal, feed, { unit }, { at, value })
    })
  }

  exporter(token: string): Exporter | null {
    const sources = this.#options.sources.ofToken(token)
    if (sources.size === 0) return null
    return {
      take: (body, format) => {
        const feeds = [...this.#watched.values()].flatMap(({ signal, feeds: all }) =>
          [...all.values()].flatMap((feed) => {
            const reader = this.#readers.get(feed)
            return reader !== undefined && sources.has(feed.source.id)
              ? [{ signal, feed, reader }]
              : []
          }),
        )
        const wanted = new Set(feeds.map(({ reader }) => reader.metric))
        for (const point of decodeMetrics(body, format, (metric) => wanted.has(metric))) {
          // A watched histogram would stand for its values, and a point has only their number.
          if (point.sum !== undefined) continue
          for (const { signal, feed, reader } of feeds) {
            const read = reader.read(point)
            if (read === 'other') this.#reportProblem(signal, feed, severalSeries)
            else if (read === null) continue
            else if ('reader' in read) this.#offerOfReplica(signal, feed, read.reader, read.sample)
            else this.#offer(signal, feed, read)
          }
        }
      },
    }
  }

  async #readDocuments(): Promise<void> {
    const { node, log } = this.#options
    const { value: entries } = await node.read('local', (reads) =>
      reads.list(prefix, { limit: metricsMax + 1 }),
    )
    if (entries.length > metricsMax) {
      log.warn(
        { collected: metricsMax },
        'too many metrics are defined; only the first ones are collected',
      )
    }
    const nowMs = this.#nowMs()
    const watched = entries.slice(0, metricsMax).flatMap(({ content }) => {
      if (content.kind !== 'value') return []
      const read = asDocument('signal', content.value)
      const before = this.#watched.get(read.name)
      // Keep the old object if the document is unchanged, because learned baselines are tied to its identity.
      const isAsBefore =
        before && canonicalText(asJson(before.signal)) === canonicalText(content.value)
      return [watchMetric(isAsBefore ? before.signal : read, before, nowMs)]
    })
    this.#watched = new Map(watched.map((one) => [one.signal.name, one]))
    const apart = watched.flatMap(({ feeds }) =>
      [...feeds.values()].flatMap(({ units }) => units ?? []),
    )
    for (const replicas of apart) replicas.limit(Math.floor(replicasMax / apart.length))
    this.#follow()
  }

  #follow(): void {
    const feeds = new Set<MetricFeed>()
    for (const { signal, feeds: all } of this.#watched.values()) {
      for (const feed of all.values()) {
        feeds.add(feed)
        this.#begin(signal.name, feed)
      }
    }
    for (const [feed, pull] of this.#pulls) {
      if (feeds.has(feed)) continue
      this.#pulls.delete(feed)
      void pull.stop()
    }
    for (const feed of this.#readers.keys()) if (!feeds.has(feed)) this.#readers.delete(feed)
  }

  #begin(name: string, feed: MetricFeed): void {
    const { sources, clock, random } = this.#options
    const { kind, id, query = '', units } = feed.source
    const { intervalMs } = feed
    if (kind === 'otlp' && !this.#readers.has(feed)) {
      const patienceMs = missingIntervals * intervalMs
      this.#readers.set(
        feed,
        units?.by === undefined
          ? new MetricReader(query, patienceMs)
          : new ReplicaReaders(query, units.by, patienceMs),
      )
    }
    if (kind !== 'prometheus' || this.#pulls.has(feed) || this.#applied === null) return
    const link = sources.prometheus.get(id) ?? {
      ask: () => Promise.resolve({ kind: 'problem' as const, why: notConfigured(id) }),
    }
    const pull = new Pull({
      link,
      query,
      by: units?.by,
      intervalMs,
      clock,
      random,
      heard: (value) => {
        const metric = this.#watched.get(name)?.signal
        return metric === undefined ? null : this.#handlePulled(metric, feed, value)
      },
    })
    this.#pulls.set(feed, pull)
  }

  /** Returns the sample that was accepted, if any. */
  #handlePulled(metric: Metric, feed: MetricFeed, value: PulledValue): Pick<Sample, 'at'> | null {
    if (value.kind === 'problem') {
      this.#reportProblem(metric, feed, value.why)
      return null
    }
    const outcome = this.#offerPulled(metric, feed, value)
    // The source has answered, so it is not missing, however old its latest scrape is.
    if (outcome !== 'untimely') feed.confirm(this.#nowMs())
    const isFull = feed.units?.leavesOut === true
    this.#reportProblem(metric, feed, outcome === 'untimely' ? otherClock : isFull ? tooMany : null)
    if (outcome !== 'taken' || value.kind === 'same') return null
    return value.kind === 'round' ? value.round : value.sample
  }

  #offerPulled(
    metric: Metric,
    feed: MetricFeed,
    value: Exclude<PulledValue, { readonly kind: 'problem' }>,
  ): SampleOutcome {
    switch (value.kind) {
      case 'same':
        return 'old'
      case 'round':
        return this.#offerRound(metric, feed, value.round)
      case 'sample':
        return this.#offer(metric, feed, value.sample)
    }
  }

  #offer(signal: Metric, feed: MetricFeed, sample: Sample): SampleOutcome {
    const outcome = feed.offer(sample, this.#nowMs())
    if (outcome === 'taken') {
      const taken = { signal, source: feed.source.id, sample }
      this.#alerts.take(taken)
      for (const listener of this.#listeners) listener(taken)
    }
    return outcome
  }

  #offerOfReplica(metric: Metric, feed: MetricFeed, reader: Reader, sample: Sample): SampleOutcome {
    const added = feed.units?.add(reader, sample, this.#nowMs())
    if (added === undefined) return 'untimely'
    if (added.round !== null) {
      this.#offerRound(metric, feed, added.round)
      if (feed.units?.leavesOut === true) this.#reportProblem(metric, feed, tooMany)
    }
    return added.outcome
  }

  /** The signal's value is the total of all replicas. */
  #offerRound(metric: Metric, feed: MetricFeed, round: ReplicaRound): SampleOutcome {
    const value = feed.units?.total(round) ?? Number.NaN
    const outcome = this.#offer(metric, feed, { at: round.at, value })
    if (outcome === 'taken') feed.units?.keep(round)
    return outcome
  }

  #reportProblem(metric: Metric, feed: MetricFeed, why: string | null): void {
    if (!feed.setProblem(why, this.#nowMs())) return
    const facts = { signal: metric.name, source: feed.source.id }
    if (why === null) this.#options.log.info(facts, 'a metric source works again')
    else this.#options.log.warn({ ...facts, why }, 'a metric source returns no value')
  }

  #postedTo(
    { signal: name, source: id, unit }: SamplesBody['samples'][number],
    person: string,
  ): { readonly signal: Metric; readonly feed: MetricFeed } {
    const watched = this.#watched.get(name)
    const feed = watched?.feeds.get(id)
    if (watched === undefined || feed === undefined) {
      const what = watched === undefined ? `no metric ${name}` : `no source ${id} of ${name}`
      throw new CountersignError('UNKNOWN_SIGNAL', `There is ${what}.`)
    }
    if (feed.source.posters?.includes(person) !== true) {
      const message = `${person} is not listed in \`posters\` of source ${id} of ${name}.`
      throw new CountersignError('NOT_A_POSTER', message)
    }
    if ((unit === undefined) === (feed.units === null)) return { signal: watched.signal, feed }
    const message =
      unit === undefined
        ? `Source ${id} of ${name} has \`units\`. Name the replica of the sample (--replica).`
        : `Source ${id} of ${name} has no \`units\`. Post one total value, without a replica.`
    throw new CountersignError('BODY_INVALID', message, { details: { field: 'unit' } })
  }

  #nowMs(): number {
    return this.#options.clock.wallMs()
  }
}

const severalSeries = 'several series match the query: add more attributes'
const tooMany = 'the source has too many replicas: the newest ones are ignored'
const otherClock = 'the clocks of the source and this node differ too much'
const notConfigured = (id: string): string =>
  `\`signals\` in the configuration of this node has no url for the source ${id}`

/**
 * Authenticates posted samples against this node's applied state. The leader is not asked, because monitoring must work
 * without one. Throws if the message or its signer is invalid. The caller checks, for each source, that the signer may
 * post to it.
 */
function checkPost(
  envelope: Envelope,
  clusterId: string,
  reads: Pick<ConfigReads, 'get'>,
): SamplesBody {
  const { body } = unlessRefused(decodeSamples(envelope))
  if (body.clusterId !== clusterId) {
    throw failure('WRONG_CLUSTER', 'These samples were signed for another cluster.')
  }
  const entry = reads.get(`/sys/keys/${body.keyId}`)
  const key = valueOf(entry) as PersonKey | undefined
  if (key?.person !== body.person) {
    throw failure('UNKNOWN_KEY', `${body.person} has no key ${shortId(body.keyId)}.`)
  }
  const own = decodePersonKey(key)
  if (own.kind === 'refused' || !verifyEnvelope(envelope, own.publicKey)) {
    throw failure('BAD_SIGNATURE', 'The signature of the samples does not match this key.')
  }
  if (key.status === 'revoked')
    throw failure('KEY_REVOKED', `The key of ${body.person} is revoked.`)
  if (entry?.key?.state === 'pending') {
    throw failure(
      'KEY_PENDING',
      `The key of ${body.person} is not acknowledged yet. Run \`countersign key ack --as ${body.person}\`.`,
    )
  }
  if (!key.uses.includes('detect')) {
    throw failure('KEY_USE', 'Samples must be signed with a key that has the use `detect`.')
  }
  const person = valueOf(reads.get(`/sys/people/${body.person}`)) as Person | undefined
  if (person?.status !== 'active') {
    throw failure('PERSON_INACTIVE', `${body.person} is not active.`)
  }
  return body
}

function valueOf(entry: ReturnType<ConfigReads['get']>): unknown {
  return entry?.content.kind === 'value' ? entry.content.value : undefined
}
