/** The codec of a message, and a method with its two. The generated tables of methods are made of these. */
import { requestFieldsMax } from '../limits.js'
import { decodeBytes, encodeView, type DecodeOptions } from '../protobuf.js'

export interface Codec<T> {
  /** The bytes may be part of a shared pool. Send them at once; do not keep them. */
  readonly encode: (value: T) => Uint8Array
  /** Throws MALFORMED_REQUEST. */
  readonly decode: (bytes: Uint8Array) => T
}

export interface Method<Request, Response> {
  /** `/package.Service/Method`. */
  readonly path: string
  readonly requestStream: boolean
  readonly responseStream: boolean
  readonly request: Codec<Request>
  readonly response: Codec<Response>
}

/** A class of protobufjs. It is looked up on first use, because each takes time to build and a command uses few. */
type MessageClass<Wire> = () => Parameters<typeof decodeBytes<Wire>>[0] &
  Parameters<typeof encodeView<never>>[0]

export function codecOf(what: string, options: DecodeOptions = {}) {
  return <Wire, Value>(
    type: MessageClass<Wire>,
    read: (wire: NoInfer<Wire>) => Value,
    write: (value: NoInfer<Value>) => object,
  ): Codec<Value> => ({
    // The types of protobufjs ask for arrays that it may change, which it never does.
    encode: (value) => encodeView(type(), write(value) as never),
    decode: (bytes) => read(decodeBytes(type(), bytes, what, options)),
  })
}

export const requestCodec = codecOf('The request', { fieldsMax: requestFieldsMax })
export const answerCodec = codecOf('The answer')

/** Writes a value that already has the form of its message. */
export const asItIs = (value: object): object => value

/** The same message, for a value of another shape. */
export function reshaped<Derived, Value>(
  { encode, decode }: Codec<Derived>,
  read: (derived: Derived) => Value,
  write: (value: Value) => NoInfer<Derived>,
): Codec<Value> {
  return { encode: (value) => encode(write(value)), decode: (bytes) => read(decode(bytes)) }
}
