/** What the agent concludes from a plan, a release and the status of workloads. */
import path from 'node:path'
import t from 'tap'
import { readPlan } from '../../../../src/daemons/file-agent/read-plan.js'
import { helmCommandOf } from '../../../../src/daemons/kubernetes/apply/engines/helm-command.js'
import type { Kubectl } from '../../../../src/daemons/kubernetes/apply/kubectl.js'
import { mustBeKept } from '../../../../src/daemons/kubernetes/apply/leftovers.js'
import { statefulPodsMax } from '../../../../src/daemons/kubernetes/apply/stuck-pods.js'
import { at, keyOf } from '../../../../src/daemons/kubernetes/apply/objects.js'
import { ownApply } from '../../../../src/daemons/kubernetes/apply/own-apply.js'
import { objectsIn } from '../../../../src/daemons/kubernetes/apply/read-objects.js'
import { failureOf, lackOf } from '../../../../src/daemons/kubernetes/apply/rollout-state.js'
import { isStuck, podsToExamine } from '../../../../src/daemons/kubernetes/apply/stuck-pods.js'
import { objectOf, releaseOf, target } from './release-agent.js'

await t.test('a plan for a release is checked', async (t) => {
  const release = 'release: {target: prod/shop, kubectl: [kubectl]}'
  const plans = [
    [`${release}\nrevertAfter: 10s`, /cannot have revertAfter/],
    [`${release}\nfiles: []`, /cannot have files/],
    [`${release}\nreload: [helm]`, /cannot have reload without release.to/],
    ['release: {target: a, kubectl: [kubectl], to: 4.yaml}', /release.to is this plan/],
    ['release: {target: prod/shop}', /release.kubectl must be a list/],
    ['release: {target: prod/shop, kubectl: kubectl -n shop}', /release.kubectl must be a list/],
    ['release: {target: /prod, kubectl: [kubectl]}', /release.target is not a target/],
    ['release: {target: a, kubectl: [kubectl], namespace: b}', /release.namespace is not a known/],
    ['release: {target: a, kubectl: [k], engine: flux}', /release.engine needs release.to/],
    ['release: {target: a, kubectl: [k], to: f, engine: argo}', /one of helm, argocd, flux/],
    ['release: {target: a, kubectl: [k], to: f, engine: helm}', /Helm needs reload/],
    ['release: {target: a, kubectl: [k], to: f, application: a/b}', /needs engine: argocd/],
    [
      'release: {target: a, kubectl: [k], to: f, engine: argocd, application: b}',
      /must name an App/,
    ],
  ] as const
  const texts = [release, ...plans.map(([text]) => text)]
  const folder = t.testdir(
    Object.fromEntries(texts.map((text, n) => [`${n}.yaml`, `service: eu\n${text}`])),
  )
  t.match(await readPlan(path.join(folder, '0.yaml')), {
    prefix: '/deployments/prod/shop/release',
    release: { waitMs: 600_000, kubectl: { program: 'kubectl', timeoutMs: 30_000 } },
  })
  for (const [n, [, message]] of plans.entries()) {
    await t.rejects(readPlan(path.join(folder, `${n + 1}.yaml`)), { message })
  }
})

await t.test("Helm's record is read from the cluster that its command names", async (t) => {
  const queryOf = (line: string): string | undefined => {
    const [program = '', ...parameters] = line.split(' ')
    return helmCommandOf({ program, parameters, folder: '.', timeoutMs: 1 })?.query.join(' ')
  }
  t.equal(
    queryOf('env A=1 /bin/helm -n eu upgrade -i --timeout 5m shop . --kube-context=prod'),
    'A=1 /bin/helm -n eu --kube-context=prod get metadata shop --output=json',
  )
  for (const line of ['sh deploy.sh', 'helm push a b', 'helm upgrade --unknown value shop .'])
    t.equal(queryOf(line), undefined, line)
})

await t.test('some values are never applied', async (t) => {
  const secret = objectOf('Secret', 'key')
  t.match(objectsIn(releaseOf(objectOf('Pod', 'a')), 'other'), /names another target/)
  t.match(objectsIn(releaseOf(secret), target), /no object to apply/)
  const list = objectOf('List', 'a', {}, { items: [secret] })
  t.match(objectsIn(releaseOf(list), target), /List\/a has the field items/)
})

await t.test('a schema that is stored as text is applied as an object', async (t) => {
  const spec = { versions: [{ name: 'v1', schema: '{"openAPIV3Schema":{}}' }] }
  const crd = objectOf('CustomResourceDefinition.apiextensions.k8s.io', 'a', {}, { spec })
  const [applied] = at(objectsIn(releaseOf(crd), target), 'objects') as unknown[]
  t.same(at(applied, 'spec', 'versions'), [{ name: 'v1', schema: { openAPIV3Schema: {} } }])
})

const condition = (type: string, more = {}) => ({ conditions: [{ type, status: 'True', ...more }] })

