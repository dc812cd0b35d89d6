/**
 * Speaks for replicas: it watches their silence, and reports them in batches that it signs. A node then checks one
 * signature for hundreds of replicas, and hears a replica only when it changes and once in a cycle.
 */
import {
  limits,
  type Id,
  type PlainReport,
  type ReportBody,
  type ReplicaReport,
} from '../../../../core/approval/index.js'
import { CountersignError } from '../../../../base/errors.js'
import { ReportDates } from '../../../../base/report-dates.js'
import { atOnce } from '../../../../base/steps.js'
import {
  relayCycleMs,
  reportClockSkewMsMax,
  type Taken,
  type TurnQuestion,
} from '../../../../domain/rollouts/index.js'
import {
  asJson,
  encodeCanonical,
  pae,
  payloadType,
  type AsyncSigner,
  type Envelope,
} from '../../../../core/signing/index.js'
import { relayedMax, relayedPerPersonMax } from '../limits.js'
import { Listening } from './listening.js'
import { NamedReaders } from './unreporting.js'

export interface RelayOptions {
  readonly clusterId: () => string
  /** Returns null while there is no registered key. */
  readonly signer: () => { readonly person: Id; readonly key: AsyncSigner } | null
  /** Tells the sender of a plain report why there is no signer. */
  readonly whyUnsigned?: () => CountersignError | null
  readonly clock: { wallMs(): number }
  /** A clock that never jumps. A node needs none, because it corrects `clock` by those of its peers. */
  readonly steadyMs?: () => number
  /** Hands a report to the nodes. If it rejects, the batch's news is sent again. */
  readonly send: (envelope: Envelope) => Promise<unknown>
  readonly failed?: (error: CountersignError) => void
}

const everyMs = 2000
/** These two keep a relay's batches within the rate that a node allows one signer. */
const changedInTickMax = 2000
const troubledInHeartbeatMax = 200
/** A small relay repeats all its replicas in every heartbeat. */
const sliceMin = 100
/** Room for the fields of a report around its replicas. */
const headBytes = 1024

export class ReportRelay {
  readonly readers: NamedReaders
  readonly #options: RelayOptions
  readonly #listening: Listening
  readonly #dates: ReportDates
  readonly #changed = new Set<string>()
  readonly #troubled = new Set<string>()
  #heartbeats = 0
  #heartbeatAtMs = Number.NEGATIVE_INFINITY
  #isSending = false

