// @slow
/** The webhook over TLS, with its copy of a ReceiptHarness. */
import type { ClientRequest, IncomingMessage } from 'node:http'
import https from 'node:https'
import path from 'node:path'
import t, { type Test } from 'tap'
import {
  admissionLimits,
  policySchema,
  readOnce,
  startAdmission,
  type AdmissionEvent,
  type AdmissionOptions,
} from '../../../../src/daemons/kubernetes/admission/index.js'
import {
  authorityPem,
  issueNodeCertificate,
  makeAuthority,
} from '../../../../src/tasks/provisioning/authority.js'
import { encodeCanonical, type Json } from '../../../../src/core/signing/index.js'
import { ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'
import { approving, byAgent, forms, pass } from '../../../core/audit/receipt/standing-cases.js'
import { upstream, type Upstream } from '../../edge/upstream.js'
import { until } from '../../../support/in-process-cluster.js'
import {
  exampleAgent,
  hour,
  json,
  minute,
  outcome,
  person,
  policy,
  rule,
  signerOf,
} from '../../../support/state-machine/harness.js'
import {
  approvalsOf,
  digestOf,
  imageOf,
  pathOf,
  pod,
  post,
  releaseOf,
  reviewBody,
} from './objects.js'

const authority = await makeAuthority('test', { wallMs: Date.now() })
const { certificate: ca } = await authorityPem(authority)
const own = await issueNodeCertificate(authority, { id: 'webhook', names: ['127.0.0.1'] })
const tls = {
  ca: '',
  certificate: own.certificate,
  key: own.privateKey,
  onRenewed: () => () => undefined,
}

const policyPath = '/admission/default'
const usual = { format: 1, namespaces: { shop: 'prod/shop' } }

function cluster(t: Test): Promise<Upstream> {
  const rollback = { plan: 'inverse', by: [{ count: 1, group: 'operators' }] } as const
  const paths = ['/admission/**', '/deployments/**']
  const document = policy(rule('deployments', paths, { bake: { for: '15m' }, rollback }))
  const harness = new ReceiptHarness({ policies: [{ name: 'deployments', document }] }, 8)
  harness.tick(minute)
  return upstream(t, harness)
}

async function webhookBelow(t: Test, on: Upstream, options: Partial<AdmissionOptions> = {}) {
  const { harness } = on
  const events: AdmissionEvent[] = []
  /** How far its clocks have run since the harness last moved. */
  const passed = { wallMs: 0, elapsedMs: 0 }
  const directory = options.directory ?? path.join(t.testdir(), 'copy')
  const admission = await startAdmission({
    name: 'default',
    listen: '127.0.0.1:0',
    http: '127.0.0.1:0',
    tls,
    directory,
    join: [on.address],
    genesis: encodeCanonical(json(harness.genesis)),
    level: 'certified',
    wallMs: () => harness.now + passed.wallMs,
    elapsedMs: () => passed.elapsedMs,
    log: (event) => events.push(event) > 0,
    alarmed: () => undefined,
    failed: (error) => {
      throw error
    },
    pace: { checkpointEveryMs: 20, followAgainMs: 10 },
    ...options,
  })
  t.teardown(() => admission.stop())
  const ask = async (n: number, request: object = {}) =>
    (await post(admission.url, reviewBody(pod(imageOf(n)), request), { ca })).response
  /** Until it has all that the harness has certified. */
  async function caughtUp(changeId: string): Promise<void> {
    on.cluster.deliver()
    const revision = harness.machine.reads.change(changeId)?.activation?.index ?? Infinity
    await until(
      () => admission.status().viewAgeMs !== null && admission.status().revision >= revision,
    )
  }
  return {
    admission,
    events,
    passed,
    directory,
    ask,
    caughtUp,
    reasonOf: async (n: number) => (await ask(n)).auditAnnotations.reason,
    get: (route: string) => fetch(`${admission.statusUrl}${route}`),
    async set(values: Readonly<Record<string, Json>>, fields = {}): Promise<string> {
      const changeId = harness.activated(values, fields)
      await caughtUp(changeId)
      return changeId
    },
  }
}

await t.test('it follows approvals, revocations, rollbacks and its policy', async (t) => {
  const on = await cluster(t)
  on.showsCheckpoint = false
  const webhook = await webhookBelow(t, on)
  t.equal(await webhook.reasonOf(1), 'starting')
  t.same(
    [(await webhook.get('/readyz')).status, (await webhook.get('/healthz')).status],
    [503, 200],
  )
  on.showsCheckpoint = true
  const changeId = await webhook.set(approvalsOf([1]))
  t.equal((await webhook.get('/readyz')).status, 200)
  t.match((await webhook.ask(1)).status, { code: 403, message: /no admission policy at/ })

  await webhook.set({ [policyPath]: usual })
  t.same(await webhook.ask(1, { dryRun: true }), {
    uid: 'uid-1',
    allowed: true,
    auditAnnotations: { reason: 'approved', changes: changeId },
  })
  t.match(webhook.events.at(-1), {
    event: 'decision',
    allowed: true,
    kind: 'Pod',
    namespace: 'shop',
    name: 'web',
    user: 'mallory',
    dryRun: true,
    images: [{ image: imageOf(1), changeId }],
  })
  t.notOk('object' in webhook.events.at(-1)!)

  const open = on.harness.propose({ by: 'alice', set: approvalsOf([2]) })
  on.harness.approve('bob', open.changeId)
  await webhook.set({ [pathOf(3)]: approvalsOf([1])[pathOf(1)]!, ...approvalsOf([4]) })
  t.equal(await webhook.reasonOf(2), 'not-approved', 'one approval of two')
  t.match((await webhook.ask(3)).status?.message, 'it names another target or digest')
  // A deletion waits for the end of the bake time, which begins with the next tick.
  on.harness.tick()
  on.harness.tick(16 * minute)
  await webhook.set({}, { ops: [{ action: 'delete', path: pathOf(4) }] })
  t.equal(await webhook.reasonOf(4), 'revoked')
  const undone = await webhook.set(approvalsOf([5]))
  t.equal(await webhook.reasonOf(5), 'approved')
  on.harness.askRollback('bob', undone)
  await webhook.set({ '/prod/a': 1 })
  t.equal(await webhook.reasonOf(5), 'revoked')

  await webhook.set({ [policyPath]: { ...usual, exception: [] } })
  t.equal(await webhook.reasonOf(1), 'no-policy', 'the policy before does not stay in force')
  const states = webhook.events.flatMap((each) => (each.event === 'policy' ? each.state : []))
  t.same(states, ['starting', 'missing', 'active', 'invalid'])
  const metrics = await (await webhook.get('/metrics')).text()
  t.match(metrics, 'countersign_admission_decisions_total{allowed="false",reason="revoked"} 2')
  t.match(metrics, 'countersign_admission_policy_valid 0')
})

await t.test("it has its unit's stage of a release, and remembers a rolled back one", async (t) => {
  const on = await cluster(t)
  const folder = t.testdir()
  const unit = { unit: 'eu-1', labels: [{ name: 'region', value: 'eu' }] }
  const early = await webhookBelow(t, on, { unit, directory: path.join(folder, 'early') })
  const late = await webhookBelow(t, on, { directory: path.join(folder, 'late') })
  const web = (n: number, spec: object = {}) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    ...pod(imageOf(n), spec),
  })
  const release = (n: number) => ({
    ...approvalsOf([n]),
    '/deployments/prod/shop/release': releaseOf([web(n)]),
  })
  await early.set({ [policyPath]: { ...usual, releases: { namespaces: ['shop'] } }, ...release(1) })
  on.harness.tick()
  on.harness.tick(16 * minute)
  const stages = [
    { labels: unit.labels, bake: '5m' },
    { share: 100, bake: '5m' },
  ]
  const changeId = await early.set(release(2), { stages })
  await late.caughtUp(changeId)
  t.same([await early.reasonOf(1), await early.reasonOf(2)], ['not-released', 'approved'])
  t.same([await late.reasonOf(1), await late.reasonOf(2)], ['approved', 'not-released'])

  on.harness.askRollback('bob', changeId)
  await early.set({ '/prod/a': 1 })
  await early.admission.stop()
  const again = await webhookBelow(t, on, { unit, directory: early.directory })
  t.same([await again.reasonOf(1), await again.reasonOf(2)], ['approved', 'not-released'])
  const userInfo = { username: 'system:kube-controller-manager' }
  t.match(await again.ask(2, { userInfo }), { auditAnnotations: { reason: 'replacement' } })
  const other = await again.ask(2, { userInfo, object: web(2, { hostPID: true }) })
  t.match(other.status?.message, 'spec.hostPID differs', 'it compares with that release')
  t.notOk('body' in again.events.at(-1)!)
})

