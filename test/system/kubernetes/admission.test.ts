/** A real kube-apiserver, the webhook as a process with the shipped manifest, and three real nodes. */
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { Readable } from 'node:stream'
import tls from 'node:tls'
import t from 'tap'
import {
  configurationsRoute,
  readManifests,
  registerWebhook,
  runWebhook,
  webhookImage,
} from '../../../cluster/testing/harness/admission-webhook.js'
import { KubernetesApi, type ApiAnswer } from '../../../cluster/testing/harness/kubernetes-api.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { listOf } from '../../../src/base/unknown-json.js'
import { run } from '../../cli/terminal.js'
import {
  approvalsOf,
  imageOf,
  pathOf,
  pod,
  podSpec,
} from '../../daemons/kubernetes/admission/objects.js'

const api = await KubernetesApi.start()
t.teardown(() => api.stop())
const stage = await ProcessCluster.open()
t.teardown(() => stage.close())
const certificates = await api.issue('webhook')
let webhook = await runWebhook(api, stage.directory, certificates)
t.teardown(() => webhook.kill('SIGKILL'))

const approved = imageOf(1)
const unknown = imageOf(2)
const revocable = imageOf(3)
const own = 'countersign-admission'
const podsIn = (namespace: string) => `/api/v1/namespaces/${namespace}/pods`
const pods = podsIn('shop')
const deployments = '/apis/apps/v1/namespaces/shop/deployments'
const denied = { status: 403, message: /^admission webhook "images.admission.countersign" denied/ }
const unanswered = { status: 500, message: /failed calling webhook/ }

async function caughtUp(changeId: string): Promise<void> {
  const { value: change } = await stage.client.getChange(changeId)
  await webhook.caughtUp(change.activation?.index ?? Infinity)
}

const tryPod = (object: object, namespace = 'shop'): Promise<ApiAnswer> =>
  api.request('POST', `${podsIn(namespace)}?dryRun=All`, object)

function workload(name: string, image: string) {
  const labels = { app: name }
  const template = { metadata: { labels }, spec: podSpec(image) }
  return { metadata: { name }, spec: { selector: { matchLabels: labels }, template } }
}

await api.create('/api/v1/namespaces', { metadata: { name: 'shop' } })
await api.create('/api/v1/namespaces', {
  metadata: { name: own, labels: { 'pod-security.kubernetes.io/warn': 'restricted' } },
})
const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
for (const kind of ['Task', 'Other']) {
  const plural = `${kind.toLowerCase()}s`
  await api.create('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: `${plural}.example.org` },
    spec: {
      group: 'example.org',
      scope: 'Namespaced',
      names: { kind, plural },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  })
}
await caughtUp(
  await stage.carry('Guard the shop', {
    ...approvalsOf([1]),
    '/admission/default': {
      format: 1,
      namespaces: { shop: 'prod/shop' },
      warnOnly: ['trial'],
      exceptions: [{ namespaces: ['kube-system'], images: ['registry.k8s.io/*'], reason: 'DNS' }],
      kinds: [{ group: 'example.org', kind: 'Task', images: ['spec.steps[].image'] }],
    },
  }),
)

await t.test('the API server accepts the manifests, and the pod is "restricted"', async (t) => {
  const routes: Readonly<Record<string, string>> = {
    Service: `/api/v1/namespaces/${own}/services`,
    NetworkPolicy: `/apis/networking.k8s.io/v1/namespaces/${own}/networkpolicies`,
    PodDisruptionBudget: `/apis/policy/v1/namespaces/${own}/poddisruptionbudgets`,
    StatefulSet: `/apis/apps/v1/namespaces/${own}/statefulsets`,
    ValidatingWebhookConfiguration: configurationsRoute,
  }
  for (const file of ['admission.yaml', 'admission-webhook.yaml']) {
    for (const manifest of readManifests(file, api.ca)) {
      const route = `${routes[manifest.kind] ?? ''}?dryRun=All&fieldValidation=Strict`
      const { status, message, warnings } = await api.request('POST', route, manifest)
      t.same([status, message, warnings], [201, '', ''], manifest.kind)
    }
  }
})

await t.test('once it is registered, a pod is admitted only with approved digests', async (t) => {
  await registerWebhook(api, webhook, [
    {
      apiGroups: ['example.org'],
      apiVersions: ['*'],
      operations: ['CREATE', 'UPDATE'],
      resources: ['*'],
    },
  ])

  t.match(await api.request('POST', pods, pod(approved)), { status: 201 })
  const refused = await api.request('POST', pods, pod(unknown, {}, 'other'))
  t.match(refused, denied)
  t.match(refused.message, `countersign gate ${unknown} --for prod/shop`)
  t.equal((await api.request('GET', `${pods}/other`)).status, 404)
  t.match((await tryPod(pod('nginx:1.27', {}, 'a'))).message, 'nginx:1.27 has no digest')
  for (const [image, expected] of [
    [approved, { status: 201 }],
    [unknown, denied],
  ] as const) {
    const places = [
      { initContainers: [{ name: 'a', image }] },
      { volumes: [{ name: 'a', image: { reference: image } }] },
    ]
    for (const more of places) t.match(await tryPod(pod(approved, more, 'a')), expected)
  }
})

