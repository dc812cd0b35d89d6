/**
 * Between grpc-js and the services: bytes are decoded here, errors become statuses here, and nothing
 * is ever thrown into the library.
 */
import type {
  handleBidiStreamingCall,
  handleServerStreamingCall,
  handleUnaryCall,
  MethodDefinition,
  ServerDuplexStream,
  ServerWritableStream,
  UntypedServiceImplementation,
} from '@grpc/grpc-js'
import { toBuffer } from '../../base/bytes.js'
import { CountersignError, type ErrorCode } from '../../base/errors.js'
import { turns } from '../../base/turns.js'
import type { Tracing } from '../../node/ports/index.js'
import type { Envelope } from '../../signing/index.js'
import {
  newRequestId,
  readTraceparent,
  requestIdHeader,
  requestIdOf,
  traceparentHeader,
  type Method,
} from '../../wire/index.js'
import { isNoise, RateLimit, type Callers, type ReaderIdentity } from '../access/index.js'
import type { Caller } from '../reading/index.js'
import type { ApiLimits } from './limits.js'
import { toGrpcStatus } from './to-grpc-status.js'

export interface ServiceContext {
  readonly gate: Gate
  readonly callers: Callers
  readonly logger: Logger
  /** The time of day, as this node judges by it. */
  readonly wallMs: () => number
  /** Throws when clients should ask another node; absent: whoever asks is answered. */
  readonly refuse?: () => void
  /** Closes the connection of a peer. */
  readonly cut?: (peer: string) => void
  /** Absent: nobody traces calls. */
  readonly tracing?: Tracing
}

/** The service as this reader gets it. */
export type ServiceFor = (reader: ReaderIdentity) => UntypedServiceImplementation

type Bytes = MethodDefinition<Buffer, Buffer>

/** Bytes in, bytes out: decoding in the library would answer garbage with its own words. */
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

/** A unary call, however it has come. */
interface UnaryCall {
  readonly peer: string
  readonly request: Uint8Array
  readonly arrival: IncomingRequest
  readonly caller: Caller
}

/** For the library; with `answer`, for a stream of calls. */
export type UnaryHandler = handleUnaryCall<Buffer, Buffer> & {
  readonly answer: (call: UnaryCall) => Promise<Uint8Array>
}

export function unary<Request, Response>(
  context: ServiceContext,
  method: Method<Request, Response>,
  /** Bytes are an answer that is encoded already. */
  run: (request: Request, caller: Caller) => Promise<Response | Uint8Array>,
  /** Of a call that brings a signed message. */
  envelopeOf?: (request: Request) => Envelope,
): UnaryHandler {
  async function answer({ peer, request: bytes, arrival, caller }: UnaryCall): Promise<Uint8Array> {
    try {
      const response = await context.gate.pass(peer, () => {
        context.refuse?.()
        const request = method.request.decode(bytes)
        arrival.began(method.path.slice(1), envelopeOf?.(request), context.tracing)
        return run(request, caller)
      })
      const isEncoded = response instanceof Uint8Array
      // Reads that waited for the same round of the leader end together. The answer to a message is small.
      if (!isEncoded && envelopeOf === undefined && turns.isSpent()) await turns.next()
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
    // The library says "cancelled" of every call that has ended, also after its answer.
    const caller: Caller = {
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

/** Protobuf messages that follow each other read as one, so a page is the encoded answers of its items and its end. */
export function joined(parts: readonly Uint8Array[]): Uint8Array {
  return Buffer.concat(parts)
}

/** `serve` ends the call itself, or throws before it began. */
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
      context.gate.noted(call.getPeer(), CountersignError.from(error).code)
      logFailure(context.logger, { path: method.path }, error)
      failStream(call, error)
    }
  }
  // When a node fails, all of its watchers come at once.
  return (call) => (turns.isSpent() ? void turns.next().then(() => begin(call)) : begin(call))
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

/** Ends a stream with a status; grpc-js takes it from an `error` event. */
export function failStream(
  call: ServerWritableStream<Buffer, Buffer> | ServerDuplexStream<Buffer, Buffer>,
  error: unknown,
): void {
  call.emit('error', toGrpcStatus(error))
}

/** Only what nobody expected is worth a line; refusals are answers. */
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
 * What stands before every call: is the node stopping, is there room, has this caller sent too much
 * noise. One gate a server.
 */
export class Gate {
  readonly #callsInFlightMax: number
  readonly #noisePerConnection: RateLimit
  readonly #noisePerAddress: RateLimit
  readonly #refusalsPerPerson: RateLimit
  #inFlight = 0
  #isStopping = false

  constructor(limits: ApiLimits, nowMs?: () => number) {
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

  /** Runs a call inside the bounds; throws NODE_STOPPING, BUSY, RATE_LIMITED. */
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
      this.noted(peer, CountersignError.from(error).code)
      throw error
    } finally {
      this.#inFlight -= 1
    }
  }

  /** For streams, whose messages pass one by one. */
  admit(peer: string): void {
    if (this.#isStopping) {
      throw new CountersignError('NODE_STOPPING', 'This node is shutting down. Try another node.')
    }
    const waitMs = Math.max(
      this.#noisePerConnection.waitMs(peer),
      this.#noisePerAddress.waitMs(addressOf(peer)),
    )
    if (waitMs > 0) throw rateLimited('this connection', waitMs)
  }

  /** Charges noise to the connection and to where it came from. */
  noted(peer: string, code: ErrorCode): void {
    if (!isNoise(code)) return
    this.#noisePerConnection.charge(peer)
    this.#noisePerAddress.charge(addressOf(peer))
  }

  /** `keyId` as the envelope claims: only what was really signed has emptied its bucket. */
  admitSigner(keyId: string): void {
    const waitMs = this.#refusalsPerPerson.waitMs(keyId)
    if (waitMs > 0) throw rateLimited('this key', waitMs)
  }

  /** A refusal that was committed: the signature was good, the message was not. */
  signedRefusal(keyId: string, code: ErrorCode): void {
    if (!isNoise(code)) this.#refusalsPerPerson.charge(keyId)
  }
}

/** A caller can open many connections, but hardly from many addresses. */
function addressOf(peer: string): string {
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

/** One request that has come in: what it is called, and its part of a trace. */
export class IncomingRequest {
  readonly #traceparent: () => unknown
  #envelope: Envelope | undefined
  #id: string | undefined
  #span: ReturnType<Tracing['began']> = null

  /** What came with it is read only when somebody wants to know the id. */
  constructor(traceparent: () => unknown) {
    this.#traceparent = traceparent
  }

  /** A signed message has the id that every node finds in it; another request that of its caller. */
  get id(): string {
    this.#id ??=
      this.#envelope === undefined
        ? (readTraceparent(this.#traceparent())?.traceId ?? newRequestId())
        : requestIdOf(this.#envelope)
    return this.#id
  }

  /** It can be read, and is worked on from now. */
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

/** What the API asks of a logger; pino's fits. Never a key, a value or a signed body. */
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
