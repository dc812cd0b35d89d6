// @integration
/** Spans as a collector gets them. */
import { once } from 'node:events'
import http from 'node:http'
import type { AddressInfo } from 'node:net'
import t, { type Test } from 'tap'
import type { Tracing } from '../../../../src/server/node/ports/index.js'
import { startTracing, type TracingOptions } from '../../../../src/server/node/tracing/index.js'
import { writeTraceparent } from '../../../../src/wire/index.js'
import { collector, type Collector } from './collector.js'

const low = '00000001'.padEnd(32, 'a')
const high = 'fffffff1'.padEnd(32, 'a')

function tracingOf(on: Collector, instance: string, more: Partial<TracingOptions> = {}): Tracing {
  return startTracing({
    url: on.url,
    share: 100,
    service: 'countersign',
    instance,
    version: '1',
    onProblem: () => undefined,
    ...more,
  })
}

const log = (requestId: string, name: 'commit' | 'persist' | 'admit') =>
  ({ requestId, name, fromMs: performance.now() - 5, toMs: performance.now(), index: 7 }) as const

await t.test('a message is one trace, though its nodes tell each other nothing', async (t) => {
  const on = await collector(t)
  const [client, leader, follower] = ['cli', 'a', 'b'].map((name) => tracingOf(on, name))
  const call = client?.began({ side: 'client', name: 'Propose', requestId: low })
  const served = leader?.began({
    side: 'server',
    name: 'Propose',
    requestId: low,
    traceparent: call?.traceparent ?? '',
  })
  leader?.passed(log(low, 'admit'))
  leader?.passed(log(low, 'persist'))
  follower?.passed(log(low, 'persist'))
  leader?.passed(log(low, 'commit'))
  served?.end()
  call?.end('NOT_APPROVED')
  for (const each of [client, leader, follower]) await each?.stop()

  const above = (from: string, name: string) => {
    const span = on.spans.find((each) => each.from === from && each.name === name)
    const parent = on.spans.find(({ spanId }) => spanId === span?.parentSpanId)
    return parent && `${parent.from} ${parent.name}`
  }
  t.equal(on.spans.length, 6)
  t.ok(on.spans.every(({ traceId }) => traceId === low))
  t.equal(above('a', 'Propose'), 'cli Propose')
  t.equal(above('a', 'admit'), 'a Propose')
  t.equal(above('a', 'commit'), 'a Propose')
  t.equal(above('a', 'persist'), 'a commit')
  t.equal(above('b', 'persist'), 'a commit')
  t.match(
    on.spans.find(({ from }) => from === 'cli'),
    { status: { code: 2, message: 'NOT_APPROVED' } },
  )
})

await t.test('a caller with a trace of its own finds the call there, and a link', async (t) => {
  const on = await collector(t)
  const tracing = tracingOf(on, 'a')
  const traceId = 'c'.repeat(32)
  const served = tracing.began({
    side: 'server',
    name: 'Propose',
    requestId: low,
    traceparent: writeTraceparent({ traceId, spanId: 'd'.repeat(16), isSampled: true }),
  })
  tracing.passed(log(low, 'commit'))
  served?.end()
  await tracing.stop()
  const of = (name: string) => on.spans.find((span) => span.name === name)
  t.match(of('Propose'), { traceId, parentSpanId: 'd'.repeat(16) })
  t.match(of('commit'), { traceId: low, links: [{ traceId }] })
})

await t.test('a share takes the same requests everywhere', async (t: Test) => {
  const on = await collector(t)
  for (const instance of ['a', 'b']) {
    const tracing = tracingOf(on, instance, { share: 50 })
    for (const requestId of [low, high]) {
      tracing.began({ side: 'server', name: 'Get', requestId })?.end()
      tracing.passed(log(requestId, 'persist'))
    }
    await tracing.stop()
  }
  t.equal(on.spans.length, 4)
  t.ok(on.spans.every(({ traceId }) => traceId === low))
})

await t.test('spans that nobody takes do not make a stop fail', async (t: Test) => {
  const gone = http.createServer().listen(0, '127.0.0.1')
  await once(gone, 'listening')
  const { port } = gone.address() as AddressInfo
  gone.close()
  await once(gone, 'close')
  const tracing = tracingOf({ url: `http://127.0.0.1:${port}/v1/traces`, spans: [] }, 'a')
  tracing.began({ side: 'server', name: 'Get', requestId: low })?.end()
  await t.resolves(tracing.stop())
})
