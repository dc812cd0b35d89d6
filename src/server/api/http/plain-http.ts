/** A private cluster takes no token and gives no value over plain HTTP beyond its own machine. */
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { isLoopback } from '../../../base/address.js'
import { CountersignError } from '../../../base/errors.js'
import type { PresentState } from '../../node/ports/index.js'
import type { ReaderIdentity } from '../access/index.js'
import { cookiesIn, sessionCookiePrefix } from './cookies.js'
import { onPagePort } from './requests.js'

const why = 'This cluster is private, so it takes no token and gives no value over plain HTTP'

const isPrivate = (present: PresentState): boolean => present.filterFor(null).isOutsider

/**
 * Such a caller may only read what everybody may: a private cluster shows no value to a caller without a token.
 * Call it before the routes are added. `remedy` says how to reach this port with TLS.
 */
export function refusePlainHttp(
  server: FastifyInstance,
  present: PresentState,
  remedy: string,
): void {
  const isRefused = (request: FastifyRequest): boolean => isInClear(request) && isPrivate(present)
  const refusal = ({ raw }: FastifyRequest): CountersignError => {
    const next = onPagePort.has(raw)
      ? 'Open the page at its https address. An ingress must send "X-Forwarded-Proto: https".'
      : remedy
    return new CountersignError('TLS_NEEDED', `${why}. ${next}`)
  }
  server.addHook('onRequest', (request, _reply, done) => {
    done(!isAnonymousRead(request) && isRefused(request) ? refusal(request) : undefined)
  })
  // To ask for a token would make the caller send it in clear. Routes pass what this throws to the server's handler.
  server.addHook('onRoute', (route) => {
    route.errorHandler = (thrown, request) => {
      const asksForToken = thrown instanceof CountersignError && thrown.code === 'TOKEN_NEEDED'
      throw asksForToken && isRefused(request) ? refusal(request) : thrown
    }
  })
}

/** A stream or a long poll may have begun before the cluster became private. From then on, its token does not count. */
export function whileProtected(
  reader: ReaderIdentity,
  request: FastifyRequest,
  present: PresentState,
): ReaderIdentity {
  if (!isInClear(request)) return reader
  const problem = { why, next: 'Use https.' }
  return { ...reader, notCounted: () => (isPrivate(present) ? problem : reader.notCounted()) }
}

/** Probes and metrics ignore a token, and a monitor may send its own to every target. */
function isAnonymousRead(request: FastifyRequest): boolean {
  const { method, headers, routeOptions } = request
  if (routeOptions.config.probe !== undefined || routeOptions.url === '/metrics') return true
  const hasToken = 'authorization' in headers || 'countersign-token' in headers
  const cookies = Object.keys(cookiesIn(request))
  const hasSession = cookies.some((name) => name.startsWith(sessionCookiePrefix))
  return (method === 'GET' || method === 'HEAD') && !hasToken && !hasSession
}

/**
 * A proxy says in `X-Forwarded-Proto` how it was reached. Only on the page port, which the operator has opened for an
 * ingress, does its word make up for a plain connection from another machine.
 */
function isInClear({ raw, socket, ip, headers }: FastifyRequest): boolean {
  const forwarded = String(headers['x-forwarded-proto'] ?? '').toLowerCase()
  const protocols = forwarded.split(',').map((protocol) => protocol.trim())
  if (protocols.includes('http')) return true
  if ('encrypted' in socket || isLoopback(ip) || ip === socket.localAddress) return false
  return !(onPagePort.has(raw) && protocols.includes('https'))
}
