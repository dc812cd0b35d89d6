/** Reports from a client to two nodes, through the real ports and on a clock that the test moves. */
import { setImmediate as nextIteration } from 'node:timers/promises'
import t, { type Test } from 'tap'
import {
  limits,
  reasonOf,
  type ReportBody,
  type ReplicaReport,
} from '../../../../src/core/approval/index.js'
import { atOnce } from '../../../../src/base/steps.js'
import { composeReadToken, composeReport, connect, sign } from '../../../../src/client/api/index.js'
import type { NodePort, PassedReports } from '../../../../src/server/node/ports/index.js'
import { createStatusServer } from '../../../../src/server/api/status-port/server.js'
import { startApi } from '../../../../src/server/api/grpc/index.js'
import {
  NodeReports,
  ReportIntake,
  ReportRelay,
} from '../../../../src/server/api/replicas/index.js'
import { revisionsAheadMax } from '../../../../src/server/api/replicas/limits.js'
import { standsInBy } from '../../../../src/server/api/replicas/reports/stands-in.js'
import { envelopeToJson } from '../../../../src/core/signing/index.js'
import { FakeCluster } from '../../../support/fake-cluster.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import { json, signerOf } from '../../../support/state-machine/harness.js'

const quorum = ['bob', 'carol']
const harness = new AuditHarness({}, 8)
harness.tickTo(Date.now())
const closed = json({ paths: ['/prod/secret/**'], people: ['alice'], groups: [] })
harness.carry({ by: 'alice', set: { '/sys/readers/secret': closed }, kind: 'policy' }, quorum)
const { changeId } = harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, quorum)
const revision = harness.machine.reads.get('/prod/a')?.modRevision ?? 0
const { clusterId } = harness
const unused = () => ({ close: () => undefined })
const node: NodePort = Object.assign(new FakeCluster({ harness, size: 1 }).first, {
  onApplied: unused,
  onLatency: unused,
})
Object.defineProperty(node, 'audit', { value: { checkpoint: () => null } })
const { present } = node

const replica = (name: string, fields: Partial<ReplicaReport> = {}): ReplicaReport => ({
  unit: name,
  reads: ['/prod/'],
  revision,
  ...fields,
})

function twoNodes(aheadMs: Readonly<Record<string, number>> = {}) {
  let nowMs = Date.now()
  const timers: (() => void)[] = []
  const after = (_ms: number, callback: () => void) => {
    timers.push(callback)
    return () => undefined
  }
  const clock = { wallMs: () => nowMs, after }
  const listeners = new Map<string, (from: string, passed: PassedReports) => void>()
  const start = (id: string, other: string): NodeReports =>
    new NodeReports({
      reads: harness.machine.reads,
      present,
      clock: { after, wallMs: () => nowMs + (aheadMs[id] ?? 0) },
      key: id === 'a' ? signerOf('alice') : null,
      signalProblems: () => [],
      deliveries: () => harness.machine.reads.deliveries(),
      peers: {
        ids: () => [other],
        listen: (listener) => void listeners.set(id, listener),
        send: (to, passed) => listeners.get(to)?.(id, passed) === undefined,
      },
    })
  const a = start('a', 'b')
  const b = start('b', 'a')
  async function tick(): Promise<void> {
    nowMs += 250
    for (const one of [a, b]) await one.tick()
    for (const callback of timers.splice(0)) callback()
    await nextIteration()
  }
  async function until(holds: () => boolean): Promise<void> {
    while (!holds()) await tick()
  }
  function signed(person: string, fields: Partial<ReportBody> = {}) {
    const signer = signerOf(person)
    const head = { clusterId, person, keyId: signer.keyId, source: 'ab'.repeat(16), at: nowMs }
    return sign(composeReport({ ...head, everyMs: 1000, units: [replica('u')], ...fields }), signer)
  }
  return { a, b, clock, until, signed }
}

async function clientOf(t: Test, units: NodeReports, person?: string) {
  const api = await startApi({
    node,
    units,
    listen: '127.0.0.1:0',
    tls: 'plaintext',
    limits: { stopGraceMs: 10 },
  })
  const client = connect({
    addresses: [api.address],
    plaintext: true,
    deadlineMs: 120_000,
    ...(person !== undefined && { readAs: { clusterId, person, signer: signerOf(person) } }),
  })
  t.teardown(async () => {
    client.close()
    await api.stop()
  })
  return client
}

await t.test('every node hears a signed report, and counts it for the change', async (t) => {
  const { a, b, until, signed } = twoNodes()
  const problem = { kind: 'refused', revision, why: 'quotes a secret' } as const
  const units = [replica('good'), replica('bad', { revision: revision - 1, problem })]
  await (await clientOf(t, a)).report(signed('bob', { units }))
  await until(() => atOnce(b.units()).length === 2)
  const alice = await clientOf(t, b, 'alice')
  const bob = await clientOf(t, b, 'bob')
  const { value } = await alice.adoption({ paths: ['/prod/a', '/prod/none'] }, { local: true })
  t.match(value, [
    { changeId, units: 2, applied: 1, stragglers: [{ unit: 'bad', why: problem.why }] },
  ])
  const seenByBob = await bob.adoption({ changeIds: [changeId] }, { local: true })
  t.same(seenByBob.value[0]?.states, { refused: 1 })
  t.equal(seenByBob.value[0]?.stragglers[0]?.why, undefined, 'he may not read all that it reads')
  t.equal(await b.stragglers(atOnce(b.units())), 1)
  await until(() => atOnce(b.units()).every((one) => one.problem?.kind === 'silent'))
})

