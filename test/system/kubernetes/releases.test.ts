/** The webhook under a policy with `releases`, behind a real kube-apiserver and kube-controller-manager. */
import t from 'tap'
import { startWebhook } from '../../../cluster/testing/harness/admission-webhook.js'
import { KubernetesApi } from '../../../cluster/testing/harness/kubernetes-api.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { standInForKubelet } from '../../../cluster/testing/harness/stand-in-kubelet.js'
import { releasePath } from '../../../src/domain/kubernetes/index.js'
import { listOf, membersOf, textOf } from '../../../src/base/unknown-json.js'
import { forEngine } from '../../../src/daemons/kubernetes/apply/engines/for-engine.js'
import { objectsIn } from '../../../src/daemons/kubernetes/apply/read-objects.js'
import { engineNames } from '../../../src/daemons/file-agent/index.js'
import { approvalsOf, imageOf, releaseOf } from '../../daemons/kubernetes/admission/objects.js'

const api = await KubernetesApi.start({ serviceAccounts: true })
api.runControllers([
  'deployment',
  'replicaset',
  'replicationcontroller',
  'statefulset',
  'daemonset',
  'job',
  'cronjob',
  'serviceaccount',
])
const kubelet = standInForKubelet(api)
t.teardown(() => kubelet.stop().finally(() => api.stop()))
const stage = await ProcessCluster.open()
t.teardown(() => stage.close())
const webhook = await startWebhook(api, stage.directory)
t.teardown(() => webhook.kill('SIGKILL'))

const good = imageOf(1)
const bad = imageOf(2)
const path = releasePath('prod/shop')

/** It leaves out, or writes in another way, as much as possible of what the API server fills in. */
function templateOf(app: string, image = good, more: object = {}) {
  const fromField = { fieldRef: { fieldPath: 'metadata.name' } }
  const container = {
    name: 'web',
    image,
    args: ['serve'],
    command: [],
    tty: false,
    workingDir: '',
    ports: [{ containerPort: 8080 }],
    resources: { limits: { cpu: 0.5 } },
    env: [
      { name: 'EMPTY', value: '' },
      { name: 'POD', valueFrom: fromField },
      { name: 'CPU', valueFrom: { resourceFieldRef: { resource: 'limits.cpu' } } },
      { name: 'CORES', valueFrom: { resourceFieldRef: { resource: 'limits.cpu', divisor: 1 } } },
    ],
    envFrom: [{ configMapRef: { name: 'settings' } }],
    volumeMounts: [{ name: 'settings', mountPath: '/etc/web', readOnly: false }],
    readinessProbe: { httpGet: { port: 8080 }, initialDelaySeconds: 0, timeoutSeconds: 0 },
    livenessProbe: { exec: { command: ['check'] } },
    startupProbe: { grpc: { port: 8080 } },
    lifecycle: { preStop: { httpGet: { port: 8080 } } },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { add: [] } },
  }
  const sources = [{ serviceAccountToken: { path: 'token' } }]
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
  const volumes = [
    { name: 'settings', configMap: { name: 'settings' } },
    { name: 'secret', secret: { secretName: 'web' } },
    { name: 'scratch', emptyDir: { sizeLimit: '1024Mi' } },
    { name: 'unsaid' },
    { name: 'host', hostPath: { path: '/var/log' } },
    { name: 'about', downwardAPI: { items: [{ path: 'name', ...fromField }] } },
    { name: 'token', projected: { sources } },
    { name: 'claim', ephemeral: { volumeClaimTemplate: { spec: claim } } },
    { name: 'files', image: { reference: image } },
  ]
  const initContainers = [{ name: 'prepare', image }]
  const annotations = { 'container.apparmor.security.beta.kubernetes.io/web': 'runtime/default' }
  return {
    metadata: { labels: { app }, annotations, creationTimestamp: null },
    spec: { containers: [container], initContainers, volumes, hostPID: false, ...more },
  }
}

interface Manifest {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: { readonly name: string }
}

function objectOf(apiVersion: string, kind: string, name: string, fields: object): Manifest {
  return { apiVersion, kind, metadata: { name }, ...fields }
}

function app(kind: string, name: string, template = templateOf(name), more: object = {}): Manifest {
  const spec = { selector: { matchLabels: { app: name } }, template, ...more }
  return objectOf('apps/v1', kind, name, { spec })
}

