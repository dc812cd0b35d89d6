// @integration
/** The decision about one review, for a copy that is given as data. */
import fc from 'fast-check'
import t from 'tap'
import { decide, imageFieldsOf } from '../../../../src/daemons/kubernetes/admission/decide.js'
import type {
  KnownApproval,
  AdmissionState,
  PolicyState,
} from '../../../../src/daemons/kubernetes/admission/state.js'
import { admissionLimits } from '../../../../src/daemons/kubernetes/admission/limits.js'
import { readPolicy } from '../../../../src/daemons/kubernetes/admission/policy.js'
import { readReview } from '../../../../src/daemons/kubernetes/admission/review.js'
import '../../../support/property-seed.js'
import { hour, json } from '../../../support/state-machine/harness.js'
import { digestOf, imageOf, pod, podSpec, reviewBody } from './objects.js'

const approved = imageOf(1)
const unknown = imageOf(2)
const revoked = imageOf(3)
const nowMs = Date.UTC(2030, 0, 1)

function knowing(fields: object = {}, more: Partial<AdmissionState> = {}): AdmissionState {
  const namespaces = { shop: 'prod/shop', bank: 'prod/bank' }
  const { policy, faults } = readPolicy(json({ format: 1, namespaces, ...fields }))
  return {
    policyPath: '/admission/default',
    nowMs,
    ageMs: 0,
    isCutOff: false,
    state: { kind: 'active', policy: policy!, faults },
    approvalOf({ target, digest }): KnownApproval {
      if (target === 'prod/shop' && digest === digestOf(1))
        return { kind: 'approved', changeId: 'c1' }
      return digest === digestOf(3)
        ? { kind: 'revoked', why: 'Revoked.' }
        : { kind: 'absent', why: 'No approval.' }
    },
    releasesOf: () => ({ current: null, earlier: [] }),
    ...more,
  }
}

const ask = (object: object, request: object = {}, current = knowing()) =>
  decide(
    readReview(Buffer.from(JSON.stringify(reviewBody(object, request))), (kind) =>
      imageFieldsOf(kind, current),
    ),
    current,
  )
const ofKind = (group: string, kind: string) => ({ kind: { group, version: 'v1', kind } })
const update = (oldObject: object) => ({ operation: 'UPDATE', oldObject })
const workload = (image: string, more = {}) => ({ spec: { template: pod(image), ...more } })
const notActive: readonly PolicyState[] = [
  ...([{ kind: 'starting' }, { kind: 'missing' }, { kind: 'restricted' }] as const),
  { kind: 'invalid', faults: ['secret'] },
]

await t.test('only an approved digest is admitted, and only for its target', async (t) => {
  t.match(ask(pod(approved)), { allowed: true, reason: 'approved', changes: ['c1'] })
  t.same(ask(pod(approved)).warnings, [])
  t.ok(ask(pod(`mirror.example:5000/other:v2@${digestOf(1)}`)).allowed, 'under any name and tag')
  const cases = [
    [unknown, 'not-approved'],
    [revoked, 'revoked'],
    ['nginx', 'tag'],
    ['localhost:5000/nginx:1.27', 'tag'],
    [`nginx:${digestOf(1).slice(7)}`, 'tag'],
    ...[digestOf(1), approved.toUpperCase(), approved.slice(0, -1), `${approved}\n`, ` ${approved}`]
      .concat([`${unknown}@${digestOf(1)}`, `$(id)@${digestOf(1)}`, ''])
      .map((image) => [image, 'invalid-image']),
    [7, 'invalid-image'],
  ]
  for (const [image, reason] of cases) {
    t.match(ask(pod(image)), { allowed: false, reason }, JSON.stringify(image))
  }
  t.match(ask(pod(approved), { namespace: 'bank' }), { allowed: false, reason: 'not-approved' })
  t.match(ask(pod(approved), { namespace: 'other' }), {
    allowed: false,
    reason: 'no-target',
    message: 'The namespace other has no target. Add it to `namespaces` in /admission/default',
  })
})

await t.test('a denial names each container, and the command for its approval', async (t) => {
  const initContainers = [{ name: 'migrate', image: 'nginx:1.27' }]
  t.same(ask(pod(unknown, { initContainers })).message.split('\n'), [
    `container web: No approval. To get it approved, run: countersign gate ${unknown} --for prod/shop`,
    'init container migrate: nginx:1.27 has no digest, and a tag can be moved after it is approved. ' +
      'Look up its digest (`crane digest nginx:1.27`) and deploy nginx:1.27@sha256:DIGEST. ' +
      'To get that approved, run: countersign gate nginx:1.27@sha256:DIGEST --for prod/shop',
  ])
  const { message } = ask({ spec: { containers: [{ name: '\u001b[2J\n', image: unknown }] } })
  t.match(message, 'container \\u{1b}[2J\\n: ', 'names cannot steer a terminal')
})