await t.test('a running pod gets no other image, also not for debugging', async (t) => {
  t.match(await api.request('PATCH', `${pods}/web`, pod(unknown)), denied)
  const debug = (image: string) =>
    api.request('PATCH', `${pods}/web/ephemeralcontainers`, {
      spec: { ephemeralContainers: [{ name: 'debug', image }] },
    })
  t.match(await debug(unknown), denied)
  t.match(await debug(approved), { status: 200 })
})

await t.test('every built-in workload is checked, and the kinds of the policy', async (t) => {
  const objects = (image: string): Readonly<Record<string, object>> => {
    const { metadata, spec } = workload('a', image)
    const job = { template: { spec: podSpec(image, { restartPolicy: 'Never' }) } }
    const apps = ['deployments', 'replicasets', 'statefulsets', 'daemonsets']
    return {
      ...Object.fromEntries(apps.map((name) => [`apis/apps/v1 ${name}`, { metadata, spec }])),
      'api/v1 podtemplates': { metadata, template: spec.template },
      'api/v1 replicationcontrollers': { metadata, spec: { template: spec.template } },
      'apis/batch/v1 jobs': { metadata, spec: job },
      'apis/batch/v1 cronjobs': {
        metadata,
        spec: { schedule: '@daily', jobTemplate: { spec: job } },
      },
      'apis/example.org/v1 tasks': {
        apiVersion: 'example.org/v1',
        kind: 'Task',
        metadata,
        spec: { steps: [{ image }] },
      },
    }
  }
  const create = (where: string, object: object) =>
    api.request('POST', `/${where.replace(' ', '/namespaces/shop/')}?dryRun=All`, object)
  for (const [image, expected] of [
    [approved, { status: 201 }],
    [unknown, denied],
  ] as const) {
    for (const [where, object] of Object.entries(objects(image))) {
      t.match(await create(where, object), expected, where)
    }
  }
  const other = { apiVersion: 'example.org/v1', kind: 'Other', metadata: { name: 'a' } }
  t.match((await create('apis/example.org/v1 others', other)).message, 'Add it to `kinds`')
})

await t.test("kube-system and the webhook's namespace are no back doors", async (t) => {
  const excepted = await tryPod(pod('registry.k8s.io/coredns:1'), 'kube-system')
  t.match(excepted, { status: 201, warnings: /Admitted by an exception: DNS/ })
  for (const namespace of ['kube-system', own])
    t.match(await tryPod(pod(unknown), namespace), denied)
  t.match(await tryPod(pod(webhookImage, {}, 'a')), denied)
  for (const more of [
    {
      containers: [
        { name: 'web', image: webhookImage },
        { name: 'a', image: unknown },
      ],
    },
    { initContainers: [{ name: 'a', image: unknown }] },
    { volumes: [{ name: 'a', image: { reference: unknown } }] },
  ]) {
    t.match(await tryPod(pod(webhookImage, more), own), denied)
  }
  await api.create(podsIn(own), pod(webhookImage))
  const debug = { spec: { ephemeralContainers: [{ name: 'a', image: unknown }] } }
  t.match(await api.request('PATCH', `${podsIn(own)}/web/ephemeralcontainers`, debug), denied)
})

await t.test('a pod that nearly fills an entry of etcd is stored, and updated', async (t) => {
  const containers = [{ name: 'web', image: approved, args: Array<string>(700_000).fill('') }]
  t.match(await api.request('POST', pods, pod(approved, { containers }, 'large')), { status: 201 })
  const patch = (spec: object) => api.request('PATCH', `${pods}/large`, { spec })
  t.match(await patch({ activeDeadlineSeconds: 600 }), { status: 200 })
  t.match(await patch({ containers: [{ ...containers[0], image: unknown }] }), denied)
})

await t.test('100 requests at once each get their own answer', async (t) => {
  const numbers = Array.from({ length: 100 }, (_, n) => n)
  const answers = await Promise.all(
    numbers.map((n) => tryPod(pod(n % 2 === 0 ? approved : unknown, {}, `pod-${n}`))),
  )
  t.same(
    answers.map(({ status }) => status),
    numbers.map((n) => (n % 2 === 0 ? 201 : 403)),
  )
})

