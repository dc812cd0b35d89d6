/**
 * Serves the configuration over HTTP, for services without a client library: a value, a list, a long poll and a stream
 * of changes (docs/guides/reading-configuration.md#read-settings-over-http). Nodes, edges and a replica's local port use the same routes.
 */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import {
  isId,
  isPath,
  limits as signedLimits,
  parseDuration,
  type Reader,
} from '../../../core/approval/index.js'
import { errorTable } from '../../../base/error-table.js'
import { CountersignError } from '../../../base/errors.js'
import type { EntryReads } from '../../node/ports/index.js'
import { readerHeader } from '../../../wire/index.js'
import { entriesPage, readInSlices, valueAt } from '../reading/index.js'
import { answerError, securityHeaders } from './server.js'
import { Encoded, sendJson } from './send-json.js'
import { eventStreamType, frameEvent } from './event-stream.js'
import { readFor, unescapedPath } from './requests.js'
import {
  bodyOf,
  ConfigStreams,
  parseEventId,
  positionEvent,
  shownEntry,
  tagOf,
  type StreamPosition,
  type ConfigRequest,
} from './config-streams.js'
import { configOperations } from './config-operations.js'
import { treeAnswer } from './config-tree.js'
import { entriesListedMax, listBytesMax, longestWaitMs, type ConfigHttpLimits } from './limits.js'

export interface ConfigRoutes {
  /** Returns the number of open streams and long polls. */
  readonly readers: () => number
  close(): void
}

const routePrefix = '/config'

const { readerLabelsMax, readerTextMax } = signedLimits
const wordForm = `^[^\\p{C}]{1,${readerTextMax}}$`
const labelForm = `^[^\\p{C}=]{1,${readerTextMax}}=[^\\p{C}]{0,${readerTextMax}}$`

const query = {
  type: 'object',
  additionalProperties: false,
  properties: {
    wait: {
      description: 'With `If-None-Match`, waits this long for a change, such as `30s`.',
      type: 'string',
      maxLength: 20,
    },
    limit: { type: 'integer', minimum: 1, maximum: entriesListedMax, default: entriesListedMax },
    tree: {
      description: 'Asks for a prefix as one nested object.',
      type: 'string',
      enum: ['', 'true', '1'],
    },
    after: {
      description: 'The path after which a list continues.',
      type: 'string',
      maxLength: 1024,
    },
    since: {
      description: 'The revision after which a stream starts.',
      type: 'integer',
      minimum: 0,
      maximum: Number.MAX_SAFE_INTEGER,
    },
    consumer: {
      description: 'The name that the calling service gives itself.',
      type: 'string',
      maxLength: 63,
    },
    unit: {
      description: "The caller's process or host, which decides its stage in a rollout.",
      type: 'string',
      pattern: wordForm,
    },
    label: {
      description: 'The labels of the replica, each as `name=value`.',
      type: 'array',
      maxItems: readerLabelsMax,
      items: { type: 'string', pattern: labelForm },
    },
  },
} as const

interface Query {
  readonly wait?: string
  readonly limit: number
  readonly tree?: string
  readonly after?: string
  readonly since?: number
  readonly consumer?: string
  readonly unit?: string
  readonly label?: readonly string[]
}

type Request = FastifyRequest<{ Querystring: Query }>

interface Answer {
  readonly revision: number
  readonly tag: string
  readonly send: (reply: FastifyReply) => FastifyReply
  /** Releases the response's memory slot if its body will not be sent. */
  readonly discard: () => void
}

/** What differs between the ports that have these routes. */
export interface ConfigReaders {
  readonly limits: ConfigHttpLimits
  /** Throws if readers should use another node. */
  readonly refuse?: () => void
  /** Ends all streams and long polls. */
  readonly removal?: AbortSignal | undefined
  /** Throws unless the caller may read. `parse` says what it asks for, and `waits` whether that is a stream or long poll. */
  admit(reply: FastifyReply, parse: () => ConfigSelection, waits: boolean): ConfigRequest
  /** Called when the request has got its first answer. */
  noteReader?(request: ConfigRequest, reply: FastifyReply): void
}

export type ConfigSelection = Omit<ConfigRequest, 'source' | 'identity'>

