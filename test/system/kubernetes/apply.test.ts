/** The agent with the real kubectl, API server and controllers. A stand-in for the kubelet makes pods ready. */
import { writeFile } from 'node:fs/promises'
import t from 'tap'
import { findProgram, KubernetesApi } from '../../../cluster/testing/harness/kubernetes-api.js'
import { standInForKubelet } from '../../../cluster/testing/harness/stand-in-kubelet.js'
import type { WatchEvent } from '../../../src/client/api/index.js'
import { workloadDifference } from '../../../src/domain/kubernetes/comparison/compare-objects.js'
import {
  defaults,
  quantities,
  unsetIfZero,
} from '../../../src/domain/kubernetes/comparison/pod-defaults.js'
import { imageOf } from '../../daemons/kubernetes/admission/objects.js'
import {
  batchOf,
  listing,
  objectOf,
  releaseAgents,
  releaseOf,
} from '../../daemons/kubernetes/apply/release-agent.js'
import { fieldsIn, sourceOf, tryEveryField } from './derive-pod-defaults.js'

const api = await KubernetesApi.start()
t.teardown(() => api.stop())
api.runControllers()
const good = imageOf(1)
const bad = imageOf(2)
const kubelet = standInForKubelet(api, (pod) => !JSON.stringify(pod['spec']).includes(bad))
t.teardown(() => kubelet.stop())

const agentIn = await releaseAgents(t.testdir())
const kubectlFor = (namespace: string) => [
  findProgram('kubectl'),
  '--kubeconfig',
  api.kubeconfig,
  '--cache-dir',
  `${api.directory}/cache`,
  '--namespace',
  namespace,
]

function workload(kind: string, name: string, image: string) {
  const labels = { app: name }
  const template = { metadata: { labels }, spec: { containers: [{ name, image }] } }
  const spec = { replicas: 2, selector: { matchLabels: labels }, template }
  return objectOf(kind, name, {}, { spec })
}

const exists = async (route: string) => (await api.request('GET', route)).status === 200

await t.test(
  'the comparison knows what the API server makes of every field of a pod',
  async (t) => {
    const trials = await tryEveryField(api)
    const fields = fieldsIn(trials)
    if (process.env['RECORD_POD_DEFAULTS'] === '1') {
      await writeFile('src/domain/kubernetes/comparison/pod-defaults.ts', sourceOf(fields))
    }
    t.ok(fields.length > 400, `${fields.length} fields`)
    const known = fields.map(({ rule }) => ({
      rule,
      usual: defaults.get(rule),
      isUnsetIfZero: unsetIfZero.has(rule),
      isQuantity: quantities.has(rule),
    }))
    t.strictSame(known, fields, 'for a newer Kubernetes, run this with RECORD_POD_DEFAULTS=1')
    const podWith = (spec: unknown) => ({ kind: 'Pod', object: { spec }, podSpecs: ['spec'] })
    for (const [name, { sent, made }] of Object.entries(trials)) {
      t.equal(workloadDifference(podWith(sent), podWith(made)), null, name)
    }
  },
)

await t.test(
  'a release brings its namespace and kinds, and the next removes the rest',
  async (t) => {
    const { once } = agentIn(t.testdir(), kubectlFor('shop'))
    const schema = { openAPIV3Schema: { type: 'object' } }
    const spec = {
      group: 'example.org',
      scope: 'Namespaced',
      names: { kind: 'Task', plural: 'tasks' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    }
    const web = workload('Deployment.apps', 'web', good)
    const first = await once(
      releaseOf(
        web,
        objectOf('Task.example.org', 'a'),
        objectOf('Secret', 'key'),
        objectOf(
          'CustomResourceDefinition.apiextensions.k8s.io',
          'tasks.example.org',
          {},
          { spec },
        ),
        objectOf('ConfigMap', 'old'),
        objectOf('Namespace', 'shop'),
      ),
    )
    t.equal(first.exit, 0, first.stderr)
    const route = '/apis/apps/v1/namespaces/shop/deployments/web'
    t.match((await api.request('GET', route)).body, { status: { availableReplicas: 2 } })
    t.notOk(await exists('/api/v1/namespaces/shop/secrets/key'))

    const unknown = await once(releaseOf(web, objectOf('Mistyped.example.org', 'a')), '1ms')
    t.match(unknown, { exit: 4, stderr: /no matches for kind "Mistyped"/ })

    const next = await once(releaseOf({ ...web, metadata: { name: 'web', namespace: 'shop' } }))
    t.equal(next.exit, 0, next.stderr)
    t.same(next.stdout.match(/^deleted .*/gm)?.sort(), [
      'deleted ConfigMap/shop/old',
      'deleted Task.example.org/shop/a',
    ])
    t.match(next.stderr, /Namespace\/shop is not in the release/)
    t.notOk(await exists('/api/v1/namespaces/shop/configmaps/old'))
    t.ok(await exists('/apis/apiextensions.k8s.io/v1/customresourcedefinitions/tasks.example.org'))
    t.ok(await exists(route))
  },
)

await t.test('a rollback frees a StatefulSet that is stuck on a bad pod', async (t) => {
  const { agent, reported } = agentIn(t.testdir(), kubectlFor('default'))
  const releaseWith = (image: string) => releaseOf(workload('StatefulSet.apps', 'db', image))
  const pod = async (n: number) =>
    JSON.stringify((await api.request('GET', `/api/v1/namespaces/default/pods/db-${n}`)).body)
  async function* watch(): AsyncGenerator<WatchEvent, void> {
    await reported(({ revision }) => revision === 1)
    yield batchOf(2, releaseWith(bad))
    await api.until('the bad pod', async () => (await pod(1)).includes(bad))
    yield batchOf(3, releaseWith(good))
    await reported(({ revision }) => revision === 3)
  }
  const ran = await agent({ ...listing(1, releaseWith(good)), watch }, [])
  t.equal(ran.exit, 0, ran.stderr)
  t.same(ran.stdout.match(/^deleted .*/gm), ['deleted Pod/default/db-1'])
  t.match(await pod(1), good)
})
