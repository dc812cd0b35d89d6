/** The manifest of the separate pod for trials, with a real kube-apiserver. */
import t from 'tap'
import { readManifests } from '../../../cluster/testing/harness/admission-webhook.js'
import { KubernetesApi } from '../../../cluster/testing/harness/kubernetes-api.js'
import { membersOf } from '../../../src/base/unknown-json.js'

const api = await KubernetesApi.start({ serviceAccounts: true })
t.teardown(() => api.stop())
const manifests = readManifests('trials.yaml', '')
const own = 'namespaces/countersign-trials'

await t.test('the API server accepts every field of the manifest', async (t) => {
  const routes: Readonly<Record<string, string>> = {
    Namespace: '/api/v1/namespaces',
    NetworkPolicy: `/apis/networking.k8s.io/v1/${own}/networkpolicies`,
    Deployment: `/apis/apps/v1/${own}/deployments`,
  }
  for (const manifest of manifests) {
    const route = `${routes[manifest.kind] ?? ''}?fieldValidation=Strict`
    const { status, message, warnings } = await api.request('POST', route, manifest)
    t.same([status, message, warnings], [201, '', ''], manifest.kind)
  }
})

await t.test('its pod is admitted with what bubblewrap needs, and gets no token', async (t) => {
  const { body } = await api.request('GET', `/apis/apps/v1/${own}/deployments/shop-trials`)
  const { spec } = membersOf(membersOf(body['spec'])['template'])
  await api.create(`/api/v1/${own}/serviceaccounts`, { metadata: { name: 'default' } })
  const pod = await api.create(`/api/v1/${own}/pods`, { metadata: { name: 'trials' }, spec })
  t.match(pod['spec'], {
    hostUsers: false,
    containers: [
      { securityContext: { procMount: 'Unmasked', seccompProfile: { type: 'Unconfined' } } },
    ],
    volumes: { length: 3 },
  })
})
