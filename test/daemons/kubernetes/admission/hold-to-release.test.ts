// @integration
/** Decisions under a policy with `releases`. test/system/kubernetes/releases.test.ts shows what Kubernetes adds. */
import fc from 'fast-check'
import t from 'tap'
import { decide, imageFieldsOf } from '../../../../src/daemons/kubernetes/admission/decide.js'
import { admissionLimits } from '../../../../src/daemons/kubernetes/admission/limits.js'
import { readPolicy } from '../../../../src/daemons/kubernetes/admission/policy.js'
import { readReview } from '../../../../src/daemons/kubernetes/admission/review.js'
import type { AdmissionState } from '../../../../src/daemons/kubernetes/admission/state.js'
import '../../../support/property-seed.js'
import { hour, json } from '../../../support/state-machine/harness.js'
import { digestOf, imageOf, releaseOf, reviewBody } from './objects.js'

const good = imageOf(1)
const bad = imageOf(2)
const proxy = imageOf(3)
const unknown = imageOf(4)
const env = [
  { name: 'LEVEL', value: 'info' },
  { name: 'MODE', value: 'fast' },
]
const volumes = [{ name: 'settings', configMap: { name: 'settings' } }]

function specOf(container: object = {}, more: object = {}): object {
  const volumeMounts = [{ name: 'settings', mountPath: '/etc/web', readOnly: true }]
  const securityContext = { allowPrivilegeEscalation: false }
  const web = { name: 'web', image: good, args: ['serve'], env, volumeMounts, securityContext }
  return { containers: [{ ...web, ...container }], volumes, ...more }
}

interface Named {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: { readonly name: string }
}

function objectOf(kind: string, name: string, fields: object, owner?: Named): Named {
  const group = /Job/.test(kind) ? 'batch/' : /Set|Deployment/.test(kind) ? 'apps/' : ''
  const ownerReferences = owner && [
    { apiVersion: owner.apiVersion, kind: owner.kind, name: owner.metadata.name, controller: true },
  ]
  const metadata = { name, ownerReferences }
  return { apiVersion: `${group}v1`, kind, metadata, ...fields }
}

const deployment = (spec = specOf(), metadata = {}, name = 'web'): Named =>
  objectOf('Deployment', name, { spec: { template: { metadata, spec } } })
const replicaSet = (spec = specOf(), replicas = 1): Named =>
  objectOf('ReplicaSet', 'web-5d8', { spec: { replicas, template: { spec } } }, deployment())
const podOf = (spec = specOf(), owner = replicaSet()): Named =>
  objectOf('Pod', 'web-5d8-x', { spec }, owner)
const configMap = (data: object, name = 'settings'): Named => objectOf('ConfigMap', name, { data })
const bare = (spec = specOf()): Named => objectOf('Pod', 'tool', { spec })
const nightly = objectOf('CronJob', 'nightly', {
  spec: { jobTemplate: { spec: { template: { spec: specOf() } } } },
})

const rolledBack = specOf({ image: bad })
const debugging = specOf({ args: ['debug'] })
const current = releaseOf([deployment(), configMap({ a: '1' }), bare(), nightly])
const earlier = [
  releaseOf([deployment(rolledBack), configMap({ a: '2' }, 'previous')]),
  releaseOf([deployment(debugging), configMap({ a: '3' }, 'old')]),
]

function knowing(fields: object = {}, more: Partial<AdmissionState> = {}): AdmissionState {
  const releases = {
    namespaces: ['shop'],
    controllers: ['operator'],
    injected: { containers: ['proxy'], volumes: ['mesh-*'], env: ['MESH_*'] },
  }
  const namespaces = { '*': 'prod/shop' }
  const { policy, faults } = readPolicy(json({ format: 1, namespaces, releases, ...fields }))
  return {
    policyPath: '/admission/default',
    nowMs: 0,
    ageMs: 0,
    isCutOff: false,
    state: { kind: 'active', policy: policy!, faults },
    approvalOf({ digest }) {
      if (digest === digestOf(2)) return { kind: 'revoked', why: 'Revoked.' }
      if (digest === digestOf(4)) return { kind: 'absent', why: 'No approval.' }
      return { kind: 'approved', changeId: 'images' }
    },
    releasesOf: () => ({ current: { ...current, changeId: 'release' }, earlier }),
    ...more,
  }
}

function ask(object: Named, request: object = {}, state = knowing()) {
  const kind = { group: object.apiVersion.replace(/\/?v1$/, ''), kind: object.kind }
  const body = Buffer.from(JSON.stringify(reviewBody(object, { kind, ...request })))
  return decide(
    readReview(body, (name) => imageFieldsOf(name, state)),
    state,
  )
}