await t.test('after a revocation no new pod starts, and the old ones can go', async (t) => {
  api.runControllers()
  const changeId = await stage.carry('Approve the cart', approvalsOf([3]))
  await caughtUp(changeId)
  await api.create(deployments, workload('cart', revocable))
  const listed = async (route: string) =>
    listOf((await api.request('GET', `${route}?labelSelector=app%3Dcart`)).body['items'])
  await api.until('the pod of the deployment', async () => (await listed(pods)).length === 1)
  const held = {
    metadata: { name: 'held', finalizers: ['example.org/hold'] },
    spec: podSpec(revocable),
  }
  await api.create(pods, held)

  t.match(await stage.countersign('rollback', changeId, '--as', 'bob'), { ok: true })
  const { value: history } = await stage.client.history(pathOf(3))
  await webhook.caughtUp(Math.max(...history.map(({ modRevision }) => modRevision)))

  const scaled = await api.request('PATCH', `${deployments}/cart`, { spec: { replicas: 2 } })
  t.match(scaled, { status: 200, warnings: /New pods will be denied.*was revoked/ })
  await api.until('the deployment to show the denial', async () => {
    const { body } = await api.request('GET', `${deployments}/cart`)
    return JSON.stringify(body['status']).includes(`countersign gate ${revocable}`)
  })
  t.equal((await listed(pods)).length, 1)
  t.match(await api.request('DELETE', `${pods}/held`), { status: 200 })
  t.match(await api.request('PATCH', `${pods}/held`, { metadata: { finalizers: null } }), {
    status: 200,
  })
  t.match(await api.request('GET', `${pods}/held`), { status: 404 })
})

await t.test('where it only warns a pod starts, and `check` lists it', async (t) => {
  await api.create('/api/v1/namespaces', { metadata: { name: 'trial' } })
  const created = await api.request('POST', podsIn('trial'), pod(approved))
  t.match(created, { status: 201, warnings: /would be denied.*trial has no target/ })

  const { body } = await api.request('GET', '/api/v1/pods')
  // kubectl adds these two fields to each item.
  const items = listOf(body['items']).map((item) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    ...(item as object),
  }))
  const check = (...argv: string[]) =>
    run(
      ['admission', 'check', '--running', '-', '--dir', stage.directory, '--timeout=2m', ...argv],
      {
        workingDirectory: api.directory,
        input: Readable.from([Buffer.from(JSON.stringify({ items }))]),
      },
    )
  const { stdout } = await check()
  t.match(stdout, /^shop +prod\/shop +revoked +1 +Deployment\/cart /m)
  t.match(stdout, /^trial +- +no-target +1 +Pod\/web /m)
  const draft = { format: 1, namespaces: { trial: 'a', shop: 'b' }, sharedTargets: ['prod/shop'] }
  await writeFile(path.join(api.directory, 'draft.json'), JSON.stringify(draft))
  t.match((await check('draft.json', '--json')).json.result['running'], {
    denied: { length: 2, 0: { namespace: own }, 1: { reason: 'revoked', image: revocable } },
  })
  t.match((await check('--active=eu')).stderr, '/admission/eu is missing')
})

await t.test('a renewed certificate is served without a restart', async (t) => {
  await api.issue('webhook')
  await api.until('the renewal', async () => webhook.lines.some((line) => line.includes('renewed')))
  const socket = tls.connect({
    host: '127.0.0.1',
    port: Number(new URL(webhook.url).port),
    ca: api.ca,
  })
  await once(socket, 'secureConnect')
  const renewed = new X509Certificate(await readFile(certificates.certificate))
  t.equal(socket.getPeerCertificate().fingerprint256, renewed.fingerprint256)
  socket.destroy()
})

await t.test(
  'without the webhook only it can start; it then works without the nodes',
  async (t) => {
    for (const node of stage.cluster.nodes) await node.kill()
    t.equal(await webhook.kill('SIGTERM'), 0)
    t.match(await tryPod(pod(approved, {}, 'a')), unanswered)
    t.match(await api.request('PATCH', `${pods}/web`, pod(unknown)), unanswered)
    const labelled = await api.request('PATCH', `${pods}/web`, { metadata: { labels: { a: 'b' } } })
    t.match(labelled, { status: 200 })
    t.match(await tryPod(pod(webhookImage, {}, 'a'), own), { status: 201 })

    webhook = await runWebhook(api, stage.directory, certificates, new URL(webhook.url).host)
    t.match(await tryPod(pod(approved, {}, 'a')), { status: 201 })
    t.match(await tryPod(pod(unknown, {}, 'a')), denied)
    t.match((await tryPod(pod(revocable, {}, 'a'))).message, 'was revoked')
  },
)