await t.test('one image that is not approved denies the pod, wherever it is', async (t) => {
  const places = (image: string) => [
    { containers: [approved, image].map((each, n) => ({ name: `c${n}`, image: each })) },
    { initContainers: [{ name: 'a', image }] },
    { ephemeralContainers: [{ name: 'a', image }] },
    { volumes: [{ emptyDir: {} }, { name: 'a', image: { reference: image } }] },
  ]
  for (const more of places(approved)) t.ok(ask(pod(approved, more)).allowed)
  for (const more of places(unknown)) t.equal(ask(pod(approved, more)).reason, 'not-approved')
  for (const more of [{ initContainers: { image: unknown } }, { volumes: [{ image: unknown }] }]) {
    t.equal(ask(pod(approved, more)).reason, 'invalid-image', 'a wrong type is not skipped')
  }
})

await t.test('an update is checked for what it adds', async (t) => {
  const old = pod(revoked)
  t.match(ask(old, update(old)), { allowed: true, reason: 'unchanged' })
  t.match(ask(pod(approved), update(old)), { allowed: true, reason: 'approved' })
  t.equal(ask(old, update(pod(approved))).reason, 'revoked')
  const debugged = (image: string) => pod(revoked, { ephemeralContainers: [{ name: 'a', image }] })
  t.ok(ask(debugged(approved), update(old)).allowed)
  t.equal(ask(debugged(revoked), update(old)).reason, 'revoked', 'it must not start a second time')
  t.equal(ask(old, { oldObject: old }).reason, 'revoked', 'a creation has no old object')

  const scaling = { ...ofKind('apps', 'Deployment'), ...update(workload(revoked)) }
  t.match(ask(workload(revoked, { replicas: 5 }), scaling), {
    allowed: true,
    reason: 'unchanged',
    warnings: ['container web: New pods will be denied. Revoked.'],
  })
})

await t.test('an edit of a pod template is denied if its pods would be', async (t) => {
  const edits = (image: string) => [
    { spec: { template: pod(image, { hostname: 'a' }) } },
    { spec: { template: { ...pod(image), metadata: { annotations: { restartedAt: 'now' } } } } },
  ]
  const edit = (object: object, image: string) =>
    ask(object, { ...ofKind('apps', 'StatefulSet'), ...update(workload(image)) }).reason
  for (const object of edits(revoked)) t.equal(edit(object, revoked), 'revoked')
  for (const object of edits(approved)) t.equal(edit(object, approved), 'approved')
  t.equal(edit(workload(revoked, { replicas: 0 }), revoked), 'unchanged')
})

await t.test('without a policy nothing new is admitted, and cleaning up works', async (t) => {
  for (const state of notActive) {
    const current = knowing({}, { state })
    const denial = ask(pod(approved), {}, current)
    t.equal(denial.allowed, false, state.kind)
    t.notMatch(denial.message, 'secret')
    t.notOk(ask(pod(approved), ofKind('example.org', 'Task'), current).allowed)
    t.ok(ask(pod('nginx'), update(pod('nginx')), current).allowed)
    for (const request of [
      { operation: 'DELETE', object: null },
      { operation: 'CONNECT' },
      ofKind('policy', 'Eviction'),
      ofKind('autoscaling', 'Scale'),
    ]) {
      t.match(ask({}, request, current), { allowed: true, reason: 'no-images' })
    }
  }
})

await t.test('other kinds are checked as the policy says, or denied', async (t) => {
  const task = { group: 'example.org', kind: 'Task', podSpecs: ['spec.pod'] }
  const kinds = [
    { ...task, images: ['spec.steps[].image'] },
    { ...task, kind: 'Maybe', optional: true },
  ]
  const reasonOf = (kind: string, spec: object, request = {}) =>
    ask({ spec }, { ...ofKind('example.org', kind), ...request }, knowing({ kinds })).reason
  t.equal(reasonOf('Task', { pod: podSpec(approved), steps: [{ image: approved }] }), 'approved')
  t.equal(reasonOf('Task', { pod: podSpec(unknown) }), 'not-approved')
  t.equal(reasonOf('Task', { steps: [{ image: approved }, { image: unknown }] }), 'not-approved')
  t.equal(reasonOf('Task', { Pod: podSpec(unknown) }), 'invalid-object', 'a mistyped field')
  t.equal(reasonOf('Task', {}, update({ spec: {} })), 'no-images')
  t.equal(reasonOf('Maybe', {}), 'no-images')
  t.equal(reasonOf('Pod', podSpec(approved)), 'unknown-kind')
  t.equal(ask(pod(approved), { operation: 'PATCH' }).reason, 'invalid-object')
  t.equal(ask({}, { object: null }).reason, 'invalid-object')
})

