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

export interface News {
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
  readonly news: News
}

export class Follower {
  readonly #options: FollowerOptions
  readonly #stop = new AbortController()
  #confirmedAt: number
  #keptAt = 0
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
    const heard = new Promise<void>((resolve) => {
      this.#firstAnswer = resolve
    })
    this.#runs = this.#run()
    const enough = new AbortController()
    await Promise.race([heard, pause(withinMs, enough.signal)])
    enough.abort()
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#runs
    await this.#keep()
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop
    while (!signal.aborted) {
      try {
        await this.#watch(signal)
      } catch (thrown) {
        this.#lose(CountersignError.from(thrown))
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
          if (event.error.code === 'UNPROVEN') this.#options.news.problem(event.error)
          // The restart of one node among several is not an outage.
          if (this.#broken >= client.addresses.length) this.#lose(event.error)
      }
    }
  }

  #changed(change: ConfigChange): void {
    this.#confirmedAt = Date.now()
    if (change.paths.length > 0) this.#options.news.change(change)
    void this.#keep()
  }

  #confirm(): void {
    this.#confirmedAt = Date.now()
    if (this.#confirmedAt - this.#keptAt >= keepConfirmedEveryMs) void this.#keep()
    if (!this.#isFresh) {
      this.#isFresh = true
      this.#options.news.fresh()
    }
    this.#firstAnswer()
  }

  #lose(error: CountersignError): void {
    if (this.#stop.signal.aborted) return
    if (this.#isFresh) this.#options.news.stale(error)
    this.#isFresh = false
    this.#firstAnswer()
  }

  async #keep(): Promise<void> {
    const { cache, values, news } = this.#options
    this.#keptAt = this.#confirmedAt
    const kept = { revision: values.revision, confirmedAt: this.#confirmedAt, values: [...values] }
    await cache?.write(kept).catch((thrown: unknown) => {
      news.problem(CountersignError.from(thrown))
    })
  }
}
