/**
 * Sends the unary calls of one connection. A separate gRPC call costs both sides several times as much as a message on
 * a stream, so the calls of a busy client share a stream (`Calls.Stream`), batched per event-loop iteration. The outcomes
 * are the same either way. Calls are sent separately until the node confirms the stream, or if it does not support one.
 */
import type { Client, ClientDuplexStream, ServiceError } from '@grpc/grpc-js'
import { toBuffer } from '../../base/bytes.js'
import { CountersignError } from '../../base/errors.js'
import {
  callsInBatchMax,
  callsMethods,
  isStreamed,
  streamedBytesMax,
  type StreamedAnswer,
  type StreamedCall,
} from '../../wire/index.js'
import {
  asIs,
  attempt,
  lost,
  onAbort,
  type AttemptOptions,
  type AttemptOutcome,
} from './attempt.js'

/** A stream is opened after this many calls in a row, each at most `quietMs` after the previous one. */
export const busyCalls = 8
/** A stream is closed after this much idle time, because it keeps the caller's process alive. */
const quietMs = 100
/** A stream is replaced at this age: it keeps the token and connection that it started with, and both expire. */
const ageMsMax = 30_000
/** Time without a stream after the node has refused one or has declined a call on it. */
const cooldownMs = 5_000
/** The most unanswered calls on one stream. The node has the same limit. */
const window = 256

const method = callsMethods.stream

export class StreamCaller {
  readonly #client: Client
  #stream: CallStream | null = null
  #callsInRow = 0
  #lastCallMs = Number.NEGATIVE_INFINITY
  #cooldownUntilMs = 0
  #isClosed = false

  constructor(client: Client) {
    this.#client = client
  }

  async attempt(path: string, bytes: Buffer, options: AttemptOptions): Promise<AttemptOutcome> {
    const sinceMs = performance.now()
    const fits = isStreamed(path) && bytes.length <= streamedBytesMax
    // A call with its own read token cannot use the stream, whose calls all have the same reader.
    const stream = fits && options.readToken === undefined ? this.#streamAt(sinceMs) : null
    if (stream === null) return attempt(this.#client, path, bytes, options)
    const outcome = await stream.carry(path, bytes, options)
    if (outcome !== null) return outcome
    this.#coolDown()
    if (this.#isClosed) return failed(options, 'the connection was closed', false)
    const deadlineMs = Math.max(1, options.deadlineMs - (performance.now() - sinceMs))
    return attempt(this.#client, path, bytes, { ...options, deadlineMs })
  }

  /** Closes the stream once its pending calls are answered. */
  close(): void {
    this.#isClosed = true
    this.#stream?.retire()
  }

  /** Later calls get a new stream, which has the token of that time. */
  retireStream(): void {
    this.#stream?.retire()
  }

  /** Returns the stream for the next call, or null if the call must be sent separately. */
  #streamAt(nowMs: number): CallStream | null {
    this.#callsInRow = nowMs - this.#lastCallMs <= quietMs ? this.#callsInRow + 1 : 1
    this.#lastCallMs = nowMs
    const stream = this.#stream
    if (stream !== null && nowMs - stream.sinceMs > ageMsMax) stream.retire()
    if (stream?.isRetired === false) return stream.hasRoom ? stream : null
    if (this.#callsInRow < busyCalls || nowMs < this.#cooldownUntilMs) return null
    this.#callsInRow = 0
    this.#stream = new CallStream(this.#client, () => {
      this.#coolDown()
    })
    return null
  }

  #coolDown(): void {
    this.#cooldownUntilMs = performance.now() + cooldownMs
    this.#stream?.retire()
  }
}

interface Pending {
  readonly options: AttemptOptions
  readonly settle: (outcome: AttemptOutcome | null) => void
}

class CallStream {
  readonly sinceMs = performance.now()
  readonly #call: ClientDuplexStream<Buffer, Buffer>
  readonly #pending = new Map<number, Pending>()
  readonly #quiet: NodeJS.Timeout
  /** Calls to send as one batch at the end of this iteration. */
  #calls: StreamedCall[] = []
  #lastNumber = 0
  #state: 'opening' | 'open' | 'retired' = 'opening'

