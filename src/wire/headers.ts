/**
 * One id for a request: in the client's error, in the logs of all nodes, and as the id of its trace. It travels as a
 * W3C `traceparent`.
 *
 * The id of a signed message is the first half of its digest, so every node computes it from the log entry. An id
 * stored in the entry would make the log depend on tracing. One sent beside it would be lost when a follower catches up.
 */
import { messageDigest, type Envelope } from '../signing/index.js'

/** Name of the header, over gRPC and HTTP. */
export const traceparentHeader = 'traceparent'

/** In trailers and answers. */
export const requestIdHeader = 'request-id'

/** 16 bytes in hex, as all of them. */
export function requestIdOf({ type, body }: Pick<Envelope, 'type' | 'body'>): string {
  return messageDigest(type, body).slice(0, 32)
}

export function newRequestId(): string {
  return crypto.randomUUID().replaceAll('-', '')
}

interface Traceparent {
  readonly traceId: string
  readonly spanId: string
  /** The sender records the trace. */
  readonly isSampled: boolean
}

export function writeTraceparent({ traceId, spanId, isSampled }: Traceparent): string {
  return `00-${traceId}-${spanId}-${isSampled ? '01' : '00'}`
}

/** Null for what is none; a later version is read as this one, as the standard asks. */
export function readTraceparent(text: unknown): Traceparent | null {
  if (typeof text !== 'string') return null
  const [, version, traceId = '', spanId = '', flags = ''] = format.exec(text) ?? []
  if (version === undefined || version === 'ff') return null
  if (/^0+$/.test(traceId) || /^0+$/.test(spanId)) return null
  return { traceId, spanId, isSampled: (Number.parseInt(flags, 16) & 1) === 1 }
}

const format = /^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(?:-.*)?$/

/**
 * The header `countersign-reader`, over gRPC and HTTP. `required` in a request says: refuse me rather than answer
 * me as everybody. `nobody; <why>` in an answer says that the token gave its holder nothing.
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

/** Why the reader is treated as anonymous; null when the token counted. */
export function readNotCounted(header: unknown): string | null {
  if (typeof header !== 'string' || !header.startsWith(nobody)) return null
  return header.slice(nobody.length)
}
