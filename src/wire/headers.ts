/**
 * A request has one id: in the client's error, in the logs of all nodes, and as its trace id. It is sent as a W3C
 * `traceparent`.
 *
 * The id of a signed message is the first half of its digest, so every node computes it from the log entry. An id
 * stored in the entry would make the log depend on tracing. One sent beside it would be lost when a follower catches
 * up.
 */
import { messageDigest, type Envelope } from '../core/signing/index.js'

/** The header's name, in both gRPC and HTTP. */
export const traceparentHeader = 'traceparent'

/** Set in gRPC trailers and HTTP responses. */
export const requestIdHeader = 'request-id'

/** Returns 16 bytes in hex, like every request id. */
export function requestIdOf({ type, body }: Pick<Envelope, 'type' | 'body'>): string {
  return messageDigest(type, body).slice(0, 32)
}

export function newRequestId(): string {
  return crypto.randomUUID().replaceAll('-', '')
}

interface Traceparent {
  readonly traceId: string
  readonly spanId: string
  /** True if the sender records the trace. */
  readonly isSampled: boolean
}

export function writeTraceparent({ traceId, spanId, isSampled }: Traceparent): string {
  return `00-${traceId}-${spanId}-${isSampled ? '01' : '00'}`
}

/** Returns null for an invalid header. A later version is read like this one, as the standard requires. */
export function readTraceparent(text: unknown): Traceparent | null {
  if (typeof text !== 'string') return null
  const [, version, traceId = '', spanId = '', flags = ''] = format.exec(text) ?? []
  if (version === undefined || version === 'ff') return null
  if (/^0+$/.test(traceId) || /^0+$/.test(spanId)) return null
  return { traceId, spanId, isSampled: (Number.parseInt(flags, 16) & 1) === 1 }
}

const format = /^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(?:-.*)?$/

/**
 * A header in both gRPC and HTTP. `required` in a request asks for a refusal instead of an anonymous answer. `nobody;
 * <why>` in a response says that the token was not accepted.
 */
export const readerHeader = 'countersign-reader'

const nobody = 'nobody; '

export function isIdentityRequired(header: unknown): boolean {
  return header === 'required'
}

export function writeNotCounted({
  why,
  next,
}: {
  readonly why: string
  readonly next: string
}): string {
  return `${nobody}${why}. ${next}`
}

/** Returns why the reader was treated as anonymous; null if the token was accepted. */
export function readNotCounted(header: unknown): string | null {
  if (typeof header !== 'string' || !header.startsWith(nobody)) return null
  return header.slice(nobody.length)
}
