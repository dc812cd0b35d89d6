import type { FastifyContextConfig, FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { parseAddress } from '../../../base/address.js'
import { errorTable, type ErrorCode } from '../../../base/error-table.js'
import { CountersignError } from '../../../base/errors.js'

/** Port 0 picks a free port. Returns `http://host:port` as bound. Throws CONFIG_INVALID for an unusable address. */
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

export function addSecurityHeaders(server: FastifyInstance): void {
  server.addHook('onRequest', (_request, reply, done) => {
    void reply.headers(securityHeaders)
    done()
  })
}

export interface RouteRow {
  readonly path: string
  readonly what: string
}

/** Returns the options of a route whose query has these parameters and no others. */
export function withQuery(
  config: FastifyContextConfig,
  properties: object,
  required?: readonly string[],
) {
  const querystring = { type: 'object', additionalProperties: false, properties }
  return { config, schema: { querystring: { ...querystring, ...(required && { required }) } } }
}

/** The response to an unknown route lists `routes`. */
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

/** The body of every HTTP error response. The codes are the stable ones of base/error-table.ts. */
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
      // The details of an internal error go to the node's log, and are not revealed to the caller.
      message: error.code === 'INTERNAL' ? row.sentence : error.message,
      retryable: row.retryable,
      details: error.code === 'INTERNAL' ? {} : error.details,
    },
  }
}

/** Maps fastify's own client errors, such as a bad URL or query, to INPUT_INVALID or TOO_LARGE. */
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
 * The headers of every response. The page loads only its own files, runs no inline script, cannot be framed, and can
 * connect only to its own node.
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
    // Strings cannot become markup or code. The only policy creates the URLs of the page's own workers.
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
