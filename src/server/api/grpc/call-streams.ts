/**
 * The `Calls` service multiplexes unary calls on a stream. Each call uses the ordinary handler, and the stream's token
 * is checked again for each. Reading pauses while too many calls are unanswered or the caller does not read its
 * responses, so that backpressure reaches the caller and memory stays bounded.
 */
import type { ServerDuplexStream, UntypedServiceImplementation } from '@grpc/grpc-js'
import { toBuffer } from '../../../base/bytes.js'
import { CountersignError } from '../../../base/errors.js'
import {
  callsInBatchMax,
  callsMethods,
  isIdentityRequired,
  isStreamed,
  readerHeader,
  streamedBytesMax,
  type StreamedAnswer,
  type StreamedCall,
} from '../../../wire/index.js'
import { everybody, type ReaderIdentity } from '../access/index.js'
import type { AnsweredCaller } from '../reading/index.js'
import {
  bidiStream,
  failStream,
  IncomingRequest,
  type AnyMethod,
  type ServiceContext,
  type ServiceFor,
  type UnaryHandler,
} from './handlers.js'
import { fitted, toRefusal } from './to-grpc-status.js'

type Stream = ServerDuplexStream<Buffer, Buffer>
type HandlerFor = (reader: ReaderIdentity) => UnaryHandler

const method = callsMethods.stream
const nothing = new Uint8Array()

export class CallStreams {
  readonly service: UntypedServiceImplementation
  readonly #handlers = new Map<string, HandlerFor>()
  readonly #open = new Set<CallStream>()

  /** `window` is the limit of unanswered calls on one stream. */
  constructor(context: ServiceContext, window: number) {
    this.service = {
      stream: bidiStream(context, method, (call) => {
        const stream = new CallStream(call, { context, window, handlers: this.#handlers })
        this.#open.add(stream)
        call.once('close', () => this.#open.delete(stream))
      }),
    }
  }

  /** Registers those methods of a service that may be called on a stream. */
  offer(methods: Readonly<Record<string, AnyMethod>>, serviceFor: ServiceFor): void {
    for (const [name, { path }] of Object.entries(methods)) {
      if (!isStreamed(path)) continue
      const anonymousHandler = serviceFor(everybody)[name] as UnaryHandler
      this.#handlers.set(path, (reader) =>
        reader === everybody ? anonymousHandler : (serviceFor(reader)[name] as UnaryHandler),
      )
    }
  }

  /** Ends each stream once the calls that it has accepted are answered. */
  stop(): void {
    for (const stream of this.#open) stream.finish()
  }
}

interface CallStreamParts {
  readonly context: ServiceContext
  readonly window: number
  readonly handlers: ReadonlyMap<string, HandlerFor>
}

class CallStream {
  readonly #call: Stream
  readonly #parts: CallStreamParts
  readonly #peer: string
  readonly #authorization: string | undefined
  readonly #isIdentityRequired: boolean
  /** Responses that are sent together at the end of this iteration. */
  #answers: StreamedAnswer[] = []
  #unanswered = 0
  #state: 'open' | 'finishing' | 'over' = 'open'
  readonly #caller: AnsweredCaller

  constructor(call: Stream, parts: CallStreamParts) {
    this.#call = call
    this.#parts = parts
    this.#peer = call.getPeer()
    // Large answers are never sent on this stream, so `whenOver` has nothing to wait for.
    this.#caller = {
      peer: this.#peer,
      isOver: () => this.#state === 'over',
      whenOver: (then) => then(),
      disconnect: () => undefined,
    }
    this.#authorization = call.metadata.get('authorization')[0]?.toString()
    this.#isIdentityRequired = isIdentityRequired(call.metadata.get(readerHeader)[0])
    call.on('data', (bytes: Buffer) => {
      if (this.#state === 'open') this.#take(bytes)
    })
    call.on('end', () => {
      this.finish()
    })
    call.on('cancelled', () => {
      this.#state = 'over'
    })
    call.on('drain', () => {
      this.#applyBackpressure()
    })
    this.#write([])
  }

  finish(): void {
    if (this.#state === 'open') this.#state = 'finishing'
    this.#applyBackpressure()
  }

  #take(bytes: Buffer): void {
    try {
      const { calls } = method.request.decode(bytes)
      if (calls.length > callsInBatchMax) {
        const message = `A batch has at most ${callsInBatchMax} calls.`
        throw new CountersignError('MALFORMED_REQUEST', message)
      }
      this.#unanswered += calls.length
      for (const call of calls) void this.#answer(call)
      this.#applyBackpressure()
    } catch (error) {
      this.#parts.context.gate.chargeNoise(this.#peer, CountersignError.from(error).code)
      this.#state = 'over'
      failStream(this.#call, error)
    }
  }

  async #answer({ number, method: path, request, traceparent }: StreamedCall): Promise<void> {
    let answer: StreamedAnswer = { number, response: nothing, declined: true }
    try {
      const arrival = new IncomingRequest(() => traceparent)
      const response = await this.#handlerOf(path)?.answer({
        peer: this.#peer,
        request,
        arrival,
        caller: this.#caller,
      })
      if (response !== undefined && response.length <= streamedBytesMax) {
        answer = { number, response, declined: false }
      }
    } catch (error) {
      const refusal = fitted(toRefusal(error))
      // Decline on a token error. The client then repeats the call outside the stream, with a new token.
      if (refusal.code !== 'TOKEN_REFUSED') answer = { ...answer, refusal, declined: false }
    }
    if (this.#answers.push(answer) === 1) process.nextTick(this.#flush)
  }

  /** Returns null if the call must be made outside the stream. Throws TOKEN_REFUSED or RATE_LIMITED. */
  #handlerOf(path: string): UnaryHandler | null {
    const { handlers, context } = this.#parts
    const handlerFor = handlers.get(path)
    if (handlerFor === undefined) return null
    const reader = context.callers.reader(this.#authorization, this.#isIdentityRequired)
    // Only an ordinary call has a response header that can explain why the signer reads anonymously.
    return reader !== everybody && reader.person === null ? null : handlerFor(reader)
  }

  readonly #flush = (): void => {
    const answers = this.#answers
    this.#answers = []
    this.#unanswered -= answers.length
    if (this.#state === 'over') return
    for (let at = 0; at < answers.length; at += callsInBatchMax) {
      this.#write(answers.slice(at, at + callsInBatchMax))
    }
    this.#applyBackpressure()
  }

  #write(answers: readonly StreamedAnswer[]): void {
    this.#call.write(toBuffer(method.response.encode({ answers })))
  }

  #applyBackpressure(): void {
    if (this.#state === 'over') return
    if (this.#state === 'finishing' && this.#unanswered === 0) {
      this.#state = 'over'
      this.#call.end()
    } else if (this.#unanswered >= this.#parts.window || this.#call.writableNeedDrain) {
      this.#call.pause()
    } else {
      this.#call.resume()
    }
  }
}
