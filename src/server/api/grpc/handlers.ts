/** Decodes requests and turns errors into statuses, so that the services never throw into grpc-js. */
import type {
  handleBidiStreamingCall,
  handleServerStreamingCall,
  handleUnaryCall,
  MethodDefinition,
  ServerDuplexStream,
  ServerWritableStream,
  UntypedServiceImplementation,
} from '@grpc/grpc-js'
import { toBuffer } from '../../../base/bytes.js'
import type { ErrorCode } from '../../../base/error-table.js'
import { CountersignError } from '../../../base/errors.js'
import { timeSlices } from '../../../base/time-slices.js'
import type { Tracing } from '../../node/ports/index.js'
import type { Envelope } from '../../../core/signing/index.js'
import {
  newRequestId,
  readTraceparent,
  requestIdHeader,
  requestIdOf,
  traceparentHeader,
  type Method,
} from '../../../wire/index.js'
import { isNoise, RateLimit, type Callers, type ReaderIdentity } from '../access/index.js'
import type { AnsweredCaller } from '../reading/index.js'
import type { Sightings } from '../replicas/index.js'
import type { ApiLimits } from './limits.js'
import { toGrpcStatus } from './to-grpc-status.js'

export interface ServiceContext {
  readonly gate: CallGate
  readonly callers: Callers
  readonly logger: Logger
  /** The wall time that this node uses for its checks. */
  readonly wallMs: () => number
  /** Throws if clients should use another node. If absent, all calls are served. */
  readonly refuse?: ((method?: string, request?: unknown) => void) | undefined
  /** Is told of readers that cannot follow. */
  readonly sightings?: Sightings | undefined
  readonly cut?: (peer: string) => void
  readonly tracing?: Tracing
}

/** Returns the service restricted to what this reader may see. */
export type ServiceFor = (reader: ReaderIdentity) => UntypedServiceImplementation

type Bytes = MethodDefinition<Buffer, Buffer>

/** Passes raw bytes, because grpc-js would answer a request that it cannot decode with an error of its own. */
export function definitionOf(method: AnyMethod): Bytes {
  return {
    path: method.path,
    requestStream: method.requestStream,
    responseStream: method.responseStream,
    requestSerialize: asIs,
    requestDeserialize: asIs,
    responseSerialize: asIs,
    responseDeserialize: asIs,
  }
}

export interface AnyMethod {
  readonly path: string
  readonly requestStream: boolean
  readonly responseStream: boolean
}

/** A unary call, made directly or on a stream of calls. */
interface UnaryCall {
  readonly peer: string
  readonly request: Uint8Array
  readonly arrival: IncomingRequest
  readonly caller: AnsweredCaller
}

/** grpc-js calls the function itself. A stream of calls uses `answer`. */
export type UnaryHandler = handleUnaryCall<Buffer, Buffer> & {
  readonly answer: (call: UnaryCall) => Promise<Uint8Array>
}

/** A larger request is decoded in a time slice of its own. */
const promptBytesMax = 8 * 1024

export function unary<Request, Response>(
  context: ServiceContext,
  method: Method<Request, Response>,
  /** May return a response that is already encoded. */
  run: (request: Request, caller: AnsweredCaller) => Promise<Response | Uint8Array>,
  /** Extracts the envelope, if the request is a signed message. */
  envelopeOf?: (request: Request) => Envelope,
): UnaryHandler {
  async function answer({ peer, request: bytes, arrival, caller }: UnaryCall): Promise<Uint8Array> {
    try {
      const response = await context.gate.pass(peer, async () => {
        // Many large requests can arrive at once, even in one batch of calls.
        if (bytes.length > promptBytesMax) await timeSlices.next()
        const request = method.request.decode(bytes)
        context.refuse?.(method.path, request)
        arrival.began(method.path.slice(1), envelopeOf?.(request), context.tracing)
        return run(request, caller)
      })
      const isEncoded = response instanceof Uint8Array
      // Reads that waited for the same ReadIndex round finish together, so spread their encoding over time slices. The
      // response to a signed message is small and need not wait.
      if (!isEncoded && envelopeOf === undefined && timeSlices.isSpent()) await timeSlices.next()
      const encoded = isEncoded ? response : method.response.encode(response)
      arrival.ended()
      return encoded
    } catch (error) {
      arrival.ended(CountersignError.from(error).code)
      logFailure(context.logger, { path: method.path, requestId: arrival.id }, error)
      throw error
    }
  }
  const handle: handleUnaryCall<Buffer, Buffer> = (call, callback) => {
    const arrival = new IncomingRequest(() => call.metadata.get(traceparentHeader)[0])
    const peer = call.getPeer()
    // grpc-js reports every finished call as cancelled, even after a successful response.
    const caller: AnsweredCaller = {
      peer,
      isOver: () => call.cancelled,
      whenOver: (then) => (call.cancelled ? then() : void call.once('cancelled', then)),
      disconnect: () => context.cut?.(peer),
    }
    answer({ peer, request: call.request, arrival, caller })
      .then((response) => {
        callback(null, toBuffer(response))
      })
      .catch((error: unknown) => {
        const failure = toGrpcStatus(error)
        failure.metadata.set(requestIdHeader, arrival.id)
        callback(failure)
      })
  }
  return Object.assign(handle, { answer })
}