const once = (name: string) => templateOf(name, good, { restartPolicy: 'Never' })
const indexed = { completionMode: 'Indexed', completions: 1 }
const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1024Mi' } } }
const web = (image: string) => app('Deployment', 'web', templateOf('web', image), { replicas: 2 })
const settings = objectOf('v1', 'ConfigMap', 'settings', { data: { LEVEL: 'info', NONE: '' } })
const hook = objectOf('batch/v1', 'Job', 'seed', {
  metadata: { name: 'seed', annotations: { 'helm.sh/hook': 'pre-upgrade' } },
  spec: { ttlSecondsAfterFinished: 0, template: once('seed') },
})
const others = [
  settings,
  app('StatefulSet', 'ledger', templateOf('ledger'), {
    serviceName: 'ledger',
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  }),
  app('DaemonSet', 'logs', templateOf('logs', good, { hostNetwork: true })),
  objectOf('v1', 'ReplicationController', 'cart', { spec: { template: templateOf('cart') } }),
  objectOf('batch/v1', 'Job', 'migrate', { spec: { template: once('migrate'), ...indexed } }),
  objectOf('batch/v1', 'CronJob', 'report', {
    spec: { schedule: '0 0 29 2 *', jobTemplate: { spec: { template: once('report') } } },
  }),
  { ...objectOf('v1', 'Pod', 'tool', {}), spec: templateOf('tool').spec },
]

function routeOf(apiVersion: string, kind: string): string {
  const root = apiVersion === 'v1' ? 'api' : 'apis'
  return `/${root}/${apiVersion}/namespaces/shop/${kind.toLowerCase()}s`
}

const pods = routeOf('v1', 'Pod')
const configMaps = routeOf('v1', 'ConfigMap')
const replicaSets = routeOf('apps/v1', 'ReplicaSet')
const ofWeb = `${routeOf('apps/v1', 'Deployment')}/web`
const differs = (field: string) => ({ status: 403, message: `${field} differs from the release` })
const nameOf = (object: unknown): string => textOf(membersOf(membersOf(object)['metadata'])['name'])

async function listed(route: string, label: string, text = ''): Promise<readonly unknown[]> {
  const { body } = await api.request('GET', `${route}?labelSelector=app%3D${label}`)
  return listOf(body['items']).filter((item) => JSON.stringify(item).includes(text))
}

