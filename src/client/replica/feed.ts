/** Keeps a mirror up to date from the cluster: by a listing unless a watch can go on from stored values, and by a watch. */
import { Backoff, pause } from '../../base/backoff.js'
import { CountersignError } from '../../base/errors.js'
import { failure } from '../../base/failures.js'
import { Follower } from '../api/follow/index.js'
import { howSigned, noteSigned } from '../api/secrets/sealed-mark.js'
import type { CountersignClient } from '../api/index.js'
import type { ValuesSelection } from './decision/types.js'
import { listAgainMs } from './limits.js'
import { Mirror, type MirrorListing, type MirrorSnapshot } from './mirror.js'

type FollowerOptions = ConstructorParameters<typeof Follower>[0]

interface FeedOptions extends Omit<FollowerOptions, 'revision' | 'take'> {
  readonly client: Pick<CountersignClient, 'watch' | 'addresses' | 'get'>
  readonly stored: Pick<ValuesSelection, 'values' | 'isWhole'> | undefined
  /** The latest revision that an earlier run has verified. */
  readonly seen?: number | undefined
  readonly list: () => Promise<MirrorListing>
  /** Called each time a node confirms the snapshot. The watch waits for it. */
  readonly take: (snapshot: MirrorSnapshot) => Promise<void> | void
  readonly failed?: (error: CountersignError) => void
  readonly signal: AbortSignal
}

export class Feed {
  readonly follower: Follower
  readonly #options: FeedOptions
  readonly #mirror: Mirror
  #needsListing: boolean

  constructor(options: FeedOptions) {
    const { stored, seen = 0 } = options
    const start = stored?.isWhole === true ? stored.values : undefined
    this.#options = options
    this.#needsListing = start === undefined
    this.#mirror = new Mirror(start, seen)
    this.follower = new Follower({
      ...options,
      skipped: start && options.skipped,
      revision: () => this.revision,
      doubt: () => (this.#mirror.isBehind ? behind(seen) : null),
      take: async (event) => {
        if (event.kind === 'started') await this.#askHowSigned()
        if (event.kind === 'resuming') options.failed?.(event.error)
        const snapshot = this.#mirror.take(event)
        if (snapshot !== undefined) await options.take(snapshot)
      },
    })
  }

  get needsListing(): boolean {
    return this.#needsListing
  }

  get revision(): number {
    return this.#needsListing ? (this.#options.stored?.values.revision ?? 0) : this.#mirror.revision
  }

  /** With stored values, a failure only makes the reader stale. */
  async list(listing = this.#options.list()): Promise<void> {
    const { stored, take, signal } = this.#options
    const listed = await listing.catch((thrown: unknown) => {
      if (stored === undefined) throw thrown
      if (!signal.aborted) this.follower.markStale(CountersignError.from(thrown))
    })
    if (listed === undefined) return
    this.#needsListing = false
    const snapshot = this.#mirror.replace(listed)
    if (snapshot !== undefined) await take(snapshot)
  }

  /** Resolves after the signal has aborted. */
  async run(): Promise<void> {
    const { signal } = this.#options
    const backoff = new Backoff({ ...listAgainMs, random: Math.random })
    while (this.#needsListing && !signal.aborted) {
      await pause(backoff.nextMs(), signal)
      await this.list()
    }
    await this.follower.run(signal)
  }

  /** A watch does not send stored values again. One that cannot be read now is asked for with the next watch. */
  async #askHowSigned(): Promise<void> {
    const { client, stored, signal } = this.#options
    for (const [path, { value, revision }] of stored?.isWhole === true ? stored.values : []) {
      if (howSigned(value) !== 'assumed') continue
      const entry = (await client.get(path, { signal }).catch(() => undefined))?.value
      if (entry?.modRevision !== revision) continue
      noteSigned(value, entry.content.kind === 'sealed' ? 'sealed' : 'plain')
    }
  }
}

function behind(seen: number): CountersignError {
  return failure(
    'NODE_STARTING',
    `A node or edge has not reached index ${seen}, which this service has seen.`,
    'Check the nodes. If the cluster was created again, delete the cache of this service.',
  )
}
