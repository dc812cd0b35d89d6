/** Serves `/tlog` of the status port, and nothing else of it, with TLS to the callers in tunnels. */
import http from 'node:http'
import https from 'node:https'
import type net from 'node:net'
import { pipeline } from 'node:stream'
import { defaultLimits } from './limits.js'

/** No segment begins with a dot, so no path leaves the log. */
const logPath = /^\/tlog(\/\w[\w.-]*)+$/
const idleMs = 30_000
/** The status port keeps its other connections for probes and the page. */
const statusConnectionsMax = 8

interface Identity {
  readonly certificate: string
  readonly key: string
}

/** `identity` is read for each connection. `statusUrl` returns undefined until that port is open. */
export function logInTunnel(
  identity: Identity,
  statusUrl: () => string | undefined,
): (socket: net.Socket) => void {
  const agent = new http.Agent({ maxSockets: statusConnectionsMax })
  const options = { handshakeTimeout: defaultLimits.firstCallMs }
  const server = https.createServer(options, ({ method, url = '', headers }, response) => {
    const status = statusUrl()
    if (method !== 'GET' || !logPath.test(url) || status === undefined) {
      response.writeHead(status === undefined ? 503 : 404).end()
      return
    }
    // The status port must not take the caller for a program on this machine.
    const passed = { via: '1.1 countersign', ...pick(headers, 'authorization', 'accept-encoding') }
    const request = http.get(new URL(url, status), { agent, headers: passed }, (answer) => {
      const form = pick(answer.headers, 'content-type', 'content-encoding')
      pipeline(answer, response.writeHead(answer.statusCode ?? 502, form), () => undefined)
    })
    request.on('error', () => response.destroy())
    response.once('close', () => request.destroy())
  })
  server.setTimeout(idleMs)
  // This bounds the requests that one caller can queue by pipelining them.
  server.maxRequestsPerSocket = 100
  let certificate: string | undefined
  return (socket) => {
    if (certificate !== identity.certificate) {
      certificate = identity.certificate
      server.setSecureContext({ cert: certificate, key: identity.key })
    }
    server.emit('connection', socket)
  }
}

function pick(
  headers: http.IncomingHttpHeaders,
  ...names: readonly string[]
): http.OutgoingHttpHeaders {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => names.includes(name)))
}