await t.test('it logs and counts warnings, and shows when an exception ends', async (t) => {
  const webhook = await webhookBelow(t, await cluster(t))
  const metrics = async () => (await webhook.get('/metrics')).text()
  t.match(await metrics(), 'countersign_admission_exception_expires_seconds +Inf')
  const until = '2099-01-01T00:00:00Z'
  const exceptions = [{ namespaces: ['a'], images: ['*'], reason: 'Moving', until }]
  await webhook.set({ [policyPath]: { ...usual, warnOnly: ['shop'], exceptions } })
  t.match(await metrics(), `exception_expires_seconds ${Date.parse(until) / 1000}`)
  t.match(await webhook.ask(1), {
    allowed: true,
    status: undefined,
    auditAnnotations: { reason: 'warn-only' },
    warnings: [/would be denied/, /no approval/],
  })
  t.match(webhook.events.at(-1), { allowed: true, reason: 'warn-only', wouldDeny: 'not-approved' })
  t.match(await metrics(), 'decisions_total{allowed="true",reason="warn-only"} 1')
})

await t.test('it answers the requests of Argo Rollouts and Flagger', async (t) => {
  const on = await cluster(t)
  const webhook = await webhookBelow(t, on)
  await webhook.set({ [policyPath]: usual, ...approvalsOf([1]) })
  on.harness.askRollback('bob', await webhook.set(approvalsOf([2])))
  await webhook.set({ '/prod/a': 1 })
  const target = 'prod/shop'
  const argo = async (query: string) => {
    const answer = await webhook.get(`/approval?${query}`)
    return { status: answer.status, body: (await answer.json()) as unknown }
  }
  const flagger = async (asked: string, metadata?: object, bytes = 0) => {
    const payload = { name: 'web', namespace: 'shop', phase: 'Progressing', metadata }
    const headers = { 'content-type': 'application/json' }
    const request = { method: 'POST', headers, body: JSON.stringify(payload).padEnd(bytes) }
    return (await fetch(`${webhook.admission.statusUrl}/approval/${asked}`, request)).status
  }
  const check = async (n: number, state: string, stale: boolean, hooks: readonly number[]) => {
    const body = { state, target, digest: digestOf(n), stale }
    t.match(await argo(`target=${target}&digest=${imageOf(n)}`), { status: 200, body })
    const metadata = { target, digest: digestOf(n) }
    t.same([await flagger('approved', metadata), await flagger('revoked', metadata)], hooks, state)
  }
  await check(1, 'approved', false, [200, 409])
  await check(2, 'revoked', false, [409, 200])
  await check(3, 'waiting', false, [409, 409])
  for (const [query, message] of [
    [`digest=${digestOf(1)}`, /Give one `target`/],
    [`target=${target}&target=a&digest=${digestOf(1)}`, /Give one `target`/],
    [`target=${target}&digest=nginx:1`, /Give one `digest`/],
    [`target=prod/shpo&digest=${digestOf(1)}`, /not a target of \/admission\/default/],
  ] as const) {
    t.match(await argo(query), { status: 400, body: { error: { message } } })
  }
  t.equal(await flagger('revoked'), 400, 'a mistake rolls nothing back')
  const approved = { target, digest: digestOf(1) }
  t.equal(await flagger('approved', approved, admissionLimits.hookBytesMax), 200)
  t.equal(await flagger('approved', approved, admissionLimits.hookBytesMax + 1), 413)
  webhook.passed.wallMs = hour
  await check(1, 'waiting', true, [409, 409])
  await check(2, 'revoked', true, [409, 200])
})

