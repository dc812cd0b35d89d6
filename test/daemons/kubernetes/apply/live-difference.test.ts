/** When an object that was read back equals that of the release. */
import t from 'tap'
import { withoutOverridden } from '../../../../src/domain/kubernetes/env-variables.js'
import { liveDifference } from '../../../../src/daemons/kubernetes/apply/live-difference.js'
import { objectOf } from './release-agent.js'

const ownedBy = (manager: string, spec: object) => ({
  managedFields: [{ manager, operation: 'Update', fieldsV1: { 'f:spec': spec } }],
})
const ignore = (): void => undefined

await t.test('a workload differs unless only the cluster has added to it', async (t) => {
  const running = (metadata: object, ...containers: object[]) =>
    objectOf('Deployment.apps', 'a', metadata, { spec: { template: { spec: { containers } } } })
  const web = { name: 'web', image: 'a@1' }
  const sidecar = { name: 'proxy', image: 'b@3' }
  const owning = (...names: string[]) => {
    const items = Object.fromEntries(names.map((name) => [`k:{"name":"${name}"}`, {}]))
    return ownedBy('other', { 'f:template': { 'f:spec': { 'f:containers': items } } })
  }
  const warnings: string[] = []
  const against = (live?: ReturnType<typeof running>) =>
    liveDifference(running({}, web), live, (text) => warnings.push(text))
  t.equal(against(), 'does not exist')
  t.equal(against(running({ deletionTimestamp: 'now' }, web)), 'is being deleted')
  t.match(against(running({}, { ...web, image: 'a@2' })), 'containers[web].image')
  t.match(against(running(owning('web', 'proxy'), web, sidecar)), 'containers[proxy]')
  t.equal(against(running(owning('web'), sidecar, { ...web, image: 'mirror/a@1' })), null)
  t.match(warnings, { length: 1, 0: 'containers[proxy], which is not in the release' })
})

await t.test('outside of pods, it matters who has set a field', async (t) => {
  const peer = (more: object) => ({ ingress: [{ from: [{ podSelector: {}, ...more }] }] })
  const cases = [
    ['Deployment.apps', { replicas: 2 }, { replicas: 5 }, 'kube-controller-manager', null],
    ['Deployment.apps', { replicas: 2 }, { replicas: 5 }, 'helm', 'replicas'],
    ['Service', {}, { type: 'ClusterIP', clusterIPs: ['10.0.0.7'] }, 'helm', null],
    ['Service', {}, { type: 'NodePort' }, 'helm', 'type'],
    ['Service', {}, { externalIPs: ['192.0.2.1'] }, 'argocd-controller', 'externalIPs'],
    ['Service', { selector: { app: 'a' } }, { selector: { app: 'b' } }, 'other', 'selector.app'],
    [
      'Service',
      { ports: [{ name: 'a' }] },
      { ports: [{ name: 'a' }, { name: 'b' }] },
      'kubectl-edit',
      'ports',
    ],
    ['Service', { selector: { v: '1.10' } }, { selector: { v: '1.1' } }, 'helm', 'selector.v'],
    ['ResourceQuota', { hard: { cpu: 0.5 } }, { hard: { cpu: '500m' } }, 'helm', null],
    ['Task.example.org', { size: 1 }, { size: 1, filled: true }, 'helm', null],
    ['Task.example.org', { size: 1 }, { size: 2 }, 'kubectl-edit', 'size'],
    ['NetworkPolicy.networking.k8s.io', {}, { ingress: [{}] }, 'helm', 'ingress'],
    [
      'NetworkPolicy.networking.k8s.io',
      peer({}),
      peer({ namespaceSelector: {} }),
      'helm',
      'ingress[0].from[0].namespaceSelector',
    ],
  ] as const
  for (const [kind, spec, held, manager, field] of cases) {
    const live = objectOf(kind, 'a', ownedBy(manager, {}), { spec: held })
    const found = liveDifference(objectOf(kind, 'a', {}, { spec }), live, ignore)
    t.equal(found, field && `differs from the release in spec.${field}`)
  }
})

await t.test('a variable is left out only if it has no effect', async (t) => {
  const first = { name: 'A', value: '1' }
  const last = { name: 'A', value: '2' }
  t.same(withoutOverridden([first, last]), [last])
  const read = [first, { name: 'B', value: '$(A)' }, last]
  t.same(withoutOverridden(read), read)
  const fallback = [first, { name: 'A', valueFrom: { secretKeyRef: { optional: true } } }]
  t.same(withoutOverridden(fallback), fallback)
})
