/** From the text of a manifest to the value of a release. */
import t from 'tap'
import { expandedObject, readRelease } from '../../../src/domain/kubernetes/index.js'
import { parseManifest } from '../../../src/tasks/pipeline-gate/manifest.js'
import { pinned, readPins } from '../../../src/tasks/pipeline-gate/pins.js'
import {
  deploymentLimits,
  imagesOfRelease,
  releaseDigest,
} from '../../../src/domain/deployments/index.js'
import type { Json, JsonObject } from '../../../src/core/signing/index.js'

const digest = (n: number) => `sha256:${n.toString(16).padStart(64, '0')}`
const pinsOf = (...lines: string[]) => readPins({ file: 'pins', text: lines.join('\n') })

function releaseOf(objects: readonly Json[], { namespace = '', pins = pinsOf() } = {}) {
  const text = objects.map((each) => JSON.stringify(each)).join('\n---\n')
  const reading = { target: 'prod', pins, ...(namespace !== '' && { namespace }) }
  return parseManifest({ file: 'all.yaml', text }, reading).release
}

const object = (kind: string, name: string, more: JsonObject = {}, apiVersion = 'v1') => ({
  apiVersion,
  kind,
  metadata: { name },
  ...more,
})
const pod = (name: string, image: Json) =>
  object('Pod', name, { spec: { containers: [{ name: 'main', image }] } })
const crd = (spec: JsonObject) =>
  object('CustomResourceDefinition', 'things.example.test', { spec }, 'apiextensions.k8s.io/v1')
const nested = (levels: number): Json => (levels === 0 ? 1 : { a: nested(levels - 1) })

await t.test('lists are opened, and --namespace fills in what needs one', (t) => {
  const release = releaseOf(
    [
      {
        apiVersion: 'v1',
        kind: 'List',
        items: [object('Namespace', 'shop'), { kind: 'List', items: null }],
      },
      {
        apiVersion: 'v1',
        kind: 'ServiceList',
        items: [{ metadata: { name: 'a', namespace: null, uid: '1' } }],
      },
      object('Service', '', { metadata: { name: 'a', namespace: 'other' } }),
      crd({ scope: 'Cluster', group: 'example.test', names: { kind: 'Thing' } }),
      object('Thing', 'a', {}, 'example.test/v1'),
      object('Other', 'a', {}, 'example.test/v1'),
    ],
    { namespace: 'shop' },
  )
  t.strictSame(Object.keys(release.objects), [
    'Namespace/shop',
    'Service/shop/a',
    'Service/other/a',
    'CustomResourceDefinition.apiextensions.k8s.io/things.example.test',
    'Thing.example.test/a',
    'Other.example.test/shop/a',
  ])
  t.strictSame(release.objects['Service/shop/a']?.['metadata'], { name: 'a', namespace: 'shop' })
  t.equal(readRelease(release as unknown as Json, 'prod').kind, 'ok')
  t.end()
})

await t.test('all duplicate and nameless objects are named at once', (t) => {
  const objects = [
    object('Service', 'a'),
    object('Service', '', { metadata: { name: 'a', namespace: 'shop' } }),
    object('Job', '', { metadata: { generateName: 'a-' } }),
    object('Service', '', { metadata: { name: 1 } }),
    { replicas: 3 },
    'Pulled: chart',
  ]
  t.throws(
    () => releaseOf(objects, { namespace: 'shop' }),
    /line 3: Service\/shop\/a is also at line 1\n.*5: .*only generateName\n.*7: .*Quote a number\n.*9: .*no apiVersion and no kind\n.*11: this is not/,
  )
  t.throws(() => releaseOf([null]), /has no Kubernetes object/)
  t.end()
})

await t.test('tags are refused with all their places, or pinned', (t) => {
  const spec = {
    initContainers: [{ name: 'setup', image: 'busybox' }],
    volumes: [{ name: 'model', image: { reference: 'registry.example/model:2' } }],
  }
  const objects = [
    object('CronJob', 'a', { spec: { jobTemplate: { spec: { template: { spec } } } } }, 'batch/v1'),
    object('Rollout', 'b', { spec: { template: pod('b', 'redis:7') } }, 'argoproj.io/v1alpha1'),
    object('Report', 'c', { spec: { template: 'a text' } }, 'example.test/v1'),
    pod('d', `mirror.example/redis@${digest(3)}`),
  ]
  t.throws(
    () => releaseOf(objects),
    /CronJob.batch\/a, init container setup: busybox\n.*volume model: .*\n.*line 3: Rollout.* redis:7$/,
  )
  const pins = pinsOf(
    `busybox:latest@${digest(1)}`,
    `registry.example/model@${digest(2)}`,
    `redis:7@${digest(3)}`,
  )
  t.strictSame(imagesOfRelease(releaseOf(objects, { pins })), [
    { target: 'prod', digest: digest(1), artifact: 'busybox' },
    { target: 'prod', digest: digest(3), artifact: 'mirror.example/redis' },
    { target: 'prod', digest: digest(2), artifact: 'registry.example/model:2' },
  ])
  for (const image of [7, '', digest(1), 'web@sha256:12', '${IMAGE}']) {
    t.throws(() => releaseOf([pod('a', image)]), /Pod\/a, container main: .* not a/, String(image))
  }
  t.end()
})

