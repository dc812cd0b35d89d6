/** Polls Prometheus with instant queries (`/api/v1/query` of its HTTP API). */
import { causeMessageOf } from '../../../base/errors.js'
import { maxOf } from '../../../base/lists.js'
import { tryParseJson } from '../../../base/parse-json.js'
import { readBounded } from '../../../base/read-bounded.js'
import { listOf, textOf } from '../../../base/unknown-json.js'
import { fetchExternal } from '../../../base/proxy-fetch.js'
import type { Sample } from '../../../domain/incidents/index.js'
import type { Clock, Random } from '../ports/index.js'
import {
  pullAnswerBytesMax,
  pullTimeoutMs,
  pullReplicasBytesMax,
  sampleBehindMsMax,
  scrapeAgeMsMax,
} from './limits.js'
import type { ReplicaRound, ReplicaValue } from './feed.js'

export type PulledValue =
  | { readonly kind: 'sample'; readonly sample: Sample }
  | { readonly kind: 'round'; readonly round: ReplicaRound }
  /** The value comes from a scrape that was already sampled. */
  | { readonly kind: 'same' }
  | { readonly kind: 'problem'; readonly why: string }

interface QueryOptions {
  /** The label that names replicas; undefined if the query gives one value. */
  readonly by?: string | undefined
  /** The scrapes seen for this query. The caller reports which values became samples. */
  readonly scrapes: ScrapeWatch
}

export interface PrometheusLink {
  /** Rejects if no complete answer arrives, or with the signal's reason on abort. */
  ask(query: string, signal: AbortSignal, asked: QueryOptions): Promise<PulledValue>
}

/** `authorization` is the whole header value, or null to send none. */
export function prometheusAt(url: string, authorization: string | null): PrometheusLink {
  const headers = authorization === null ? {} : { authorization }
  const answerTo = async (
    parameters: Readonly<Record<string, string>>,
    bytesMax: number,
    signal: AbortSignal,
  ): Promise<{ readonly status: number; readonly text: string | null }> => {
    const address = `${url}/api/v1/query?${new URLSearchParams(parameters).toString()}`
    const response = await fetchExternal(address, { headers, signal, redirect: 'error' })
    const body = await readBounded(response.body, bytesMax)
    return { status: response.status, text: body?.toString() ?? null }
  }
  return {
    async ask(query, signal, { by, scrapes }) {
      const scrapesAt = (time: Readonly<Record<string, string>>): Promise<Scraped | null> =>
        lastScrapes(query, (question) =>
          answerTo({ query: question, ...time }, pullReplicasBytesMax, signal),
        )
      const scraped = await scrapesAt({})
      if (scraped !== null && !scrapes.see(scraped.times)) return { kind: 'same' }
      // Evaluate at the same time as the first query. Later scrapes belong to the next sample.
      const time = scraped?.atMs == null ? {} : { time: String(scraped.atMs / 1000) }
      const bytesMax = by === undefined ? pullAnswerBytesMax : pullReplicasBytesMax
      const { status, text } = await answerTo({ query, ...time }, bytesMax, signal)
      if (text === null) throw new Error('the answer is too long: aggregate the query')
      const value = readAnswer(status, text, by)
      if (scraped === null || value.kind === 'problem') return value
      // Prometheus dates a scrape by its start and stores it at its end. One that was stored between
      // the two queries may be in the value, and must not count again in the next sample.
      const included = (await scrapesAt(time)) ?? scraped
      scrapes.see(included.times)
      return measured(value, included, scrapes)
    },
  }
}

interface Scraped {
  readonly times: ScrapeTimes
  /** The evaluation time; null if there are no series. */
  readonly atMs: number | null
}

/** Returns null if the scrape times cannot be determined. Every answer then counts as a sample. */
async function lastScrapes(
  query: string,
  answerTo: (question: string) => Promise<{ readonly text: string | null }>,
): Promise<Scraped | null> {
  const { scrapeTimesQuery } = await import('./scrape-times.js')
  const question = scrapeTimesQuery(query)
  if (question === null) return null
  const { text } = await answerTo(question)
  return text === null ? null : readScrapes(text)
}

function readScrapes(text: string): Scraped | null {
  const answer = tryParseJson(text) as Answer | undefined
  const { resultType, result } = answer?.data ?? {}
  if (answer?.status !== 'success' || resultType !== 'vector' || !Array.isArray(result)) return null
  const times = new Map<string, number>()
  let atMs: number | null = null
  for (const { metric, value } of result as readonly NonNullable<Series>[]) {
    const [seconds, text] = Array.isArray(value) ? (value as readonly unknown[]) : []
    const scrapedMs = Math.round(Number(text) * 1000)
    if (typeof seconds !== 'number') return null
    atMs = Math.round(seconds * 1000)
    // An imitation of Prometheus may return the same number for every query.
    if (!(Math.abs(atMs - scrapedMs) <= scrapeAgeMsMax)) return null
    times.set(JSON.stringify([metric?.['job'], metric?.['instance']]), scrapedMs)
  }
  return { times, atMs }
}

