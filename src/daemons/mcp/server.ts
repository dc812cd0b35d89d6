/**
 * Connects the tools and resources to the official MCP SDK, which saves us tracking protocol revisions and client
 * quirks. It speaks revision 2026-07-28, in which each request is self-contained, and the earlier ones, which begin
 * with `initialize`. We use version 2 of the SDK, because version 1 ends at revision 2025-11-25 and includes a web
 * server. The build bundles the SDK, so users cannot update it separately.
 */
import {
  CLIENT_INFO_META_KEY,
  McpServer,
  ProtocolError,
  ProtocolErrorCode,
  ResourceNotFoundError,
  isJSONRPCNotification,
  isJSONRPCRequest,
  isJSONRPCResponse,
  parseJSONRPCMessage,
  type CallToolResult,
  type Implementation,
  type JSONRPCMessage,
  type JSONRPCRequest,
  type RequestId,
  type ServerContext,
  type Tool as ListedTool,
  type Transport,
} from '@modelcontextprotocol/server'
import { serveStdio } from '@modelcontextprotocol/server/stdio'
import { CountersignError } from '../../base/errors.js'
import { tryParseJson } from '../../base/parse-json.js'
import type { Json } from '../../core/signing/index.js'
import { jsonText, withMarks } from './marked-text.js'
import type { Resources } from './resources.js'
import type { Explain, Tool } from './tool.js'

interface ServerFeatures {
  readonly version: string
  /** Tells the model what this server is for. */
  readonly instructions: string
  readonly tools: readonly Tool[]
  readonly resources: Resources
  readonly explain: Explain
}

/** Serves until the input has ended and every request is answered. */
export async function serve(streams: Streams, offer: ServerFeatures): Promise<void> {
  const pipe = new Pipe(streams)
  const connection = serveStdio(() => serverOf(offer), { transport: pipe })
  await pipe.finished
  await connection.close()
}

/** The lists do not change while the process runs, so clients may cache them. */
const cacheable = { ttlMs: 3_600_000, cacheScope: 'private' } as const

/** Avoids `registerTool`, because our tools check their own arguments and word errors for a model. */
function serverOf({ version, instructions, tools, resources, explain }: ServerFeatures): McpServer {
  const identity = { name: 'countersign', title: 'Countersign', version }
  const whole = new McpServer(identity, {
    capabilities: { tools: {}, resources: {} },
    instructions,
    cacheHints: {
      'server/discover': cacheable,
      'tools/list': cacheable,
      'resources/templates/list': cacheable,
    },
  })
  const { server } = whole
  server.setRequestHandler('tools/list', () => ({
    tools: tools.map(({ description }) => description as unknown as ListedTool),
  }))
  server.setRequestHandler('tools/call', async ({ params }, context): Promise<CallToolResult> => {
    const tool = tools.find(({ description }) => description.name === params.name)
    if (tool === undefined) {
      const message = `There is no tool ${params.name}: see tools/list.`
      throw new ProtocolError(ProtocolErrorCode.InvalidParams, message)
    }
    const { signal } = context.mcpReq
    const caller = { name: clientName(server, context), signal, explain }
    const { value, isError } = await tool.call((params.arguments ?? {}) as Json, caller)
    const marked = withMarks(value)
    const text = jsonText(marked)
    return { content: [{ type: 'text', text }], structuredContent: { ...marked }, isError }
  })
  server.setRequestHandler('resources/list', ({ params }) =>
    explained(() => resources.list(params?.cursor)),
  )
  server.setRequestHandler('resources/templates/list', () => ({
    resourceTemplates: [...resources.templates],
  }))
  server.setRequestHandler('resources/read', async ({ params: { uri } }) => {
    const contents = await explained(() => resources.read(uri))
    if (contents === null) throw new ResourceNotFoundError(uri)
    return { contents: [...contents] }
  })
  return whole
}

/** Puts the error code into the message, because clients show nothing else of an error. */
async function explained<T>(act: () => Promise<T>): Promise<T> {
  try {
    return await act()
  } catch (thrown) {
    const { code, message } = CountersignError.from(thrown)
    throw new ProtocolError(ProtocolErrorCode.InternalError, `${code}: ${message}`)
  }
}

