/**
 * Follows the configuration from the upstreams, which are nodes or other edges. The client verifies the receipt of each
 * activation and switches upstream if that fails. The replica then checks the activation against the known audit log.
 * While all upstreams are down, the follower keeps trying and the replica keeps its data.
 */
import { pause } from '../../base/backoff.js'
import { CountersignError } from '../../base/errors.js'
import {
  Follower,
  skippedError,
  tellUpstreams,
  type Freshness,
  type FreshnessEvents,
  type SettledEvent,
  type Upstreams,
} from '../../client/api/follow/index.js'
import type {
  ConnectOptions,
  CountersignClient,
  StatusView,
  WatchEvent,
  TrustOptions,
} from '../../client/api/index.js'
import type { WatchBatch } from '../../server/node/ports/index.js'
import type { EdgeAlarm, EdgeAlarms } from './alarms.js'
import { seenAtMs, type EdgeProofs } from './known-log.js'
import { answerMs, refusedForMs, staleMs, type EdgePace } from './limits.js'
import { isRefusal, Refusals } from './refusals.js'
import type { EdgeBatch, EdgeData } from './edge-data.js'

export interface FollowerOptions {
  readonly wallMs: () => number
  readonly listener?: FreshnessEvents
  readonly alarmed: (alarm: EdgeAlarm) => void
  /** Called once per error code when the upstreams keep sending data that the copy refuses. */
  readonly stuck?: (error: CountersignError) => void
  /** Called when the skipped changes that the copy lacks are others than before, and with null when none is left. */
  readonly skipped?: (error: CountersignError | null) => void
  /** Called on a fatal error, such as a failed write. The caller must stop the copy. */
  readonly failed: (error: CountersignError) => void
}

interface FollowerPorts extends FollowerOptions, Pick<ConnectOptions, 'readAs'> {
  readonly client: CountersignClient
  readonly upstreams: Upstreams
  readonly trust: TrustOptions
  readonly edgeData: EdgeData
  readonly alarms: EdgeAlarms
  readonly activated: (batches: readonly WatchBatch[]) => void
  readonly pace: EdgePace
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

export class CopyFollower {
  /** Returns what this edge has seen of itself and its readers. Each poll tells the upstream. */
  readers: () => StatusView['readers'] = () => []
  readonly #ports: FollowerPorts
  readonly #stop = new AbortController()
  readonly #follower: Follower
  #sinceMs = 0
  #problem: CountersignError | null = null
  #refused = 0
  readonly #refusals: Refusals
  /** The error code that was last reported through `stuck`. */
  #reported = ''
  #reportedLack: string | undefined
  #runs: Promise<unknown> = Promise.resolve()

