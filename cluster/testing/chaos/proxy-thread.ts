/**
 * Runs the fault proxies in a thread of their own. The clients keep the main thread busy, and on a busy machine one
 * iteration of its event loop can outlast an election timeout. There, each such turn would cut all links at once.
 */
import path from 'node:path'
import { Worker } from 'node:worker_threads'
import type { FaultProxyOptions, LinkFault } from '../harness/fault-proxy.js'
import { distPath } from '../harness/program.js'

type Endpoints = Pick<FaultProxyOptions, 'host' | 'port' | 'target'>
export type ProxyOrder = { readonly link: string } & (
  | { readonly open: Endpoints }
  | { readonly set: LinkFault }
)

export interface ProxyRequest {
  readonly id: number
  readonly order: ProxyOrder
}

export interface ProxyAnswer {
  readonly id: number
  /** The address of the proxy, or why the order failed. */
  readonly result: string | Error
}

export class ProxyThread {
  /** An uncaught error of the thread has no listener here, so it ends the run. */
  readonly #worker = new Worker(path.join(distPath, 'cluster/testing/chaos/proxy-worker.js'))
  readonly #unanswered = new Map<number, (result: ProxyAnswer['result']) => void>()
  #requests = 0

  constructor() {
    this.#worker.on('message', ({ id, result }: ProxyAnswer) => {
      this.#unanswered.get(id)?.(result)
      this.#unanswered.delete(id)
    })
  }

  /** Returns the `host:port` to dial in place of the target. */
  open(link: string, endpoints: Endpoints): Promise<string> {
    return this.#request({ link, open: endpoints })
  }

  async set(link: string, fault: LinkFault): Promise<void> {
    await this.#request({ link, set: fault })
  }

  /** The sockets close with their thread. */
  async close(): Promise<void> {
    await this.#worker.terminate()
  }

  async #request(order: ProxyOrder): Promise<string> {
    const id = (this.#requests += 1)
    const result = await new Promise<ProxyAnswer['result']>((resolve) => {
      this.#unanswered.set(id, resolve)
      this.#worker.postMessage({ id, order } satisfies ProxyRequest)
    })
    if (typeof result !== 'string') throw result
    return result
  }
}