await t.test('a node with a wrong clock calls no unit silent that its peer hears', async (t) => {
  const aheadMs = { b: 0 }
  const { a, b, clock, until, signed } = twoNodes(aheadMs)
  for (let second = 0; second < 10; second++) {
    await a.intake.signed(signed('bob').envelope)
    const nextMs = clock.wallMs() + 1000
    await until(() => clock.wallMs() >= nextMs && atOnce(b.units()).length === 1)
    aheadMs.b = -90_000
  }
  t.same(
    atOnce(b.units()).map(({ problem }) => problem),
    [undefined],
  )
})

await t.test('a failed check of a start is no failure, and is told only to readers', async (t) => {
  const { a, b, until, signed } = twoNodes()
  const units = [replica('slow', { revision: revision - 1, unready: 'timed out' })]
  await (await clientOf(t, a)).report(signed('bob', { units }))
  await until(() => atOnce(b.units()).length === 1)
  const reasons = { alice: 'it is starting, and its last health check timed out', bob: undefined }
  for (const [person, why] of Object.entries(reasons)) {
    const client = await clientOf(t, b, person)
    const [seen] = (await client.adoption({ changeIds: [changeId] }, { local: true })).value
    t.hasStrict(seen, { failed: 0, states: { pending: 1 } })
    t.equal(seen?.stragglers[0]?.why, why)
  }
})

await t.test('a report that proves nothing is refused, and says why', async (t) => {
  const { a, b, clock, signed } = twoNodes()
  const client = await clientOf(t, a)
  const good = signed('bob')
  await client.report(good)
  await client.report(good)
  const { envelope } = signed('carol')
  const plain = { everyMs: 1000, units: [replica('u')] }
  const cases = [
    ['REPORT_REPLAYED', signed('bob', { at: clock.wallMs() - 1 })],
    ['REPORT_UNTIMELY', signed('bob', { at: clock.wallMs() + 60_001 })],
    ['WRONG_CLUSTER', signed('carol', { clusterId: '00'.repeat(32) })],
    ['TOKEN_REFUSED', signed('stranger')],
    ['BAD_SIGNATURE', { envelope: { ...envelope, signature: good.envelope.signature } }],
    ['BODY_INVALID', signed('carol', { person: 'alice' })],
    ['BODY_INVALID', signed('carol', { units: [replica('u', { person: 'alice' })] })],
    ['BODY_INVALID', signed('carol', { units: [replica('line\nbreak')] })],
    ['NOT_A_READER', signed('carol', { units: [replica('u', { reads: ['/prod/secret/'] })] })],
    ['TOKEN_NEEDED', plain],
  ] as const
  for (const [code, report] of cases) await t.rejects(client.report(report), { code }, code)
  await t.rejects((await clientOf(t, b, 'bob')).report(plain), { code: 'REPORT_UNSIGNED' })
  t.equal(atOnce(a.units()).length, 1)
  t.equal(a.intake.refused.get('BODY_INVALID'), 3)
})

await t.test('a node relays what curl sends, and shows readers that do not report', async (t) => {
  const { a, b, clock, until, signed } = twoNodes()
  const server = createStatusServer({ node, units: a, listen: '' })
  t.teardown(() => server.close())
  const signer = signerOf('bob')
  const token = composeReadToken({ clusterId, person: 'bob', signer })
  const headers = {
    'content-type': 'application/x-www-form-urlencoded',
    authorization: `Bearer ${token}`,
  }
  const post = async (payload: string) =>
    (await server.inject({ method: 'POST', url: '/reports', headers, payload })).statusCode
  t.equal(await post(JSON.stringify({ everyMs: 60_000, units: [replica('curl')] })), 204)
  const own = signed('carol', { at: clock.wallMs(), everyMs: 60_000 })
  t.equal(await post(JSON.stringify(envelopeToJson(own.envelope))), 204)
  t.equal(await post('unit=curl'), 400)
  for (const name of ['old', 'curl']) await server.inject(`/config/prod/a?unit=${name}`)
  await until(() => atOnce(b.units()).length === 3)
  const shown = atOnce(b.units()).map(
    (one) => `${one.unit} ${one.signer} ${one.person} ${one.presence}`,
  )
  t.same(shown.sort(), [
    'curl alice bob reporting',
    'old alice alice unreporting',
    'u carol carol reporting',
  ])
  const adoption = await server.inject(`/changes/${changeId}/adoption`)
  t.match(adoption.json(), { applied: 2, states: { unreporting: 1 } })
  t.match((await server.inject('/metrics')).body, 'countersign_units{state="well"} 2')
})

