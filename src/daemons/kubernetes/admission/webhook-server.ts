/** The port that the API server calls: `POST /validate` over TLS. */
import type { IncomingMessage } from 'node:http'
import type { Server as HttpsServer } from 'node:https'
import Fastify, { type FastifyInstance, type FastifyRequest } from 'fastify'
import type { LiveIdentity } from '../../../base/certificates.js'
import type { CountersignError } from '../../../base/errors.js'
import { addFailures } from '../../../server/api/http/index.js'
import { FairShare } from './fair-share.js'
import { deadlines, limitConnections, readBody } from './in-flight.js'
import { admissionLimits } from './limits.js'

export const webhookPath = '/validate'

export function createWebhookServer(options: {
  readonly tls: LiveIdentity
  /** A CA in PEM. If set, callers need a client certificate from this CA. */
  readonly clientCa: string | undefined
  readonly answer: (body: Buffer) => object
  /** Called when a request gets an HTTP error. The `failurePolicy` in Kubernetes then decides. */
  readonly refused: (status: number) => void
  readonly unexpected: (error: CountersignError) => void
}): FastifyInstance {
  const { tls, clientCa, answer, refused } = options
  const { bytesInFlightMax, requestTimeoutMs, idleTimeoutMs, connectionsMax } = admissionLimits
  const context = () => ({ cert: tls.certificate, key: tls.key, ca: clientCa })
  const server = Fastify({
    https: {
      ...context(),
      ...deadlines,
      requestCert: clientCa !== undefined,
      handshakeTimeout: requestTimeoutMs,
    },
    requestTimeout: requestTimeoutMs,
    keepAliveTimeout: idleTimeoutMs,
    // Answer reviews that arrive during shutdown, because an error would deny them.
    return503OnClosing: false,
  })
  const port: HttpsServer = server.server
  limitConnections(port, connectionsMax)
  const inFlight = new FairShare(bytesInFlightMax)
  server.removeAllContentTypeParsers()
  server.addContentTypeParser('application/json', (_: FastifyRequest, body: IncomingMessage) =>
    readBody(body, inFlight),
  )
  server.addHook('onError', (_request, reply, error, done) => {
    // With this header, the API server sends the review again.
    if (error.code === 'BUSY') void reply.header('retry-after', '1')
    done()
  })
  const stopRenewing = tls.onRenewed(() => {
    port.setSecureContext(context())
  })
  server.addHook('preClose', (done) => {
    stopRenewing()
    // Idle connections close at once. A caller that never finishes its request must not keep the process alive.
    setTimeout(() => port.closeAllConnections(), lastAnswersMs).unref()
    done()
  })
  server.addHook('onResponse', (_request, { statusCode }, done) => {
    if (statusCode !== 200) refused(statusCode)
    done()
  })
  server.post<{ Body?: Buffer }>(webhookPath, ({ body }) => answer(body ?? Buffer.alloc(0)))
  const routes = [{ path: webhookPath, what: 'POST an AdmissionReview of admission.k8s.io/v1' }]
  addFailures(server, routes, options.unexpected)
  return server
}

const lastAnswersMs = 2000
