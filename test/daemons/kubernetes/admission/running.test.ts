// @integration
/** The list of what runs and would be denied, from the output of kubectl. */
import { Readable } from 'node:stream'
import t from 'tap'
import { runningLines } from '../../../../src/cli/kubernetes/admission-running.js'
import {
  admissionLimits,
  checkRunning,
  listedObjects,
  type AdmissionState,
} from '../../../../src/daemons/kubernetes/admission/index.js'
import { readReview } from '../../../../src/daemons/kubernetes/admission/review.js'
import { decideOrWarn, imageFieldsOf } from '../../../../src/daemons/kubernetes/admission/decide.js'
import type { JsonObject } from '../../../../src/core/signing/index.js'
import { hour } from '../../../support/state-machine/harness.js'
import { copyWith } from './given-copy.js'
import { digestOf, imageOf, podSpec, reviewBody } from './objects.js'

const listText = (items: readonly unknown[]): string =>
  JSON.stringify({ apiVersion: 'v1', items, kind: 'List', metadata: {} }, null, 4)

function listed(text: string, bytesAtOnce = 65_536) {
  const bytes = Buffer.from(text)
  const chunks = Array.from({ length: Math.ceil(bytes.length / bytesAtOnce) }, (_, n) =>
    bytes.subarray(n * bytesAtOnce, (n + 1) * bytesAtOnce),
  )
  return listedObjects(Readable.from(chunks), 'pods.json')
}

const objectsIn = (text: string, bytesAtOnce?: number): Promise<unknown[]> =>
  Readable.from(listed(text, bytesAtOnce)).toArray()

function check(items: readonly object[], copy: AdmissionState) {
  if (copy.state.kind !== 'active') throw new Error('no policy')
  return checkRunning(listed(listText(items)), copy.state.policy, copy)
}

const ownedBy = (kind: string, name: string) => ({
  ownerReferences: [{ apiVersion: 'apps/v1', kind, name, controller: true }],
})

function podOf(name: string, image: string, metadata: object = {}, more: object = {}) {
  const head = { apiVersion: 'v1', kind: 'Pod' }
  return {
    ...head,
    metadata: { name, namespace: 'shop', ...metadata },
    spec: podSpec(image),
    ...more,
  }
}

const ofWeb = { ...ownedBy('ReplicaSet', 'web-5d8'), labels: { 'pod-template-hash': '5d8' } }

function deploymentOf(name: string, spec: object) {
  const metadata = { name, namespace: 'shop' }
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { template: { spec } } }
}

await t.test('objects are read wherever the chunks end, and other input is refused', async (t) => {
  const items = [podOf('a"}]\\', 'é[{'), podOf('\\"', '')]
  for (const bytesAtOnce of [1, 7, 65_536]) {
    t.same(await objectsIn(listText(items), bytesAtOnce), items)
  }
  t.same(await objectsIn(`\ufeff${JSON.stringify(items[0])}`), [items[0]], 'a single object')
  t.same(await objectsIn(listText([])), [])
  const cases = [
    ['', /not complete JSON/],
    ['NAME READY\nweb 1/1', /not complete JSON/],
    [listText(items).slice(0, -1), /not complete JSON/],
    [listText(items).slice(0, 200), /not complete JSON/],
    [listText(items).repeat(2), /not complete JSON/],
    [listText([...items, { metadata: {} }]), /^Item 3 of pods.json has no apiVersion/],
    [listText([...items, 'web']), /not a list of Kubernetes objects/],
    [JSON.stringify(items), /^pods.json has no apiVersion/],
  ] as const
  for (const [text, message] of cases) {
    await t.rejects(objectsIn(text), { code: 'INPUT_INVALID', message })
  }
  t.intercept(admissionLimits, 'listedBytesMax', { value: 100 })
  const sized = (bytes: number) =>
    `{"items":[${'{"apiVersion":"v1","kind":"Pod"'.padEnd(bytes - 1)}}]}`
  t.equal((await objectsIn(sized(100))).length, 1)
  await t.rejects(objectsIn(sized(101)), /more than 100 bytes/)
})