const by = (username: string) => ({ userInfo: { username } })
const controller = by('system:serviceaccount:kube-system:replicaset-controller')
const update = (oldObject: object) => ({ operation: 'UPDATE', oldObject })
const fieldOf = ({ message }: { message: string }): string => message.split(' differs')[0] ?? ''

await t.test('a denial names the field that differs, and no value', async (t) => {
  t.match(ask(deployment()), { allowed: true, reason: 'approved', changes: ['images', 'release'] })
  const exec = { exec: { command: ['hunter2'] } }
  const ofContainer: Readonly<Record<string, object>> = {
    image: { image: proxy },
    'command[0]': { command: ['hunter2'] },
    'args[0]': { args: [] },
    'args[1]': { args: ['serve', ''] },
    'env[LEVEL].value': { env: [{ name: 'LEVEL', value: 'hunter2' }, env[1]] },
    'env[LEVEL]': { env: env.slice(1) },
    'env[MODE]': { env: env.toReversed() },
    'env[MESH_ID]': { env: [...env, { name: 'MESH_ID', value: 'hunter2' }] },
    'envFrom[0]': { envFrom: [{ secretRef: { name: 'hunter2' } }] },
    'volumeMounts[settings].readOnly': {
      volumeMounts: [{ name: 'settings', mountPath: '/etc/web' }],
    },
    'securityContext.allowPrivilegeEscalation': { securityContext: {} },
    'securityContext.runAsUser': {
      securityContext: { allowPrivilegeEscalation: false, runAsUser: 0 },
    },
    'lifecycle.postStart.exec.command[0]': { lifecycle: { postStart: exec } },
    'livenessProbe.exec.command[0]': { livenessProbe: exec },
    terminationMessagePath: { terminationMessagePath: '/hunter2' },
    fieldOfTomorrow: { fieldOfTomorrow: false },
  }
  const ofSpec: Readonly<Record<string, object>> = {
    hostPID: { hostPID: true },
    serviceAccountName: { serviceAccount: 'hunter2' },
    nodeName: { nodeName: 'hunter2' },
    'volumes[settings].configMap.name': {
      volumes: [{ name: 'settings', configMap: { name: 'hunter2' } }],
    },
    'initContainers[proxy]': { initContainers: [{ name: 'proxy', image: proxy }] },
  }
  const cases: readonly (readonly [string, Named])[] = [
    ...Object.entries(ofContainer).map(
      ([field, one]) => [`spec.containers[web].${field}`, deployment(specOf(one))] as const,
    ),
    ...Object.entries(ofSpec).map(
      ([field, one]) => [`spec.${field}`, deployment(specOf({}, one))] as const,
    ),
    ['metadata.labels.app', deployment(specOf(), { labels: { app: 'hunter2' } })],
    ['metadata.annotations.inject', deployment(specOf(), { annotations: { inject: 'hunter2' } })],
  ]
  for (const [field, object] of cases) {
    for (const request of [{}, update(deployment())]) {
      t.equal(
        ask(object, request).message,
        `spec.template.${field} differs from the release of prod/shop. ` +
          'To get a new release approved, run: countersign gate FILE --manifest --for prod/shop',
      )
    }
  }
  t.match(fieldOf(ask(deployment(specOf({ '\u001b[2J': 1 })))), '\\u{1b}[2J')
})

await t.test('resources, mirrors and restarts may differ', async (t) => {
  const resources = { limits: { memory: '1Gi' } }
  t.ok(ask(deployment(specOf({ resources, image: `mirror.example/a@${digestOf(1)}` }))).allowed)
  const annotations = { 'kubectl.kubernetes.io/restartedAt': '2030-01-01T00:00:00Z' }
  t.ok(ask(deployment(specOf(), { annotations }), update(deployment())).allowed)
})

await t.test('nobody but a controller creates what the release does not name', async (t) => {
  const posers = ['mallory', 'system:serviceaccount:shop:replicaset-controller']
  for (const object of [deployment(specOf(), {}, 'copy'), replicaSet(), podOf()]) {
    for (const user of posers) {
      t.match(ask(object, by(user)), { reason: 'not-released', message: 'prod/shop has no' })
    }
    t.equal(ask(object, by('operator')).reason, 'approved')
    t.equal(ask(object, { namespace: 'other' }).reason, 'approved', 'outside `releases`')
  }
  const job = (spec: object) => objectOf('Job', 'now', { spec: { template: { spec } } }, nightly)
  t.ok(ask(job(specOf())).allowed)
  t.equal(fieldOf(ask(job(debugging))), 'spec.template.spec.containers[web].args[0]')
  const elsewhere = releaseOf([{ ...deployment(), metadata: { name: 'web', namespace: 'other' } }])
  const releasesOf = () => ({ current: { ...elsewhere, changeId: '' }, earlier: [] })
  t.notOk(ask(deployment(), {}, knowing({}, { releasesOf })).allowed)
})