/** Concatenated protobuf messages decode as one message, so a page can be encoded item by item. */
export function joined(parts: readonly Uint8Array[]): Uint8Array {
  return Buffer.concat(parts)
}

/** `serve` must either end the call itself or throw before it sends anything. */
export function serverStream<Request, Response>(
  context: ServiceContext,
  method: Method<Request, Response>,
  serve: (request: Request, call: ServerWritableStream<Buffer, Buffer>) => void,
): handleServerStreamingCall<Buffer, Buffer> {
  const begin: handleServerStreamingCall<Buffer, Buffer> = (call) => {
    if (call.cancelled) return
    try {
      context.gate.admit(call.getPeer())
      context.refuse?.()
      serve(method.request.decode(call.request), call)
    } catch (error) {
      context.gate.chargeNoise(call.getPeer(), CountersignError.from(error).code)
      logFailure(context.logger, { path: method.path }, error)
      failStream(call, error)
    }
  }
  // When another node fails, all of its watchers arrive at once. Spread them over time slices.
  return (call) =>
    timeSlices.isSpent() ? void timeSlices.next().then(() => begin(call)) : begin(call)
}

export function bidiStream(
  context: ServiceContext,
  method: AnyMethod,
  serve: (call: ServerDuplexStream<Buffer, Buffer>) => void,
): handleBidiStreamingCall<Buffer, Buffer> {
  return (call) => {
    try {
      context.gate.admit(call.getPeer())
      context.refuse?.()
      serve(call)
    } catch (error) {
      logFailure(context.logger, { path: method.path }, error)
      failStream(call, error)
    }
  }
}

/** grpc-js takes the status of a stream from an `error` event. */
export function failStream(
  call: ServerWritableStream<Buffer, Buffer> | ServerDuplexStream<Buffer, Buffer>,
  error: unknown,
): void {
  call.emit('error', toGrpcStatus(error))
}

/** Logs internal errors as errors. Refusals are normal responses and are logged only at debug level. */
export function logFailure(
  logger: Logger,
  call: { readonly path: string; readonly requestId?: string },
  thrown: unknown,
): void {
  const error = CountersignError.from(thrown)
  if (error.code === 'INTERNAL') {
    logger.error({ ...call, error: thrown }, 'a call failed unexpectedly')
  } else {
    logger.debug({ ...call, code: error.code }, 'call refused')
  }
}

function asIs(bytes: Buffer): Buffer {
  return bytes
}

/**
 * Admission control for all calls of a server. It refuses a call if the node is stopping, if too many calls are in
 * flight, or if the caller has sent too much noise (see access/noise.ts).
 */
export class CallGate {
  readonly #callsInFlightMax: number
  readonly #noisePerConnection: RateLimit
  readonly #noisePerAddress: RateLimit
  readonly #refusalsPerPerson: RateLimit
  readonly #isTunnel: (peer: string) => boolean
  #inFlight = 0
  #isStopping = false

  constructor(
    limits: ApiLimits,
    nowMs?: () => number,
    isTunnel: (peer: string) => boolean = () => false,
  ) {
    this.#isTunnel = isTunnel
    this.#callsInFlightMax = limits.callsInFlightMax
    this.#noisePerConnection = new RateLimit(limits.noisePerConnection, nowMs)
    this.#noisePerAddress = new RateLimit(limits.noisePerAddress, nowMs)
    this.#refusalsPerPerson = new RateLimit(limits.refusalsPerPerson, nowMs)
  }

