/**
 * Follows the configuration from the upstreams, which are nodes or other edges. The client verifies the receipt of each
 * activation and switches upstream if that fails. The replica then checks the activation against the known audit log.
 * While all upstreams are down, the follower keeps trying and the replica keeps its data.
 */
import { pause } from '../../base/backoff.js'
import { CountersignError } from '../../base/errors.js'
import type { CountersignClient, WatchEvent } from '../../client/index.js'
import type { WatchBatch } from '../../node/ports/index.js'
import type { EdgeRecord, EdgeStore } from '../../storage/index.js'
import type { Proofs } from './known-log.js'
import { alarmsShownMax, answerMs, refusedForMs, staleMs, type Pace } from './limits.js'
import { jsonRecord, keys, readJson } from './records.js'
import { isRefusal, Refusals } from './refusals.js'
import type { ProvenBatch, Replica } from './replica.js'

interface FollowerPorts {
  readonly client: CountersignClient
  readonly replica: Replica
  readonly alarms: Alarms
  readonly wallMs: () => number
  readonly activated: (batches: readonly WatchBatch[]) => void
  readonly alarmed: (alarm: Alarm) => void
  readonly stuck: (error: CountersignError) => void
  /** Called on a fatal error, such as a failed write. The edge must stop. */
  readonly failed: (error: CountersignError) => void
  readonly pace: Pace
}

interface UpstreamState {
  /** The current upstream, or null while there is none. */
  readonly address: string | null
  /** The last error, or null after a success. */
  readonly problem: CountersignError | null
  /** The number of answers that were refused as unverified or as belonging to a different history. */
  readonly refused: number
  /** The reason why upstreams that do answer cannot be followed, or null. */
  readonly stuck: CountersignError | null
}

export class Follower {
  readonly #ports: FollowerPorts
  readonly #stop = new AbortController()
  #watchAbort = new AbortController()
  #address: string | null = null
  #sinceMs = 0
  #problem: CountersignError | null = null
  #refused = 0
  readonly #refusals: Refusals
  /** The error code that was last reported through `stuck`. */
  #reported = ''
  #runs: Promise<unknown> = Promise.resolve()

  constructor(ports: FollowerPorts) {
    this.#ports = ports
    const tries = Math.min(ports.client.addresses.length, 3)
    this.#refusals = new Refusals(tries * (ports.pace.refusedForMs ?? refusedForMs))
  }

  get above(): UpstreamState {
    const stuck = this.#refusals.stuck(performance.now())
    return { address: this.#address, problem: this.#problem, refused: this.#refused, stuck }
  }

  start(): void {
    this.#runs = Promise.all([
      this.#repeat(
        () => this.#follow(),
        () => this.#ports.pace.followAgainMs,
      ),
      this.#repeat(
        () => this.#pollCheckpoint(),
        () => this.#checkpointIntervalMs(),
      ),
    ])
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#runs
  }

  /** Repeats `work` until the edge stops, whatever errors the upstreams cause. */
  async #repeat(work: () => Promise<void>, pauseMs: () => number): Promise<void> {
    const { signal } = this.#stop
    while (!signal.aborted) {
      await work().catch((thrown: unknown) => this.#onError(CountersignError.from(thrown)))
      await pause(pauseMs(), signal)
    }
  }

  async #follow(): Promise<void> {
    try {
      await this.#watch()
    } catch (thrown) {
      await this.#onError(CountersignError.from(thrown))
    }
    this.#address = null
  }

  async #watch(): Promise<void> {
    const { client, replica } = this.#ports
    this.#watchAbort = new AbortController()
    const signal = AbortSignal.any([this.#stop.signal, this.#watchAbort.signal])
    // Several activations may share a revision. They are applied together.
    let batches: ProvenBatch[] = []
    const afterRevision = replica.view.revision
    const events = client.watch({ prefix: '/', afterRevision, everyStage: true, signal })
    for await (const event of events) {
      if (event.kind === 'batch') {
        batches.push(provenBatch(event))
        if (event.more) continue
        await replica.activated(batches, this.#proofs(), this.#ports.activated)
        this.#onProgress()
        batches = []
      } else if (event.kind === 'snapshot') {
        // A snapshot proves its values but not that it is complete, so it is accepted only after a restore.
        await replica.restored(event, this.#ports.activated)
        this.#onProgress()
        batches = []
      } else {
        await this.#onEvent(event)
      }
    }
  }

  async #onEvent(
    event: Exclude<WatchEvent, { readonly kind: 'batch' | 'snapshot' }>,
  ): Promise<void> {
    switch (event.kind) {
      case 'started':
        this.#address = event.address
        this.#sinceMs = this.#ports.wallMs()
        this.#problem = null
        return
      case 'progress':
        await this.#ports.replica.progressed(event.revision)
        return
      case 'resuming':
        await this.#onError(event.error)
        this.#address = null
    }
  }

  /** Poll faster at first, because nothing is served until a checkpoint confirms the copy. */
  #checkpointIntervalMs(): number {
    const { pace, replica } = this.#ports
    return replica.confirmed === null ? pace.followAgainMs : pace.checkpointEveryMs
  }

  async #pollCheckpoint(): Promise<void> {
    const { client, replica, wallMs } = this.#ports
    const address = this.#address
    if (address === null) return
    // A stale upstream may itself be partitioned, so try another one.
    const isOld = replica.ageMs(wallMs()) > staleMs && wallMs() - this.#sinceMs > staleMs
    if (isOld && client.addresses.length > 1) this.#watchAbort.abort()
    const how = { deadlineMs: answerMs, signal: this.#stop.signal }
    const { checkpoint, revision } = await client.checkpoint(address, how)
    try {
      await replica.checkpoint(checkpoint, revision, this.#proofs())
    } catch (thrown) {
      if (isRefusal(CountersignError.from(thrown)) && client.addresses.length > 1)
        this.#watchAbort.abort()
      throw thrown
    }
    this.#problem = null
    if (replica.isCaughtUp) this.#onProgress()
  }

  #onProgress(): void {
    this.#refusals.reset()
    this.#reported = ''
  }

  /** Requests consistency proofs from the current upstream first, then from the others. */
  #proofs(): Proofs {
    const { client } = this.#ports
    const { signal } = this.#stop
    const address = this.#address
    const others = client.addresses.filter((each) => each !== address)
    return async function* (first, second) {
      const how = { known: Number(first), size: Number(second), deadlineMs: answerMs, signal }
      for (const each of [...(address === null ? [] : [address]), ...others]) {
        try {
          yield (await client.checkpoint(each, how)).consistency
        } catch (thrown) {
          if (!(thrown instanceof CountersignError)) throw thrown
        }
      }
    }
  }

  async #onError(error: CountersignError): Promise<void> {
    const { alarms, wallMs } = this.#ports
    if (this.#stop.signal.aborted) return
    if (fatal.has(error.code)) {
      this.#ports.failed(error)
      return
    }
    this.#problem = error
    this.#refusals.record(error, performance.now())
    const { stuck } = this.above
    if (stuck !== null && stuck.code !== this.#reported) {
      this.#reported = stuck.code
      this.#ports.stuck(stuck)
    }
    if (error.code === 'UNPROVEN' || error.code === 'LOG_CONTRADICTED') this.#refused += 1
    const alarm = await alarms.raise(error, this.#address ?? '', wallMs())
    if (error.code === 'LOG_CONTRADICTED') this.#watchAbort.abort()
    if (alarm !== null) this.#ports.alarmed(alarm)
  }
}