  constructor(ports: FollowerPorts) {
    this.#ports = ports
    const tries = Math.min(ports.client.addresses.length, 3)
    this.#refusals = new Refusals(tries * (ports.pace.refusedForMs ?? refusedForMs))
    const { client, upstreams, edgeData, pace } = ports
    const { listener = { stale: () => undefined, fresh: () => undefined } } = ports
    this.#follower = new Follower({
      client,
      upstreams,
      listener,
      pace,
      watch: { prefix: '/', everyStage: true },
      skips: edgeData.skipped.skips,
      revision: () => edgeData.view.revision,
      confirmedAt: edgeData.confirmed ? seenAtMs(edgeData.confirmed.certified) : undefined,
      take: (event) => this.#take(event),
      doubt: () => this.above.stuck,
    })
  }

  get freshness(): Freshness {
    return this.#follower.freshness
  }

  get above(): UpstreamState {
    const stuck = this.#refusals.stuck(performance.now())
    return {
      address: this.#follower.address,
      problem: this.#problem,
      refused: this.#refused,
      stuck,
    }
  }

  start(): void {
    const { upstreams, client, trust, readAs } = this.#ports
    upstreams.start({ client, trust, readAsIfPrivate: () => Promise.resolve(readAs) })
    this.#runs = Promise.all([this.#follower.run(this.#stop.signal), this.#pollCheckpoints()])
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    this.#ports.upstreams.stop()
    await this.#runs
  }

  async #take(event: SettledEvent): Promise<void> {
    const { edgeData, activated, wallMs } = this.#ports
    switch (event.kind) {
      case 'started':
        this.#sinceMs = wallMs()
        this.#problem = null
        return
      case 'batch':
        await edgeData.activated(event.activations.map(provenBatch), this.#proofs(), activated)
        this.#onProgress()
        return
      case 'snapshot':
        // A snapshot proves its values but not that it is complete, so it is accepted only after a restore.
        await edgeData.restored(event, activated)
        this.#onProgress()
        return
      case 'progress':
        await edgeData.progressed(event.revision)
        this.#reportLack()
        return
      case 'resuming':
        await this.#onError(event.error)
    }
  }

  async #pollCheckpoints(): Promise<void> {
    const { pace, edgeData } = this.#ports
    const { signal } = this.#stop
    while (!signal.aborted) {
      await this.#pollCheckpoint().catch((thrown: unknown) =>
        this.#onError(CountersignError.from(thrown)),
      )
      // Poll faster at first, because nothing is served until a checkpoint confirms the copy.
      await pause(edgeData.confirmed === null ? pace.followAgainMs : pace.checkpointEveryMs, signal)
    }
  }

  async #pollCheckpoint(): Promise<void> {
    const { client, edgeData, wallMs } = this.#ports
    const { address } = this.#follower
    if (address === null) return this.#tellIfStuck()
    // A stale upstream may itself be partitioned, so try another one.
    const isOld = edgeData.ageMs(wallMs()) > staleMs && wallMs() - this.#sinceMs > staleMs
    if (isOld && client.addresses.length > 1) this.#follower.moveOn()
    const how = {
      deadlineMs: answerMs,
      signal: this.#stop.signal,
      readers: this.#findings(),
    }
    const { checkpoint, revision } = await client.checkpoint(address, how)
    try {
      await edgeData.checkpoint(checkpoint, revision, this.#proofs())
    } catch (thrown) {
      if (isRefusal(CountersignError.from(thrown)) && client.addresses.length > 1)
        this.#follower.moveOn()
      throw thrown
    }
    this.#problem = null
    if (edgeData.isCaughtUp) this.#onProgress()
  }

  #findings(): NonNullable<StatusView['readers']> {
    const { revision } = this.#ports.edgeData.view
    const stuck = this.above.stuck === null ? [] : [{ kind: 'stuck', isEdge: true, revision }]
    return [...stuck, ...(this.readers() ?? [])]
  }

  /** A copy that refuses all that it is sent has no upstream most of the time. */
  async #tellIfStuck(): Promise<void> {
    if (this.above.stuck === null) return
    await tellUpstreams(this.#ports.client, this.#findings(), this.#stop.signal)
  }

  #reportLack(): void {
    const lack = skippedError(this.#ports.edgeData.skipped.skips.open)
    if (lack?.message !== this.#reportedLack) this.#ports.skipped?.(lack)
    this.#reportedLack = lack?.message
  }

  #onProgress(): void {
    this.#refusals.reset()
    this.#reported = ''
  }

  /** Requests consistency proofs from the current upstream first, then from the others. */
  #proofs(): EdgeProofs {
    const { client } = this.#ports
    const { signal } = this.#stop
    const { address } = this.#follower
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
      this.#ports.stuck?.(stuck)
    }
    if (error.code === 'UNPROVEN' || error.code === 'LOG_CONTRADICTED') this.#refused += 1
    const alarm = await alarms.raise(error, this.#follower.address ?? '', wallMs())
    if (error.code === 'LOG_CONTRADICTED') this.#follower.moveOn()
    if (alarm !== null) this.#ports.alarmed(alarm)
  }
}

const fatal: ReadonlySet<string> = new Set([
  'STORE_FAILED',
  'STORE_DAMAGED',
  'DISK_FULL',
  'INTERNAL',
])

function provenBatch(event: Extract<WatchEvent, { readonly kind: 'batch' }>): EdgeBatch {
  const { revision, at, changeId, written, receipt } = event
  if (receipt === undefined) {
    throw new CountersignError(
      'INTERNAL',
      'The verifying client returned a change without a receipt.',
    )
  }
  return { revision, at, changeId, written, receipt }
}
