/** Counts the requests that the HTTP servers of this process answer. It only listens, and changes no request. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { RequestCounts } from '../../core/approval/index.js'
import { isProbePath, probeAgent, RequestCounter } from '../replica/index.js'
import { answerMsMax } from './limits.js'

const channel = 'http.server.request.start'
/** Those who check health at any path: `exec`, Kubernetes, Prometheus, Consul, Envoy, and the balancers of two clouds. */
// prettier-ignore
const probeAgents = [probeAgent, 'kube-probe/', 'Prometheus/', 'Consul Health Check', 'Envoy/HC', 'ELB-HealthChecker/', 'GoogleHC/']

const isProbe = ({ url = '', headers: { 'user-agent': agent = '' } }: IncomingMessage): boolean =>
  isProbePath(url) || probeAgents.some((one) => agent.startsWith(one))

export class ServedRequests {
  readonly #steadyMs: () => number
  readonly #counter = new RequestCounter()
  /** When each open request began, the oldest first. */
  readonly #open = new Map<ServerResponse, number>()
  #hasServer = false
  #timer: NodeJS.Timeout | undefined

  constructor(steadyMs = (): number => performance.now()) {
    this.#steadyMs = steadyMs
  }

  /** Undefined until the first request, because the process may have no server that we can hear. */
  get counts(): RequestCounts | undefined {
    return this.#hasServer ? this.#counter.counts : undefined
  }

  start(): void {
    subscribe(channel, this.#begin)
    this.#timer = setInterval(() => this.endOverdue(), 1_000).unref()
  }

  stop(): void {
    unsubscribe(channel, this.#begin)
    clearInterval(this.#timer)
    this.#open.clear()
  }

  /** A program that hangs would otherwise only seem to have no traffic. */
  endOverdue(): void {
    const overdueMs = this.#steadyMs() - answerMsMax
    for (const [response, beganMs] of this.#open) {
      if (beganMs >= overdueMs) return
      this.#end(response, false)
    }
  }

  readonly #begin = (message: unknown): void => {
    const { request, response } = message as {
      readonly request: IncomingMessage
      readonly response: ServerResponse
    }
    this.#hasServer = true
    if (isProbe(request)) return
    this.#open.set(response, this.#steadyMs())
    // The channel of responses is silent about a connection that breaks.
    response.on('close', () => this.#end(response, response.writableEnded))
  }

  #end(response: ServerResponse, isAnswered: boolean): void {
    const beganMs = this.#open.get(response)
    if (beganMs === undefined) return
    this.#open.delete(response)
    const ms = this.#steadyMs() - beganMs
    if (isAnswered) this.#counter.add(1, response.statusCode >= 500, ms)
    // An unfinished upload is up to the client, and a stream may last as long as it likes.
    else if (response.req.complete && !response.headersSent) this.#counter.add(1, true, ms)
  }
}