await t.test('each image is listed once for a namespace, with its workloads', async (t) => {
  const until = '2031-01-01T00:00:00Z'
  const fields = {
    exceptions: [{ namespaces: ['bank'], images: ['redis:*'], reason: 'Moving', until }],
    warnOnly: ['shop'],
    stale: { afterMinutes: 5, fail: 'closed' },
  }
  const copy = copyWith(fields, { 'prod/shop': { 1: 'approved', 3: 'revoked' } })
  const status = { containerStatuses: [{ name: 'web', imageID: `nginx@${digestOf(9)}` }] }
  const debugged = podSpec(imageOf(1), { ephemeralContainers: [{ name: 'a', image: 'busybox' }] })
  const report = await check(
    [
      podOf('web-5d8-a', imageOf(2), ofWeb),
      podOf('web-5d8-b', imageOf(2), ofWeb),
      deploymentOf('web', podSpec(imageOf(2))),
      podOf('db-0', imageOf(2), ownedBy('StatefulSet', 'db')),
      podOf('old', imageOf(3)),
      podOf('proxy\u001b', 'nginx', {}, { status }),
      podOf('cache', 'docker.io/library/redis:7', { namespace: 'bank' }),
      podOf('tool', imageOf(1), { namespace: 'tools' }),
      podOf('fine', '', {}, { spec: debugged }),
      podOf('done', 'nginx', {}, { status: { phase: 'Succeeded' } }),
      { ...deploymentOf('web-1', {}), kind: 'ReplicaSet', spec: { replicas: 0 } },
      {
        apiVersion: 'batch/v1',
        kind: 'Job',
        status: { conditions: [{ type: 'Failed', status: 'True' }] },
      },
      { apiVersion: 'v1', kind: 'Service' },
    ],
    { ...copy, ageMs: hour },
  )
  t.match(report, { checked: 9, idle: 3, unknownKinds: { Service: 1 } })
  t.match(report.denied, [
    { target: 'prod/shop', warnOnly: true, message: `countersign gate ${imageOf(2)} --for` },
    {},
    { digests: [digestOf(9)] },
    { target: null, warnOnly: false },
  ])
  const rows = runningLines(report).map((line) => line.split(/ {2,}/))
  t.same(
    rows.filter((row) => row.length > 1 && row[0] !== 'NAMESPACE'),
    [
      ['shop', 'prod/shop', 'not-approved', '3', 'Deployment/web, StatefulSet/db', imageOf(2)],
      ['shop', 'prod/shop', 'revoked', '1', 'Pod/old', imageOf(3)],
      ['shop', 'prod/shop', 'tag', '1', 'Pod/proxy\\u{1b}', `nginx (runs ${digestOf(9)})`],
      ['tools', '-', 'no-target', '1', 'Pod/tool', imageOf(1)],
      [
        'bank',
        'prod/bank',
        `exception until ${until}`,
        '1',
        'Pod/cache',
        'docker.io/library/redis:7',
      ],
    ],
  )
  t.intercept(admissionLimits, 'findingsShownMax', { value: 3 })
  t.ok(runningLines(report).includes('And 1 more. --json has all.'))
})

await t.test('what differs from the release is listed, and can be only a warning', async (t) => {
  const released = deploymentOf('web', podSpec(imageOf(1)))
  const objects = { 'Deployment.apps/shop/web': released as unknown as JsonObject }
  const copy: AdmissionState = {
    ...copyWith(
      { releases: { namespaces: ['shop'] }, warnOnly: ['*'] },
      { 'prod/shop': { 1: 'approved', 3: 'revoked' } },
    ),
    releasesOf: () => ({ current: { objects, changeId: 'c1' }, earlier: [] }),
  }
  const patched = deploymentOf('web', {
    containers: [{ name: 'web', image: imageOf(1), command: ['sh'] }],
  })
  const pods = [podOf('web-5d8-a', imageOf(1), ofWeb), podOf('web-5d8-b', imageOf(3), ofWeb)]
  const { denied, tolerated } = await check([patched, ...pods], copy)
  t.match(denied, {
    length: 1,
    0: {
      reason: 'not-released',
      image: null,
      message: 'command[0] differs',
      workloads: ['Deployment/web'],
    },
  })
  t.match(tolerated, { length: 1, 0: { reason: 'replacement', image: imageOf(3), pods: 1 } })

  const body = reviewBody(patched, { kind: { group: 'apps', kind: 'Deployment' } })
  const review = readReview(Buffer.from(JSON.stringify(body)), (kind) => imageFieldsOf(kind, copy))
  t.match(decideOrWarn(review, copy), { allowed: true, wouldDeny: 'not-released' })
})

await t.test('10,000 pods are counted, also with owners in a circle', async (t) => {
  const pods = Array.from({ length: 10_000 }, (_, n) =>
    podOf(`p${n}`, imageOf(n % 10), ownedBy('Pod', `p${n % 20}`)),
  )
  const { denied } = await check(pods, copyWith({}))
  t.same(
    denied.map(({ pods: count, workloads }) => [count, workloads.length]),
    Array(10).fill([1000, 2]),
  )
})
