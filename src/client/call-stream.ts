/**
 * The unary calls of one connection. A call of its own costs both sides several times as much as a message on a
 * stream, so those of a busy caller share one (`Calls.Stream`), and those of one turn share a message. An attempt has
 * the same outcomes either way. Until the node has confirmed the stream, and where it has none, each call goes by itself.
 */
import type { Client, ClientDuplexStream, ServiceError } from '@grpc/grpc-js'
import { toBuffer } from '../base/bytes.js'
import { CountersignError } from '../base/errors.js'
import {
  callsInBatchMax,
  callsMethods,
  isStreamed,
  streamedBytesMax,
  type StreamedAnswer,
  type StreamedCall,
} from '../wire/index.js'
import { asIs, attempt, lost, onAbort, type AttemptOptions, type Outcome } from './attempt.js'

/** So many calls, none further than `quietMs` from the one before, make a caller busy. */
export const busyCalls = 8
/** A stream that is not used for so long is closed: it keeps the process of the caller alive. */
const quietMs = 100
/** A stream has the token and the connection of its beginning, and both come to an end. */
const ageMsMax = 30_000
/** No stream is asked of a node that would not give one, or has declined a call. */
const restMs = 5_000
/** Unanswered calls; the node takes as many on one stream. */
const window = 256

const method = callsMethods.stream

export class Caller {
  readonly #client: Client
  #stream: CallStream | null = null
  #callsInRow = 0
  #lastCallMs = Number.NEGATIVE_INFINITY
  #restsUntilMs = 0
  #isClosed = false

  constructor(client: Client) {
    this.#client = client
  }

  async attempt(path: string, bytes: Buffer, options: AttemptOptions): Promise<Outcome> {
    const sinceMs = performance.now()
    const fits = isStreamed(path) && bytes.length <= streamedBytesMax
    // All calls of a stream have the same reader.
    const stream = fits && options.readToken === undefined ? this.#streamAt(sinceMs) : null
    if (stream === null) return attempt(this.#client, path, bytes, options)
    const outcome = await stream.carry(path, bytes, options)
    if (outcome !== null) return outcome
    this.#rest()
    if (this.#isClosed) return failed(options, 'the connection was closed', false)
    const deadlineMs = Math.max(1, options.deadlineMs - (performance.now() - sinceMs))
    return attempt(this.#client, path, bytes, { ...options, deadlineMs })
  }

  /** What is under way still gets its answer. */
  close(): void {
    this.#isClosed = true
    this.#stream?.retire()
  }

  /** Null: this call goes by itself. */
  #streamAt(nowMs: number): CallStream | null {
    this.#callsInRow = nowMs - this.#lastCallMs <= quietMs ? this.#callsInRow + 1 : 1
    this.#lastCallMs = nowMs
    const stream = this.#stream
    if (stream !== null && nowMs - stream.sinceMs > ageMsMax) stream.retire()
    if (stream?.isRetired === false) return stream.hasRoom ? stream : null
    if (this.#callsInRow < busyCalls || nowMs < this.#restsUntilMs) return null
    this.#callsInRow = 0
    this.#stream = new CallStream(this.#client, () => {
      this.#rest()
    })
    return null
  }

  #rest(): void {
    this.#restsUntilMs = performance.now() + restMs
    this.#stream?.retire()
  }
}

interface Pending {
  readonly options: AttemptOptions
  readonly settle: (outcome: Outcome | null) => void
}

class CallStream {
  readonly sinceMs = performance.now()
  readonly #call: ClientDuplexStream<Buffer, Buffer>
  readonly #pending = new Map<number, Pending>()
  readonly #quiet: NodeJS.Timeout
  /** They leave together, at the end of this turn. */
  #calls: StreamedCall[] = []
  #lastNumber = 0
  #state: 'opening' | 'open' | 'retired' = 'opening'

  /** `refused`: it has ended before the node confirmed it. */
  constructor(client: Client, refused: () => void) {
    this.#call = client.makeBidiStreamRequest(method.path, asIs, asIs)
    this.#call.on('data', (bytes: Buffer) => {
      this.#take(bytes)
    })
    this.#call.on('error', (error: ServiceError) => {
      if (this.#state === 'opening') refused()
      this.#broke(error.details)
    })
    this.#call.on('end', () => {
      // With OK: the node has not looked at what it has not answered.
      this.retire()
      for (const number of this.#pending.keys()) this.#settle(number, null)
    })
    this.#quiet = setTimeout(() => {
      // An answer from far away takes longer than that, and so does the confirmation.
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

  /** Null: the call has had no effect, and is to be made by itself. */
  carry(path: string, request: Buffer, options: AttemptOptions): Promise<Outcome | null> {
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
      const settle = (outcome: Outcome | null): void => {
        clearTimeout(timer)
        stopWaiting?.()
        stopListening()
        resolve(outcome)
      }
      this.#pending.set(number, { options, settle })
    })
  }

  /** Takes no more calls, and ends with the last answer. */
  retire(): void {
    this.#state = 'retired'
    clearTimeout(this.#quiet)
    // Not `end`: that would wait for a node that may never answer.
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

  #take(bytes: Buffer): void {
    let answers: readonly StreamedAnswer[]
    try {
      answers = method.response.decode(bytes).answers
    } catch (error) {
      this.#broke(CountersignError.from(error).message)
      return
    }
    if (this.#state === 'opening') this.#state = 'open'
    if (this.#state === 'open') this.#quiet.refresh()
    for (const answer of answers) {
      // Behind a balancer the next call may reach another node, unless it is tied to this one.
      const code = answer.refusal?.code
      if (code === 'NOT_LEADER' || code === 'NODE_ISOLATED') this.retire()
      this.#settle(answer.number, outcomeOf(answer))
    }
  }

  #broke(why: string): void {
    this.retire()
    for (const [number, { options }] of this.#pending) {
      this.#settle(number, failed(options, why, true))
    }
  }

  #settle(number: number, outcome: Outcome | null): void {
    const pending = this.#pending.get(number)
    if (pending === undefined) return
    this.#pending.delete(number)
    pending.settle(outcome)
    if (this.#state === 'retired') this.retire()
  }
}

function outcomeOf({ response, refusal, declined }: StreamedAnswer): Outcome | null {
  if (declined) return null
  if (refusal === undefined) return { kind: 'answered', bytes: response }
  const error = CountersignError.fromRefusal(refusal)
  return { kind: 'failed', error: { kind: 'refused', error } }
}

function failed({ address }: AttemptOptions, why: string, wasSent: boolean): Outcome {
  return { kind: 'failed', error: lost(address, why, wasSent) }
}
