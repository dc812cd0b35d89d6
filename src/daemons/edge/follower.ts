/**
 * Follows the configuration from the upstreams: nodes, or other edges. The client verifies each activation
 * by its receipt and switches upstream if that fails; here it is checked against the audit
 * log. When all upstreams are down, the follower keeps trying, and the replica keeps what it has.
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
  /** The replica cannot be written: the edge must not go on. */
  readonly failed: (error: CountersignError) => void
  readonly pace: Pace
}

/** The state of the upstream connection. */
interface Above {
  /** Whom it follows; null while nobody serves it. */
  readonly address: string | null
  /** What went wrong last; null since something went well. */
  readonly problem: CountersignError | null
  /** Views that were refused: unproven, or of another history. */
  readonly refused: number
  /** Why the upstreams that answer cannot be followed; else null. */
  readonly stuck: CountersignError | null
}

export class Follower {
  readonly #ports: FollowerPorts
  readonly #stop = new AbortController()
  /** Of the watch that runs. */
  #leave = new AbortController()
  #address: string | null = null
  #sinceMs = 0
  #problem: CountersignError | null = null
  #refused = 0
  readonly #refusals: Refusals
  /** The last code for being stuck that was reported. */
  #reported = ''
  #runs: Promise<unknown> = Promise.resolve()

  constructor(ports: FollowerPorts) {
    this.#ports = ports
    const tries = Math.min(ports.client.addresses.length, 3)
    this.#refusals = new Refusals(tries * (ports.pace.refusedForMs ?? refusedForMs))
  }

  get above(): Above {
    const stuck = this.#refusals.stuck(performance.now())
    return { address: this.#address, problem: this.#problem, refused: this.#refused, stuck }
  }

  start(): void {
    this.#runs = Promise.all([
      this.#again(
        () => this.#follow(),
        () => this.#ports.pace.followAgainMs,
      ),
      this.#again(
        () => this.#askForCheckpoint(),
        () => this.#untilNextQuestionMs(),
      ),
    ])
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#runs
  }

  /** Until the edge is stopped, whatever happens above. */
  async #again(work: () => Promise<void>, pauseMs: () => number): Promise<void> {
    const { signal } = this.#stop
    while (!signal.aborted) {
      await work().catch((thrown: unknown) => this.#met(CountersignError.from(thrown)))
      await pause(pauseMs(), signal)
    }
  }

  async #follow(): Promise<void> {
    try {
      await this.#watch()
    } catch (thrown) {
      await this.#met(CountersignError.from(thrown))
    }
    this.#address = null
  }

  async #watch(): Promise<void> {
    const { client, replica } = this.#ports
    this.#leave = new AbortController()
    const signal = AbortSignal.any([this.#stop.signal, this.#leave.signal])
    // Several activations may share a revision; they are taken together.
    let batches: ProvenBatch[] = []
    const afterRevision = replica.view.revision
    for await (const event of client.watch({ prefix: '/', afterRevision, signal })) {
      if (event.kind === 'batch') {
        batches.push(provenBatch(event))
        if (event.more) continue
        await replica.activated(batches, this.#proofs(), this.#ports.activated)
        this.#gotOn()
        batches = []
      } else if (event.kind === 'snapshot') {
        // A list verifies the values in it, but not that none was left out: it counts only after a restore.
        await replica.restored(event, this.#ports.activated)
        this.#gotOn()
        batches = []
      } else {
        await this.#noted(event)
      }
    }
  }

  async #noted(event: Exclude<WatchEvent, { readonly kind: 'batch' | 'snapshot' }>): Promise<void> {
    switch (event.kind) {
      case 'started':
        this.#address = event.address
        this.#sinceMs = this.#ports.wallMs()
        this.#problem = null
        return
      case 'progress':
        await this.#ports.replica.heard(event.revision)
        return
      case 'resuming':
        await this.#met(event.error)
        this.#address = null
    }
  }

  /** At first nothing is served before a checkpoint confirms it. */
  #untilNextQuestionMs(): number {
    const { pace, replica } = this.#ports
    return replica.confirmed === null ? pace.followAgainMs : pace.checkpointEveryMs
  }

  async #askForCheckpoint(): Promise<void> {
    const { client, replica, wallMs } = this.#ports
    const address = this.#address
    if (address === null) return
    // This upstream may be cut off itself while another one is not.
    const isOld = replica.ageMs(wallMs()) > staleMs && wallMs() - this.#sinceMs > staleMs
    if (isOld && client.addresses.length > 1) this.#leave.abort()
    const how = { deadlineMs: answerMs, signal: this.#stop.signal }
    const { checkpoint, revision } = await client.checkpoint(address, how)
    try {
      await replica.checkpoint(checkpoint, revision, this.#proofs())
    } catch (thrown) {
      if (isRefusal(CountersignError.from(thrown)) && client.addresses.length > 1)
        this.#leave.abort()
      throw thrown
    }
    this.#problem = null
    if (replica.isCaughtUp) this.#gotOn()
  }

  #gotOn(): void {
    this.#refusals.gotOn()
    this.#reported = ''
  }

  /** Of whom the edge follows, then of the others. */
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

  async #met(error: CountersignError): Promise<void> {
    const { alarms, wallMs } = this.#ports
    if (this.#stop.signal.aborted) return
    if (fatal.has(error.code)) {
      this.#ports.failed(error)
      return
    }
    this.#problem = error
    this.#refusals.met(error, performance.now())
    const { stuck } = this.above
    if (stuck !== null && stuck.code !== this.#reported) {
      this.#reported = stuck.code
      this.#ports.stuck(stuck)
    }
    if (error.code === 'UNPROVEN' || error.code === 'LOG_CONTRADICTED') this.#refused += 1
    const alarm = await alarms.raise(error, this.#address ?? '', wallMs())
    if (error.code === 'LOG_CONTRADICTED') this.#leave.abort()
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
 * What cannot be explained by a node that is slow or away: the audit log was shown with another history, or
 * an older one, by keys that this edge trusts. Each is kept with both checkpoints, as evidence against the signers.
 */
export interface Alarm {
  /** `other-root`, `split-view`, `roll-back`: as `audit monitor` has them. */
  readonly kind: string
  readonly found: string
  /** Of the upstream that sent it. The time is by the clock of this edge. */
  readonly address: string
  readonly timeMs: number
  /** Signed notes. */
  readonly before: string | null
  readonly seen: string
}

export class Alarms {
  readonly #store: EdgeStore
  /** The latest first. */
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

  /** Since the folder was made. */
  get count(): number {
    return this.#count
  }

  /** Null when it is none, or the same as the latest of that kind: a bad upstream repeats itself. */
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

/** Origin, size and root: the signatures may be new ones. */
function textOf(note: string): string {
  return note.slice(0, note.indexOf('\n\n'))
}
