// @slow
/** Reports of replicas through real edges and chains of them, up to the registry of a node. */
import t, { type Test } from 'tap'
import type { ReplicaReport } from '../../../src/core/approval/index.js'
import { atOnce } from '../../../src/base/steps.js'
import { composeReport, connect, sign } from '../../../src/client/api/index.js'
import type { EdgeOptions } from '../../../src/daemons/edge/index.js'
import { startApi } from '../../../src/server/api/grpc/index.js'
import { NodeReports } from '../../../src/server/api/replicas/index.js'
import { envelopeToJson } from '../../../src/core/signing/index.js'
import { until } from '../../support/in-process-cluster.js'
import { signerOf } from '../../support/state-machine/harness.js'
import { edgeBelow, upstream, type EdgeHarness } from './upstream.js'

const replicaOf = (unit: string, fields: Partial<ReplicaReport> = {}): ReplicaReport => ({
  unit,
  reads: ['/prod/'],
  revision: 1,
  ...fields,
})

async function reporting(t: Test) {
  const { harness, node, address: older } = await upstream(t)
  const { clusterId } = harness
  const folder = t.testdir()
  let passedMs = 0
  let edges = 0
  const wallMs = (): number => harness.now + passedMs
  const units = new NodeReports({
    reads: harness.machine.reads,
    present: node.present,
    clock: { wallMs, after: () => () => undefined },
    peers: { ids: () => [], send: () => true, listen: () => undefined },
    key: null,
    signalProblems: () => [],
    deliveries: () => [],
  })
  const api = await startApi({ node, units, listen: '127.0.0.1:0', tls: 'plaintext' })
  t.teardown(() => api.stop())
  const as = (person: string, key = person) => ({
    readAs: { clusterId, person, signer: signerOf(key) },
  })
  const start = (options: Partial<EdgeOptions>): Promise<EdgeHarness> => {
    const directory = `${folder}/${(edges += 1)}`
    return edgeBelow(t, harness, { join: [api.address], directory, wallMs, ...options })
  }
  return {
    older,
    isComplete: () => units.isComplete(),
    as,
    start,
    edge: async (options: Partial<EdgeOptions> = {}): Promise<EdgeHarness> => {
      const below = await start(options)
      await until(() => below.edge.status().ready)
      return below
    },
    known: () => atOnce(units.units()).toSorted((a, b) => a.unit.localeCompare(b.unit)),
    /** Lets the time of the edges and the node pass, in steps that they do not take for a stall. */
    passUntil: (holds: () => boolean): Promise<void> =>
      until(() => {
        passedMs += 250
        return holds()
      }),
    signed: (person: string, replica: string) => {
      const signer = signerOf(person)
      const head = { clusterId, person, keyId: signer.keyId, source: 'ab'.repeat(16), at: wallMs() }
      const report = composeReport({ ...head, everyMs: 2000, units: [replicaOf(replica)] })
      return { envelope: sign(report, signer).envelope }
    },
  }
}

function clientOf(t: Test, { edge }: EdgeHarness) {
  const addresses = [edge.grpcAddress ?? '']
  const client = connect({ addresses, plaintext: true, local: true, deadlineMs: 600_000 })
  t.teardown(client.close.bind(client))
  return client
}

async function post({ edge }: EdgeHarness, replica: ReplicaReport): Promise<unknown> {
  const body = JSON.stringify({ everyMs: 2000, units: [replica] })
  const answer = await fetch(`${edge.url}/reports`, { method: 'POST', body })
  return answer.ok ? answer.status : ((await answer.json()) as { error: unknown }).error
}

const metricsOf = async ({ edge }: EdgeHarness): Promise<string> =>
  (await fetch(`${edge.url}/metrics`)).text()

