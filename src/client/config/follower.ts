/**
 * Keeps the values of a service up to date for as long as it runs, whatever happens to nodes and edges. The
 * client verifies each activation, and switches to another node or edge if that fails.
 */
import type { Reader } from '../../approval/index.js'
import type { CountersignClient, WatchEvent } from '../index.js'
import { CountersignError } from '../../base/errors.js'
import { pause } from '../../base/backoff.js'
import type { CacheFile, ConfigChange, Values } from './values.js'
import { followAgainMs, keepConfirmedEveryMs } from './limits.js'

export interface FollowerEvents {
  change(change: ConfigChange): void
  /** No node or edge is serving updates. This lasts until `fresh` is called. */
  stale(error: CountersignError): void
  fresh(): void
  /** An error that does not stop the service, but that an operator should look at. */
  problem(error: CountersignError): void
}

export interface FollowerOptions {
  readonly client: CountersignClient
  readonly prefix: string
  readonly service?: string
  readonly reader?: Reader
  readonly values: Values
  readonly cache: CacheFile | null
  /** When the values were last confirmed to be up to date, or 0 if never. */
  readonly confirmedAt: number
  readonly listener: FollowerEvents
}

export class Follower {
  readonly #options: FollowerOptions
  readonly #stop = new AbortController()
  #confirmedAt: number
  #cachedAt = 0
  #isFresh = false
  /** Failed watches since the last one that started. */
  #broken = 0
  #runs: Promise<void> = Promise.resolve()
  /** Called when the values are up to date, or when no node answers. */
  #firstAnswer = (): void => undefined

  constructor(options: FollowerOptions) {
    this.#options = options
    this.#confirmedAt = options.confirmedAt
  }

  get confirmedAt(): number {
    return this.#confirmedAt
  }

  get isFresh(): boolean {
    return this.#isFresh
  }

  /** Resolves when the values are up to date, when no node answers, or after `withinMs`. */
  async start(withinMs: number): Promise<void> {
    const answered = new Promise<void>((resolve) => {
      this.#firstAnswer = resolve
    })
    this.#runs = this.#run()
    const enough = new AbortController()
    await Promise.race([answered, pause(withinMs, enough.signal)])
    enough.abort()
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#runs
    await this.#writeCache()
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop
    while (!signal.aborted) {
      try {
        await this.#watch(signal)
      } catch (thrown) {
        this.#markStale(CountersignError.from(thrown))
      }
      await pause(followAgainMs, signal)
    }
  }

  async #watch(signal: AbortSignal): Promise<void> {
    const { client, prefix, service: consumer, reader, values } = this.#options
    /** Several activations may share a revision, and are applied together. */
    let written: Extract<WatchEvent, { readonly kind: 'batch' }>['written'] = []
    const events = client.watch({
      prefix,
      signal,
      afterRevision: values.revision,
      ...(consumer !== undefined && { consumer }),
      ...(reader && { reader }),
    })
    for await (const event of events) {
      switch (event.kind) {
        case 'started':
          this.#broken = 0
          break
        case 'batch':
          written = [...written, ...event.written]
          if (event.more) break
          this.#changed(values.take(event.revision, written))
          written = []
          break
        case 'snapshot':
          this.#changed(values.replace(event))
          break
        case 'progress':
          this.#confirm()
          break
        case 'resuming':
          written = []
          this.#broken += 1
          if (event.error.code === 'UNPROVEN') this.#options.listener.problem(event.error)
          // The restart of one node among several is not an outage.
          if (this.#broken >= client.addresses.length) this.#markStale(event.error)
      }
    }
  }

  #changed(change: ConfigChange): void {
    this.#confirmedAt = Date.now()
    if (change.paths.length > 0) this.#options.listener.change(change)
    void this.#writeCache()
  }

  #confirm(): void {
    this.#confirmedAt = Date.now()
    if (this.#confirmedAt - this.#cachedAt >= keepConfirmedEveryMs) void this.#writeCache()
    if (!this.#isFresh) {
      this.#isFresh = true
      this.#options.listener.fresh()
    }
    this.#firstAnswer()
  }

  #markStale(error: CountersignError): void {
    if (this.#stop.signal.aborted) return
    if (this.#isFresh) this.#options.listener.stale(error)
    this.#isFresh = false
    this.#firstAnswer()
  }

  async #writeCache(): Promise<void> {
    const { cache, values, listener } = this.#options
    this.#cachedAt = this.#confirmedAt
    const kept = { revision: values.revision, confirmedAt: this.#confirmedAt, values: [...values] }
    await cache?.write(kept).catch((thrown: unknown) => {
      listener.problem(CountersignError.from(thrown))
    })
  }
}
