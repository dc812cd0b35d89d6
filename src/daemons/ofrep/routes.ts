/** The routes of OFREP: one flag, all flags, and the stream of changes (docs/reference/readers.md#ofrep). */
import { createHash } from 'node:crypto'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { CountersignError } from '../../base/errors.js'
import { parseRequest } from '../../base/parse-request.js'
import { badInput } from '../../base/failures.js'
import { isObject } from '../../base/unknown-json.js'
import { User, type Context, type Evaluated } from '../../domain/flags/index.js'
import { answerError, fromThrown, isTagKnown, leftOut } from '../../server/api/http/index.js'
import type { FlagEvents } from './events.js'
import type { Flags } from './flags.js'
import { contextBytesMax } from './limits.js'

export const ofrepRoot = '/ofrep/v1/'
export const eventsRoute = `${ofrepRoot}events`
const flagsRoute = `${ofrepRoot}evaluate/flags`
const config = leftOut('OFREP has a document of its own.')

interface OfrepOptions {
  /** The prefix whose flags a request asks for. */
  readonly prefixOf: (request: FastifyRequest) => string
  /** Throws a CountersignError while the flags are not known. */
  readonly flagsOf: (prefix: string) => Flags
  /** The path and query at which a provider opens its stream. */
  readonly streamOf: (prefix: string) => string
  readonly events: FlagEvents
  /** Gets the context of each request. */
  readonly noteUser?: (context: Context) => void
  readonly unexpected: (error: CountersignError) => void
}

export function addOfrepRoutes(server: FastifyInstance, options: OfrepOptions): void {
  const { prefixOf, flagsOf, streamOf, events, unexpected } = options
  void server.register((scope, _options, done) => {
    // `curl -d` calls JSON a form.
    scope.removeAllContentTypeParsers()
    const parsing = { parseAs: 'string', bodyLimit: contextBytesMax } as const
    scope.addContentTypeParser('*', parsing, (_request, body, parsed) => parsed(null, body))
    scope.setErrorHandler((thrown, _request, reply) => {
      const error = fromThrown(thrown)
      if (error.code === 'INTERNAL') unexpected(error)
      return refuseOfrep(reply, error)
    })

    // Some providers leave the slashes of a key unescaped.
    scope.post(`${flagsRoute}/*`, { config }, (request, reply) => {
      const [key = '', user] = [keyIn(request), userIn(request, options)]
      const found = flagsOf(prefixOf(request)).find(key)?.(user)
      if (found !== undefined)
        return reply.code(found.kind === 'value' ? 200 : 400).send(resultOf(key, found))
      return reply
        .code(404)
        .send({ key, errorCode: 'FLAG_NOT_FOUND', errorDetails: `There is no flag ${key}.` })
    })

    scope.post(flagsRoute, { config }, (request, reply) => {
      const [prefix, user] = [prefixOf(request), userIn(request, options)]
      const all = flagsOf(prefix).all()
      const body = JSON.stringify({
        flags: Array.from(all, ([key, evaluate]) => resultOf(key, evaluate(user))),
        eventStreams: [{ type: 'sse', endpoint: { requestUri: streamOf(prefix) } }],
      })
      // The answer depends on the context, so only the answer itself can say that nothing has changed.
      const etag = `"${createHash('sha256').update(body).digest('hex').slice(0, 32)}"`
      void reply.header('etag', etag)
      if (isTagKnown(request, etag)) return reply.code(304).send()
      return reply.type('application/json; charset=utf-8').send(body)
    })

    scope.get(eventsRoute, { config, exposeHeadRoute: false }, (request, reply) => {
      const prefix = prefixOf(request)
      // nginx would otherwise hold the events back until its buffer is full.
      void reply.type('text/event-stream; charset=utf-8').header('x-accel-buffering', 'no').hijack()
      events.add(prefix, reply.raw.writeHead(200, reply.getHeaders() as Record<string, string>))
    })
    done()
  })
  server.addHook('preClose', (done) => {
    events.close()
    done()
  })
}

/** Returns an error in the form of OFREP, and sets its status. */
function refuseOfrep(reply: FastifyReply, error: CountersignError): object {
  const key = keyIn(reply.request)
  const { message } = answerError(reply, error).error
  if (error.code === 'TOO_LARGE') {
    void reply.code(400)
    const errorDetails = `The context has more than ${contextBytesMax} bytes. Send only the attributes that rules use.`
    return { key, errorCode: 'INVALID_CONTEXT', errorDetails }
  }
  const errorCode = error.code === 'INPUT_INVALID' ? 'INVALID_CONTEXT' : 'GENERAL'
  return { key, errorCode, errorDetails: message }
}

const keyIn = ({ params }: FastifyRequest): string | undefined =>
  (params as Readonly<Record<string, string | undefined>>)['*']

/** Providers leave out a context that has no attributes. Throws INPUT_INVALID or TOO_LARGE. */
function userIn({ body }: FastifyRequest, { noteUser }: OfrepOptions): User {
  const example = 'Send JSON such as {"context":{"targetingKey":"user-1"}}.'
  const request = typeof body === 'string' && body !== '' ? parseRequest(body) : {}
  const context = isObject(request) ? (request['context'] ?? {}) : undefined
  if (!isObject(context)) throw badInput(`The request has no valid context. ${example}`)
  if (typeof (context['targetingKey'] ?? '') !== 'string')
    throw badInput(`The targetingKey must be a string. ${example}`)
  noteUser?.(context)
  return new User(context)
}

function resultOf(key: string, found: Evaluated): object {
  if (found.kind === 'error') return { key, errorCode: found.code, errorDetails: found.why }
  const { value, variant, reason, hasRules } = found
  return {
    key,
    // OFREP has no null. Without a value, the program gets its own default.
    value: value ?? undefined,
    // Nor has it the reason DEFAULT. STATIC would let a provider keep one user's result for all.
    reason: !hasRules ? 'STATIC' : reason === 'DEFAULT' ? 'UNKNOWN' : reason,
    // Python's provider fails without a variant, and would so ignore a kill switch.
    variant: variant ?? 'default',
  }
}
