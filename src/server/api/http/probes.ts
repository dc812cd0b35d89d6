/** The routes that health checks ask, in every form in which load balancers and monitors send them. */
import type { FastifyContextConfig, FastifyInstance, FastifyReply } from 'fastify'
import { CountersignError } from '../../../base/errors.js'
import { answerWith, described, errorSchema, leftOut } from './described.js'
import {
  anyObject,
  boolean,
  explained,
  number,
  objectOf,
  optional,
  orNull,
  text,
} from './json-schemas.js'
import { answerError } from './server.js'

declare module 'fastify' {
  interface FastifyContextConfig {
    /** Hooks know a health check by this, whichever way its URL is spelt. */
    readonly probe?: 'liveness' | 'readiness'
  }
}

export interface Probes {
  readonly isReady: () => boolean
  /** Returns further fields for the answer of `/healthz`. */
  readonly whileAlive?: () => object
  /** Returns further fields for the answer of `/readyz`. */
  readonly whileReady?: () => object
  /** The error must have the status 503. */
  readonly whyNotReady?: () => CountersignError
  /** True if `GET /` is a route of the server itself. Otherwise it says whether the server is ready. */
  readonly hasPage?: boolean
}

const alive = objectOf({
  status: explained(text, '`ok`.'),
  removed: optional(explained(boolean, 'Set on a node that was removed from its cluster.')),
})

const ready = objectOf({
  ready: boolean,
  role: optional(explained(text, 'The role of a node.')),
  viewAgeMs: optional(explained(orNull(number), "The age of an edge's data.")),
  freshness: optional(explained(anyObject, 'Whether an upstream confirms the values.')),
})

const operations: Readonly<Record<string, FastifyContextConfig>> = {
  '/healthz': described({
    operationId: 'getLiveness',
    summary: 'Ask whether the process is alive',
    response: { 200: answerWith('It is alive.', alive) },
  }),
  '/readyz': described({
    operationId: 'getReadiness',
    summary: 'Ask whether the server can take traffic',
    response: {
      200: answerWith('It is ready.', ready),
      503: answerWith('It is not ready, and says why.', errorSchema),
    },
  }),
}

const notReady = (): CountersignError =>
  new CountersignError('NODE_STARTING', 'This server is not ready yet.')

/** Adds `/healthz` and `/readyz`, and answers a check that was given no path as `/readyz` does. */
export function addProbes(server: FastifyInstance, probes: Probes): void {
  const { isReady, whileAlive, whileReady, whyNotReady = notReady, hasPage = false } = probes
  const handlers = {
    liveness: (): object => ({ status: 'ok', ...whileAlive?.() }),
    readiness: (_request: unknown, reply: FastifyReply): object =>
      isReady() ? { ready: true, ...whileReady?.() } : answerError(reply, whyNotReady()),
  }
  // HAProxy sends OPTIONS unless it is told otherwise, and many monitors send HEAD.
  const methods = ['GET', 'HEAD', 'OPTIONS']
  const add = (url: string, probe: keyof typeof handlers, method = methods): void => {
    const config = { ...(operations[url] ?? leftOut('It is another spelling of a probe.')), probe }
    server.route({ url, method, config, handler: handlers[probe] })
  }
  add('/healthz', 'liveness')
  add('/healthz/', 'liveness')
  add('/readyz', 'readiness')
  add('/readyz/', 'readiness')
  add('/', 'readiness', hasPage ? ['OPTIONS'] : methods)
}
