import { Metadata, status, type StatusObject } from '@grpc/grpc-js'
import { errorTable } from '../../../base/error-table.js'
import { CountersignError, refusal, type Refusal } from '../../../base/errors.js'
import {
  encodeRefusal,
  encodeStatusDetails,
  refusalTrailer,
  statusDetailsTrailer,
} from '../../../wire/index.js'

/**
 * Some gRPC libraries refuse more than 8 KiB of headers, counted as in HTTP/2: names, encoded values, and 32 bytes per
 * header. The remaining KiB is for the status, the date and request ids.
 */
const headersBytesMax = 7 * 1024
const messageLengthMax = 1024
/** The size after percent-encoding, in which a non-ASCII letter takes six bytes and an emoji twelve. */
const messageBytesMax = 3 * 1024

/** This trailer gives the leader's host:port to clients that do not decode the refusal. */
const leaderTrailer = 'countersign-leader'

type GrpcFailure = Pick<StatusObject, 'code' | 'details'> & { readonly metadata: Metadata }

/** Converts any thrown value. An unknown error becomes INTERNAL, and its message is not revealed. */
export function toGrpcStatus(thrown: unknown): GrpcFailure {
  return statusOf(fitted(toRefusal(thrown)))
}

export function toRefusal(thrown: unknown): Refusal {
  const error = CountersignError.from(thrown)
  if (error.code === 'INTERNAL') return refusal('INTERNAL', errorTable.INTERNAL.sentence)
  return Object.keys(error.details).length === 0
    ? refusal(error.code, error.message)
    : refusal(error.code, error.message, error.details)
}

function statusOf(refused: Refusal): GrpcFailure {
  const code = status[errorTable[refused.code].grpc]
  const details = `${refused.code}: ${refused.message}`
  const metadata = new Metadata()
  metadata.set(refusalTrailer, Buffer.from(encodeRefusal(refused)))
  metadata.set(statusDetailsTrailer, Buffer.from(encodeStatusDetails(code, details, refused)))
  const leader = leaderIn(refused)
  if (leader !== null) metadata.set(leaderTrailer, leader)
  return { code, details, metadata }
}

function leaderIn({ code, details }: Refusal): string | null {
  const address =
    code === 'NOT_LEADER' || code === 'NODE_ISOLATED' ? details?.['clientAddress'] : null
  // Headers are ASCII, and grpc-js throws on anything else.
  return typeof address === 'string' && /^[!-~]+$/.test(address) ? address : null
}

/**
 * Fits a refusal into the header limit by dropping large details and the end of a long message, never the code.
 * Replaces lone surrogates, on which grpc-js throws.
 */
export function fitted(refused: Refusal): Refusal {
  const message = shortened(refused.message)
  const { code, details } = refused
  if (details === undefined) return refusal(code, message)
  const whole = refusal(code, message, details)
  if (fits(whole)) return whole
  const small = refusal(code, message, { truncated: true, ...smallFacts(details) })
  return fits(small) ? small : refusal(code, message, { truncated: true })
}

function fits(refused: Refusal): boolean {
  const { details, metadata } = statusOf(refused)
  const headers = Object.entries(metadata.toHttp2Headers()).flatMap(([name, values]) =>
    [values].flat().map((value) => name.length + String(value).length + 32),
  )
  const bytes = headers.reduce((sum, each) => sum + each, sentBytes(details))
  return bytes <= headersBytesMax
}

/** Returns the size after the percent-encoding that grpc-js applies. */
function sentBytes(text: string): number {
  return encodeURI(text).length
}

/** Truncates between grapheme clusters, since an emoji may consist of several code points. */
function shortened(text: string): string {
  // This slice may split a character, but only beyond the part that is kept.
  const message = wellFormed(text.slice(0, messageLengthMax + 100))
  if (message.length <= messageLengthMax && sentBytes(message) <= messageBytesMax) return message
  let kept = ''
  let bytes = sentBytes('…')
  for (const { segment } of new Intl.Segmenter().segment(message)) {
    bytes += sentBytes(segment)
    if (bytes > messageBytesMax || kept.length + segment.length >= messageLengthMax) break
    kept += segment
  }
  return `${kept}…`
}

/** Replaces lone surrogates. */
function wellFormed(text: string): string {
  return Buffer.from(text).toString()
}

function smallFacts(details: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const small = Object.entries(details).filter(
    ([name, value]) =>
      name.length <= 64 &&
      (typeof value === 'number' ||
        typeof value === 'boolean' ||
        (typeof value === 'string' && value.length <= 128)),
  )
  return Object.fromEntries(small.slice(0, 10))
}