/** Returns the name that the client gives itself. It is only displayed, never trusted. */
function clientName(server: McpServer['server'], { mcpReq }: ServerContext): string {
  const said = (mcpReq.envelope ?? {}) as { readonly [CLIENT_INFO_META_KEY]?: Implementation }
  const info =
    said[CLIENT_INFO_META_KEY] ??
    // Clients before 2026-07-28 say it once, and the SDK has no other place for it.
    // eslint-disable-next-line @typescript-eslint/no-deprecated
    server.getClientVersion()
  if (info === undefined || info.name === '') return 'unknown client'
  return info.version === '' ? info.name : `${info.name} ${info.version}`
}

interface Streams {
  readonly input: AsyncIterable<Uint8Array>
  readonly write: (line: string) => void
}

/**
 * A transport for newline-delimited MCP messages. The SDK's own transport drops pending requests when the input ends.
 * This one answers them first, so that `printf ... | countersign mcp` works.
 */
class Pipe implements Transport {
  onmessage?: (message: JSONRPCMessage) => void
  onclose?: () => void
  onerror?: (error: Error) => void
  /** Resolves when the input has ended and every request is answered. Rejects if the input cannot be read. */
  readonly finished: Promise<void>
  readonly #streams: Streams
  readonly #unanswered = new Set<RequestId>()
  #started: () => void = () => undefined
  #answered: () => void = () => undefined

  constructor(streams: Streams) {
    this.#streams = streams
    const started = new Promise<void>((resolve) => {
      this.#started = resolve
    })
    this.finished = started.then(() => this.#read())
  }

  start(): Promise<void> {
    this.#started()
    return Promise.resolve()
  }

  send(message: JSONRPCMessage): Promise<void> {
    this.#write(message)
    if (isJSONRPCResponse(message) && message.id !== undefined) this.#settle(message.id)
    return Promise.resolve()
  }

  close(): Promise<void> {
    this.onclose?.()
    return Promise.resolve()
  }

  async #read(): Promise<void> {
    for await (const line of linesOf(this.#streams.input)) {
      if (line.trim() !== '') this.#take(line)
    }
    if (this.#unanswered.size === 0) return
    await new Promise<void>((resolve) => {
      this.#answered = resolve
    })
  }

  #take(line: string): void {
    const value = tryParseJson(line)
    if (value === undefined) {
      this.#refuse(ProtocolErrorCode.ParseError, 'This line is not JSON.')
      return
    }
    let message: JSONRPCMessage
    try {
      message = parseJSONRPCMessage(withDefaults(value as object))
    } catch {
      this.#refuse(ProtocolErrorCode.InvalidRequest, 'This line is not a JSON-RPC 2.0 message.')
      return
    }
    // A subscription lasts as long as the connection, so its answer is not waited for.
    if (isJSONRPCRequest(message) && message.method !== 'subscriptions/listen') {
      this.#unanswered.add(message.id)
    } else if (isJSONRPCNotification(message) && message.method === 'notifications/cancelled') {
      const { requestId } = (message.params ?? {}) as { readonly requestId?: RequestId }
      if (requestId !== undefined) this.#settle(requestId)
    }
    this.onmessage?.(message)
  }

  #refuse(code: number, message: string): void {
    this.#write({ jsonrpc: '2.0', error: { code, message } })
  }

  #write(message: JSONRPCMessage): void {
    this.#streams.write(`${JSON.stringify(message)}\n`)
  }

  #settle(id: RequestId): void {
    this.#unanswered.delete(id)
    if (this.#unanswered.size === 0) this.#answered()
  }
}

/** Fills in fields that the protocol requires but that hand-written clients omit. */
function withDefaults(value: Partial<JSONRPCRequest>): object {
  const message = { jsonrpc: '2.0', ...value }
  if (value.method !== 'initialize') return message
  const { clientInfo, ...params } = value.params ?? {}
  const named = { name: '', version: '', ...(clientInfo as object | undefined) }
  return {
    ...message,
    params: { protocolVersion: '', capabilities: {}, ...params, clientInfo: named },
  }
}

/** Splits only at line feeds, because a JSON string may contain other line separators unescaped. */
async function* linesOf(input: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const decoder = new TextDecoder()
  let rest = ''
  for await (const bytes of input) {
    const parts = (rest + decoder.decode(bytes, { stream: true })).split('\n')
    rest = parts.pop() ?? ''
    yield* parts
  }
  yield rest
}
