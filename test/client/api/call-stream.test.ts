// @integration
/** The calls of a busy client share a stream, and nothing shows of that but the cost. */
import { setImmediate as turn } from 'node:timers/promises'
import { Client, credentials, Server, ServerCredentials } from '@grpc/grpc-js'
import t, { type Test } from 'tap'
import { asIs } from '../../../src/client/api/attempt.js'
import { busyCalls, StreamCaller } from '../../../src/client/api/call-stream.js'
import { connect, type CountersignClient } from '../../../src/client/api/index.js'
import {
  callsInBatchMax,
  callsMethods,
  configMethods,
  streamedBytesMax,
  type StreamedAnswer,
} from '../../../src/wire/index.js'
import { grpcHarness } from '../../support/grpc-harness.js'
import { AuditHarness } from '../../support/state-machine/audit-harness.js'
import { json, signerOf } from '../../support/state-machine/harness.js'

const known = '/sys/people/alice'
const put = (path: string) => [{ action: 'put', path, value: 1 } as const]

/** Calls that went by themselves, of all clients of this file. */
let single = 0
const makeUnaryRequest = Reflect.get(Client.prototype, 'makeUnaryRequest')
Reflect.set(Client.prototype, 'makeUnaryRequest', function (this: Client, ...args: unknown[]) {
  single += 1
  return Reflect.apply(makeUnaryRequest, this, args) as unknown
})

/** Returns in the turn of an answer on the stream: the next call finds it open. */
async function makeBusy(client: CountersignClient): Promise<void> {
  for (let before = -1; before !== single; await client.get(known)) before = single
}

function rawClient(t: Test, address: string): Client {
  const client = new Client(address, credentials.createInsecure())
  t.teardown(() => client.close())
  return client
}

await t.test(
  'the first calls go by themselves, then all kinds of answers share a stream',
  async (t) => {
    const on = await grpcHarness(t, { size: 1 })
    const message = await on.propose('alice', put('/prod/a'))
    const alone = await on.client.get('/prod/none').catch((error: unknown) => error)
    await makeBusy(on.client)
    const before = single
    t.ok(before >= busyCalls)
    const reads = Array.from({ length: 3 * callsInBatchMax }, () => on.client.get(known))
    const [first, again, refusal] = await Promise.all([
      on.client.propose(message),
      on.client.propose(message),
      on.client.get('/prod/none').catch((error: unknown) => error),
      t.rejects(on.client.decide(message), { code: 'BAD_TYPE' }),
    ])
    t.match([first, again], [{ repeated: false }, { repeated: true, index: first.index }])
    t.match(refusal, { code: 'UNKNOWN_PATH', message: (alone as Error).message })
    t.ok((await Promise.all(reads)).every(({ value }) => value.path === known))
    t.equal(single, before)
  },
)

await t.test('a call on the stream follows the leader', async (t) => {
  const on = await grpcHarness(t)
  const message = await on.propose('alice', put('/prod/a'))
  await makeBusy(on.client)
  on.cluster.elect('node-2')
  t.match(await on.client.propose(message), { repeated: false })
  t.equal(on.cluster.node('node-2').received.length, 1)
})

await t.test(
  'a command without an answer has an unknown outcome; one can be cancelled',
  async (t) => {
    const on = await grpcHarness(t, { size: 1 })
    const message = await on.propose('alice', put('/prod/a'))
    const never = () => new Promise<never>(() => undefined)
    on.cluster.first.scripted.push(never, never, never)
    await makeBusy(on.client)
    const stop = new AbortController()
    const cancelled = on.client.propose(message, { signal: stop.signal })
    const late = on.client.propose(message, { deadlineMs: 200 })
    stop.abort()
    await t.rejects(cancelled, { code: 'CANCELLED' })
    await t.rejects(late, { code: 'UNKNOWN_OUTCOME' })
  },
)

