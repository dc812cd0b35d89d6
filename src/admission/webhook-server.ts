/** The port that the API server calls: `POST /validate` over TLS. */
import type { Server as HttpsServer } from 'node:https'
import Fastify, { type FastifyInstance } from 'fastify'
import type { LiveIdentity } from '../base/certificates.js'
import type { CountersignError } from '../base/errors.js'
import { addFailures } from '../server/http/index.js'
import { admissionLimits } from './limits.js'
import { readReview, reviewAnswer, type Answer, type Review } from './review.js'

export const webhookPath = '/validate'

export function createWebhookServer(options: {
  readonly tls: LiveIdentity
  /** PEM. With it, only callers with a certificate of this CA get an answer. */
  readonly clientCa: string | undefined
  readonly answer: (review: Review) => Answer
  /** A request got an HTTP error, so the `failurePolicy` of Kubernetes decides. */
  readonly refused: (status: number) => void
  readonly unexpected: (error: CountersignError) => void
}): FastifyInstance {
  const { tls, clientCa, answer, refused } = options
  const { reviewBytesMax, requestTimeoutMs, idleTimeoutMs, connectionsMax } = admissionLimits
  const context = () => ({ cert: tls.certificate, key: tls.key, ca: clientCa })
  const server = Fastify({
    https: {
      ...context(),
      requestCert: clientCa !== undefined,
      handshakeTimeout: requestTimeoutMs,
    },
    bodyLimit: reviewBytesMax,
    requestTimeout: requestTimeoutMs,
    keepAliveTimeout: idleTimeoutMs,
    // A review that arrives while we stop is still answered: an error would deny it.
    return503OnClosing: false,
    // A custom resource may have members of any name, and nothing of it is merged into our objects.
    onProtoPoisoning: 'ignore',
    onConstructorPoisoning: 'ignore',
  })
  const port: HttpsServer = server.server
  port.maxConnections = connectionsMax
  const stopRenewing = tls.onRenewed(() => {
    port.setSecureContext(context())
  })
  server.addHook('preClose', (done) => {
    stopRenewing()
    // Idle connections close at once. A caller that never ends its request must not keep the process.
    setTimeout(() => port.closeAllConnections(), lastAnswersMs).unref()
    done()
  })
  server.addHook('onResponse', (_request, { statusCode }, done) => {
    if (statusCode !== 200) refused(statusCode)
    done()
  })
  server.post(webhookPath, (request) => {
    const review = readReview(request.body)
    return reviewAnswer(review.uid, answer(review))
  })
  const routes = [{ path: webhookPath, what: 'POST an AdmissionReview of admission.k8s.io/v1' }]
  addFailures(server, routes, options.unexpected)
  return server
}

const lastAnswersMs = 2000
