/** The thread that proxy-thread.ts starts. */
import { parentPort } from 'node:worker_threads'
import { FaultProxy } from '../harness/fault-proxy.js'
import type { ProxyAnswer, ProxyOrder, ProxyRequest } from './proxy-thread.js'

const proxies = new Map<string, FaultProxy>()

async function carryOut(order: ProxyOrder): Promise<string> {
  if ('open' in order) proxies.set(order.link, await FaultProxy.open(order.open))
  const proxy = proxies.get(order.link)
  if (proxy === undefined) throw new Error(`There is no link ${order.link}.`)
  if ('set' in order) await proxy.set(order.set)
  return proxy.address
}

parentPort?.on('message', ({ id, order }: ProxyRequest) => {
  void carryOut(order)
    .catch((error: unknown) => (error instanceof Error ? error : new Error(String(error))))
    .then((result) => parentPort?.postMessage({ id, result } satisfies ProxyAnswer))
})