await t.test('a workload has rolled out when all its pods are new and available', async (t) => {
  const done = { observedGeneration: 2, replicas: 3, updatedReplicas: 3, availableReplicas: 3 }
  const daemons = { desiredNumberScheduled: 2, updatedNumberScheduled: 2 }
  const denied = condition('ReplicaFailure', { message: 'denied' })
  const partition = { updateStrategy: { rollingUpdate: { partition: 2 } } }
  const onDelete = { updateStrategy: { type: 'OnDelete' } }
  const cases: readonly (readonly [string, object, object, RegExp | null])[] = [
    ['Deployment.apps', {}, {}, null],
    ['Deployment.apps', {}, { observedGeneration: 1 }, /not been seen/],
    ['Deployment.apps', {}, { updatedReplicas: 1, ...denied }, /1 of 3 pods updated: denied/],
    ['Deployment.apps', {}, { replicas: 4 }, /old pods \(1\)/],
    ['Deployment.apps', {}, { availableReplicas: undefined }, /0 of 3 pods available/],
    ['Deployment.apps', { paused: true }, { updatedReplicas: 0 }, /is paused/],
    ['StatefulSet.apps', {}, { updatedReplicas: 1 }, /1 of 3 pods updated/],
    ['StatefulSet.apps', partition, { updatedReplicas: 1 }, null],
    ['StatefulSet.apps', onDelete, { updatedReplicas: 0 }, /somebody deletes/],
    ['DaemonSet.apps', {}, { ...daemons, numberAvailable: 1 }, /1 of 2 pods available/],
    ['DaemonSet.apps', {}, { ...daemons, numberAvailable: 2 }, null],
    ['Job.batch', {}, {}, /not completed/],
    ['Job.batch', {}, condition('Complete'), null],
    ['Pod', {}, {}, /not ready/],
    ['Pod', {}, condition('Ready'), null],
  ]
  for (const [kind, spec, status, lack] of cases) {
    const parts = { spec: { replicas: 3, ...spec }, status: { ...done, ...status } }
    const live = objectOf(kind, 'a', { generation: 2 }, parts)
    if (lack === null) t.equal(lackOf(live), null, kind)
    else t.match(lackOf(live), lack)
  }
})

await t.test('the missed deadline of the release before is no failure', async (t) => {
  const missed = (lastUpdateTime: string) => ({
    status: condition('Progressing', { reason: 'ProgressDeadlineExceeded', lastUpdateTime }),
  })
  t.equal(failureOf(missed('1'), missed('1')), null)
  t.match(failureOf(missed('2'), missed('1')), /progress deadline/)
  t.equal(failureOf({ status: condition('Failed', { message: 'gave up' }) }, {}), 'gave up')
})

const setOf = (spec: object, readyReplicas = 2) => {
  const status = { replicas: 3, readyReplicas, currentRevision: 'last', updateRevision: 'new' }
  const metadata = { namespace: 'shop', uid: 'set' }
  return objectOf('StatefulSet.apps', 'db', metadata, { spec: { replicas: 3, ...spec }, status })
}

await t.test('only a pod that is not ready and has an abandoned template is stuck', async (t) => {
  const pod = (revision: string, metadata = {}, status = {}) => {
    const labels = { 'controller-revision-hash': revision }
    return { metadata: { labels, ownerReferences: [{ uid: 'set' }], ...metadata }, status }
  }
  const cases = [
    [pod('bad'), true, true],
    [pod('last'), false, true],
    [pod('new'), false, false],
    [pod('bad', {}, condition('Ready')), false, false],
    [pod('bad', { ownerReferences: [{ uid: 'other' }] }), false, false],
    [pod('bad', { deletionTimestamp: 'now' }), false, false],
  ] as const
  for (const [one, ...expected] of cases) {
    t.same([isStuck(one, setOf({}), false), isStuck(one, setOf({}), true)], expected)
  }
  const partly = { ordinals: { start: 5 }, updateStrategy: { rollingUpdate: { partition: 1 } } }
  t.same(podsToExamine(setOf(partly)).map(keyOf), ['Pod/shop/db-6', 'Pod/shop/db-7'])
  t.same(podsToExamine(setOf({}, 3)), [])
  t.same(podsToExamine(setOf({ updateStrategy: { type: 'OnDelete' } })), [])
  t.equal(podsToExamine(setOf({ replicas: statefulPodsMax + 1 })).length, statefulPodsMax)
})

await t.test('a StatefulSet that would delete its claims is kept', async (t) => {
  t.ok(mustBeKept(setOf({ persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } })))
  t.notOk(mustBeKept(setOf({})))
})

await t.test('only a rollback goes on past a step that stays refused', async (t) => {
  for (const isRollback of [false, true]) {
    const applied: string[] = []
    const kubectl: Pick<Kubectl, 'apply' | 'get' | 'delete'> = {
      apply: (objects) => {
        const keys = objects.map(keyOf)
        if (keys.includes('PersistentVolumeClaim/data')) return Promise.resolve('cannot shrink')
        applied.push(...keys)
        return Promise.resolve(null)
      },
      get: () => Promise.resolve({ found: [], failure: null }),
      delete: () => Promise.resolve(null),
    }
    const objects = [objectOf('PersistentVolumeClaim', 'data'), objectOf('Deployment.apps', 'web')]
    const deliver = ownApply(kubectl as Kubectl, objects, isRollback)
    for (let n = 0; n < 6; n++) {
      t.same(await deliver(), { why: 'cannot shrink', goesOn: isRollback && n >= 3 })
    }
    t.same(applied, isRollback ? ['Deployment.apps/web'] : [])
  }
})