await t.test('an exception admits with its reason, until it expires', async (t) => {
  const until = '2030-01-01T00:00:01Z'
  const exceptions = [
    { namespaces: ['shop', 'kube-system'], images: ['*'], reason: 'Moving', until },
  ]
  const at = (ms: number, image: string, namespace = 'kube-system') =>
    ask(pod(image), { namespace }, knowing({ exceptions }, { nowMs: nowMs + ms }))
  t.match(at(999, 'coredns:1'), {
    allowed: true,
    reason: 'exception',
    warnings: [`container web: Admitted by an exception until ${until}: Moving`],
  })
  t.match(at(1000, 'coredns:1'), { allowed: false, message: `Its exception expired at ${until}.` })
  t.equal(at(0, approved, 'shop').reason, 'approved', 'the log shows who still needs it')
  t.notOk(at(0, 'coredns:1', 'bank').allowed)
  t.equal(
    ask(pod('coredns:1'), { namespace: 'kube-system' }).reason,
    'no-target',
    'none is built in',
  )
})

await t.test('a stale copy does what the policy says', async (t) => {
  const exceptions = [{ namespaces: ['shop'], images: ['dns:1'], reason: 'Needed to recover' }]
  const reasons = (fail: string, ageMs: number, isCutOff = true) => {
    const current = knowing({ exceptions, stale: { afterMinutes: 60, fail } }, { ageMs, isCutOff })
    const images = [approved, unknown, revoked, 'nginx', 'dns:1']
    return images.map((image) => ask(pod(image), {}, current).reason).join(' ')
  }
  const usual = 'approved not-approved revoked tag exception'
  for (const fail of ['static', 'closed', 'open']) t.equal(reasons(fail, hour), usual, fail)
  t.equal(reasons('static', hour + 1), usual)
  t.equal(reasons('closed', hour + 1), 'fail-closed fail-closed fail-closed tag exception')
  t.equal(reasons('open', hour + 1), 'approved fail-open revoked tag exception')
  t.equal(reasons('open', hour + 1, false), usual, 'not for a restart or a wrong clock')
  const old = knowing({}, { ageMs: 3 * hour })
  t.match(ask(pod(approved), {}, old).warnings, ['is 3 hours old'])
  t.match(
    ask(pod(unknown), {}, old).message,
    /^The webhook's copy .* 3 hours old.*\n.*countersign gate/,
  )
})

await t.test('images are counted, and long answers are cut', async (t) => {
  const { imagesMax, imagesShownMax, imageLengthMax } = admissionLimits
  const many = (length: number, image: string) => ({
    spec: { containers: Array.from({ length }, (_, n) => ({ name: `c${n}`, image })) },
  })
  t.ok(ask(many(imagesMax, approved)).allowed)
  t.equal(ask(many(imagesMax + 1, approved)).reason, 'invalid-object')
  const lines = ask(many(imagesShownMax + 2, unknown)).message.split('\n')
  t.same([lines.length, lines.at(-1)], [imagesShownMax + 1, 'And 2 more.'])
  const longest = `${'a'.repeat(255)}:${'1'.repeat(128)}${approved.slice(approved.indexOf('@'))}`
  t.ok(ask(pod(longest)).allowed)
  t.notOk(ask(pod(`a${longest}`)).allowed)
  t.notOk(ask(pod(approved.padStart(imageLengthMax + 1, 'a'))).allowed)
})

await t.test('whatever else a pod holds, a new image without approval denies it', async (t) => {
  const list = fc.constantFrom('initContainers', 'ephemeralContainers', 'volumes', '__proto__')
  fc.assert(
    fc.property(list, fc.jsonValue(), fc.jsonValue(), (name, value, old) => {
      const request = update({ spec: { containers: old } })
      return !ask(pod(unknown, { [name]: value }), request).allowed
    }),
  )
  t.pass()
})