await t.test('an edge batches many units, watches them, and repeats what was lost', async (t) => {
  const { a, clock, until, signed } = twoNodes()
  let isDown = true
  const relay = new ReportRelay({
    clusterId: () => clusterId,
    clock,
    signer: () => ({ person: 'carol', key: signerOf('carol') }),
    send: (envelope) => (isDown ? Promise.reject(new Error('down')) : a.intake.signed(envelope)),
  })
  const edge = new ReportIntake({
    turn: () => Promise.resolve({ state: 'go', askAgainMs: 0 }),
    present,
    clock,
    relay,
  })
  const reader = { person: null, notCounted: () => null }
  const many = (from: number) =>
    Array.from({ length: 400 }, (_one, at) => replica(`u-${from + at}`))
  for (const from of [0, 400]) {
    await edge.plain({ everyMs: 1000, units: many(from) }, { reader, isLocal: true })
  }
  const remote = edge.plain({ everyMs: 1000, units: many(0) }, { reader, isLocal: false })
  await t.rejects(remote, { code: 'TOKEN_NEEDED' })
  await relay.tick()
  isDown = false
  await relay.tick()
  t.equal(atOnce(a.units()).length, 800)
  await until(() => {
    void relay.tick()
    return atOnce(a.units()).every(({ problem }) => problem?.kind === 'silent')
  })
  await edge.signed(
    signed('bob', { relays: 1, units: [replica('far', { person: 'alice' })] }).envelope,
  )
  t.match(
    atOnce(a.units()).at(-1),
    { signer: 'bob', person: 'alice' },
    'another relay keeps its own name',
  )
})

await t.test('a report may reach each limit, and not exceed it', async (t) => {
  const { a } = twoNodes()
  const sender = { reader: { person: 'bob', notCounted: () => null }, isLocal: false }
  const send = (units: readonly ReplicaReport[]) => a.intake.plain({ everyMs: 1000, units }, sender)
  const failing = (why: string) => [replica('u', { problem: { kind: 'failing', revision, why } })]
  const sized: readonly (readonly [number, (size: number) => readonly ReplicaReport[]])[] = [
    [limits.reportUnitsMax, (length) => Array.from({ length }, () => replica('u'))],
    [present.revision() + revisionsAheadMax, (ahead) => [replica('u', { revision: ahead })]],
    [limits.readerTextMax, (size) => [replica('u'.repeat(size))]],
    [
      limits.reportReadsMax,
      (length) => [replica('u', { reads: Array.from({ length }, () => '/') })],
    ],
    [limits.reportWhyBytesMax, (size) => failing('x'.repeat(size))],
  ]
  for (const [max, replicasOf] of sized) {
    await t.resolves(send(replicasOf(max)))
    await t.rejects(send(replicasOf(max + 1)), { code: 'BODY_INVALID' })
  }
  await t.resolves(send(failing(reasonOf('€'.repeat(500)))), 'a long reason is cut to fit')
})

await t.test('only a relay of the same group stands in, and never for a reporter itself', (t) => {
  const entry = (value: unknown) => ({ content: { kind: 'value', value } })
  const reports = { from: ['reporters'], relays: ['edges', 'detectors'] }
  const members: Readonly<Record<string, readonly string[]>> = {
    '/sys/groups/reporters': ['shop', 'cart'],
    '/sys/groups/edges': ['edge-a', 'edge-b'],
    '/sys/groups/detectors': ['detector-1'],
  }
  const documents = {
    list: () => [{ path: '/sys/policies/prod', ...entry({ rules: [{ bake: { reports } }, {}] }) }],
    get: (path: string) => entry({ members: members[path] }),
  } as unknown as NodePort['present']
  const standsIn = standsInBy(documents, { wallMs: () => 0 })
  t.ok(standsIn('edge-b', 'edge-a', 'shop'))
  t.ok(standsIn('shop', 'edge-a', 'shop'), 'a person knows its own units')
  for (const signer of ['stranger', 'cart', 'detector-1']) {
    t.notOk(standsIn(signer, 'edge-a', 'shop'), signer)
  }
  for (const signer of ['cart', 'edge-a']) t.notOk(standsIn(signer, 'shop', 'shop'), signer)
  t.ok(standsIn('edge-a', 'blog', 'blog'), 'a replica that no rule counts is shown once')
  t.end()
})

await t.test('a relay passes drift and its end on before its next heartbeat', async (t) => {
  let nowMs = Date.now()
  let sent = 0
  const relay = new ReportRelay({
    clusterId: () => clusterId,
    signer: () => ({ person: 'alice', key: signerOf('alice') }),
    clock: { wallMs: () => nowMs },
    send: () => {
      sent += 1
      return Promise.resolve()
    },
  })
  const drifted = { driftedAt: 1 }
  const counts: number[] = []
  for (const fields of [{}, {}, drifted, drifted, {}]) {
    nowMs += 10
    relay.plain({ everyMs: 1000, units: [replica('u', fields)] }, null)
    await relay.tick()
    counts.push(sent)
  }
  t.strictSame(counts, [1, 1, 2, 2, 3])
})