await t.test("what is injected passes only in a controller's pod", async (t) => {
  const injected = (image: string, name = 'proxy') =>
    specOf(
      { env: [{ name: 'MESH_ID', value: '7' }, ...env] },
      {
        initContainers: [{ name, image }],
        volumes: [...volumes, { name: 'mesh-a', emptyDir: {} }],
      },
    )
  t.match(ask(podOf(injected(proxy)), controller), { allowed: true, reason: 'approved' })
  t.equal(ask(podOf(injected(unknown)), controller).reason, 'not-approved')
  t.match(ask(podOf(injected(proxy, 'a')), controller).message, /\[a\] differs.*releases.injected/)
  t.ok(ask(bare()).allowed)
  t.equal(ask(bare(injected(proxy))).reason, 'not-released')
  const posing = { name: 'kube-api-access-x', hostPath: { path: '/' } }
  const withHost = bare(specOf({}, { volumes: [...volumes, posing] }))
  t.equal(fieldOf(ask(withHost)), 'spec.volumes[kube-api-access-x]')
})

await t.test('a running pod gets no other image and no debug container', async (t) => {
  const debugged = specOf({}, { ephemeralContainers: [{ name: 'proxy', image: good }] })
  for (const make of [bare, podOf]) {
    t.equal(ask(make(specOf({ image: proxy })), update(make())).reason, 'not-released')
    t.equal(ask(make(debugged), update(make())).reason, 'not-released')
    t.equal(ask(make(rolledBack), update(make(rolledBack))).reason, 'unchanged')
  }
})

await t.test('after a rollback, controllers replace pods and nobody else does', async (t) => {
  for (const spec of [rolledBack, debugging]) {
    for (const object of [podOf(spec), replicaSet(spec)]) {
      t.match(ask(object, controller), {
        allowed: true,
        reason: 'replacement',
        warnings: [/not the current release of prod\/shop/],
      })
      t.equal(ask(object).reason, 'not-released', 'a forged owner')
    }
    for (const user of [{}, by('system:serviceaccount:kube-system:deployment-controller')]) {
      t.notOk(ask(deployment(spec), { ...update(deployment()), ...user }).allowed, 'rollout undo')
    }
    t.equal(ask(deployment(), update(deployment(spec))).reason, 'approved', 'the rollback itself')
    t.ok(ask(deployment(spec), update(deployment(spec))).allowed, 'scaling')
  }
  const neverReleased = specOf({ args: ['other'] })
  t.equal(fieldOf(ask(podOf(neverReleased), controller)), 'spec.containers[web].args[0]')
})

await t.test('an old ReplicaSet is not scaled up again', async (t) => {
  const scaled = (spec: object, from: number, to: number, user = {}) =>
    ask(replicaSet(spec, to), { ...update(replicaSet(spec, from)), ...user }).allowed
  for (const spec of [rolledBack, debugging]) {
    t.same([scaled(spec, 2, 1), scaled(spec, 1, 2), scaled(spec, 0, 1)], [true, false, false])
    t.same([scaled(spec, 1, 2, controller), scaled(spec, 0, 1, controller)], [true, false])
  }
  t.ok(scaled(specOf(), 0, 1, controller))
  const scale = (replicas?: number) => ({
    ...objectOf('Scale', 'web-5d8', { spec: { replicas } }),
    apiVersion: 'autoscaling/v1',
  })
  const through = (resource: string, from?: number, to?: number) =>
    ask(scale(to), { ...update(scale(from)), resource: { resource } }).allowed
  t.same([through('replicasets', undefined, 1), through('replicasets', 1)], [false, true])
  t.ok(through('deployments', 1, 2))
})

await t.test(
  'a workload from before the releases keeps its pods, if they were approved',
  async (t) => {
    const legacy = objectOf('StatefulSet', 'legacy', {})
    const reasons = (owner: Named, user: object, state = knowing()) =>
      [proxy, bad, unknown].map(
        (image) => ask(podOf({ containers: [{ name: 'a', image }] }, owner), user, state).reason,
      )
    t.same(reasons(legacy, controller), ['approved', 'replacement', 'not-approved'])
    t.same(reasons(legacy, by('operator')), ['approved', 'revoked', 'not-approved'])
    t.same(reasons(replicaSet(), controller), ['replacement', 'not-released', 'not-approved'])

    const none = knowing({}, { releasesOf: () => ({ current: null, earlier: [] }) })
    t.same(reasons(legacy, controller, none), ['approved', 'replacement', 'not-approved'])
    t.same(reasons(legacy, {}, none), ['approved', 'revoked', 'not-approved'])
    const revival = { ...update(replicaSet(rolledBack, 0)), ...controller }
    t.equal(ask(replicaSet(rolledBack), revival, none).reason, 'revoked')
  },
)

