/** Service `Signals` over a real connection, with a node that has collected what the test says. */
import t, { type Test } from 'tap'
import { startApi } from '../../../../src/server/api/grpc/index.js'
import {
  composeSamples,
  connect,
  sign,
  type UnitsComparisonView,
} from '../../../../src/client/api/index.js'
import { CountersignError } from '../../../../src/base/errors.js'
import type {
  ResponsePort,
  MetricFacts,
  MetricsPort,
} from '../../../../src/server/node/ports/index.js'
import type { Envelope } from '../../../../src/core/signing/index.js'
import { signerOf } from '../../../support/state-machine/harness.js'
import { FakeCluster } from '../../../support/fake-cluster.js'

const facts: MetricFacts = {
  name: 'errors',
  unit: '1/s',
  direction: 'up',
  critical: true,
  intervalMs: 5000,
  state: 'partial',
  failing: false,
  sources: [
    {
      id: 'prom',
      kind: 'prometheus',
      state: 'fresh',
      problem: 'it was slow',
      last: { at: 3000, value: 0.5 },
      ageMs: 2000,
      units: 12,
    },
    {
      id: 'probe',
      kind: 'push',
      state: 'missing',
      last: null,
      ageMs: null,
      problem: null,
      units: null,
    },
  ],
}
const past = [1000, 2000, 3000].map((at) => ({ at, value: at / 1000 - 2.5 }))
const compared: UnitsComparisonView = {
  changeId: 'c1',
  source: 'prom',
  stage: 0,
  verdict: 'worse',
  units: { with: 2, without: 10 },
  rounds: 3,
  shift: -1.5,
  usual: 0.25,
  p: 0.001,
}
const response: ResponsePort = {
  facts: () => ({
    mode: 'act',
    bad: [],
    signed: 1,
    comparisons: [{ ...compared, signal: 'errors', worseSince: 1000 }],
  }),
}
const posted: Envelope[] = []
const metrics: Omit<MetricsPort, 'onSample' | 'exporter' | 'roundsOf' | 'readerOf'> = {
  list: () => [facts, { ...facts, name: 'latency' }],
  samplesOf: (_metric, source) => (source === 'prom' ? past : []),
  post: (envelope) => {
    posted.push(envelope)
    if (posted.length === 1) return Promise.resolve(['taken', 'soon'])
    return Promise.reject(new CountersignError('NOT_A_POSTER', 'You are not named.'))
  },
}

const node = new FakeCluster().first

async function serve(t: Test) {
  const api = await startApi({
    node,
    listen: '127.0.0.1:0',
    tls: 'plaintext',
    signals: metrics as MetricsPort,
    response,
    limits: { stopGraceMs: 100 },
  })
  const client = connect({ addresses: [api.address], plaintext: true, deadlineMs: 30_000 })
  t.teardown(async () => {
    client.close()
    await api.stop()
  })
  return { api, client }
}

await t.test('all signals with their latest sample, or one with its past', async (t) => {
  const { api, client } = await serve(t)
  const all = await client.signals(api.address)
  t.match(all, { nodeId: 'node-1', signals: [{ name: 'errors' }, { name: 'latency' }] })
  t.ok(Math.abs(all.nowMs - Date.now()) < 60_000)
  const { state, critical, sources } = all.signals[0] ?? {}
  t.same({ state, critical }, { state: 'partial', critical: true })
  const probe = {
    id: 'probe',
    kind: 'push',
    state: 'missing',
    problem: null,
    units: 0,
    samples: [],
  }
  t.same(sources, [
    {
      id: 'prom',
      kind: 'prometheus',
      state: 'fresh',
      problem: 'it was slow',
      units: 12,
      samples: past.slice(-1),
    },
    probe,
  ])
  const one = await client.signals(api.address, { name: 'errors', samples: 2 })
  t.equal(one.signals.length, 1)
  t.same(one.signals[0]?.sources[0]?.samples, past.slice(-2))
  t.same(one.signals[0]?.comparisons, [compared])
  t.same(all.signals[1]?.comparisons, [], 'of another signal')
  await t.rejects(client.signals(api.address, { name: 'other' }), { code: 'UNKNOWN_SIGNAL' })
  await t.rejects(client.signals(api.address, { name: 'errors', samples: 5000 }), {
    code: 'INPUT_INVALID',
  })
})

await t.test(
  'posted samples arrive byte by byte, refusals come back with their code',
  async (t) => {
    const { api, client } = await serve(t)
    const signer = signerOf('prober')
    const samples = [{ signal: 'errors', source: 'probe', at: 1, value: 0.1 }]
    const body = { clusterId: 'c1'.repeat(32), person: 'prober', keyId: signer.keyId, samples }
    const message = sign(composeSamples(body), signer)
    t.same(await client.postSamples(api.address, message), ['taken', 'soon'])
    t.same(posted[0], message.envelope)
    await t.rejects(client.postSamples(api.address, message), { code: 'NOT_A_POSTER' })
  },
)
