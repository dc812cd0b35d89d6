/**
 * Receives the values of a service for as long as it runs, whatever happens to nodes and edges. The
 * client verifies each activation, and switches to another node or edge if that fails.
 */
import type { Reader } from '../../approval/index.js'
import { howSigned, noteSigned } from '../held-sealed.js'
import type { CountersignClient } from '../index.js'
import { CountersignError } from '../../base/errors.js'
import { pause } from '../../base/backoff.js'
import { settle, type Uptake, type Values } from '../unit/index.js'
import { followAgainMs } from './limits.js'

export interface FollowerEvents {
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
  /** The newest values of the cluster. The service may run with older ones. */
  readonly values: Values
  readonly uptake: Pick<Uptake, 'receive' | 'take'>
  /** Called whenever a node or an edge confirms that the values are up to date. */
  readonly confirmed: () => void
  /** When the values were last confirmed to be up to date, or 0 if never. */
  readonly confirmedAt: number
  readonly listener: FollowerEvents
}

export class Follower {
  /** The latest change that was delivered, and the revision of the latest rollback. */
  readonly latest = { changeId: '', rolledBackAt: 0 }
  readonly #options: FollowerOptions
  readonly #stop = new AbortController()
  #confirmedAt: number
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
    const { client, prefix, service: consumer, reader, values, uptake } = this.#options
    const events = client.watch({
      prefix,
      signal,
      afterRevision: values.revision,
      ...(consumer !== undefined && { consumer }),
      ...(reader && { reader }),
    })
    for await (const event of settle(events)) {
      switch (event.kind) {
        case 'started':
          this.#broken = 0
          await this.#askHowSigned(signal)
          break
        case 'batch': {
          const { written, rolledBack } = event
          this.latest.changeId = event.changeId
          if (rolledBack.size > 0) this.latest.rolledBackAt = event.revision
          const { revision } = values.take(event.revision, written)
          uptake.receive(revision, values.editsOf(written.map(({ path }) => path)), { rolledBack })
          this.#confirmedAt = Date.now()
          if (event.isSettled) await uptake.take()
          break
        }
        case 'snapshot': {
          const { revision, paths } = values.replace(event)
          uptake.receive(revision, values.editsOf(paths), { isListed: true })
          this.#confirmedAt = Date.now()
          await uptake.take()
          break
        }
        case 'progress':
          await uptake.take()
          this.#confirm()
          break
        case 'resuming':
          this.#broken += 1
          if (event.error.code === 'UNPROVEN') this.#options.listener.problem(event.error)
          // The restart of one node among several is not an outage.
          if (this.#broken >= client.addresses.length) this.#markStale(event.error)
      }
    }
  }

  /** A watch does not send cached values again. One that cannot be read now is asked for with the next watch. */
  async #askHowSigned(signal: AbortSignal): Promise<void> {
    const { client, values } = this.#options
    for (const [path, { value, revision }] of values) {
      if (howSigned(value) !== 'assumed') continue
      const entry = (await client.get(path, { signal }).catch(() => undefined))?.value
      if (entry?.modRevision !== revision) continue
      noteSigned(value, entry.content.kind === 'sealed' ? 'sealed' : 'plain')
    }
  }

  #confirm(): void {
    this.#confirmedAt = Date.now()
    this.#options.confirmed()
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
}