export function serveConfig(server: FastifyInstance, options: ConfigReaders): ConfigRoutes {
  const { limits, refuse = () => undefined } = options
  const streams = new ConfigStreams(limits, refuse)
  options.removal?.addEventListener('abort', () => streams.endAll())

  server.get<{ Querystring: Query }>(
    `${routePrefix}/*`,
    // Fastify also routes HEAD requests here.
    { schema: { querystring: query }, config: configOperations },
    async (request, reply) => {
      if (wantsEvents(request)) {
        stream(request, reply)
        return reply
      }
      const selection = admitted(request, reply)
      const { revision, tag, send } = await read(request, reply, selection)
      const ageMs = selection.source.status().audit?.certified?.ageMs ?? null
      void reply.headers({
        etag: tag,
        'cache-control': 'private, no-cache',
        'countersign-revision': revision,
        ...(ageMs !== null && { age: Math.round(ageMs / 1000) }),
      })
      return isKnown(request, tag) ? reply.code(304).send() : send(reply)
    },
  )

  function admitted(request: Request, reply: FastifyReply): ConfigRequest {
    const waits = wantsEvents(request) || request.query.wait !== undefined
    return options.admit(reply, () => parseRequest(request), waits)
  }

  /**
   * An EventSource does not reconnect after an answer that is not a stream. So temporary errors are sent as an event,
   * and only errors that the reader has to fix get their HTTP status.
   */
  function stream(request: Request, reply: FastifyReply): void {
    try {
      const selection = admitted(request, reply)
      if (request.method === 'HEAD') void reply.headers(streamHeaders).send()
      else follow(request, reply, selection)
    } catch (thrown) {
      const error = CountersignError.from(thrown)
      if (!errorTable[error.code].retryable) throw error
      const { error: shown } = answerError(reply, error)
      const data = JSON.stringify({ error: shown })
      void reply
        .code(200)
        .headers(streamHeaders)
        .send(frameEvent({ retry: limits.refusedRetryMs, event: 'refused', data }))
    }
  }

  /** Responds immediately, or with `wait` and a matching ETag, after the next change or the timeout. */
  async function read(
    request: Request,
    reply: FastifyReply,
    selection: ConfigRequest,
  ): Promise<Answer> {
    const untilMs = performance.now() + waitIn(request.query)
    const gone = new AbortController()
    reply.raw.once('close', () => {
      gone.abort()
    })
    let answer = await look(request, reply, selection)
    options.noteReader?.(selection, reply)
    while (isTagKnown(request, answer.tag)) {
      // Drop the body: the reader already has it, and thousands of readers may be waiting.
      answer.discard()
      answer = { ...answer, ...bodiless }
      const leftMs = untilMs - performance.now()
      if (leftMs <= 0 || gone.signal.aborted) break
      const isChanged = await streams.changed(selection, answer.revision, leftMs, gone.signal)
      refuse()
      if (!isChanged) break
      answer = await look(request, reply, selection)
    }
    return answer
  }

  function look(request: Request, reply: FastifyReply, selection: ConfigRequest): Promise<Answer> {
    if (request.query.tree !== undefined) return tree(request, selection, reply)
    return selection.prefix.endsWith('/')
      ? list(selection, request.query, reply)
      : value(selection, isTagKnown(request, absentTag), reply)
  }

  function follow(request: Request, reply: FastifyReply, selection: ConfigRequest): void {
    if (request.query.tree !== undefined) throw invalid('tree', 'is not a stream: use `wait`')
    streams.refuseWhenFull()
    const now = selection.source.status().machine.appliedIndex
    const start = startOf(request) ?? { revision: now, taken: Infinity }
    streams.add(reply.raw, selection, start, () => {
      reply.hijack()
      const notice = reply.getHeader(readerHeader)
      reply.raw.writeHead(200, {
        ...securityHeaders,
        ...streamHeaders,
        ...(notice !== undefined && { [readerHeader]: notice }),
      })
      reply.raw.write(frameEvent({ retry: limits.retryMs, ...positionEvent(start) }))
    })
    options.noteReader?.(selection, reply)
  }

  return {
    readers: () => streams.size,
    close: () => {
      streams.close()
    },
  }
}

async function value(
  { source, prefix: path, reader }: ConfigRequest,
  isAbsenceKnown: boolean,
  response: FastifyReply,
): Promise<Answer> {
  const found = await readInSlices(source, readFor(response), (now: () => EntryReads) =>
    valueAt(now, path, reader),
  )
  const { value: entry, firstRevision: revision, discard } = found
  if (entry !== undefined) {
    const { type, json } = bodyOf(entry)
    const tag = `"${entry.modRevision}"`
    return { revision, tag, discard, send: (reply) => reply.type(type).send(JSON.stringify(json)) }
  }
  if (isAbsenceKnown) return { revision, tag: absentTag, ...bodiless }
  throw new CountersignError('UNKNOWN_PATH', `Nothing is set at ${path}.`, {
    details: { path, revision },
  })
}

async function list(
  { source, prefix, reader: viewer }: ConfigRequest,
  { limit, after }: Query,
  response: FastifyReply,
): Promise<Answer> {
  if (after !== undefined && !isPath(after)) throw invalid('after', 'is not a path')
  const selection = {
    prefix,
    viewer,
    limit,
    bytesMax: listBytesMax,
    ...(after !== undefined && { after }),
  }
  const found = await readInSlices(source, readFor(response), (now: () => EntryReads) =>
    entriesPage(now, selection, ({ path, modRevision, content }) => {
      const json = Buffer.from(JSON.stringify(shownEntry({ path, modRevision, content })))
      // The limit is on the values, so that long paths do not shorten a page.
      return { item: { path, modRevision, json }, bytes: json.length - path.length }
    }),
  )
  const {
    value: { items, next },
    revision,
    discard,
  } = found
  const send = (reply: FastifyReply): FastifyReply =>
    sendJson(reply, { revision, entries: new Encoded(items.map(({ json }) => json)), next })
  return { revision, tag: `W/"${tagOf(items)}"`, discard, send }
}

