/**
 * Submits many signed messages on one stream. When the stream breaks or the leader changes, all unanswered messages are
 * sent again, with the same bytes and in the same order.
 */
import type { Client, ClientDuplexStream, ServiceError } from '@grpc/grpc-js'
import { pause, type Backoff } from '../../base/backoff.js'
import { toBuffer } from '../../base/bytes.js'
import { CountersignError } from '../../base/errors.js'
import { changesMethods, requestIdOf, type NumberedAnswer } from '../../wire/index.js'
import { asIs, failureOf, onAbort } from './attempt.js'
import {
  backoffOf,
  cancelled,
  retryElsewhere,
  hintMs,
  retryLater,
  leavesOutcomeOpen,
  FailureLog,
  waitOf,
  withRequestId,
  type CallAttempts,
} from './calls.js'
import { isClockSkew } from './read-token.js'
import type { CallOptions, SignedMessage, SubmitResult, SubmitStream } from './types.js'

const method = changesMethods.proposeStream

/** The most unanswered messages on one stream. The node has the same limit. */
const window = 256

interface Pending {
  readonly bytes: Buffer
  readonly deadlineMs: number
  isOutcomeOpen: boolean
  readonly settle: (result: SubmitResult | CountersignError) => void
}

interface OpenStream {
  readonly address: string
  readonly client: Client
  readonly call: ClientDuplexStream<Buffer, Buffer>
}

export class ReroutingSubmitStream implements SubmitStream {
  readonly #attempts: CallAttempts
  readonly #closed: AbortSignal
  readonly #deadlineMs: number
  readonly #backoff: Backoff
  readonly #pending = new Map<number, Pending>()
  readonly #failures = new FailureLog()
  readonly #waiting: (() => void)[] = []
  #number = 0
  #open: OpenStream | null = null
  #isOpening = false
  #isEnding = false
  #stopSilenceTimer: (() => void) | null = null

  constructor(attempts: CallAttempts, options: { deadlineMs: number; closed: AbortSignal }) {
    this.#attempts = attempts
    this.#deadlineMs = options.deadlineMs
    this.#closed = options.closed
    this.#backoff = backoffOf(attempts)
  }