await t.test('a copy that is read once knows revocations, or fails', async (t) => {
  const on = await cluster(t)
  const { harness } = on
  harness.activated({ [policyPath]: usual, ...approvalsOf([1]) })
  harness.askRollback('bob', harness.activated(approvalsOf([2])))
  harness.activated({ '/prod/a': 1 })
  on.cluster.deliver()
  const folder = t.testdir()
  const read = (name: string, patienceMs: number, signal = new AbortController().signal) =>
    readOnce({
      policyPath,
      patienceMs,
      signal,
      directory: path.join(folder, name),

      join: [on.address],
      genesis: encodeCanonical(json(harness.genesis)),
      level: 'certified',
      wallMs: () => harness.now,
      alarmed: () => undefined,
    })
  const copy = await read('a', hour)
  t.equal(copy.state.kind, 'active')
  const kindOf = (n: number) => copy.approvalOf({ target: 'prod/shop', digest: digestOf(n) }).kind
  t.same([1, 2, 3].map(kindOf), ['approved', 'revoked', 'absent'])
  await t.rejects(read('b', hour, AbortSignal.abort()), { code: 'CANCELLED' })
  await on.apis[0]?.stop()
  await t.rejects(read('c', 1), { name: 'CountersignError' })
})

await t.test('with the schema, nodes refuse a malformed policy', async (t) => {
  const { harness } = await cluster(t)
  harness.activated({ '/sys/schemas/admission': json(policySchema) })
  const propose = (value: Json) =>
    outcome(harness.propose({ by: 'alice', set: { [policyPath]: value } }))
  t.equal(propose({ ...usual, stale: { afterMinutes: 0, fail: 'open' } }), 'SCHEMA_INVALID')
  t.equal(propose(usual), 'OPEN')
})