async function tree(
  request: Request,
  selection: ConfigRequest,
  response: FastifyReply,
): Promise<Answer> {
  const { limit, after } = request.query
  if (!selection.prefix.endsWith('/')) throw invalid('tree', 'needs a prefix that ends in "/"')
  if (after !== undefined || limit !== entriesListedMax) {
    throw invalid('tree', 'has no pages: leave out `limit` and `after`')
  }
  const found = await readInSlices(selection.source, readFor(response), (now: () => EntryReads) =>
    treeAnswer(now, selection, (tag) => isKnown(request, tag)),
  )
  // A change may come while the tree is written, and a reader that waits must not miss it.
  const { value, firstRevision: revision, discard } = found
  const send = (reply: FastifyReply): FastifyReply =>
    reply.type('application/json; charset=utf-8').send(value.json)
  return { revision, tag: value.tag, discard, send }
}

const bodiless: Pick<Answer, 'send' | 'discard'> = {
  send: (reply) => reply.send(),
  discard: () => undefined,
}

const streamHeaders = { 'content-type': eventStreamType } as const

/** A path without a value has revision 0, so a reader can wait for its first value. */
const absentTag = '"0"'

/** Returns the path or prefix that a request names. As a parameter it may bring its own first slash, or be only that. */
export function prefixIn({ url }: FastifyRequest): string {
  const [escaped = ''] = url.slice(routePrefix.length).split('?')
  return unescapedPath(escaped.replace(/^\/%2f(\/$)?/i, '/'))
}

/** Throws INPUT_INVALID. */
function parseRequest(request: Request): ConfigSelection {
  const { query } = request
  const prefix = prefixIn(request)
  if (prefix !== '/' && !isPath(prefix.endsWith('/') ? prefix.slice(0, -1) : prefix)) {
    const problem = 'is neither a path such as /prod/timeout_ms nor a prefix that ends in "/"'
    throw invalid(prefix, problem)
  }
  const { consumer } = query
  if (consumer !== undefined && !isId(consumer)) {
    throw invalid('consumer', 'is not a valid id: use a to z, 0 to 9 and "-"')
  }
  const reader = readerIn(query)
  return { prefix, ...(consumer !== undefined && { consumer }), ...(reader && { reader }) }
}

/** Without a replica (a process or host), the service counts as one replica. Throws INPUT_INVALID. */
function readerIn({ consumer, unit = consumer, label = [] }: Query): Reader | undefined {
  if (unit === undefined) {
    if (label.length === 0) return undefined
    throw invalid('label', 'needs a replica: add `unit`, the name of the process or host')
  }
  const labels = label.map((text) => {
    const end = text.indexOf('=')
    return { name: text.slice(0, end), value: text.slice(end + 1) }
  })
  return { unit, ...(labels.length > 0 && { labels }) }
}

function waitIn({ wait }: Query): number {
  if (wait === undefined) return 0
  const ms = parseDuration(wait)
  if (ms !== null && ms <= longestWaitMs) return ms
  throw invalid('wait', `must be a duration such as 30s, and at most ${longestWaitMs / 1000}s`)
}

/** Returns the position from `Last-Event-ID` or `since`, or null to start at the present. Throws INPUT_INVALID. */
function startOf({ headers, query: { since } }: Request): StreamPosition | null {
  const last = headers['last-event-id']
  if (typeof last === 'string' && last !== '') {
    const position = parseEventId(last)
    if (position === null) throw invalid('Last-Event-ID', 'is not an event id of this stream')
    return position
  }
  return since === undefined ? null : { revision: since, taken: Infinity }
}

function wantsEvents({ headers }: FastifyRequest): boolean {
  return (headers.accept ?? '').includes('text/event-stream')
}

/** The weak comparison of RFC 9110, section 13.1.2. "*" matches any value. */
function isKnown(request: FastifyRequest, tag: string): boolean {
  return isAnyKnown(request) ? tag !== absentTag : isTagKnown(request, tag)
}

function isAnyKnown({ headers }: FastifyRequest): boolean {
  return headers['if-none-match']?.trim() === '*'
}

export function isTagKnown({ headers }: FastifyRequest, tag: string): boolean {
  const known: readonly string[] = headers['if-none-match']?.match(/"[^"]*"/g) ?? []
  return known.includes(tag.replace(/^W\//, ''))
}

function invalid(what: string, problem: string): CountersignError {
  return new CountersignError('INPUT_INVALID', `${what} ${problem}.`, { details: { field: what } })
}