  constructor(options: RelayOptions) {
    const wallMs = (): number => options.clock.wallMs()
    this.#options = options
    const { steadyMs = wallMs } = options
    this.#dates = new ReportDates({ steadyMs, wallMs })
    this.readers = new NamedReaders(steadyMs)
    this.#listening = new Listening(() => this.nowMs(), {
      unitsPerSignerMax: relayedPerPersonMax,
      unitsMax: relayedMax,
      changed: (key) => this.#changed.add(key),
    })
  }

  /** The number of replicas that it reports for. */
  get size(): number {
    return this.#listening.registry.size
  }

  /** The cluster's time, as far as it knows. Each batch puts that to the test. */
  nowMs(): number {
    return this.#dates.timeAt()
  }

  /** Takes the report of an authenticated person; null stands for the relay's own. Throws REPORT_UNSIGNED. */
  plain(report: PlainReport, person: Id | null): Taken {
    const signer = this.#options.signer()
    if (signer === null) {
      const message = 'This server has no registered key with which to relay a plain report.'
      throw this.#options.whyUnsigned?.() ?? new CountersignError('REPORT_UNSIGNED', message)
    }
    const heard = { ...report, person: person ?? signer.person }
    return this.#listening.registry.take(heard, this.#listening.now())
  }

  /** Takes a verified report. Another relay's goes on unchanged, or any key could speak for any person in our name. */
  async signed(body: ReportBody, envelope: Envelope): Promise<Taken> {
    if (body.relays === undefined && this.#options.signer() !== null) {
      if (this.size === 0) this.#followWallClock(body.at)
      return this.#listening.registry.take(body, this.#listening.now())
    }
    await this.#options.send(envelope)
    return 'taken'
  }

  /** Completes a replica's question with the names under which the nodes get its reports. */
  asReported(question: TurnQuestion, caller: Id | null): TurnQuestion {
    const relay = question.relay || (this.#options.signer()?.person ?? '')
    return { ...question, relay, person: question.person || (caller ?? relay) }
  }

  /** Records that reports of this person were turned away, so that its replicas do not count as silent for that. */
  missed(person: Id): void {
    this.#listening.registry.missed(person, this.#listening.now())
  }

  /** Call it every `reportTickMs`. Resolves when what was due is sent, and never rejects. */
  async tick(): Promise<void> {
    const nowMs = this.#listening.now()
    // A relay has few enough replicas, and its heartbeat must not wait for other work.
    atOnce(this.#listening.registry.advance(nowMs))
    if (this.#isSending) return
    const changed = firstOf(this.#changed, changedInTickMax)
    for (const key of changed) this.#changed.delete(key)
    this.#isSending = true
    try {
      await this.#send(this.#due(changed, nowMs))
    } catch (thrown) {
      for (const key of changed) this.#changed.add(key)
      this.#options.failed?.(CountersignError.from(thrown))
    } finally {
      this.#isSending = false
    }
  }

  /** Without replicas it sends no batch, so only a sender can confirm that a jump has set the wall clock right. */
  #followWallClock(senderMs: number): void {
    const agrees = (ms: number): boolean => Math.abs(ms - senderMs) <= reportClockSkewMsMax
    const wallMs = this.#options.clock.wallMs()
    if (agrees(wallMs) && !agrees(this.nowMs())) this.#dates.follow(wallMs)
  }

  #due(changed: readonly string[], nowMs: number): readonly ReplicaReport[] {
    const { registry } = this.#listening
    const isHeartbeat = Math.abs(nowMs - this.#heartbeatAtMs) >= everyMs
    if (!isHeartbeat) return this.#reportsOf(changed, nowMs)
    this.#heartbeatAtMs = nowMs
    this.#heartbeats += 1
    const troubled = firstOf(this.#troubled, troubledInHeartbeatMax)
    const keys = new Set([...changed, ...troubled, ...this.#sliceOf([...registry.keys()])])
    const readers = this.#sliceOf(this.readers.current())
    const reporting = readers.length === 0 ? new Set() : registry.names()
    return [
      ...this.#reportsOf([...keys], nowMs),
      ...readers.filter((one) => !reporting.has(one.unit)),
    ]
  }

  #sliceOf<T>(all: readonly T[]): readonly T[] {
    const slices = Math.min(relayCycleMs / everyMs, Math.ceil(all.length / sliceMin))
    return all.filter((_one, at) => at % slices === this.#heartbeats % slices)
  }

  #reportsOf(keys: readonly string[], nowMs: number): readonly ReplicaReport[] {
    return keys.flatMap((key) => {
      const report = this.#listening.registry.reportOf(key, nowMs)
      // A troubled replica goes to the end of the set, so that all of them get their turn.
      this.#troubled.delete(key)
      if (report?.problem !== undefined) this.#troubled.add(key)
      return report ?? []
    })
  }

  async #send(due: readonly ReplicaReport[]): Promise<void> {
    const signer = due.length === 0 ? null : this.#options.signer()
    if (signer === null) return
    const { person, key } = signer
    const type = payloadType('report')
    for (const units of batchesOf(due)) {
      await this.#dates.send(async (date) => {
        const report: ReportBody = {
          v: 1,
          clusterId: this.#options.clusterId(),
          person,
          keyId: key.keyId,
          ...date,
          everyMs,
          units,
          relays: this.#listening.registry.size,
        }
        const body = encodeCanonical(asJson(report))
        const signature = await key.sign(pae(type, body))
        await this.#options.send({ type, body, signature, keyId: key.keyId })
      })
    }
  }
}

function firstOf(keys: ReadonlySet<string>, count: number): readonly string[] {
  return [...keys].slice(0, count)
}

function* batchesOf(replicas: readonly ReplicaReport[]): Generator<readonly ReplicaReport[]> {
  let batch: ReplicaReport[] = []
  let bytes = headBytes
  for (const replica of replicas) {
    const size = Buffer.byteLength(JSON.stringify(replica)) + 1
    if (batch.length === limits.reportUnitsMax || bytes + size > limits.reportBytesMax) {
      yield batch
      batch = []
      bytes = headBytes
    }
    batch.push(replica)
    bytes += size
  }
  yield batch
}
