/**
 * Wraps protobufjs. Without `Long`, a uint64 decodes to a plain number and a value above 2^53 is silently rounded, so
 * every decoded uint64 goes through {@link safeInteger}. All codecs import the classes of protobufjs from here, never
 * from generated/, so that the library is configured before they load.
 *
 * The build generates them with protobufjs-cli (scripts/build/wire.js), which needs only npm. Other generators
 * need protoc or a newer Node, and reading the .proto files would slow down every start. Generated classes never leave
 * this folder. Nothing is signed or hashed in its protobuf encoding, which is not canonical.
 */
import './without-long.js'
import protobuf from 'protobufjs/minimal.js'
import { CountersignError } from '../base/errors.js'
import type { Envelope } from '../core/signing/index.js'
import type { countersign } from './generated/countersign.js'

export { countersign, google, opentelemetry } from './generated/countersign.js'

export function malformed(message: string, cause?: unknown): CountersignError {
  return new CountersignError('MALFORMED_REQUEST', message, cause === undefined ? {} : { cause })
}

/** A decoded uint64; absent means 0, as in proto3. Refuses what a double cannot hold exactly. */
export function safeInteger(value: number | null | undefined, field: string): number {
  const number = value ?? 0
  if (!Number.isSafeInteger(number) || number < 0) {
    throw malformed(`${field} is not an integer from 0 to 2^53-1`)
  }
  return number
}

interface Decoder<T> {
  decode(reader: protobuf.Reader | Uint8Array, length?: number): T
}

export interface DecodeOptions {
  /** Keep fields that this build does not know in `$unknowns`, to notice a newer writer. */
  readonly keepUnknown?: boolean
  /** Counts the fields of nested messages too, and each item of a repeated one. */
  readonly fieldsMax?: number
}

/** A field can have two bytes, and costs an object. So a limit of bytes alone allows a million of them. */
class CountingReader extends protobuf.Reader {
  readonly #limit: number
  #fields = 0

  constructor(bytes: Uint8Array, limit: number) {
    super(bytes)
    this.#limit = limit
  }

  override tag(): number {
    const limit = this.#limit
    if (++this.#fields <= limit) return super.tag()
    const message = `The message has more than ${limit} fields.`
    throw new CountersignError('TOO_LARGE', message, { details: { limit } })
  }
}

/** Decodes untrusted bytes. Any error of protobufjs becomes MALFORMED_REQUEST. Throws TOO_LARGE above `fieldsMax`. */
export function decodeBytes<T>(
  type: Decoder<T>,
  bytes: Uint8Array,
  what: string,
  options: DecodeOptions = {},
): T {
  try {
    const { keepUnknown, fieldsMax } = options
    const reader =
      fieldsMax === undefined
        ? new protobuf.Reader(plain(bytes))
        : new CountingReader(plain(bytes), fieldsMax)
    reader.discardUnknown = keepUnknown !== true
    return type.decode(reader)
  } catch (error) {
    if (error instanceof CountersignError) throw error
    throw malformed(`${what} cannot be decoded`, error)
  }
}

/** Returns the first top-level varint field with this number; undefined if there is none. */
export function peekVarint(bytes: Uint8Array, field: number): number | undefined {
  try {
    const reader = new protobuf.Reader(plain(bytes))
    while (reader.pos < reader.len) {
      const tag = reader.tag()
      if (tag >>> 3 === field && (tag & 7) === 0) return reader.uint32()
      reader.skipType(tag & 7, 0, tag >>> 3)
    }
  } catch {
    return undefined
  }
  return undefined
}

interface Encoder<P> {
  encode(message: P, writer?: protobuf.Writer): protobuf.Writer
}

/** Encodes into a plain Uint8Array with its own memory. protobufjs returns slices of a shared pool. */
export function encodeBytes<P>(type: Encoder<P>, message: P): Uint8Array {
  return new Uint8Array(type.encode(message).finish())
}

/** Like {@link encodeBytes} without the copy, for bytes that are sent at once. */
export function encodeView<P>(type: Encoder<P>, message: P): Uint8Array {
  return type.encode(message).finish()
}

/** A Buffer's `subarray` returns Buffers. This view returns plain Uint8Arrays. */
function plain(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

type WireEnvelope = countersign.v1.Envelope.$Properties

/** The signed bytes pass through untouched. */
export function envelopeToWire(envelope: Envelope): WireEnvelope {
  return {
    payloadType: envelope.type,
    body: envelope.body,
    signature: envelope.signature,
    keyId: envelope.keyId,
  }
}

/** Copies the bytes: a view would keep the whole received message in memory. */
export function envelopeFromWire(wire: WireEnvelope): Envelope {
  return {
    type: wire.payloadType ?? '',
    body: ownBytes(wire.body),
    signature: ownBytes(wire.signature),
    keyId: wire.keyId ?? '',
  }
}

export function ownBytes(bytes: Uint8Array | null | undefined): Uint8Array {
  return bytes ? new Uint8Array(bytes) : new Uint8Array(0)
}