  stop(): void {
    this.#isStopping = true
  }

  get isStopping(): boolean {
    return this.#isStopping
  }

  get inFlight(): number {
    return this.#inFlight
  }

  /** Runs a call if it is admitted. Throws NODE_STOPPING, BUSY or RATE_LIMITED. */
  async pass<T>(peer: string, run: () => Promise<T>): Promise<T> {
    this.admit(peer)
    if (this.#inFlight >= this.#callsInFlightMax) {
      throw new CountersignError(
        'BUSY',
        'Too many calls are waiting on this node. Try again in a moment.',
        {
          details: { inFlight: this.#inFlight },
        },
      )
    }
    this.#inFlight += 1
    try {
      return await run()
    } catch (error) {
      this.chargeNoise(peer, CountersignError.from(error).code)
      throw error
    } finally {
      this.#inFlight -= 1
    }
  }

  /** Checks admission without counting a call in flight. For streams, whose messages each go through `pass`. */
  admit(peer: string): void {
    if (this.#isStopping) {
      throw new CountersignError('NODE_STOPPING', 'This node is shutting down. Try another node.')
    }
    const waitMs = Math.max(
      this.#noisePerConnection.waitMs(peer),
      this.#noisePerAddress.waitMs(this.#sourceOf(peer)),
    )
    if (waitMs > 0) throw rateLimited('this connection', waitMs)
  }

  /** Charges both the connection and its address. */
  chargeNoise(peer: string, code: ErrorCode): void {
    if (!isNoise(code)) return
    this.#noisePerConnection.charge(peer)
    this.#noisePerAddress.charge(this.#sourceOf(peer))
  }

  /** A tunnel has the address of the node that relays it. Its noise must not block that node's own calls. */
  #sourceOf(peer: string): string {
    return this.#isTunnel(peer) ? `tunnel ${addressOf(peer)}` : addressOf(peer)
  }

  /** `keyId` is not verified yet. That is safe, because only validly signed messages are charged to a key. */
  admitSigner(keyId: string): void {
    const waitMs = this.#refusalsPerPerson.waitMs(keyId)
    if (waitMs > 0) throw rateLimited('this key', waitMs)
  }

  /** Charges a key for a refused message whose signature was valid. */
  signedRefusal(keyId: string, code: ErrorCode): void {
    if (!isNoise(code)) this.#refusalsPerPerson.charge(keyId)
  }
}

/** Strips the port. A caller can easily open many connections, but not from many addresses. */
export function addressOf(peer: string): string {
  const at = peer.lastIndexOf(':')
  return at < 0 ? peer : peer.slice(0, at)
}

function rateLimited(who: string, waitMs: number): CountersignError {
  return new CountersignError(
    'RATE_LIMITED',
    `Too many refused messages from ${who}. Wait ${waitMs} ms.`,
    { details: { retryAfterMs: waitMs } },
  )
}

/** The request id and the trace span of one incoming request. */
export class IncomingRequest {
  readonly #traceparent: () => unknown
  #envelope: Envelope | undefined
  #id: string | undefined
  #span: ReturnType<Tracing['began']> = null

  /** The `traceparent` header is read only when it is needed. */
  constructor(traceparent: () => unknown) {
    this.#traceparent = traceparent
  }

  /** A signed message's id comes from its envelope, so all nodes agree on it. Others use the trace id or a new id. */
  get id(): string {
    this.#id ??=
      this.#envelope === undefined
        ? (readTraceparent(this.#traceparent())?.traceId ?? newRequestId())
        : requestIdOf(this.#envelope)
    return this.#id
  }

  /** Starts the span. Call it once the request is decoded. */
  began(name: string, envelope: Envelope | undefined, tracing: Tracing | undefined): void {
    this.#envelope = envelope
    if (tracing === undefined) return
    const traceparent = this.#traceparent()
    this.#span = tracing.began({
      side: 'server',
      name,
      requestId: this.id,
      ...(typeof traceparent === 'string' && { traceparent }),
    })
  }

  ended(code?: string): void {
    this.#span?.end(code)
  }
}

/** Never log a key, a value or a signed body. */
export interface Logger {
  debug(facts: object, message: string): void
  info(facts: object, message: string): void
  warn(facts: object, message: string): void
  error(facts: object, message: string): void
}

export const silentLogger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
}
