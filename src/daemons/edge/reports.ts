/** Takes the reports of an edge's replicas, and sends them upstream (docs/operating/edge.md#reports-through-an-edge). */
import type { Id } from '../../core/approval/index.js'
import { errorTable, type ErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { steadyFrom } from '../../base/steady-time.js'
import type { PresentState } from '../../server/node/ports/index.js'
import { activeOwnerOf } from '../../server/api/access/index.js'
import { ReportIntake, ReportRelay, reportTickMs } from '../../server/api/replicas/index.js'
import type { Envelope } from '../../core/signing/index.js'
import type { Copy, CopyOptions } from './copy.js'
import { answerMs } from './limits.js'
import { stillLoading } from './edge-data.js'

export interface ReportsOptions extends Pick<CopyOptions, 'readAs' | 'wallMs'> {
  /** Called when the upstreams begin to refuse this edge's batches, and not when they only give no answer. */
  readonly reportsRefused?: (error: CountersignError) => void
}

export interface ReportsStatus {
  /** The person in whose name the edge signs for replicas, or null without a key. */
  readonly as: Id | null
  /** The number of replicas that it signs for. */
  readonly units: number
  /** The number of reports that it has refused since the start. */
  readonly refused: number
  /** Why it cannot sign, or why its latest batch was not taken. Null if there is no problem. */
  readonly problem: { readonly code: ErrorCode; readonly message: string } | null
}

export class EdgeReports {
  readonly intake: ReportIntake
  readonly #options: ReportsOptions
  readonly #copy: Copy
  readonly #present: PresentState
  readonly #relay: ReportRelay
  readonly #stop = new AbortController()
  #timer: NodeJS.Timeout | undefined
  #ticks = Promise.resolve()
  #failure: CountersignError | null = null

  constructor(copy: Copy, present: PresentState, options: ReportsOptions) {
    const { readAs, wallMs } = options
    this.#options = options
    this.#copy = copy
    this.#present = present
    const own = readAs && { person: readAs.person, key: readAs.signer }
    this.#relay = new ReportRelay({
      clusterId: () => copy.clusterId,
      signer: () => (own !== undefined && this.#whyUnsigned() === null ? own : null),
      whyUnsigned: () => this.#whyUnsigned(),
      clock: { wallMs },
      steadyMs: steadyFrom(wallMs()),
      send: (envelope) => this.#send(envelope),
      failed: (error) => {
        this.#failed(error)
      },
    })
    // A partial copy lacks keys and read rules, so it would refuse good reports for good.
    const get: PresentState['get'] = (...given) => {
      copy.edgeData.requireComplete()
      return present.get(...given)
    }
    this.intake = new ReportIntake({
      present: { ...present, get },
      clock: { wallMs: () => this.#relay.nowMs() },
      relay: this.#relay,
      turn: (question) =>
        copy.client.turn(question, { deadlineMs: answerMs, signal: this.#stop.signal }),
    })
  }

  /** The cluster's time while the nodes take this edge's batches, and otherwise the machine's. */
  nowMs(): number {
    const isConfirmed = this.#relay.size > 0 && this.#failure === null
    return isConfirmed ? this.#relay.nowMs() : this.#options.wallMs()
  }

  start(): void {
    this.#timer = setInterval(() => {
      const before = this.#ticks
      this.#ticks = this.#relay.tick().then(() => before)
    }, reportTickMs)
  }

  /** Sends the last news first. A replica that has just left would otherwise be unknown, and hold rollouts. */
  async stop(): Promise<void> {
    clearInterval(this.#timer)
    const limit = setTimeout(() => {
      this.#stop.abort()
    }, answerMs)
    await this.#ticks
    await this.#relay.tick()
    clearTimeout(limit)
    this.#stop.abort()
  }

  status(): ReportsStatus {
    const problem = this.#whyUnsigned() ?? this.#failure
    return {
      as: this.#options.readAs?.person ?? null,
      units: this.#relay.size,
      refused: [...this.intake.refused.values()].reduce((sum, count) => sum + count, 0),
      problem: problem && { code: problem.code, message: problem.message },
    }
  }

  #whyUnsigned(): CountersignError | null {
    const { readAs } = this.#options
    if (readAs === undefined) return unsigned('it has no key. Start it with --as')
    if (this.#copy.edgeData.confirmed === null) return stillLoading()
    const { person, signer } = readAs
    if (activeOwnerOf(this.#present, signer.keyId) === person) return null
    return unsigned(`its key is not an active key of ${person}. Register it`)
  }

  async #send(envelope: Envelope): Promise<void> {
    const how = { deadlineMs: answerMs, signal: this.#stop.signal }
    await this.#copy.client.report({ envelope }, how)
    if (envelope.keyId === this.#options.readAs?.signer.keyId) this.#failure = null
  }

  #failed(error: CountersignError): void {
    if (this.#stop.signal.aborted) return
    const isNew = error.code !== this.#failure?.code
    this.#failure = error
    if (isNew && !errorTable[error.code].retryable) this.#options.reportsRefused?.(error)
  }
}

function unsigned(why: string): CountersignError {
  const message = `This edge passes on only signed reports, because ${why}, or give the replica a key.`
  return new CountersignError('REPORT_UNSIGNED', message)
}
