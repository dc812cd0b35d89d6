/**
 * The chart's relay for `countersign init --invite URL`: `relay.js INVITATION-FILE HOST PORT`. It passes each call of a
 * joiner to the founder, who asks for them, and her answer back. It keeps nothing, and nobody has to trust it
 * (src/tasks/provisioning/founding/relayed.ts).
 */
import { createHash, randomUUID, timingSafeEqual } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { readBounded } from '../../src/base/read-bounded.js'

const [file = '', host = '', port = ''] = process.argv.slice(2)

const callsMax = 256
const callBytesMax = 16 * 1024
const answerBytesMax = 5 * 1024 * 1024
/** The founder holds a call for ten seconds, and a caller gives up after twenty. */
const callMs = 15_000
/** The founder learns that the relay runs from the end of this wait. */
const takeMs = 2000

interface Call {
  readonly call: string
  readonly caller: ServerResponse
  isTaken: boolean
}

const calls = new Map<string, Call>()
const takers = new Set<ServerResponse>()

function send(response: ServerResponse, status: number, body: string | Buffer = '{}'): void {
  if (!response.headersSent)
    response.writeHead(status, { 'content-type': 'application/json' }).end(body)
}

/** Sends this answer if no other was sent in time. */
function hold(response: ServerResponse, ms: number, status: number, forget: () => void): void {
  const timer = setTimeout(() => {
    forget()
    send(response, status, '[]')
  }, ms)
  response.once('close', () => {
    clearTimeout(timer)
    forget()
  })
}

function handOver(): void {
  const [taker] = takers
  const waiting = [...calls].filter(([, { isTaken }]) => !isTaken)
  if (taker === undefined || waiting.length === 0) return
  takers.delete(taker)
  for (const [, call] of waiting) call.isTaken = true
  send(taker, 200, JSON.stringify(waiting.map(([id, { call }]) => ({ id, call }))))
}

/** Reads the file each time, because Kubernetes replaces it when the chart gets a new invitation. */
async function isInvited({ headers }: IncomingMessage): Promise<boolean> {
  const invitation = (await readFile(file, 'utf8')).trim()
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest()
  return timingSafeEqual(digest(headers.authorization ?? ''), digest(`Bearer ${invitation}`))
}

async function serve(request: IncomingMessage, response: ServerResponse): Promise<number | null> {
  if (request.url === '/healthz') return 200
  const [, route, id = ''] = /^\/founding\/(call|take|answer)\/?(.*)$/.exec(request.url ?? '') ?? []
  if (route === undefined || request.method !== 'POST') return 404
  if (!(await isInvited(request))) return 403
  const body = await readBounded(request, calls.has(id) ? answerBytesMax : callBytesMax)
  if (body === null) return 413
  if (route === 'answer') {
    const caller = calls.get(id)?.caller
    if (caller !== undefined) send(caller, 200, body)
    return 200
  }
  if (calls.size + takers.size >= callsMax) return 429
  if (route === 'take') {
    takers.add(response)
    hold(response, takeMs, 200, () => takers.delete(response))
  } else {
    const newId = randomUUID()
    calls.set(newId, { call: body.toString(), caller: response, isTaken: false })
    hold(response, callMs, 408, () => calls.delete(newId))
  }
  handOver()
  return null
}

const server = createServer((request, response) => {
  serve(request, response).then(
    (status) => {
      if (status !== null) send(response, status)
    },
    () => response.destroy(),
  )
})
server.listen(Number(port), host, () => {
  console.log(`Relaying on ${host}:${port}`)
})
// The first process of a container ignores a signal for which it has no handler.
process.on('SIGTERM', () => process.exit(0))
