/** Runs `countersign admission` as a process, and registers it with a temporary Kubernetes API as the manifest does. */
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { parseAllDocuments } from 'yaml'
import type { CertificateFiles, KubernetesApi } from './kubernetes-api.js'
import { distPath } from './program.js'
import { startServer, type ServerProcess } from './server-process.js'

export const configurationsRoute =
  '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations'

/** A placeholder for the webhook's own image in the manifests. */
export const webhookImage = `registry.example/countersign@sha256:${'c0'.repeat(32)}`

interface Started {
  readonly url: string
  readonly statusUrl: string
}

export interface WebhookProcess extends ServerProcess, Started {
  /** Waits until the webhook is ready and has all changes up to this revision. */
  caughtUp(revision?: number): Promise<void>
  stop(): Promise<void>
}

export interface Manifest {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: { readonly name: string; readonly namespace?: string }
}

interface Configuration extends Manifest {
  readonly webhooks: readonly { readonly rules: readonly object[] }[]
}

/** Returns the objects of a file in cluster/kubernetes/, with its variables filled in. */
export function readManifests(name: string, ca: string): readonly Manifest[] {
  const root = path.dirname(distPath)
  const text = readFileSync(path.join(root, 'cluster', 'kubernetes', name), 'utf8')
    .replaceAll('${IMAGE}', webhookImage)
    .replaceAll('${COUNTERSIGN_IMAGE}', webhookImage)
    .replaceAll('${API_SERVERS}', '192.0.2.0/28')
    .replaceAll('${CA_BUNDLE}', Buffer.from(ca).toString('base64'))
  return parseAllDocuments(text).map((document) => document.toJS() as Manifest)
}

/**
 * Starts and registers the webhook, and waits until the API server calls it. `directory` is a running cluster's folder.
 */
export async function startWebhook(api: KubernetesApi, directory: string): Promise<WebhookProcess> {
  const webhook = await runWebhook(api, directory, await api.issue('webhook'))
  try {
    await registerWebhook(api, webhook)
    return webhook
  } catch (thrown) {
    await webhook.stop()
    throw thrown
  }
}

/** Starts the webhook without registering it. Its data is kept until the API stops, so a second call is a restart. */
export async function runWebhook(
  api: KubernetesApi,
  directory: string,
  { certificate, key }: CertificateFiles,
  listen = '127.0.0.1:0',
): Promise<WebhookProcess> {
  const server = await startServer<Started>([
    'admission',
    '--dir',
    directory,
    '--data',
    path.join(api.directory, 'webhook'),
    '--listen',
    listen,
    '--http',
    '127.0.0.1:0',
    '--certificate',
    certificate,
    '--certificate-key',
    key,
  ])
  return {
    ...server,
    caughtUp: (revision = 0) =>
      api.until(`the webhook to have revision ${revision}`, async () => {
        const answer = await fetch(`${server.statusUrl}/status`)
        const status = (await answer.json()) as { ready: boolean; revision: number }
        return status.ready && status.revision >= revision
      }),
    async stop() {
      await server.kill('SIGTERM')
    },
  }
}

/**
 * Registers the webhook by URL, because no Service can lead to a local process. `moreRules` adds other kinds of
 * objects.
 */
export async function registerWebhook(
  api: KubernetesApi,
  webhook: WebhookProcess,
  moreRules: readonly object[] = [],
): Promise<void> {
  const [manifest] = readManifests('admission-webhook.yaml', api.ca) as [Configuration]
  const clientConfig = { url: webhook.url, caBundle: Buffer.from(api.ca).toString('base64') }
  const webhooks = manifest.webhooks.map((each, at) => ({
    ...each,
    clientConfig,
    rules: at === 0 ? [...each.rules, ...moreRules] : each.rules,
  }))
  await webhook.caughtUp()
  await api.create(configurationsRoute, { ...manifest, webhooks })
  // The API server takes a moment to act on a new configuration.
  const name = 'is-the-webhook-called'
  const probe = { metadata: { name }, spec: { containers: [{ name, image: name }] } }
  await api.until('the API server to call the webhook', async () => {
    await api.request('POST', '/api/v1/namespaces/default/pods?dryRun=All', probe)
    return webhook.lines.some((line) => line.includes(name))
  })
}