await t.test('it starts from its disk, and fails open only after it has tried', async (t) => {
  const on = await cluster(t)
  const first = await webhookBelow(t, on)
  const stale = { afterMinutes: 30, fail: 'open' }
  await first.set({ [policyPath]: { ...usual, stale }, ...approvalsOf([1]) })
  await first.admission.stop()
  await on.apis[0]?.stop()

  const again = await webhookBelow(t, on, { directory: first.directory })
  t.match(again.admission.status(), { ready: true, stale: false })
  again.passed.wallMs = hour
  t.match(again.admission.status(), { ready: false, stale: true }, 'it gives the cluster a moment')
  again.passed.elapsedMs = admissionLimits.catchUpMs
  t.equal((await again.get('/readyz')).status, 200)
  t.match(await again.ask(1), { allowed: true, warnings: [/60 minutes old/] })
  t.equal(await again.reasonOf(2), 'not-approved')
  again.passed.elapsedMs = admissionLimits.silenceMs + 1
  t.equal(await again.reasonOf(2), 'fail-open')

  const { viewSeenAt } = again.admission.status()
  on.harness.tick(minute)
  await on.restart(on.node)
  await again.set({ '/prod/a': 1 })
  await until(() => again.admission.status().viewSeenAt !== viewSeenAt)
  t.ok(again.admission.status().stale, 'its clock is still an hour ahead')
  t.equal(await again.reasonOf(2), 'not-approved', 'but it hears from the cluster')
})

