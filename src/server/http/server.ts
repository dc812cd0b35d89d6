import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { parseAddress } from '../../base/address.js'
import { CountersignError, errorTable, type ErrorCode } from '../../base/errors.js'

/**
 * `listen`: host:port; port 0 takes a free one. Returns `http://host:port` as it listens. Throws
 * CONFIG_INVALID when it cannot listen there.
 */
export async function listenOn(
  server: FastifyInstance,
  listen: string,
  purpose: string,
): Promise<string> {
  try {
    const address = parseAddress(listen)
    if (address === null) throw new Error('It is not host:port.')
    return await server.listen({ ...address })
  } catch (cause) {
    await server.close()
    const message = `Cannot listen on ${listen} for ${purpose}.`
    throw new CountersignError('CONFIG_INVALID', message, { cause })
  }
}

/** What an HTTP port of ours says when it cannot do what it was asked for. */
export interface RouteRow {
  readonly path: string
  readonly what: string
}

/** `routes`: shown by the answer to an unknown one. */
export function addFailures(
  server: FastifyInstance,
  routes: readonly RouteRow[],
  unexpected: (error: CountersignError, request: FastifyRequest) => void,
): void {
  server.setNotFoundHandler((request, reply) => {
    const message = `There is no ${request.method} ${withoutQuery(request.url)} here.`
    return answerError(
      reply,
      new CountersignError('UNKNOWN_ROUTE', message, { details: { routes } }),
    )
  })
  server.setErrorHandler((thrown, request, reply) => {
    const error = fromThrown(thrown)
    if (error.code === 'INTERNAL') unexpected(error, request)
    return answerError(reply, error)
  })
}

function withoutQuery(url: string): string {
  return url.slice(0, 200).split('?')[0] ?? ''
}

/** Every failure of the status endpoint in one shape, with the stable codes of errors.ts. */
export interface ErrorAnswer {
  readonly error: {
    readonly code: ErrorCode
    readonly message: string
    readonly retryable: boolean
    readonly details: Readonly<Record<string, unknown>>
  }
}

export function answerError(reply: FastifyReply, error: CountersignError): ErrorAnswer {
  const row = errorTable[error.code]
  void reply.code(row.http)
  return {
    error: {
      code: error.code,
      // The particulars of what nobody expected are for the log of the node, not for a stranger.
      message: error.code === 'INTERNAL' ? row.sentence : error.message,
      retryable: row.retryable,
      details: error.code === 'INTERNAL' ? {} : error.details,
    },
  }
}

/** What fastify itself refuses (a bad URL, a query) is an input that is not valid, or too large. */
export function fromThrown(thrown: unknown): CountersignError {
  if (thrown instanceof CountersignError) return thrown
  const status = statusCodeOf(thrown)
  if (status !== null && status >= 400 && status < 500) {
    const message = thrown instanceof Error ? thrown.message : 'The request is not valid.'
    const code = status === 413 ? 'TOO_LARGE' : 'INPUT_INVALID'
    return new CountersignError(code, message, { cause: thrown })
  }
  return CountersignError.from(thrown)
}

function statusCodeOf(thrown: unknown): number | null {
  if (typeof thrown !== 'object' || thrown === null) return null
  if ('validation' in thrown) return 400
  return 'statusCode' in thrown && typeof thrown.statusCode === 'number' ? thrown.statusCode : null
}

/**
 * Headers of every answer. The page loads its own files and nothing else, runs no inline script,
 * cannot be framed, and cannot send anything anywhere but to its own node.
 */
export const securityHeaders: Readonly<Record<string, string>> = {
  'content-security-policy': [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self'",
    "font-src 'self'",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    // No string becomes markup or code; the one policy only names the page's own workers.
    "require-trusted-types-for 'script'",
    'trusted-types countersign-workers',
  ].join('; '),
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'permissions-policy': 'camera=(), geolocation=(), microphone=()',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
  'cache-control': 'no-store',
}
