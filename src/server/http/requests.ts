/** Who may read the configuration, or sign here: whom the operator has let in, and nobody by accident. */
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { isLoopback } from '../../base/address.js'
import { CountersignError } from '../../base/errors.js'
import type { ConfigCallers } from '../../node/config/index.js'
import type { Tracing } from '../../node/ports/index.js'
import {
  newRequestId,
  readTraceparent,
  requestIdHeader,
  traceparentHeader,
} from '../../wire/index.js'

/** `setting`: where the operator has said so. Throws CALLER_REFUSED. */
export function admit(
  request: FastifyRequest,
  callers: ConfigCallers,
  setting: 'http.config' | 'http.messages' = 'http.config',
): void {
  if (callers === 'open') return
  const { ip, headers } = request
  // The address is not enough: a local proxy forwards for others, and a foreign page can use DNS rebinding.
  const isForSomebody = ['forwarded', 'x-forwarded-for', 'via'].some((name) => name in headers)
  const isHere = isLoopback(ip) && isLoopback(hostIn(headers.host ?? '')) && !isForSomebody
  if (callers === 'loopback' && isHere) return
  const state =
    callers === 'off' ? 'turned off' : 'allowed only from the same machine, without a proxy'
  const what = setting === 'http.config' ? 'Reading configuration' : 'Sending signed messages'
  throw new CountersignError('CALLER_REFUSED', `${what} over HTTP is ${state}.`, {
    details: { setting, callers },
  })
}

function hostIn(header: string): string {
  return header.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1')
}

/** For the `genReqId` of fastify. */
export function requestIdFor({ headers }: Pick<FastifyRequest, 'headers'>): string {
  return readTraceparent(headers[traceparentHeader])?.traceId ?? newRequestId()
}

/** Each request over HTTP has an id: that of its caller's trace, else a new one. Its answer says it. */
export function followRequests(server: FastifyInstance, tracing?: Tracing): void {
  server.addHook('onRequest', (request, reply, done) => {
    const { id: requestId, method, routeOptions, headers } = request
    void reply.header(requestIdHeader, requestId)
    const traceparent = headers[traceparentHeader]
    const span = tracing?.began({
      ...{ side: 'server', name: `${method} ${routeOptions.url ?? 'unknown'}`, requestId },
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