await t.test('each edge of a chain signs for its own units, in its own name', async (t) => {
  const { edge, as, known, signed } = await reporting(t)
  const upper = await edge(as('alice'))
  const keyless = await edge({ join: [upper.edge.grpcAddress ?? ''] })
  const lower = await edge({ join: [keyless.edge.grpcAddress ?? ''], ...as('bob') })
  const problem = { kind: 'refused', revision: 2, why: 'too large' } as const
  t.equal(await post(upper, replicaOf('a')), 204)
  t.equal(await post(lower, replicaOf('b', { problem })), 204)
  await clientOf(t, lower).report(signed('carol', 'c'))
  await clientOf(t, keyless).report(signed('carol', 'd'))
  await until(() => known().length === 4)
  t.match(known(), [
    { unit: 'a', signer: 'alice', person: 'alice' },
    { unit: 'b', signer: 'bob', person: 'bob', problem },
    { unit: 'c', signer: 'bob', person: 'carol' },
    { unit: 'd', signer: 'alice', person: 'carol' },
  ])
  t.match((await lower.get('/status'))[1], { reports: { as: 'bob', units: 2, problem: null } })
  t.match(await metricsOf(lower), /^countersign_edge_reporting 1$[^]*^countersign_edge_units 2$/m)
  await t.rejects(clientOf(t, upper).adoption({ paths: ['/prod/a'] }), { code: 'ASK_A_NODE' })
})

await t.test('a node finds the unit that asks for its turn through a chain of edges', async (t) => {
  const { edge, as, known, passUntil, isComplete } = await reporting(t)
  const upper = await edge(as('alice'))
  const lower = await edge({ join: [upper.edge.grpcAddress ?? ''], ...as('bob') })
  await passUntil(isComplete)
  await post(lower, replicaOf('a'))
  await until(() => known().length === 1)
  const question = {
    ...replicaOf('a'),
    person: '',
    relay: '',
    running: 1,
    waitedMs: 9000,
    isInPlace: false,
  }
  t.match(await clientOf(t, lower).turn(question), { state: 'free' })
  t.match(await clientOf(t, upper).turn(question), { state: 'unknown' })
})

await t.test('an edge reports silence, and named readers that do not report', async (t) => {
  const { edge, as, known, passUntil } = await reporting(t)
  const below = await edge(as('alice'))
  await post(below, replicaOf('a'))
  await below.get('/config/prod/?unit=b')
  await passUntil(() => known().length === 2 && known()[0]?.problem !== undefined)
  t.match(known(), [{ unit: 'a', problem: { kind: 'silent' } }, { unit: 'b' }])
  t.match(JSON.stringify(known()[1]), '"unreporting"')
})

await t.test('an edge that stops sends its last news', async (t) => {
  const { edge, as, known } = await reporting(t)
  const below = await edge(as('alice'))
  await post(below, replicaOf('a'))
  await until(() => known().length === 1)
  await post(below, replicaOf('a', { presence: 'left' }))
  await below.edge.stop()
  await until(() => known()[0]?.presence === 'left')
  t.match(known(), [{ unit: 'a', presence: 'left' }])
})

await t.test('an edge that cannot report says why', async (t) => {
  const { edge, start, as, older, signed } = await reporting(t)
  for (const [options, message] of [
    [{}, /no key\. Start it with --as/],
    [as('alice', 'stranger'), /not an active key of alice/],
  ] as const) {
    const below = await edge(options)
    const problem = { code: 'REPORT_UNSIGNED', message }
    t.match(await post(below, replicaOf('a')), problem)
    t.match(below.edge.status().reports, { units: 0, refused: 1, problem })
    t.match(await metricsOf(below), /^countersign_edge_reporting 0$/m)
  }

  const said: string[] = []
  const reportsRefused = ({ code }: { readonly code: string }) => said.push(code)
  const refused = await edge({ ...as('alice'), join: [older], reportsRefused })
  await post(refused, replicaOf('a'))
  await until(() => said.length > 0)
  t.match(refused.edge.status().reports, { units: 1, problem: { code: said[0] } })

  const gone = await upstream(t)
  await gone.apis[0]?.stop()
  const empty = await start({ ...as('alice'), join: [gone.address] })
  t.match(await post(empty, replicaOf('a')), { code: 'NODE_STARTING', retryable: true })
  const body = JSON.stringify(envelopeToJson(signed('carol', 'c').envelope))
  const answer = await fetch(`${empty.edge.url}/reports`, { method: 'POST', body })
  t.match(await answer.json(), { error: { code: 'NODE_STARTING' } })
})