await t.test('an approval that it may no longer read does not count', async (t) => {
  const on = await cluster(t)
  const { harness } = on
  const folder = t.testdir()
  const readAs = { clusterId: harness.clusterId, person: 'bob', signer: signerOf('bob') }
  const anonymous = await webhookBelow(t, on, { directory: path.join(folder, 'a') })
  await anonymous.set({ [policyPath]: usual, ...approvalsOf([1]) })
  t.equal(await anonymous.reasonOf(1), 'approved')
  const readers = { paths: ['/deployments/**'], people: ['bob'], groups: [] }
  const changeId = await anonymous.set({ '/sys/readers/deployments': readers }, { kind: 'policy' })
  t.match((await anonymous.ask(1)).status?.message, /may not read .* --as/)

  const named = await webhookBelow(t, on, { directory: path.join(folder, 'b'), readAs })
  await named.caughtUp(changeId)
  t.equal(await named.reasonOf(1), 'approved')
})

await t.test('an approval does not count once a change of it is skipped', async (t) => {
  const on = await cluster(t)
  const webhook = await webhookBelow(t, on, {})
  await webhook.set({ [policyPath]: usual, ...approvalsOf([1]) })
  const readers = { paths: ['/prod/bank/**'], people: ['bob'], groups: [] }
  await webhook.set({ '/sys/readers/bank': readers }, { kind: 'policy' })
  // The first approval has to finish baking.
  for (let n = 0; n < 5; n++) on.harness.tick(6 * minute)
  on.harness.activated({ ...approvalsOf([1]), '/prod/bank/limit': 1 })
  await webhook.set(approvalsOf([2]))
  t.match(await webhook.ask(1), { allowed: false, status: { message: 'may not read' } })
  t.equal(await webhook.reasonOf(2), 'approved')
})

await t.test('what is no review gets an error, and the next one its answer', async (t) => {
  const webhook = await webhookBelow(t, await cluster(t), { log: () => false })
  await webhook.set({ [policyPath]: usual, ...approvalsOf([1]) })
  const { url } = webhook.admission
  const good = reviewBody(pod(imageOf(1)))
  const bad = [
    '',
    '{',
    'null',
    '['.repeat(100_000) + ']'.repeat(100_000),

    { ...good, request: {} },
    { ...good, apiVersion: 'admission.k8s.io/v1beta1' },
  ]
  for (const body of bad) t.equal((await post(url, body, { ca })).status, 400)
  const { reviewBytesMax } = admissionLimits
  const headers = { 'content-type': 'application/json', 'content-length': reviewBytesMax + 1 }
  t.equal((await post(url, '', { ca, headers })).status, 413, 'before the body has come')
  t.ok((await post(url, JSON.stringify(good).padEnd(reviewBytesMax), { ca })).response.allowed)
  const odd = JSON.stringify(good).replace('"metadata"', '"__proto__":{"a":1},"metadata"')
  t.ok((await post(url, odd, { ca })).response.allowed)
  t.match(await (await webhook.get('/metrics')).text(), 'admission_request_errors_total 7')
  t.ok(webhook.admission.status().logLinesLost >= 9, 'it answers without its log')
})

await t.test('with a client CA, only its certificates get an answer', async (t) => {
  const { admission } = await webhookBelow(t, await cluster(t), { clientCa: ca })
  const body = reviewBody(pod(imageOf(1)))
  await t.rejects(post(admission.url, body, { ca }))
  const caller = await issueNodeCertificate(authority, { id: 'api', names: [] })
  const identity = { cert: caller.certificate, key: caller.privateKey }
  t.equal((await post(admission.url, body, { ca, ...identity })).status, 200)
})