/** A denial of a controller's request would only show as a pod that never comes. */
const denials = (): readonly string[] =>
  webhook.lines.filter((line) => /"allowed":false.*"user":"system:/.test(line))

function untilPods(label: string, count: number, image = good): Promise<void> {
  return api.until(`${count} pods of ${label}`, async () => {
    if (denials().length > 0) throw new Error(denials().join('\n'))
    const all = await listed(pods, label)
    return all.length === count && all.every((one) => JSON.stringify(one).includes(image))
  })
}

async function caughtUp(): Promise<void> {
  const { value: history } = await stage.client.history(path)
  await webhook.caughtUp(Math.max(...history.map(({ modRevision }) => modRevision)))
}

await api.create('/api/v1/namespaces', { metadata: { name: 'shop' } })
await api.create('/api/v1/nodes', { metadata: { name: 'one' } })
await api.request('PATCH', '/api/v1/nodes/one', { spec: { taints: null } })
await api.create(routeOf('v1', 'LimitRange'), {
  metadata: { name: 'usual' },
  spec: { limits: [{ type: 'Container', default: { memory: '64Mi' } }] },
})
await api.until('the service account', async () => {
  return (await api.request('GET', `${routeOf('v1', 'ServiceAccount')}/default`)).status === 200
})
await stage.carry('Release the shop', {
  ...approvalsOf([1]),
  [path]: releaseOf([web(good), hook, ...others]),
  '/admission/default': {
    format: 1,
    namespaces: { shop: 'prod/shop' },
    releases: { namespaces: ['shop'] },
  },
})
await caughtUp()

await t.test('what the agent writes for each engine is admitted', async (t) => {
  const read = objectsIn(releaseOf([web(good), hook, ...others]), 'prod/shop')
  if (typeof read === 'string') throw new Error(read)
  for (const engine of [null, ...engineNames]) {
    const form = { engine, stamp: '1' }
    for (const object of forEngine(read.objects, {
      digest: '',
      occasion: 'upgrade',
      completed: [],
      form,
    })) {
      const route = routeOf(textOf(object['apiVersion']), textOf(object['kind']))
      const isRun = engine === 'flux' && nameOf(object) === 'seed'
      const answer = await api.request('POST', isRun ? route : `${route}?dryRun=All`, object)
      t.equal(answer.status, 201, answer.message)
    }
  }
  await untilPods('seed', 1)
})

await t.test('each kind of a release is admitted, and so are its pods', async (t) => {
  for (const object of [web(good), ...others]) {
    const answer = await api.request('POST', routeOf(object.apiVersion, object.kind), object)
    t.same([answer.status, answer.message], [201, ''], object.kind)
  }
  // The controller makes up for the last run that it missed.
  const report = `${routeOf('batch/v1', 'CronJob')}/report`
  await api.request('PATCH', `${report}/status`, {
    status: { lastScheduleTime: '2020-03-01T00:00:00Z' },
  })
  await untilPods('web', 2)
  for (const label of ['ledger', 'logs', 'cart', 'migrate', 'report']) await untilPods(label, 1)
  t.equal((await listed(pods, 'ledger', 'kube-api-access-')).length, 1, 'with a token volume')
  t.notMatch(webhook.lines.join('\n'), '"reason":"replacement"')
})

await t.test('one person changes nothing of what runs', async (t) => {
  const patch = (spec: object) => api.request('PATCH', ofWeb, { spec: { template: { spec } } })
  const command = await patch({ containers: [{ name: 'web', command: ['sh'] }] })
  t.match(command, differs('spec.template.spec.containers[web].command[0]'))
  t.match(await patch({ hostPID: true }), differs('spec.template.spec.hostPID'))
  const debug = { spec: { ephemeralContainers: [{ name: 'debug', image: good }] } }
  t.match(
    await api.request('PATCH', `${pods}/tool/ephemeralcontainers`, debug),
    differs('spec.ephemeralContainers[debug]'),
  )

  const edit = { data: { LEVEL: 'debug' } }
  t.match(await api.request('PATCH', `${configMaps}/settings`, edit), differs('data[LEVEL]'))
  t.match(await api.request('DELETE', `${configMaps}/settings`), { status: 200 })
  t.match(await api.request('POST', configMaps, { ...settings, ...edit }), differs('data[LEVEL]'))
  t.match(await api.request('POST', configMaps, settings), { status: 201 })
  t.match(await api.request('POST', configMaps, { metadata: { name: 'a' }, ...edit }), {
    status: 201,
  })
})

await t.test('scaling and a restart pass', async (t) => {
  const scale = { spec: { replicas: 3 } }
  t.match(await api.request('PATCH', `${ofWeb}/scale`, scale), { status: 200 })
  const annotations = { 'kubectl.kubernetes.io/restartedAt': '2030-01-01T00:00:00Z' }
  const restart = { spec: { template: { metadata: { annotations } } } }
  t.match(await api.request('PATCH', ofWeb, restart), { status: 200 })
  await untilPods('web', 3, 'restartedAt')
})

await t.test('a rollback costs no pod, and the bad release does not return', async (t) => {
  const changeId = await stage.carry('Release a bad shop', {
    ...approvalsOf([2]),
    [path]: releaseOf([web(bad), ...others]),
  })
  await caughtUp()
  t.match(await api.request('PUT', ofWeb, web(bad)), { status: 200 })
  await untilPods('web', 2, bad)
  t.match(await stage.countersign('rollback', changeId, '--as', 'bob'), { ok: true })
  await caughtUp()

  const [lost] = await listed(pods, 'web')
  t.match(await api.request('DELETE', `${pods}/${nameOf(lost)}`), { status: 200 })
  await untilPods('web', 2, bad)
  await api.until('the log line', async () => webhook.lines.join().includes('"replacement"'))
  const { metadata, spec } = membersOf(lost)
  const forged = { name: 'forged', ownerReferences: membersOf(metadata)['ownerReferences'] }
  t.match(await api.request('POST', pods, { metadata: forged, spec }), { status: 403 })

  t.match(await api.request('PUT', ofWeb, web(good)), { status: 200 })
  await untilPods('web', 2, good)
  t.match(await api.request('PUT', ofWeb, web(bad)), differs('containers[web].image'))
  const [old] = await listed(replicaSets, 'web', bad)
  for (const route of [nameOf(old), `${nameOf(old)}/scale`]) {
    const answer = await api.request('PATCH', `${replicaSets}/${route}`, { spec: { replicas: 1 } })
    t.match(answer, { status: 403 }, route)
  }
})

await t.test('without the webhook, only new data in a ConfigMap has to wait', async (t) => {
  await webhook.kill('SIGKILL')
  const patch = (fields: object) => api.request('PATCH', `${configMaps}/a`, fields)
  t.match(await patch({ binaryData: { a: 'AA==' } }), { message: /failed calling webhook/ })
  t.match(await patch({ immutable: true }), { message: /failed calling webhook/ })
  t.match(await patch({ metadata: { annotations: { leader: 'one' } } }), { status: 200 })
  const create = (route: string, name: string) =>
    api.request('POST', route, { metadata: { name }, data: { a: 'b' } })
  t.match(await create(configMaps, 'kube-root-ca.crt'), { status: 201 })
  t.match(await create(configMaps.replace('shop', 'kube-system'), 'a'), { status: 201 })
  const [running] = await listed(replicaSets, 'web', '"readyReplicas"')
  const down = { spec: { replicas: 0 } }
  t.match(await api.request('PATCH', `${replicaSets}/${nameOf(running)}/scale`, down), {
    status: 200,
  })
})
