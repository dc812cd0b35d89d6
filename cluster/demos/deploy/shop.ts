/** The shop of the demo: its manifest, and a stand-in for its containers that counts errors while a bad pod is ready. */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { stringify } from 'yaml'
import { listOf, membersOf } from '../../../src/base/unknown-json.js'
import type { KubernetesApi } from '../../testing/harness/kubernetes-api.js'

export const namespace = 'shop'
export const webReplicas = 3

const imageOf = (name: string, build = name): string =>
  `registry.example/${name}@sha256:${createHash('sha256').update(build).digest('hex')}`

export const images = {
  web: imageOf('web:1.4'),
  badWeb: imageOf('web:1.5'),
  unseenWeb: imageOf('web:1.4', 'a build that nobody has seen'),
  proxy: imageOf('proxy:2.0'),
  payments: imageOf('payments:3.1'),
}

function deployment(name: string, replicas: number, containers: readonly object[]): object {
  const template = { metadata: { labels: { app: name } }, spec: { containers } }
  const spec = { replicas, selector: { matchLabels: { app: name } }, template }
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name, namespace }, spec }
}

/** Returns what `helm template` would print. */
export function manifestWith(web: string): string {
  const envFrom = [{ configMapRef: { name: 'settings' } }]
  const objects = [
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'settings', namespace },
      data: { CURRENCY: 'EUR' },
    },
    deployment('web', webReplicas, [
      { name: 'web', image: web, command: ['/web', 'serve'], envFrom },
      { name: 'proxy', image: images.proxy },
    ]),
    deployment('payments', 1, [{ name: 'payments', image: images.payments }]),
  ]
  return objects.map((object) => stringify(object)).join('---\n')
}

export interface WebPods {
  readonly all: number
  readonly ready: number
  /** The ready ones that have the bad image. */
  readonly bad: number
}

export async function webPods(api: KubernetesApi): Promise<WebPods> {
  const route = `/api/v1/namespaces/${namespace}/pods?labelSelector=app%3Dweb`
  const pods = listOf((await api.request('GET', route)).body['items']).map(membersOf)
  const ready = pods.filter(({ status }) => membersOf(status)['phase'] === 'Running')
  const bad = ready.filter(({ spec }) => JSON.stringify(spec).includes(images.badWeb))
  return { all: pods.length, ready: ready.length, bad: bad.length }
}

export interface ShopMetrics {
  readonly url: string
  stop(): Promise<void>
}

/** Serves the counter `shop_errors_total`. Each bad pod adds 10 at each scrape. */
export async function serveMetrics(api: KubernetesApi): Promise<ShopMetrics> {
  let errors = 0
  const server = createServer((_request, response) => {
    webPods(api).then(
      ({ bad }) => response.end(`shop_errors_total ${(errors += 10 * bad)}\n`),
      () => response.destroy(),
    )
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    async stop() {
      server.close().closeAllConnections()
      await once(server, 'close')
    },
  }
}
