/**
 * Follows a prefix for as long as a reader runs, whatever happens to nodes and edges, and knows how fresh the reader is.
 * The client's watch verifies each activation and fails over. What the watch gives up on is retried here, because a new
 * CA, the name of a restore or a read permission may come at any time.
 */
import { pause, Backoff } from '../../../base/backoff.js'
import { isErrorCode } from '../../../base/error-table.js'
import { CountersignError } from '../../../base/errors.js'
import { failure, withAdvice } from '../../../base/failures.js'
import type { SkippingOptions } from '../skipping.js'
import { skippedError, Skips, type Skip } from '../skips.js'
import type { CountersignClient, WatchOptions } from '../types.js'
import { staleError, type Freshness, type FreshnessEvents } from './freshness.js'
import { followAgainMs, stayMsMax, unconfirmedMsMax } from './limits.js'
import { settle, type SettledEvent } from './settle.js'
import type { Upstreams } from './upstreams.js'

interface FollowerOptions {
  readonly client: Pick<CountersignClient, 'watch' | 'addresses'>
  readonly upstreams: Pick<Upstreams, 'watching' | 'heard' | 'isNode' | 'folderFault'>
  readonly watch: Omit<WatchOptions, 'afterRevision' | 'signal'>
  /** The reader has everything up to this revision. */
  readonly revision: () => number
  /** Gets every failure as `resuming`, its own too. If it throws for that, the follower ends. */
  readonly take: (event: SettledEvent) => Promise<void>
  /** Returns the reader's own reason not to believe that it is up to date. */
  readonly doubt?: () => CountersignError | null
  /** Given by a cache, which keeps them up to date itself, and is not stale for all paths because it lacks some. */
  readonly skips?: Skips
  /** What the values that it starts with lack, from {@link Follower.skipped}. */
  readonly skipped?: readonly Skip[] | undefined
  readonly listener: FreshnessEvents
  /** When the values that it starts with were last confirmed. Default: now. */
  readonly confirmedAt?: number | undefined
  readonly pace?: Partial<typeof usualPace>
}

const usualPace = { followAgainMs, stayMsMax, unconfirmedMsMax }

export class Follower {
  readonly #options: FollowerOptions
  readonly #pace: typeof usualPace
  /** A refused attempt may have cost a node a whole listing. */
  readonly #backoff: Backoff
  readonly #skips = new Skips()
  /** Ends the current watch, so that the next one goes to another upstream. */
  #leave = new AbortController()
  #address: string | null = null
  #startedAtMs = 0
  /** True if the upstream was a known node when the watch started. */
  #wasNode = false
  #isSettled = true
  #confirmedAt: number
  #state: 'starting' | 'fresh' | CountersignError = 'starting'
  /** The latest failures since the last confirmation, at most as many as there are upstreams. */
  #failures: readonly CountersignError[] = []
  /** The reasons of this outage that the listener has been told. */
  readonly #told = new Set<string>()
  #silence: NodeJS.Timeout | undefined

  constructor(options: FollowerOptions) {
    this.#options = options
    this.#pace = { ...usualPace, ...options.pace }
    const minMs = this.#pace.followAgainMs
    this.#backoff = new Backoff({ minMs, maxMs: 4 * minMs, random: Math.random, perRound: 3 })
    this.#confirmedAt = options.confirmedAt ?? Date.now()
    // The watch brings the later ones again.
    const passed = options.skipped?.filter(({ revision }) => revision <= options.revision())
    for (const skip of passed ?? []) this.#skips.load(skip)
  }

  /** The changes that the reader lacks. Store them with its values, because a watch does not go back to them. */
  get skipped(): readonly Skip[] {
    return this.#skips.open
  }

  /** The upstream of the watch, or null while there is none. */
  get address(): string | null {
    return this.#address
  }

  get confirmedAt(): number {
    return this.#confirmedAt
  }

