/** The routes of OFREP: one flag, all flags, and the stream of changes (docs/reference/readers.md#ofrep). */
import { createHash } from 'node:crypto'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { CountersignError } from '../../base/errors.js'
import { timeSlices } from '../../base/time-slices.js'
import { User, type UserContext } from '../../domain/flags/index.js'
import {
  answerError,
  eventStreamType,
  fromThrown,
  isTagKnown,
  leftOut,
} from '../../server/api/http/index.js'
import { contextIn } from './context.js'
import type { FlagEvents } from './events.js'
import type { Flags } from './flags.js'
import { contextBytesMax, flagsInStep } from './limits.js'

export const ofrepRoot = '/ofrep/v1/'
export const eventsRoute = `${ofrepRoot}events`
const flagsRoute = `${ofrepRoot}evaluate/flags`
const json = 'application/json; charset=utf-8'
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
  readonly noteUser?: (context: UserContext) => void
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
      const key = keyIn(request) ?? ''
      const user = userIn(request, options)
      const answer = flagsOf(prefixOf(request)).find(key)?.(user)
      if (answer !== undefined)
        return reply
          .code(answer.isError ? 400 : 200)
          .type(json)
          .send(answer.json)
      return reply
        .code(404)
        .send({ key, errorCode: 'FLAG_NOT_FOUND', errorDetails: `There is no flag ${key}.` })
    })

    scope.post(flagsRoute, { config }, async (request, reply) => {
      const prefix = prefixOf(request)
      const user = userIn(request, options)
      const flags = await answerAll(flagsOf(prefix), user)
      const streams = [{ type: 'sse', endpoint: { requestUri: streamOf(prefix) } }]
      const body = Buffer.from(`{"flags":[${flags}],"eventStreams":${JSON.stringify(streams)}}`)
      // The answer depends on the context, so only the answer itself can say that nothing has changed.
      const etag = `"${createHash('sha256').update(body).digest('hex').slice(0, 32)}"`
      void reply.header('etag', etag)
      if (isTagKnown(request, etag)) return reply.code(304).send()
      return reply.type(json).send(body)
    })

    scope.get(eventsRoute, { config, exposeHeadRoute: false }, (request, reply) => {
      const prefix = prefixOf(request)
      // nginx would otherwise hold the events back until its buffer is full.
      void reply.type(eventStreamType).header('x-accel-buffering', 'no').hijack()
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

function userIn({ body }: FastifyRequest, { noteUser }: OfrepOptions): User {
  const context = contextIn(body)
  noteUser?.(context)
  return new User(context)
}

/** The caller chooses the context, and a large one makes each flag slow. So others get their turn in between. */
async function answerAll(flags: Flags, user: User): Promise<string> {
  const answers: string[] = []
  for (const flag of flags.all()) {
    if (answers.length % flagsInStep === 0 && timeSlices.isSpent()) await timeSlices.next()
    answers.push(flag(user).json)
  }
  return answers.join()
}