await t.test('a node that stops answers what it has taken', async (t) => {
  const on = await grpcHarness(t, { size: 1, limits: { stopGraceMs: 60_000 } })
  const message = await on.propose('alice', put('/prod/a'))
  let stopped: Promise<void> | undefined
  on.cluster.first.scripted.push(async (_command, run) => {
    stopped = on.apis[0]!.stop()
    await turn()
    return run()
  })
  await makeBusy(on.client)
  t.match(await on.client.propose(message), { repeated: false })
  await stopped
})

await t.test('a reader whose key is revoked meanwhile is told so', async (t) => {
  const harness = new AuditHarness({ humans: ['alice', 'bob', 'carol', 'dan'] }, 8)
  harness.tickTo(Date.now())
  const on = await grpcHarness(t, { size: 1, harness })
  const heard: string[] = []
  const readAs = { clusterId: harness.clusterId, person: 'alice', signer: signerOf('alice') }
  const [lenient, strict] = [
    { ...readAs, notCounted: (why: string) => heard.push(why) },
    { ...readAs, isRequired: true },
  ].map((as) => connect({ addresses: on.addresses, plaintext: true, readAs: as }))
  t.teardown(() => [lenient, strict].forEach((client) => client!.close()))
  await makeBusy(lenient!)
  await makeBusy(strict!)
  const path = `/sys/keys/${signerOf('alice').keyId}`
  const revoked = json({ ...(harness.value(path) as object), status: 'revoked' })
  harness.carry({ by: 'alice', set: { [path]: revoked } }, ['bob', 'carol'])
  await Promise.all([
    t.rejects(strict!.get(known), { code: 'TOKEN_REFUSED', message: /is revoked/ }),
    lenient!.get(known),
  ])
  t.match(heard, [/is revoked/])
})

await t.test('a large answer comes by a call of its own', async (t) => {
  const on = await grpcHarness(t, { size: 1 })
  const value = 'x'.repeat(streamedBytesMax)
  on.cluster.harness.carry({ by: 'alice', set: { '/prod/large': value } }, ['bob', 'carol'])
  await makeBusy(on.client)
  const before = single
  t.match(await on.client.get('/prod/large'), { value: { content: { value } } })
  t.equal(single, before + 1)
})

await t.test(
  'a node declines other methods, and ends a stream with too long a batch',
  async (t) => {
    const on = await grpcHarness(t, { size: 1 })
    const { path, request, response } = callsMethods.stream
    const stream = rawClient(t, on.addresses[0]!).makeBidiStreamRequest(path, asIs, asIs)
    const call = {
      number: 7,
      method: configMethods.list.path,
      request: Buffer.of(),
      traceparent: '',
    }
    const send = (length: number) =>
      stream.write(Buffer.from(request.encode({ calls: Array.from({ length }, () => call) })))
    const answers: StreamedAnswer[] = []
    stream.on('data', (bytes: Buffer) => answers.push(...response.decode(bytes).answers))
    const ended = new Promise((resolve) => stream.once('error', resolve))
    send(callsInBatchMax)
    while (answers.length < callsInBatchMax) await turn()
    t.ok(answers.every(({ number, declined }) => number === 7 && declined))
    send(callsInBatchMax + 1)
    t.match(await ended, { details: /^MALFORMED_REQUEST/ })
  },
)

await t.test('a node of an older build gets single calls', async (t) => {
  const server = new Server()
  const { path } = configMethods.get
  const echo = (call: { request: Buffer }, reply: (error: null, bytes: Buffer) => void) =>
    reply(null, call.request)
  server.register(path, echo, asIs, asIs, 'unary')
  const port = await new Promise<number>((resolve) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_, port) => resolve(port))
  })
  t.teardown(() => server.forceShutdown())
  const address = `127.0.0.1:${port}`
  const caller = new StreamCaller(rawClient(t, address))
  const options = { address, deadlineMs: 30_000, signal: new AbortController().signal }
  for (let at = 0; at < 4 * busyCalls; at += 1) {
    const bytes = Buffer.of(at)
    t.same(await caller.attempt(path, bytes, options), { kind: 'answered', bytes })
  }
})