/** Dates a sample by its newest scrape. */
function measured(value: PulledValue, { times }: Scraped, scrapes: ScrapeWatch): PulledValue {
  if (value.kind !== 'sample' && value.kind !== 'round') return value
  const { at: evaluated } = value.kind === 'sample' ? value.sample : value.round
  if (times.size === 0) return scrapes.isDue(evaluated) ? value : { kind: 'same' }
  // Some exporters set their own timestamps, which may be minutes old.
  const at = Math.max(maxOf(times.values()), evaluated - sampleBehindMsMax)
  return value.kind === 'sample'
    ? { kind: 'sample', sample: { ...value.sample, at } }
    : { kind: 'round', round: { ...value.round, at } }
}

/** Prometheus 2.48 to 2.53 have no `infos`, and list hints as warnings. A long list ends with a count of the rest. */
const hint = /\bPromQL info: |^\d+ more (info )?annotations omitted$/

/** Parses an answer into exactly one number, one number per replica, or a problem. */
export function readAnswer(status: number, text: string, by?: string): PulledValue {
  const answer = tryParseJson(text) as Answer | undefined
  if (answer === undefined) {
    return problem(`the answer (HTTP ${status}) is not JSON: is this a Prometheus server?`)
  }
  if (answer?.status !== 'success') {
    const error = answer?.error
    return problem(
      typeof error === 'string' ? error.slice(0, 200) : `Prometheus answers HTTP ${status}`,
    )
  }
  // Only `warnings` mean partial data. Hints question the query, often wrongly, and the data is complete.
  const warning = listOf(answer.warnings).find((each) => !hint.test(textOf(each)))
  if (typeof warning === 'string') {
    return problem(`Prometheus has only partial data: ${warning.slice(0, 200)}`)
  }
  const { resultType, result } = answer.data ?? {}
  if (resultType === 'scalar') return sampleIn(result)
  if (resultType !== 'vector' || !Array.isArray(result)) {
    return problem('the query does not return a single value: aggregate it')
  }
  if (result.length === 0) return problem('the query returns no data')
  if (by !== undefined) return roundIn(result as readonly Series[], by)
  if (result.length > 1) {
    return problem(`the query returns ${result.length} series, not one: aggregate them`)
  }
  return sampleIn((result[0] as Series)?.value)
}

type Answer = {
  readonly status?: unknown
  readonly error?: unknown
  /** Errors that did not abort the query, such as an unreachable store. */
  readonly warnings?: unknown
  readonly data?: { readonly resultType?: unknown; readonly result?: unknown }
} | null

type Series = {
  readonly metric?: Readonly<Record<string, unknown>>
  readonly value?: unknown
} | null

/** Each series with a number is a replica. Its other labels are kept, because a stage may select by them. */
function roundIn(result: readonly Series[], by: string): PulledValue {
  const replicas = new Map<string, ReplicaValue>()
  let at = 0
  let fault: PulledValue = problem('the answer contains no value')
  for (const series of result) {
    const labels = Object.entries(series?.metric ?? {}).flatMap(([name, value]) =>
      typeof value === 'string' ? [{ name, value }] : [],
    )
    const unit = labels.find(({ name }) => name === by)?.value ?? ''
    if (unit === '') return problem(`a series has no label ${by}: write "by (${by})"`)
    if (replicas.has(unit))
      return problem(`several series belong to the replica ${unit.slice(0, 100)}: aggregate them`)
    const read = sampleIn(series?.value)
    if (read.kind !== 'sample') {
      fault = read
      continue
    }
    at = read.sample.at
    replicas.set(unit, { reader: { unit, labels }, value: read.sample.value })
  }
  return replicas.size === 0
    ? fault
    : { kind: 'round', round: { at, units: [...replicas.values()] } }
}

/** Parses `[seconds, "value"]`. The value may be NaN, as for 0/0. */
function sampleIn(pair: unknown): Exclude<PulledValue, { readonly kind: 'round' }> {
  const [seconds, text] = Array.isArray(pair) ? (pair as readonly unknown[]) : []
  if (typeof seconds !== 'number' || typeof text !== 'string') {
    return problem('the answer contains no value')
  }
  const value = Number(text)
  if (text === '' || !Number.isFinite(value)) return problem(`the value is ${text.slice(0, 20)}`)
  return { kind: 'sample', sample: { at: Math.round(seconds * 1000), value } }
}

function problem(why: string): Extract<PulledValue, { readonly kind: 'problem' }> {
  return { kind: 'problem', why }
}