  async submit(message: SignedMessage, options: CallOptions = {}): Promise<SubmitResult> {
    while (this.#pending.size >= window) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve))
    }
    const aborted = options.signal?.aborted === true || this.#closed.aborted
    if (this.#isEnding || aborted) throw cancelled()
    this.#number += 1
    const number = this.#number
    return new Promise((resolve, reject) => {
      const deadlineMs = options.deadlineMs ?? this.#deadlineMs
      const timer = setTimeout(() => {
        this.#settle(number, this.#outOfTime(number))
      }, deadlineMs)
      const abort = (): void => {
        this.#settle(number, cancelled())
      }
      const signal =
        options.signal === undefined
          ? this.#closed
          : AbortSignal.any([this.#closed, options.signal])
      const stopListening = onAbort(signal, abort)
      this.#pending.set(number, {
        bytes: toBuffer(method.request.encode({ number, message })),
        deadlineMs,
        isOutcomeOpen: false,
        settle: (result) => {
          clearTimeout(timer)
          stopListening()
          if (!(result instanceof CountersignError)) resolve(result)
          else reject(withRequestId(result, requestIdOf(message.envelope)))
        },
      })
      if (this.#open === null) void this.#reopen(false)
      else this.#write(number)
    })
  }

  async end(): Promise<void> {
    this.#isEnding = true
    while (this.#pending.size > 0) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve))
    }
    this.#stopListening()
    this.#open?.call.end()
    this.#open = null
  }

  /** Opens a new stream and resends all unanswered messages. Only one reopening runs at a time. */
  async #reopen(isBackingOff: boolean): Promise<void> {
    if (this.#isOpening) return
    this.#isOpening = true
    if (isBackingOff) await pause(this.#backoff.nextMs(), this.#closed)
    // A bad address is reported by the call below.
    await this.#reachHinted().catch(() => undefined)
    this.#isOpening = false
    if (this.#pending.size === 0 || this.#closed.aborted) return
    const { connections, search } = this.#attempts
    const address = search.forLeader()
    try {
      const client = connections.to(address)
      const call = client.makeBidiStreamRequest(method.path, asIs, asIs)
      const open = { address, client, call }
      this.#open = open
      call.on('data', (bytes: Buffer) => {
        if (this.#open === open) this.#receive(bytes, open)
      })
      call.on('error', (error) => {
        if (this.#open === open) this.#fail(error as ServiceError, open)
      })
      call.on('end', () => {
        if (this.#open === open) this.#leave(open, true)
      })
      for (const number of this.#pending.keys()) this.#write(number)
      this.#listen(open)
    } catch (thrown) {
      const error = CountersignError.from(thrown)
      for (const number of [...this.#pending.keys()]) this.#settle(number, error)
    }
  }

  /** Connects to a leader that is known only from a hint, and skips it if it is unreachable. */
  async #reachHinted(): Promise<void> {
    const { connections, search } = this.#attempts
    const { leader } = search
    if (leader === null || search.isGiven(leader) || this.#closed.aborted) return
    if (!(await connections.settled(connections.to(leader), hintMs))) search.failed(leader)
  }

  #write(number: number): void {
    const pending = this.#pending.get(number)
    if (pending === undefined || this.#open === null) return
    this.#open.call.write(pending.bytes)
  }

  #receive(bytes: Buffer, open: OpenStream): void {
    this.#listen(open)
    let answer: NumberedAnswer
    try {
      answer = method.response.decode(bytes)
    } catch (error) {
      open.call.cancel()
      this.#failures.failed(open.address, { kind: 'refused', error: CountersignError.from(error) })
      this.#leave(open, true)
      return
    }
    const { number, result } = answer
    if (result.kind === 'accepted') {
      this.#attempts.search.answeredAsLeader(open.address)
      this.#backoff.reset()
      this.#settle(number, result.accepted)
    } else {
      this.#refused(number, CountersignError.fromRefusal(result.refusal), open)
    }
  }

  #refused(number: number, error: CountersignError, open: OpenStream): void {
    const pending = this.#pending.get(number)
    if (pending === undefined) return
    this.#failures.failed(open.address, { kind: 'refused', error })
    if (retryLater.has(error.code)) {
      void pause(waitOf(error), this.#closed).then(() => {
        this.#write(number)
      })
    } else if (retryElsewhere.has(error.code)) {
      pending.isOutcomeOpen ||= leavesOutcomeOpen(error.code)
      const { connections, search } = this.#attempts
      if (error.code !== 'NOT_LEADER') search.failed(open.address)
      const namesLeader = error.code === 'NOT_LEADER' || error.code === 'NODE_ISOLATED'
      const next = namesLeader ? search.notLeader(open.address, error) : 'wait'
      open.call.cancel()
      const isLeft = next === 'reconnect' || (error.code !== 'NOT_LEADER' && search.isOneAddress)
      if (isLeft) connections.drop(open.address, open.client)
      this.#leave(open, next !== 'follow')
    } else {
      this.#settle(number, error)
    }
  }

  #fail(thrown: ServiceError, open: OpenStream): void {
    const failure = failureOf(thrown, open.address)
    const { connections, search } = this.#attempts
    this.#failures.failed(open.address, failure)
    if (failure.kind === 'refused' && isClockSkew(failure.error)) {
      this.#clockSkew(open)
      return
    }
    if (failure.kind === 'refused' && !retryElsewhere.has(failure.error.code)) {
      this.#open = null
      for (const number of [...this.#pending.keys()]) this.#settle(number, failure.error)
      return
    }
    if (failure.kind === 'lost') {
      connections.drop(open.address, open.client)
      connections.warmOthers(search.addresses, open.address)
      if (failure.wasSent) for (const one of this.#pending.values()) one.isOutcomeOpen = true
    }
    search.failed(open.address)
    this.#leave(open, true)
    if (this.#failures.allMismatch(search.addresses)) this.#settleUnsent()
  }

  /** Handles a token that was refused for clock skew, before any message was processed. */
  #clockSkew(open: OpenStream): void {
    const { connections, search } = this.#attempts
    const why = search.addresses.map((address) => connections.clockSkew(address))
    search.skip(open.address)
    this.#leave(open, true)
    const [first] = why
    if (!first || why.includes(null)) return
    for (const number of [...this.#pending.keys()]) this.#settle(number, first)
  }

  /**
   * Fails the messages that were never delivered. Those that may have been applied keep retrying until their deadline.
   */
  #settleUnsent(): void {
    for (const [number, { isOutcomeOpen }] of [...this.#pending]) {
      if (!isOutcomeOpen) this.#settle(number, this.#outOfTime(number))
    }
  }

  #leave(open: OpenStream, isBackingOff: boolean): void {
    if (this.#open !== open) return
    this.#open = null
    this.#stopListening()
    if (this.#pending.size > 0) void this.#reopen(isBackingOff)
  }

  /** Restarts the silence timer. A node that answers nothing while messages are pending is treated as down. */
  #listen(open: OpenStream): void {
    this.#stopListening()
    const giveUp = () => {
      if (this.#open !== open || this.#pending.size === 0) return
      for (const one of this.#pending.values()) one.isOutcomeOpen = true
      this.#attempts.search.failed(open.address)
      this.#failures.silent(open.address)
      open.call.cancel()
      this.#leave(open, true)
    }
    const silenceMs = Math.min(Math.max(this.#deadlineMs / 3, 500), 5_000)
    const timer = setTimeout(giveUp, silenceMs).unref()
    const stopAsking = this.#attempts.leaderProbe.whileSilent(open.address, giveUp)
    this.#stopSilenceTimer = () => {
      clearTimeout(timer)
      stopAsking()
    }
  }

  #stopListening(): void {
    this.#stopSilenceTimer?.()
    this.#stopSilenceTimer = null
  }

  #outOfTime(number: number): CountersignError {
    const pending = this.#pending.get(number)
    return this.#failures.outOfTime({
      isOutcomeOpen: pending?.isOutcomeOpen === true || this.#open !== null,
      deadlineMs: pending?.deadlineMs ?? this.#deadlineMs,
    })
  }

  #settle(number: number, result: SubmitResult | CountersignError): void {
    const pending = this.#pending.get(number)
    if (pending === undefined) return
    this.#pending.delete(number)
    pending.settle(result)
    if (this.#isEnding) for (const wake of this.#waiting.splice(0)) wake()
    else this.#waiting.shift()?.()
  }
}
