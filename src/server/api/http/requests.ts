import type { IncomingMessage } from 'node:http'
import { BlockList, isIP, type Socket } from 'node:net'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { isLoopback } from '../../../base/address.js'
import { CountersignError } from '../../../base/errors.js'
import { arrivals } from '../../../base/time-slices.js'
import type { ConfigCallers } from '../../node/config/index.js'
import type { Tracing } from '../../node/ports/index.js'
import {
  newRequestId,
  readTraceparent,
  requestIdHeader,
  traceparentHeader,
} from '../../../wire/index.js'
import type { AnsweredCaller } from '../reading/index.js'

/**
 * Throws CALLER_REFUSED unless `callers` admits the request. The error tells the operator to change the configuration
 * key `setting`. A program that has no such key passes its own advice in `remedy`.
 */
export function admit(
  request: FastifyRequest,
  callers: ConfigCallers,
  setting: 'http.config' | 'http.messages' = 'http.config',
  remedy = `set ${setting} to "open" in the configuration of this node`,
): void {
  if (isAdmitted(request, callers)) return
  const foreign = whyNotLocal(request)
  const state =
    callers === 'off'
      ? 'turned off.'
      : `allowed only from the same machine, without a proxy. This request ${foreign ?? ''}.`
  const what = setting === 'http.config' ? 'Reading configuration' : 'Sending signed messages'
  const message = `${what} over HTTP is ${state} To allow it for everybody who reaches this port, ${remedy}.`
  throw new CountersignError('CALLER_REFUSED', message, { details: { setting, callers } })
}

export function isAdmitted(request: FastifyRequest, callers: ConfigCallers): boolean {
  if (callers !== 'loopback') return callers === 'open'
  return onPagePort.has(request.raw) || whyNotLocal(request) === null
}

/** The requests that came to `listen.page`. It serves only a private cluster, whose read filter keeps strangers out. */
export const onPagePort = new WeakSet<IncomingMessage>()

/** The address is not enough: a local proxy forwards for others, and a foreign page can use DNS rebinding. */
export function whyNotLocal({ ip, headers }: FastifyRequest): string | null {
  const added = ['Forwarded', 'X-Forwarded-For', 'Via'].find(
    (name) => name.toLowerCase() in headers,
  )
  if (added !== undefined) return `came through a proxy (header ${added})`
  if (!isLoopback(ip)) return 'came from another machine'
  return isLoopback(hostIn(headers.host ?? '')) ? null : 'names a host other than localhost'
}

function hostIn(header: string): string {
  return header.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1')
}

export function requestIdFor({ headers }: Pick<FastifyRequest, 'headers'>): string {
  return readTraceparent(headers[traceparentHeader])?.traceId ?? newRequestId()
}

/**
 * Returns each request's id in a response header, and traces the request. The id is the caller's trace id or a new one.
 */
export function followRequests(server: FastifyInstance, tracing?: Tracing): void {
  server.addHook('onRequest', (request, reply, done) => {
    const { id: requestId, method, routeOptions, headers } = request
    void reply.header(requestIdHeader, requestId)
    const traceparent = headers[traceparentHeader]
    const span = tracing?.began({
      side: 'server',
      name: `${method} ${routeOptions.url ?? 'unknown'}`,
      requestId,
      ...(typeof traceparent === 'string' && { traceparent }),
    })
    if (span) {
      reply.raw.once('close', () => {
        const { statusCode } = reply.raw
        span.end(statusCode >= 500 ? String(statusCode) : undefined)
      })
    }
    done()
  })
}

/**
 * Begins reads only while the time slice has budget left. Hundreds of cheap ones in a single time slice would cost a leader its
 * heartbeats. Signed messages and reports do not wait behind them. Neither do health checks, because a late answer
 * would have a busy node restarted, or taken out of service.
 */
export function paceReads(server: FastifyInstance): void {
  server.addHook('onRequest', (request, _reply, done) => {
    const { method, socket } = request
    if (method === 'POST' || !arrivals.http.isSpent() || request.routeOptions.config.probe) {
      done()
      return
    }
    void arrivals.http.next().then(() => {
      // A stream that began on a closed connection would never be told to end.
      if (!socket.destroyed) done()
    })
  })
}

/** Returns the options for a read on behalf of an HTTP request: local, and cancelled when the caller disconnects. */
export function readFor({ raw }: FastifyReply): {
  readonly consistency: 'local'
  readonly caller: AnsweredCaller
} {
  // Watch the socket too: a pipelined response that waits behind another gets no event when the connection closes.
  const { socket } = raw.req
  const isOver = (): boolean => raw.destroyed || raw.writableFinished || socket.destroyed
  const caller: AnsweredCaller = {
    peer: `${socket.remoteAddress ?? ''}:${socket.remotePort ?? 0}`,
    isOver,
    whenOver(then) {
      if (isOver()) {
        then()
        return
      }
      const waiting = waitingOn(socket).add(then)
      const over = (): void => {
        if (waiting.delete(then)) then()
      }
      raw.once('finish', over).once('close', over)
    },
    disconnect: () => void socket.destroy(),
  }
  return { consistency: 'local', caller }
}

const closeCallbacks = new WeakMap<Socket, Set<() => void>>()

/** Returns the callbacks to run when the connection closes. All of its requests share one listener. */
function waitingOn(socket: Socket): Set<() => void> {
  const known = closeCallbacks.get(socket)
  if (known !== undefined) return known
  const callbacks = new Set<() => void>()
  closeCallbacks.set(socket, callbacks)
  socket.once('close', () => {
    for (const then of callbacks) if (callbacks.delete(then)) then()
  })
  return callbacks
}

/** Refuses cross-site requests, so that another site cannot even replay a captured message through a browser. */
export function refuseOtherPages({ headers }: FastifyRequest): void {
  const site = headers['sec-fetch-site']
  if (site === undefined || site === 'same-origin') return
  throw new CountersignError(
    'CALLER_REFUSED',
    'Requests from other sites are refused. Use the web page of this node.',
  )
}

/** Google's external balancers connect from these ranges, which no customer gets (Cloud Load Balancing, "Firewall rules"). */
const googleBalancers = new BlockList()
googleBalancers.addSubnet('35.191.0.0', 16)
googleBalancers.addSubnet('130.211.0.0', 22)

/**
 * Returns the caller's network address. Without TLS, the page port is behind an ingress, which appends that address.
 * Google's then appends its own too. The caller writes all entries before those, so only the connection decides which counts.
 */
export function senderOf({ raw, ip, headers }: FastifyRequest): string {
  const isBehindIngress = onPagePort.has(raw) && !('encrypted' in raw.socket)
  if (!isBehindIngress) return ip
  const isGoogle = googleBalancers.check(ip, isIP(ip) === 6 ? 'ipv6' : 'ipv4')
  const entries = String(headers['x-forwarded-for'] ?? '').split(',')
  const entry = entries.at(isGoogle ? -2 : -1)?.trim() ?? ''
  // Some append the port too.
  return [entry, hostIn(entry)].find((one) => isIP(one) !== 0) ?? ip
}

/**
 * A client that takes a path for one parameter escapes its slashes, and some escape "~". No client escapes other
 * characters of our paths, so those stay as they are, and name nothing.
 */
export function unescapedPath(escaped: string): string {
  return escaped.replace(/%(2f|7e)/gi, decodeURIComponent)
}
