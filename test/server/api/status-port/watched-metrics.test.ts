import { gzipSync } from 'node:zlib'
import t, { type Test } from 'tap'
import type { FastifyInstance } from 'fastify'
import { CountersignError } from '../../../../src/base/errors.js'
import type { MetricFacts, MetricsPort } from '../../../../src/server/node/ports/index.js'
import { exportBytesMax } from '../../../../src/server/api/status-port/limits.js'
import { createStatusServer } from '../../../../src/server/api/status-port/server.js'
import { FakeNode } from '../../../support/fake-admin-node.js'

const missing = { state: 'missing', last: null, ageMs: null, problem: null, units: null } as const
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
      problem: null,
      last: { at: 1000, value: 0.5 },
      ageMs: 2000,
      units: null,
    },
    { id: 'probe', kind: 'push', ...missing },
  ],
}

function setup(t: Test): { readonly server: FastifyInstance; readonly taken: string[] } {
  const taken: string[] = []
  const metrics: Pick<MetricsPort, 'list' | 'exporter'> = {
    list: () => [
      facts,
      { ...facts, name: 'latency', state: 'missing', failing: true, blindSince: 7, sources: [] },
    ],
    exporter: (token) =>
      token !== 'right'
        ? null
        : {
            take: (body, format) => {
              const text = Buffer.from(body).toString()
              if (text === 'bad') throw new CountersignError('MALFORMED_REQUEST', 'No export.')
              taken.push(`${format} ${text}`)
            },
          },
  }
  const server = createStatusServer({
    node: new FakeNode(),
    listen: '127.0.0.1:0',
    signals: metrics as MetricsPort,
    response: {
      facts: () => ({
        mode: 'act',
        signed: 2,
        comparisons: [],
        bad: [
          {
            signal: 'errors',
            since: 1,
            why: 'prom: too many',
            blamed: 'it stands out',
            changeId: 'c1',
            action: 'rollback',
          },
        ],
      }),
    },
  })
  t.teardown(() => server.close())
  return { server, taken }
}

const authorization = 'Bearer right'

await t.test('status and metrics show what is missing', async (t) => {
  const { server } = setup(t)
  t.match((await server.inject('/status')).json(), {
    badSignals: [{ name: 'errors' }, { name: 'latency', state: 'has had no sample', since: 7 }],
    signals: [{ name: 'errors' }, { name: 'latency', failing: true }],
    response: { mode: 'act', signed: 2, bad: [{ signal: 'errors', changeId: 'c1' }] },
  })
  const { body } = await server.inject('/metrics')
  for (const line of [
    'countersign_signal_value{signal="errors",source="prom"} 0.5',
    'countersign_signal_age_seconds{signal="errors",source="prom"} 2',
    'countersign_signal_fresh{signal="errors",source="prom"} 1',
    'countersign_signal_bad{signal="errors",blamed="c1"} 1',
    'countersign_detector_statements_total 2',
    'countersign_signal_fresh{signal="errors",source="probe"} 0',
    'countersign_signal_failing{signal="errors"} 0',
    'countersign_signal_failing{signal="latency"} 1',
  ]) {
    t.ok(body.includes(`${line}\n`), line)
  }
})

await t.test('exporters send metrics as protobuf and JSON, packed and plain', async (t) => {
  const { server, taken } = setup(t)
  const send = async (type: string, payload: Buffer | string, more: object = {}) => {
    const headers = { authorization, 'content-type': type, ...more }
    return server.inject({ method: 'POST', url: '/v1/metrics', headers, payload })
  }
  const json = await send('application/json; charset=utf-8', 'a')
  t.match(json, { statusCode: 200, body: '{}' })
  const packed = { 'content-encoding': 'gzip' }
  const protobuf = await send('application/x-protobuf', gzipSync('b'), packed)
  t.match(protobuf, { statusCode: 200, body: '' })
  t.equal(protobuf.headers['content-type'], 'application/x-protobuf')
  t.same(taken, ['json a', 'protobuf b'])

  const code = async (answer: ReturnType<typeof send>): Promise<unknown> =>
    (await answer).json<{ error: { code: string } }>().error.code
  t.equal(await code(send('application/json', 'bad')), 'MALFORMED_REQUEST')
  t.equal(await code(send('application/json', 'a', packed)), 'MALFORMED_REQUEST')
  const brotli = { 'content-encoding': 'br' }
  t.equal(await code(send('application/json', 'a', brotli)), 'MALFORMED_REQUEST')
  t.equal(await code(send('text/plain', 'a')), 'INPUT_INVALID')
  const bomb = gzipSync(Buffer.alloc(exportBytesMax + 1))
  t.equal(await code(send('application/json', bomb, packed)), 'TOO_LARGE')
  t.equal(await code(send('application/json', Buffer.alloc(exportBytesMax + 1))), 'TOO_LARGE')
  for (const wrong of ['Bearer wrong', 'Basic right', '']) {
    t.equal(await code(send('application/json', 'a', { authorization: wrong })), 'TOKEN_UNKNOWN')
  }
  t.equal(taken.length, 2)
})

await t.test('a node without signals takes no metrics', async (t) => {
  const server = createStatusServer({ node: new FakeNode(), listen: '127.0.0.1:0' })
  t.teardown(() => server.close())
  const answer = await server.inject({ method: 'POST', url: '/v1/metrics', payload: {} })
  t.match(answer.json(), { error: { code: 'UNKNOWN_ROUTE' } })
  t.match((await server.inject('/status')).json(), { signals: [] })
})