await t.test('the largest stored objects pass, and a heavier one is denied unread', async (t) => {
  const webhook = await webhookBelow(t, await cluster(t))
  await webhook.set({ [policyPath]: usual, ...approvalsOf([1]) })
  const update = async (spec: object) => {
    const body = reviewBody({ spec }, { operation: 'UPDATE', oldObject: { spec } })
    return (await post(webhook.admission.url, body, { ca })).response
  }
  const container = (n: number) => ({ name: `c${n}`, image: imageOf(1) })
  // Each fills the 1.5 MiB that etcd takes.
  t.ok((await update({ containers: [{ ...container(0), args: Array(780_000).fill('') }] })).allowed)
  t.ok(
    (await update({ containers: Array.from({ length: 15_000 }, (_, n) => container(n)) })).allowed,
  )
  t.match(await update({ containers: Array(admissionLimits.valuesReadMax / 2).fill({}) }), {
    uid: 'uid-1',
    allowed: false,
    status: { message: /more than 131072 values/ },
  })
})

await t.test('unfinished requests lose their bytes to a review that needs them', async (t) => {
  // A busy machine cannot send the full 128 MiB before the first request times out.
  t.intercept(admissionLimits, 'bytesInFlightMax', { value: 2 * admissionLimits.reviewBytesMax })
  const webhook = await webhookBelow(t, await cluster(t))
  await webhook.set({ [policyPath]: usual, ...approvalsOf([1]) })
  const { url } = webhook.admission
  const { reviewBytesMax, bytesInFlightMax } = admissionLimits
  const headers = { 'content-type': 'application/json', 'content-length': reviewBytesMax }
  const almost = Buffer.alloc(reviewBytesMax - 1, ' ')
  const unfinished: ClientRequest[] = []
  const answers: IncomingMessage[] = []
  while (unfinished.length * reviewBytesMax < bytesInFlightMax) {
    const request = https.request(url, { method: 'POST', ca, headers, agent: false })
    request.on('response', (answer) => answers.push(answer)).on('error', () => undefined)
    unfinished.push(request)
    await new Promise((resolve) => request.write(almost, resolve))
  }
  const large = JSON.stringify(reviewBody(pod(imageOf(1)))).padEnd(reviewBytesMax)
  t.ok((await post(url, large, { ca })).response.allowed)
  await until(() => answers.length > 0)
  t.same([answers[0]?.statusCode, answers[0]?.headers['retry-after']], [429, '1'])
  for (const request of unfinished) request.destroy()
})

await t.test(
  'it admits a use of a form once its human has approved, and until it ends',
  async (t) => {
    const paths = ['/admission/**', '/deployments/**']
    const harness = new ReceiptHarness(
      {
        people: [
          { ...exampleAgent, scope: paths },
          person('alice'),
          person('bob'),
          person('carol'),
        ],
        policies: [{ name: 'deployments', document: policy(rule('deployments', paths)) }],
        genesis: { floor: { config: 2, sys: 2, lowRisk: paths, lowRiskPipelines: 'allow' } },
      },
      16,
    )
    harness.tick(minute)
    const form = { path: '/deployments/prod/shop', prefix: imageOf(1).replace(/[:@].*/, '') }
    harness.carry(approving('shop', { ...forms, forms: [form] }), ['bob', 'carol'])
    const use = harness.propose({
      ...byAgent,
      standing: 'shop',
      lasts: '1h',
      set: approvalsOf([1]),
    })
    const { ask, caughtUp } = await webhookBelow(t, await upstream(t, harness))
    const isAdmitted = async (): Promise<boolean> => {
      await caughtUp(harness.activated({ [policyPath]: usual }))
      return (await ask(1)).allowed
    }
    t.equal(await isAdmitted(), false)
    harness.approve('bob', use.changeId)
    t.equal(await isAdmitted(), true)
    pass(harness, hour)
    t.equal(await isAdmitted(), false)
  },
)