interface PullOptions {
  readonly link: PrometheusLink
  readonly query: string
  /** The label that names replicas; undefined if the query gives one value. */
  readonly by: string | undefined
  readonly intervalMs: number
  readonly clock: Clock
  readonly random: Random
  /** Receives each value, and returns the sample made from it, if any. */
  readonly heard: (value: PulledValue) => Pick<Sample, 'at'> | null
}

/** Polls one source at its interval. Queries never overlap, and missed ones are not made up for. */
export class Pull {
  readonly #options: PullOptions
  readonly #scrapes = new ScrapeWatch()
  #request = new AbortController()
  #isStopped = false
  #latest: PulledValue['kind'] | null = null
  #cancel: () => void
  #inFlight: Promise<unknown> = Promise.resolve()

  /** The first query is at a random time in the first interval, to spread the load. */
  constructor(options: PullOptions) {
    const { clock, random, intervalMs } = options
    this.#options = options
    this.#cancel = clock.after(random.next() * intervalMs, () => {
      this.#next()
    })
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#cancel()
    this.#request.abort()
    await this.#inFlight
  }

  #next(): void {
    const { clock, intervalMs } = this.#options
    const beganMs = clock.monotonicMs()
    this.#inFlight = this.#ask().then((kind) => {
      if (this.#isStopped) return
      const spentMs = clock.monotonicMs() - beganMs
      const restMs = intervalMs - (spentMs % intervalMs)
      // Shift the phase: a poll at the same moment as the scrape would sometimes come too early and miss one.
      const isTooEarly = kind === 'same' && this.#latest !== 'same'
      this.#latest = kind
      this.#cancel = clock.after(isTooEarly ? restMs / 2 : restMs, () => {
        this.#next()
      })
    })
  }

  async #ask(): Promise<PulledValue['kind']> {
    const { link, query, by, intervalMs, clock, heard } = this.#options
    const timeoutMs = Math.min(intervalMs, pullTimeoutMs)
    const question = new AbortController()
    this.#request = question
    const cancel = clock.after(timeoutMs, () => {
      question.abort(new Error(`timeout after ${timeoutMs / 1000} s`))
    })
    let value: PulledValue
    try {
      value = await link.ask(query, question.signal, { by, scrapes: this.#scrapes })
    } catch (thrown) {
      value = { kind: 'problem', why: `Prometheus does not answer: ${causeMessageOf(thrown)}` }
    } finally {
      cancel()
    }
    const sample = this.#isStopped ? null : heard(value)
    if (sample !== null) this.#scrapes.taken(sample.at)
    return value.kind
  }
}

/** The time of each target's last scrape, in milliseconds since the epoch. */
type ScrapeTimes = ReadonlyMap<string, number>

interface Target {
  readonly at: number
  /** Time between its last two scrapes; null if only one was seen. */
  readonly periodMs: number | null
}

/**
 * Decides whether a Prometheus value is a new sample. Many answers come from the same scrape, which must count once. So
 * a value is new only if all its targets were scraped again since the last sample.
 */
export class ScrapeWatch {
  #targets: ReadonlyMap<string, Target> = new Map()
  /** The longest scrape period of all targets; 0 if not known yet. */
  #periodMs = 0
  /** The scrapes that the last sample came from. */
  #counted: ReadonlyMap<string, Target> = new Map()
  #sampleAt = Number.NEGATIVE_INFINITY

  /** Records the scrape times. Returns true if a query now would give a new sample. */
  see(times: ScrapeTimes): boolean {
    const before = this.#targets
    this.#targets = new Map([...times].map(([name, at]) => [name, next(before.get(name), at)]))
    if (times.size === 0) return true
    const all = [...this.#targets.values()]
    this.#periodMs = maxOf(all.map(({ periodMs }) => periodMs ?? 0))
    const newest = maxOf(times.values())
    return ![...this.#targets].some(
      ([name, { at, periodMs }]) =>
        this.#counted.get(name)?.at === at && !this.#isGone(newest - at, periodMs),
    )
  }

  /** Limits a value without series, as from `absent()`, to one sample per scrape period too. */
  isDue(at: number): boolean {
    return at - this.#sampleAt >= this.#periodMs
  }

  /** Records that the last value became the sample at this time. */
  taken(at: number): void {
    this.#sampleAt = at
    this.#counted = this.#targets
  }

  /** A series that ended without a stale marker is still returned for five minutes. */
  #isGone(behindMs: number, periodMs: number | null): boolean {
    const known = periodMs ?? this.#periodMs
    return known > 0 && behindMs > 1.5 * known
  }
}

function next(before: Target | undefined, at: number): Target {
  if (before === undefined) return { at, periodMs: null }
  return before.at === at ? before : { at, periodMs: Math.abs(at - before.at) }
}
