/**
 * The founder's temporary HTTPS listener. Joiners recognise it by the pin of its key, and it recognises them by the
 * secret. Both are in the invitation.
 */
import { createHash, timingSafeEqual, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import type { HostPort } from '../../../base/address.js'
import { parseRequest } from '../../../base/parse-request.js'
import { messageOf } from '../../../base/errors.js'
import { badInput } from '../../../base/failures.js'
import { toHex, type Json } from '../../../core/signing/index.js'
import { issueServerCertificate, makeAuthority, type PemPair } from '../authority.js'
import { hostPort } from '../node-addresses.js'
import { decodeArrival, steps, type Arrival } from './arrival.js'
import { foundingLimits } from './limits.js'
import { Reception, type Founder } from './reception.js'

export interface ListenerIdentity extends PemPair {
  /** In hex. */
  readonly secret: string
}

export interface ListenerOptions extends HostPort, Founder {
  readonly identity: ListenerIdentity
}

export interface FoundingListener {
  /** Answers the callers that wait for news. */
  readonly wake: () => void
  readonly close: () => Promise<void>
}

/** The certificate has nothing to do with the cluster's CA. Only its key counts. */
export async function newListenerIdentity(wallMs: number): Promise<ListenerIdentity> {
  const authority = await makeAuthority('invitation', { wallMs })
  const secret = toHex(crypto.getRandomValues(new Uint8Array(16)))
  return { ...(await issueServerCertificate(authority, ['invitation'])), secret }
}

export function pinOf(certificate: string | Buffer): string {
  const { publicKey } = new X509Certificate(certificate)
  return digestOf(publicKey.export({ type: 'spki', format: 'der' })).toString('hex')
}

/** How long the last answers have to reach their callers. */
const lastAnswersMs = 1000

export async function listenForArrivals(
  options: ListenerOptions,
): Promise<FoundingListener & { readonly port: number }> {
  const { host, port, identity } = options
  const reception = new Reception(options)
  const sockets = new Set<Socket>()
  const server = createServer(
    { key: identity.privateKey, cert: identity.certificate, minVersion: 'TLSv1.3' },
    (request, response) => {
      serve(identity, reception, request, response).catch(() => response.destroy())
    },
  )
  server.maxConnections = foundingLimits.connectionsMax
  // One deadline covers a slow handshake, a slow request and a slow reader.
  server.on('connection', (socket: Socket) => {
    const timer = setTimeout(() => socket.destroy(), foundingLimits.connectionMsMax).unref()
    sockets.add(socket)
    socket.once('close', () => {
      clearTimeout(timer)
      sockets.delete(socket)
    })
  })
  await once(server.listen(port, host), 'listening').catch((error: unknown) => {
    throw badInput(
      `Cannot listen on ${hostPort(host, port)}: ${messageOf(error)}`,
      'Name an address of this machine and a free port: --invite HOST:PORT. Behind NAT, add --listen 0.0.0.0.',
    )
  })
  return {
    port: (server.address() as AddressInfo).port,
    wake: () => {
      reception.wake()
    },
    async close() {
      const closed = new Promise((resolve) => server.close(resolve))
      await reception.finish()
      const timer = setTimeout(() => {
        for (const socket of sockets) socket.destroy()
      }, lastAnswersMs)
      await closed
      clearTimeout(timer)
    },
  }
}

async function serve(
  identity: ListenerIdentity,
  reception: Reception,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const send = (status: number, body: object): void => {
    response.writeHead(status, { 'content-type': 'application/json', connection: 'close' })
    response.end(JSON.stringify(body))
  }
  const refuse = (status: number, reason: string): void => {
    send(status, { state: 'refused', reason })
  }
  const shown = digestOf(request.headers.authorization ?? '')
  if (!timingSafeEqual(shown, digestOf(`Bearer ${identity.secret}`))) {
    refuse(403, 'This is not the current invitation.')
    return
  }
  const step = steps.find((name) => request.url === `/${name}`)
  if (step === undefined || request.method !== 'POST') {
    refuse(404, 'The founder runs another version of Countersign.')
    return
  }
  // The HTTP parser reads no more than the stated length.
  if (!(Number(request.headers['content-length']) <= foundingLimits.requestBytesMax)) {
    refuse(
      413,
      `A request must state its length, of at most ${foundingLimits.requestBytesMax} bytes.`,
    )
    return
  }
  const body = Buffer.concat((await request.toArray()) as Buffer[])
  let arrival: Arrival
  try {
    arrival = decodeArrival((parseRequest(body.toString()) ?? null) as Json)
  } catch (thrown) {
    refuse(400, messageOf(thrown))
    return
  }
  send(200, await reception.respond(step, arrival, request.socket.remoteAddress ?? ''))
}

function digestOf(data: string | Buffer): Buffer {
  return createHash('sha256').update(data).digest()
}