const fatal: ReadonlySet<string> = new Set([
  'STORE_FAILED',
  'STORE_DAMAGED',
  'DISK_FULL',
  'INTERNAL',
])

function provenBatch({
  revision,
  at,
  changeId,
  written,
  receipt,
}: Extract<WatchEvent, { readonly kind: 'batch' }>): ProvenBatch {
  if (receipt === undefined) {
    throw new CountersignError(
      'INTERNAL',
      'The verifying client returned a change without a receipt.',
    )
  }
  return { revision, at, changeId, written, receipt }
}

/**
 * Evidence that keys trusted by this edge signed a different or an older history of the audit log. A slow or
 * unreachable node cannot cause this. Each alarm is stored with both checkpoints.
 */
export interface Alarm {
  /** `other-root`, `split-view` or `roll-back`, as in `audit monitor`. */
  readonly kind: string
  readonly found: string
  /** The upstream that sent the checkpoint. `timeMs` is by this edge's clock. */
  readonly address: string
  readonly timeMs: number
  /** The known checkpoint and the contradicting one (`seen`), as signed notes. */
  readonly before: string | null
  readonly seen: string
}

export class Alarms {
  readonly #store: EdgeStore
  /** The most recent alarms, newest first. */
  #latest: readonly Alarm[]
  #count: number

  private constructor(store: EdgeStore, latest: readonly Alarm[], count: number) {
    this.#store = store
    this.#latest = latest
    this.#count = count
  }

  static async read(store: EdgeStore): Promise<Alarms> {
    const alarms: Alarm[] = []
    for await (const [, content] of store.below(keys.alarms))
      alarms.unshift(readJson(content) as Alarm)
    return new Alarms(store, alarms.slice(0, alarmsShownMax), alarms.length)
  }

  get latest(): readonly Alarm[] {
    return this.#latest
  }

  /** The number of alarms since the data directory was created. */
  get count(): number {
    return this.#count
  }

  /**
   * Stores an alarm for a LOG_CONTRADICTED error. Returns null for other errors, and for a repeat of a recent alarm.
   */
  async raise(error: CountersignError, address: string, timeMs: number): Promise<Alarm | null> {
    if (error.code !== 'LOG_CONTRADICTED') return null
    const { kind, before, seen } = error.details as Pick<Alarm, 'kind' | 'before' | 'seen'>
    if (this.#latest.some((each) => each.kind === kind && textOf(each.seen) === textOf(seen))) {
      return null
    }
    const alarm = { kind, found: error.message, address, timeMs, before, seen }
    const name = `${keys.alarms}${String(timeMs).padStart(16, '0')}/${this.#count}`
    const record: EdgeRecord = jsonRecord(name, alarm)
    await this.#store.write([record])
    this.#latest = [alarm, ...this.#latest].slice(0, alarmsShownMax)
    this.#count += 1
    return alarm
  }
}

/** Returns a note without its signatures, which can differ for the same checkpoint. */
function textOf(note: string): string {
  return note.slice(0, note.indexOf('\n\n'))
}
