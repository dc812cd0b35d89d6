/** One unary gRPC call to one node, on raw bytes, and the mapping of its failures to our errors. */
import {
  Metadata,
  status,
  type Client,
  type ClientUnaryCall,
  type ServiceError,
} from '@grpc/grpc-js'
import { CountersignError, type ErrorDetails } from '../../base/errors.js'
import { decodeRefusal, refusalTrailer, traceparentHeader } from '../../wire/index.js'

export type AttemptOutcome =
  | { readonly kind: 'answered'; readonly bytes: Uint8Array }
  | { readonly kind: 'failed'; readonly error: AttemptFailure }

export interface AttemptOptions {
  readonly address: string
  readonly deadlineMs: number
  readonly signal: AbortSignal
  /** The W3C trace context header, which carries the request id. */
  readonly traceparent?: string
  /** A read token to send with this call alone. */
  readonly readToken?: string
  /** Watches the pending call and may abort it through `giveUp`. Returns a function that stops watching. */
  readonly whileSilent?: (giveUp: () => void) => () => void
}

export function attempt(
  client: Client,
  path: string,
  bytes: Buffer,
  options: AttemptOptions,
): Promise<AttemptOutcome> {
  const metadata = new Metadata()
  if (options.traceparent !== undefined) metadata.set(traceparentHeader, options.traceparent)
  if (options.readToken !== undefined) metadata.set('authorization', `Bearer ${options.readToken}`)
  return new Promise((resolve) => {
    const cancel = (): void => {
      call.cancel()
    }
    const call: ClientUnaryCall = client.makeUnaryRequest(
      path,
      asIs,
      asIs,
      bytes,
      metadata,
      { deadline: Date.now() + options.deadlineMs },
      (error, answer) => {
        stopListening()
        stopWaiting?.()
        if (error !== null) {
          resolve({ kind: 'failed', error: failureOf(error, options.address) })
        } else {
          resolve({ kind: 'answered', bytes: answer ?? Buffer.alloc(0) })
        }
      },
    )
    const stopListening = onAbort(options.signal, cancel)
    const stopWaiting = options.whileSilent?.(cancel)
  })
}

export function asIs(bytes: Buffer): Buffer {
  return bytes
}

export type AttemptFailure =
  /** The node answered with an error. */
  | { readonly kind: 'refused'; readonly error: CountersignError }
  /** No answer arrived. `wasSent` is false only if the node certainly never saw the request. */
  | { readonly kind: 'lost'; readonly wasSent: boolean; readonly error: CountersignError }

export function failureOf(error: ServiceError, address: string): AttemptFailure {
  const refused = refusalIn(error.metadata)
  if (refused !== undefined) return { kind: 'refused', error: refused }
  const detail = error.details === '' ? error.message : error.details
  switch (error.code) {
    case status.UNAVAILABLE:
    case status.CANCELLED:
    case status.DEADLINE_EXCEEDED:
      return lost(address, detail, !wasNeverSent(detail))
    case status.RESOURCE_EXHAUSTED:
      return refusedAs('TOO_LARGE', `${address}: ${detail}`, error)
    case status.UNIMPLEMENTED:
      return refusedAs(
        'MALFORMED_REQUEST',
        `${address} does not support this call: ${detail}`,
        error,
      )
    case status.INTERNAL:
    case status.UNKNOWN:
      // A connection that breaks in the middle of a frame also ends as INTERNAL.
      return lost(address, detail, true)
    default:
      return refusedAs('INTERNAL', `${address}: ${detail}`, error)
  }
}

/** Returns undefined if the trailer has no refusal, or one that cannot be decoded. */
export function refusalIn(metadata: Metadata | undefined): CountersignError | undefined {
  const [bytes] = metadata?.get(refusalTrailer) ?? []
  if (!(bytes instanceof Buffer)) return undefined
  try {
    return CountersignError.fromRefusal(decodeRefusal(bytes))
  } catch {
    return undefined
  }
}

function wasNeverSent(detail: string): boolean {
  return /No connection established|Name resolution failed|Failed to connect|Waiting for LB pick/.test(
    detail,
  )
}

export function lost(address: string, detail: string, wasSent: boolean): AttemptFailure {
  if (!wasSent && hasExpired(detail)) {
    const error = new CountersignError(
      'CERTIFICATE_MISFIT',
      `The certificate of the node at ${address}, or of its CA, has expired. Run \`countersign certificate renew\` where the CA key is. The node can keep running.`,
      { cause: detail, details: { outOfDate: true } },
    )
    return { kind: 'lost', wasSent, error }
  }
  const mismatch = wasSent ? null : mismatchIn(detail)
  const error =
    mismatch === null
      ? new CountersignError('UNREACHABLE', `${address} did not answer: ${reasonIn(detail)}`)
      : new CountersignError(
          'CERTIFICATE_MISFIT',
          `${address} cannot be verified as a node of this cluster: ${mismatch}. Check that ca.pem belongs to this cluster (--dir), and that the address is a client address.`,
          { cause: detail, details: notYetValid.test(detail) ? { outOfDate: true } : {} },
        )
  return { kind: 'lost', wasSent, error }
}

/** Shortens an error message of grpc-js to the part that helps a user. */
function reasonIn(detail: string): string {
  if (detail.includes('ECONNREFUSED')) return 'nothing listens there'
  if (/ENOTFOUND|EAI_AGAIN|Name resolution failed/.test(detail))
    return 'its host name does not resolve'
  return detail
    .replace(/^No connection established\. Last error: (Error: )?/, '')
    .replace(/\.? Resolution note: $/, '')
}

function refusedAs(
  code: 'TOO_LARGE' | 'MALFORMED_REQUEST' | 'INTERNAL',
  message: string,
  cause: ServiceError,
  details: ErrorDetails = {},
): AttemptFailure {
  return { kind: 'refused', error: new CountersignError(code, message, { cause, details }) }
}

const notYetValid = /certificate is not yet valid|CERT_NOT_YET_VALID/

/** TLS error messages of Node.js and OpenSSL, each with its explanation. The first match wins. */
const reasons: readonly (readonly [RegExp, string])[] = [
  [/wrong version number/, 'it does not speak TLS'],
  [/altnames|ALTNAME/, 'its certificate does not name this address'],
  [notYetValid, 'its certificate is not valid yet'],
  [
    /self[- ]signed|unable to (verify|get)\b.*\b(certificate|issuer)|certificate signature failure/,
    'its certificate is not signed by the given CA',
  ],
]

function hasExpired(detail: string): boolean {
  return /certificate has expired|CERT_HAS_EXPIRED/.test(detail)
}

/**
 * Explains why the TLS handshake rules out a node of this cluster. Returns null for other, possibly transient, errors.
 */
function mismatchIn(detail: string): string | null {
  return reasons.find(([pattern]) => pattern.test(detail))?.[1] ?? null
}

/** Each signal gets one listener, because pending calls share a signal and adding a listener takes linear time. */
const waiting = new WeakMap<AbortSignal, Set<() => void>>()

/** Returns a function that unsubscribes. */
export function onAbort(signal: AbortSignal, aborted: () => void): () => void {
  const callbacks = waiting.get(signal) ?? listenTo(signal)
  callbacks.add(aborted)
  return () => callbacks.delete(aborted)
}

function listenTo(signal: AbortSignal): Set<() => void> {
  const callbacks = new Set<() => void>()
  waiting.set(signal, callbacks)
  signal.addEventListener('abort', () => {
    for (const callback of callbacks) callback()
  })
  return callbacks
}