await t.test('a ConfigMap of the release has exactly its data', async (t) => {
  const old = update(configMap({ a: '0' }))
  for (const request of [{}, old]) {
    t.match(ask(configMap({ a: '1' }), request), { reason: 'approved', changes: ['release'] })
    t.equal(fieldOf(ask(configMap({ a: 'hunter2' }), request)), 'data[a]')
    t.equal(fieldOf(ask(configMap({ a: '1', b: '' }), request)), 'data[b]')
    t.equal(fieldOf(ask(configMap({}), request)), 'data[a]')
  }
  const binary = objectOf('ConfigMap', 'settings', { data: { a: '1' }, binaryData: { b: 'AA==' } })
  t.equal(fieldOf(ask(binary, update(configMap({ a: '1' })))), 'binaryData[b]')
  t.ok(ask(configMap({ a: '0' }), old).allowed, 'only its metadata changes')
  t.same(
    ['previous', 'old', 'other'].map((name) => ask(configMap({}, name)).reason),
    ['not-released', 'no-images', 'no-images'],
  )
})

await t.test('only a release makes its ConfigMap immutable', async (t) => {
  const frozen = objectOf('ConfigMap', 'settings', { data: { a: '1' }, immutable: true })
  const released = { current: { ...releaseOf([frozen]), changeId: 'release' }, earlier: [] }
  for (const request of [{}, update(configMap({ a: '1' }))]) {
    t.equal(fieldOf(ask(frozen, request)), 'immutable')
    t.equal(ask(frozen, request, knowing({}, { releasesOf: () => released })).reason, 'approved')
  }
})

await t.test('a release that cannot be read admits nothing new, and costs no pods', async (t) => {
  const sealed = { current: { objects: {}, changeId: '', fault: 'it is sealed' }, earlier }
  for (const [releases, message] of [
    [sealed, 'is not a release: it is sealed'],
    ['restricted', 'may not read /deployments/prod/shop/release'],
  ] as const) {
    const state = knowing({}, { releasesOf: () => releases })
    for (const object of [deployment(), configMap({ a: '1' })]) {
      t.match(ask(object, {}, state), { allowed: false, message })
    }
    t.ok(ask(podOf(rolledBack), controller, state).allowed)
  }
  const mistyped = knowing({ releases: { namespaces: ['Shop'] } })
  t.match(mistyped.state, { faults: [/^releases.namespaces has an item/] })
  t.notOk(ask(deployment(debugging), {}, mistyped).allowed)
})

await t.test('a stale copy does what the policy says', async (t) => {
  const stale = (fail: string, isCutOff = true) =>
    knowing({ stale: { afterMinutes: 5, fail } }, { ageMs: hour, isCutOff })
  const reasons = (state: AdmissionState) => [
    ask(deployment(debugging), {}, state).reason,
    ask(deployment(rolledBack), {}, state).reason,
    ask(podOf(rolledBack), controller, state).reason,
  ]
  t.same(reasons(stale('static')), ['not-released', 'not-released', 'replacement'])
  t.same(reasons(stale('closed')), ['not-released', 'not-released', 'fail-closed'])
  t.same(reasons(stale('open')), ['fail-open', 'revoked', 'replacement'])
  t.same(reasons(stale('open', false)), reasons(stale('static')))
})

await t.test('a hostile object is denied within the bounds', async (t) => {
  const { valuesComparedMax } = admissionLimits
  const withArgs = (length: number) => deployment(specOf({ args: Array<string>(length).fill('') }))
  t.equal(ask(withArgs(valuesComparedMax - 100)).reason, 'not-released')
  t.equal(ask(withArgs(valuesComparedMax)).reason, 'invalid-object')
  const kind = { group: 'apps', kind: 'Deployment' }
  const deep = JSON.stringify(reviewBody(deployment(specOf({ deep: 'DEEP' })), { kind })).replace(
    '"DEEP"',
    `${'{"a":'.repeat(30_000)}1${'}'.repeat(30_000)}`,
  )
  const review = readReview(Buffer.from(deep), (name) => imageFieldsOf(name, knowing()))
  t.equal(decide(review, knowing()).reason, 'not-released')

  const field = fc.constantFrom('volumes', 'initContainers', 'securityContext', '__proto__')
  fc.assert(
    fc.property(field, fc.jsonValue(), (name, value) => {
      const spec = specOf({ command: ['sh'], env: value }, { [name]: value })
      return [ask(deployment(spec)), ask(bare(spec)), ask(podOf(spec), controller)].every(
        ({ allowed }) => !allowed,
      )
    }),
  )
})