  get freshness(): Freshness {
    const state = this.#state
    return {
      isFresh: state === 'fresh',
      ageMs: Math.max(0, Date.now() - this.#confirmedAt),
      ...(typeof state === 'object' && { why: { code: state.code, message: state.message } }),
    }
  }

  /** Resolves after `stop` has aborted. */
  async run(stop: AbortSignal): Promise<void> {
    const leave = (): void => {
      this.moveOn()
    }
    stop.addEventListener('abort', leave, { once: true })
    this.#expectMessage()
    try {
      while (!stop.aborted && (await this.#watch(stop))) {
        this.#follow(null)
        await pause(this.#backoff.nextMs(), stop)
      }
    } finally {
      clearTimeout(this.#silence)
      stop.removeEventListener('abort', leave)
    }
  }

  moveOn(): void {
    this.#leave.abort()
  }

  /** Says that the reader is stale. Without a cause, the failures so far are the reason, or else the silence. */
  markStale(cause: CountersignError = this.#mostTelling()): void {
    const { listener, revision, upstreams } = this.#options
    const { folderFault = '' } = upstreams
    const advice = `Correct the cluster folder, which is ignored: ${folderFault}`
    const error = staleError(folderFault === '' ? cause : withAdvice(cause, advice), revision())
    this.#state = error
    const reason = JSON.stringify([error.code, folderFault, error.details['skipped']])
    if (this.#told.has(reason)) return
    this.#told.add(reason)
    listener.stale(error)
  }

  /** Returns true if another watch must follow this one. */
  async #watch(stop: AbortSignal): Promise<boolean> {
    const { client, upstreams, watch, revision, take, skips = this.#skips } = this.#options
    this.#leave = new AbortController()
    const { signal } = this.#leave
    try {
      const options: SkippingOptions = {
        ...watch,
        afterRevision: revision(),
        signal,
        skips,
        onMembers: (digest) => upstreams.heard(digest),
      }
      const events = client.watch(options)
      for await (const event of settle(events, this.#isSettled)) await this.#take(event)
      return signal.aborted
    } catch (thrown) {
      const error = CountersignError.from(thrown)
      if (stop.aborted || error.code === 'CANCELLED') return signal.aborted
      await take({ kind: 'resuming', error, isSettled: this.#isSettled })
      this.markStale(error)
      return true
    }
  }

  async #take(event: SettledEvent): Promise<void> {
    const { take } = this.#options
    this.#isSettled = event.isSettled
    switch (event.kind) {
      case 'started':
        this.#follow(event.address)
        await take(event)
        return
      case 'resuming':
        await take(event)
        this.#follow(null)
        this.#fail(event.error)
        return
      default:
        // The time that the reader takes, as for a slow reload, is no silence of the cluster.
        clearTimeout(this.#silence)
        if (event.kind === 'batch') this.#skips.written(event.written)
        if (event.kind === 'snapshot') this.#skips.clear()
        await take(event)
        this.#expectMessage()
        if (event.kind === 'progress') this.#progress(event.stale)
        else if (event.isSettled && this.#state === 'fresh') this.#confirmedAt = Date.now()
    }
  }

  #follow(address: string | null): void {
    this.#address = address
    this.#wasNode = address !== null && this.#options.upstreams.isNode(address)
    this.#startedAtMs = performance.now()
    this.#options.upstreams.watching(address)
  }

  #progress(stale: string | undefined): void {
    const { client, upstreams, doubt } = this.#options
    const address = this.#address ?? ''
    if (this.#wasNode && !upstreams.isNode(address)) {
      // The node was removed, or its cluster was replaced by a restore. Its word confirms nothing.
      this.moveOn()
      return
    }
    const objection = stale === undefined ? doubt?.() : behind(address, stale)
    const lack = skippedError(this.#skips.open)
    if (lack) this.markStale(lack)
    else if (objection) this.#fail(objection)
    else this.#confirm()
    if (client.addresses.length === 1) return
    const stayedMs = performance.now() - this.#startedAtMs
    // Once all upstreams have failed, hurrying from one to the next only adds to their load.
    const isDue = objection
      ? this.#told.size === 0 || stayedMs >= this.#pace.unconfirmedMsMax
      : upstreams.isNode(address) && stayedMs >= this.#pace.stayMsMax
    if (isDue) this.moveOn()
  }

  #confirm(): void {
    this.#confirmedAt = Date.now()
    this.#failures = []
    this.#told.clear()
    this.#backoff.reset()
    const before = this.#state
    this.#state = 'fresh'
    if (before !== 'fresh') this.#options.listener.fresh(before !== 'starting')
  }

  /** The restart of one node among several is not an outage. */
  #fail(error: CountersignError): void {
    const { length } = this.#options.client.addresses
    this.#failures = [...this.#failures, error].slice(-length)
    if (this.#failures.length === length) this.markStale()
  }

  #expectMessage(): void {
    this.#silence = setTimeout(() => {
      if (this.#told.size === 0) this.markStale()
    }, this.#pace.unconfirmedMsMax).unref()
  }

  /** The answer of one upstream says more than the silence of the others. */
  #mostTelling(): CountersignError {
    const addresses = this.#address ?? this.#options.client.addresses.join(', ')
    return (
      this.#failures.findLast(({ code, details }) => code !== 'UNREACHABLE' || 'next' in details) ??
      this.#failures.at(-1) ??
      new CountersignError('UNREACHABLE', `No confirmation has come from ${addresses} in time.`)
    )
  }
}

/** Words the code with which an upstream says that it cannot confirm the values. */
function behind(address: string, code: string): CountersignError {
  if (code === 'NOT_CERTIFIED' || code === 'UNWITNESSED') {
    return new CountersignError(code, `${address} holds a change back until it has its receipt.`)
  }
  if (code === 'NOT_A_READER') {
    return failure(
      code,
      `The edge at ${address} misses changes, because of a read restriction.`,
      'Have the edge named under /sys/readers/, delete its data folder, and start it with --as.',
    )
  }
  return failure(
    isErrorCode(code) ? code : 'UNREACHABLE',
    `The edge at ${address} is stale itself.`,
    'Its log and its /readyz say what to do.',
  )
}