await t.test('a pin counts for its image in any spelling, and for no other', (t) => {
  const pins = pinsOf(
    '# built today',
    '',
    ` docker.io/library/redis:7@${digest(1)} # cache`,
    `host:5000/web@${digest(2)}`,
    `host:5000/web:old@${digest(3)}`,
  )
  const cases = {
    'redis:7': 1,
    'index.docker.io/redis:7': 1,
    'host:5000/web': 2,
    'host:5000/web:2': 2,
    'host:5000/web:old': 3,
  }
  for (const [image, n] of Object.entries(cases))
    t.equal(pinned(image, pins), `${image}@${digest(n)}`)
  for (const image of ['redis', 'redis:6', 'other/redis:7', 'web', `redis:7@${digest(9)}`]) {
    t.equal(pinned(image, pins), image)
  }
  t.throws(
    () => pinsOf(`redis@${digest(1)}`, `library/redis@${digest(2)}`, digest(1), 'web:1'),
    /line 2 gives library\/redis a second digest\n.*line 3 is not.*\n.*line 4 is not/,
  )
  t.end()
})

await t.test('nothing of a release depends on the data of a Secret', (t) => {
  const secret = (password: string) => {
    const content = { type: 'Opaque', data: { a: btoa(password) }, stringData: { b: 'pin' } }
    const annotations = {
      'kubectl.kubernetes.io/last-applied-configuration': password.slice(0, 3),
      'kapp.k14s.io/original': JSON.stringify({ stringData: { old: password.slice(0, 4) } }),
      token: password,
      owner: 'payments',
    }
    return object('Secret', '', {
      ...content,
      metadata: { name: 'db', annotations },
      Data: password,
    })
  }
  const release = releaseOf([{ kind: 'List', items: [secret('correct horse')] }])
  t.strictSame(release.objects, {
    'Secret/db': {
      apiVersion: 'v1',
      kind: 'Secret',
      type: 'Opaque',
      data: { a: '', b: '' },
      metadata: { name: 'db', annotations: { owner: 'payments' } },
    },
  })
  t.equal(releaseDigest(releaseOf([secret('battery staple')])), releaseDigest(release))
  const others = [
    object('Template', 'a', { objects: [secret('x')] }, 'template.openshift.io/v1'),
    ...['secret', 'Secrets', 'Secret '].map((kind) => ({ ...secret('x'), kind })),
    { ...secret('x'), apiVersion: 'core/v1' },
  ]
  for (const other of others) t.throws(() => releaseOf([other]), /holds the data of a Secret/)
  t.end()
})

await t.test('a schema that no value can hold is stored as text, and read back', (t) => {
  const schemas = [nested(26), nested(27), { maximum: 2 ** 63 }]
  const definition = crd({ versions: schemas.map((schema) => ({ schema })) })
  const [stored = {}] = Object.values(releaseOf([definition]).objects)
  t.match(stored, {
    spec: { versions: [{ schema: Object }, { schema: String }, { schema: String }] },
  })
  t.strictSame(expandedObject(stored), definition)
  const digestWith = (schema: Json) => releaseDigest(releaseOf([crd({ versions: [{ schema }] })]))
  t.equal(digestWith({ a: nested(30), b: 1 }), digestWith({ b: 1, a: nested(30) }))
  t.end()
})

await t.test('what does not fit a change is refused with the next step', (t) => {
  const { releaseBytesMax, releaseImagesMax } = deploymentLimits
  t.ok(releaseOf([object('Thing', 'a', { spec: nested(29) })]))
  t.throws(
    () => releaseOf([object('Thing', 'a', { spec: nested(30) })]),
    /Thing\/a cannot be stored/,
  )
  t.throws(() => releaseOf([object('Thing', 'a', { spec: 2 ** 60 })]), /Thing\/a cannot be stored/)
  const large = object('ConfigMap', 'large', { data: { a: 'x'.repeat(releaseBytesMax) } })
  t.throws(
    () => releaseOf([object('Service', 'a'), large]),
    /largest objects:\n {2}ConfigMap\/large/,
  )
  const pods = Array.from({ length: releaseImagesMax + 1 }, (_, n) =>
    pod(`p${n}`, `a@${digest(n)}`),
  )
  t.throws(() => releaseOf(pods), /images, and a release holds/)
  t.end()
})