  /** `refused` is called if the stream fails before the node has confirmed it. */
  constructor(client: Client, refused: () => void) {
    this.#call = client.makeBidiStreamRequest(method.path, asIs, asIs)
    this.#call.on('data', (bytes: Buffer) => {
      this.#receive(bytes)
    })
    this.#call.on('error', (error: ServiceError) => {
      if (this.#state === 'opening') refused()
      this.#fail(error.details)
    })
    this.#call.on('end', () => {
      // A stream that ends with OK guarantees that the node has not processed the unanswered calls.
      this.retire()
      for (const number of this.#pending.keys()) this.#settle(number, null)
    })
    this.#quiet = setTimeout(() => {
      // On a slow link, an answer or the confirmation of the stream can take longer than `quietMs`.
      const isAwaited = this.#state === 'opening' && performance.now() - this.sinceMs < 10 * quietMs
      if (isAwaited || this.#pending.size > 0) this.#quiet.refresh()
      else this.retire()
    }, quietMs).unref()
  }

  get hasRoom(): boolean {
    return this.#state === 'open' && this.#pending.size < window
  }

  get isRetired(): boolean {
    return this.#state === 'retired'
  }

  /** Sends a call on the stream. Resolves to null if it had no effect and must be repeated as a separate call. */
  carry(path: string, request: Buffer, options: AttemptOptions): Promise<AttemptOutcome | null> {
    this.#lastNumber += 1
    const number = this.#lastNumber
    const call = { number, method: path, request, traceparent: options.traceparent ?? '' }
    if (this.#calls.push(call) === 1) process.nextTick(this.#flush)
    return new Promise((resolve) => {
      const giveUp = (): void => {
        this.retire()
        this.#settle(number, failed(options, 'no answer in time', true))
      }
      const timer = setTimeout(giveUp, options.deadlineMs)
      const stopWaiting = options.whileSilent?.(giveUp)
      const stopListening = onAbort(options.signal, () => {
        this.#settle(number, failed(options, 'the call was cancelled', true))
      })
      const settle = (outcome: AttemptOutcome | null): void => {
        clearTimeout(timer)
        stopWaiting?.()
        stopListening()
        resolve(outcome)
      }
      this.#pending.set(number, { options, settle })
    })
  }

  /** Stops accepting calls, and closes the stream after the last answer. */
  retire(): void {
    this.#state = 'retired'
    clearTimeout(this.#quiet)
    // Cancel the stream, because a graceful `end` would wait for a node that may never answer.
    if (this.#pending.size === 0) this.#call.cancel()
  }

  readonly #flush = (): void => {
    const calls = this.#calls
    this.#calls = []
    if (this.#pending.size === 0) return
    for (let at = 0; at < calls.length; at += callsInBatchMax) {
      const batch = { calls: calls.slice(at, at + callsInBatchMax) }
      this.#call.write(toBuffer(method.request.encode(batch)))
    }
  }

  #receive(bytes: Buffer): void {
    let answers: readonly StreamedAnswer[]
    try {
      answers = method.response.decode(bytes).answers
    } catch (error) {
      this.#fail(CountersignError.from(error).message)
      return
    }
    if (this.#state === 'opening') this.#state = 'open'
    if (this.#state === 'open') this.#quiet.refresh()
    for (const answer of answers) {
      // Behind a load balancer, the retry can reach another node only if it does not use this stream.
      const code = answer.refusal?.code
      if (code === 'NOT_LEADER' || code === 'NODE_ISOLATED') this.retire()
      this.#settle(answer.number, outcomeOf(answer))
    }
  }

  #fail(why: string): void {
    this.retire()
    for (const [number, { options }] of this.#pending) {
      this.#settle(number, failed(options, why, true))
    }
  }

  #settle(number: number, outcome: AttemptOutcome | null): void {
    const pending = this.#pending.get(number)
    if (pending === undefined) return
    this.#pending.delete(number)
    pending.settle(outcome)
    if (this.#state === 'retired') this.retire()
  }
}

function outcomeOf({ response, refusal, declined }: StreamedAnswer): AttemptOutcome | null {
  if (declined) return null
  if (refusal === undefined) return { kind: 'answered', bytes: response }
  const error = CountersignError.fromRefusal(refusal)
  return { kind: 'failed', error: { kind: 'refused', error } }
}

function failed({ address }: AttemptOptions, why: string, wasSent: boolean): AttemptOutcome {
  return { kind: 'failed', error: lost(address, why, wasSent) }
}
